// Connects the load and the Prober to a simulated cluster. Each pair of client number and node has
// its own SimClient. The store remembers every operation that was done, for the judges.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "chaos/load/load.h"
#include "chaos/load/store.h"
#include "chaos/sim/cluster.h"
#include "chaos/sim/sim_client.h"

namespace rift::chaos::run {

// An operation that was done. `version` is what a write created or a read returned; it is zero if
// the key had none.
struct Answered {
  std::string keyspace;
  std::string key;
  history::Kind kind = history::Kind::read;
  Level level = Level::unspecified;    // requested, or the lower one that was reached
  std::optional<std::string> value{};  // nullopt: the key is absent
  Version version;
  Time invoke{};
  Time complete{};
  // Whether the stamp may exceed the drift limit of its node's clock, because the key already held
  // such a stamp. The clock of the node does not follow such stamps, so later ones may be smaller.
  bool is_beyond_drift = false;
  // When the node that made the stamp last got an empty disk, which knows no earlier stamps.
  Time wiped_at{};
  bool is_write() const { return kind != history::Kind::read; }
};

class SimStore final : public load::Store {
 public:
  struct Options {
    bool retry = true;        // callers repeat what is safe to repeat, until the timeout
    bool deduplicate = true;  // cp writes carry op ids, which make them safe to repeat
    // Each client passes on the version that it has seen of a key, whichever node it uses.
    bool tokens = false;
    bool keeps_answers = true;
  };
  // The times passed to `done` count from `start`, as in a history. Those in answers() are World's.
  SimStore(sim::Cluster& cluster, const Options& options, Time start)
      : cluster_(cluster), options_(options), start_(start) {}

  void submit(const load::Ask& ask, Done done) override;
  void node_down(NodeId node);  // call this before the node restarts
  // In the order of their completion.
  const std::vector<Answered>& answers() const { return answers_; }
  void set_start(Time start) { start_ = start; }
  // Returns the version in the token of the write that wrote this value, which its writer had seen.
  // Returns nothing if it had no token.
  std::optional<Version> token_of(std::uint64_t value_hash) const;

 private:
  sim::SimClient& client(const load::Ask& ask);
  caller::Operation operation_of(const load::Ask& ask);
  void note(const load::Ask& ask, const Response& response, Time invoke);
  bool may_be_beyond_drift(const Version& version, Time since);

  sim::Cluster& cluster_;
  Options options_;
  Time start_;
  std::map<std::pair<std::uint64_t, NodeId>, std::unique_ptr<sim::SimClient>> clients_;
  // By client and keyspace. The partition of their entries is always 0: the key is enough.
  std::map<std::pair<std::uint64_t, std::string>, caller::SeenVersions> sessions_;
  std::vector<Answered> answers_;
  std::map<std::uint64_t, Version> tokens_;  // by hash of the written value
};

// Runs the world until `end` and submits each operation of the load when it is due. The times of
// the load count from `start`.
void run_load(sim::World& world, load::Load& load, Time start, Time end);

}  // namespace rift::chaos::run
