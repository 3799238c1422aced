// Everything outside a node, passed in by its owner: the simulator makes all of it from one seed,
// the server uses the real machine. The references must outlive the node. All calls happen on the
// shard's thread, or before it starts. Other shards only read the store and write to the log.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "ap/tuning.h"
#include "base/log.h"
#include "base/marks.h"
#include "cp/tuning.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "env/shards.h"
#include "env/storage.h"
#include "kv/admin.h"
#include "wire/protocol.h"

namespace rift::node {

struct Env {
  env::Clock& clock;
  env::Executor& executor;
  env::Engine& storage;
  env::Network& network;
  Log& log;
  // Must differ at each start: peers drop requests whose ids they have seen (forward_window.h).
  std::uint64_t seed = 0;
  Recorder* recorder = nullptr;  // for tests: counts MARK(); may be null
  // Called when the store has failed: the process, or the simulated node, must end.
  std::function<void(const Error&)> fatal;
  // Adds to each status() what only the process knows, such as the state of its ports.
  std::function<void(NodeStatus&)> complete_status{};
  env::Shards* shards = nullptr;  // null: the node has one shard
  // Gets the cluster map, the members that may lack wire::Feature::redis, and whether bulk requests
  // are allowed, whenever one of these may have changed.
  std::function<void(std::shared_ptr<const topology::Catalog>, std::vector<NodeId> older, bool has_bulk)> on_map{};
  std::function<void(Bytes channel, Bytes message)> on_publication{};  // see Node::publish()
};

struct Options {
  NodeId self;
  // Peers to dial at another address than the map's, for example through a proxy.
  std::map<NodeId, std::string> dial;
  std::size_t cache_bytes_max = std::size_t{64} * 1024 * 1024;  // of the RecordCache
  cp::Tuning cp{};
  bool check_invariants = false;  // after every verb; tests and simulator
  ap::Tuning ap{};
  Duration slow_after = Duration::max();  // a request that takes this long is logged
  // The newest version that this node speaks. The simulator lowers it to imitate earlier releases.
  std::uint32_t protocol = wire::protocol_newest;
  // See disk_probe.h. Most simulations leave it off, so that reading a status changes no run.
  bool tests_disk = false;
  std::string region{};  // see NodeIdentity
};

}  // namespace rift::node
