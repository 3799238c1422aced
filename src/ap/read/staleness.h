// Measures how stale reads at ONE are. After a sampled read has been answered, the owner asks the
// other owners which versions they had stamped before the read, and above the one returned. The age
// of the read is the time since the oldest of these. It is as exact as the clocks, and at best a
// millisecond.
//
// A sample waits for owners that are out of reach, so the reads during a split are judged after it.
// Part of ApReplica.
#pragma once

#include <array>
#include <map>

#include "ap/core.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class Staleness {
 public:
  explicit Staleness(Core& core) : core_(core) {}

  // Call after a read was answered from this copy alone, with the version `returned`.
  void on_read(const Bytes& key, const causal::Stamp& returned, Turn& turn);
  Result<void> on_probe(NodeId from, const wire::Probe& probe, Turn& turn);
  void on_reply(NodeId from, const wire::ProbeReply& reply);
  void tick(Turn& turn);
  Time next() const { return samples_.empty() ? Time::max() : retry_at_; }
  void report(ReplicaCounters& counters) const;

 private:
  struct Sample {
    wire::Probe probe;
    std::vector<NodeId> silent;  // owners that have not replied
    wire::ProbeReply worst{};
  };
  void ask(const Sample& sample, Turn& turn);
  void count(const Sample& sample);

  Core& core_;
  std::map<std::uint64_t, Sample> samples_;  // by call id
  Time sample_at_{};
  Time retry_at_{};
  std::uint64_t sampled_ = 0;
  std::uint64_t given_up_ = 0;
  std::array<std::uint64_t, std::size(stale_ages)> by_age_{};
  std::array<std::uint64_t, std::size(stale_versions)> by_versions_{};
};

}  // namespace rift::ap
