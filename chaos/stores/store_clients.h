// StoreClients: the connections to the client processes of another store, one for each node, and
// the load's Store on top of them. Only the driver's thread uses it; replies arrive inside serve().
#pragma once

#include <map>
#include <string>

#include "chaos/live/live_store.h"
#include "chaos/stores/protocol.h"
#include "cluster/descriptor.h"

namespace rift::chaos::stores {

using cluster::Descriptor;

class StoreClients final : public load::Store {
 public:
  explicit StoreClients(const live::RunClock& clock) : clock_(clock) {}
  void add(NodeId node, Descriptor socket) { pipes_[node].socket = std::move(socket); }
  // For submit(): the level that each keyspace stands for.
  void set_levels(std::map<std::string, std::string> levels) { levels_ = std::move(levels); }

  // Calls `then` once. Without a reply soon after the timeout, the outcome is unknown.
  using Then = std::function<void(Reply)>;
  void call(NodeId node, const Call& call, Then then);
  void submit(const load::Ask& ask, Done done) override;
  // Waits at most for `limit`. An error means that a client has broken the protocol.
  Result<void> serve(Duration limit);

 private:
  struct Open {
    std::string f;
    std::chrono::steady_clock::time_point deadline;
    Then then;
  };
  struct Pipe {
    Descriptor socket;
    std::string output;
    std::string input;  // an unfinished line
    std::map<std::uint64_t, Open> open;
  };
  static void flush(Pipe& pipe);
  static Result<void> receive(Pipe& pipe);
  static void expire(Pipe& pipe);
  void read_obstacle(const load::Ask& cas, const Done& done);

  const live::RunClock& clock_;
  std::map<NodeId, Pipe> pipes_;
  std::map<std::string, std::string> levels_;
  std::uint64_t next_id_ = 1;
};

}  // namespace rift::chaos::stores
