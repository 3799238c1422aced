// RealRedis: a Redis server beside each node of an experiment, one primary and its replicas. All
// their links go through proxies of the nodes' Network, so they meet the same faults.
//
// Sentinel needs one address for each server, and here each link has its own. So this class does
// the failover, in the same way: when a majority has not reached the primary for a second, it
// promotes the most advanced replica that reaches a majority. A server and its clients follow the
// new primary as soon as they reach it. Until then, the old primary goes on taking writes.
//
// Only the driver's thread uses it. The servers end with this object, or with that thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/stage.h"
#include "chaos/live/network.h"
#include "chaos/live/redis_calls.h"
#include "cluster/child.h"

namespace rift::chaos::live {

// The path of redis-server in PATH, or else of redis-check-rdb, which is the same program.
std::optional<std::string> find_redis_server();

class RealRedis {
 public:
  struct Options {
    std::string program;  // from find_redis_server()
    std::string dir;      // for the logs
    std::vector<NodeId> nodes;
    NodeId primary;
  };
  // Returns when all replicas follow the primary. `network` must outlive the result.
  static Result<std::unique_ptr<RealRedis>> start(const Options& options, Network& network);

  // Does the failover, if it is due. Call this several times a second.
  void watch(Time now);

  // The server that the clients of `node` take for the primary, and their way to it.
  NodeId primary_of(NodeId node) const { return servers_.at(node).follows; }
  const std::string& address_for(NodeId node) const { return servers_.at(node).from_clients.at(primary_of(node)); }
  // Notes a write that `server` has confirmed. `role` is its reply to ROLE just before.
  void note_write(NodeId server, const RedisReply& role, check::LedgerRow write);

  Result<experiment::RedisState> state();

 private:
  struct Server {
    cluster::Child process;
    std::string address;
    std::map<NodeId, std::string> to_servers{};    // proxies, by the server that they lead to
    std::map<NodeId, std::string> from_clients{};  // the same for the clients of this node
    NodeId follows{};
    bool is_in_step = false;  // it has been in step with the current primary
  };
  // The time of one primary.
  struct Term {
    NodeId primary;
    // Each with the offset in the replication stream at which it begins.
    std::vector<std::pair<std::int64_t, check::LedgerRow>> writes{};
    std::optional<std::int64_t> inherited{};  // how much of that stream the next primary had
  };
  RealRedis(Network& network, std::unique_ptr<RedisCalls> calls) : network_(network), calls_(std::move(calls)) {}
  Result<void> launch(const Options& options);
  Result<void> add_proxies();
  Result<void> await(NodeId node, const std::function<bool()>& is_ready);
  Result<void> follow_primary(Time now);
  Result<void> fail_over(Time now);
  bool reaches(NodeId a, NodeId b) const;
  bool reaches_majority(NodeId node) const;
  NodeId primary() const { return terms_.back().primary; }

  Network& network_;
  std::unique_ptr<RedisCalls> calls_;
  std::string dir_;
  std::map<NodeId, Server> servers_;
  std::vector<Term> terms_;
  std::optional<Time> out_of_reach_since_;
  std::vector<std::string> failovers_;
  std::string trouble_;  // of watch(); state() reports it
};

}  // namespace rift::chaos::live
