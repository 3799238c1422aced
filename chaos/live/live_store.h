// The load's Store on a real cluster. There is one SDK client per node, pinned to it through its
// client proxy. The thread that drives the load owns this object; the threads of the SDK only post
// answers to it.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "chaos/live/mailbox.h"
#include "chaos/load/store.h"
#include "client/client.h"

namespace rift::chaos::live {

// The steady time since the run began. All times of a run come from one such clock.
class RunClock {
 public:
  RunClock() : start_(std::chrono::steady_clock::now()) {}
  Time now() const { return Time(std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - start_)); }
  Time start() const { return Time(std::chrono::duration_cast<Duration>(start_.time_since_epoch())); }

 private:
  std::chrono::steady_clock::time_point start_;
};

class LiveStore final : public load::Store {
 public:
  struct Options {
    // If false, each operation is attempted once: availability is measured by attempts.
    bool retries = false;
    bool tokens = false;    // clients pass on the versions that they have seen
    bool unpinned = false;  // adds a client for node 0, which chooses the node of each request
  };
  static Result<std::unique_ptr<LiveStore>> connect(const std::map<NodeId, std::string>& endpoints, Options options,
                                                    Mailbox& mailbox, const RunClock& clock);
  void submit(const load::Ask& ask, Done done) override;

 private:
  LiveStore(Options options, Mailbox& mailbox, const RunClock& clock)
      : options_(options), mailbox_(mailbox), clock_(clock) {}

  Options options_;
  Mailbox& mailbox_;
  const RunClock& clock_;
  std::map<NodeId, std::unique_ptr<Client>> clients_;
  // With tokens: the newest version that each client has seen, by client, keyspace and key.
  std::map<std::tuple<std::uint64_t, std::string, std::string>, Version> seen_;
};

}  // namespace rift::chaos::live
