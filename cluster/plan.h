// Plan: describes a local cluster before anything runs: its nodes, their addresses and folders, and
// the proxies between them. cluster.json keeps this description. Addresses stay the same when nodes
// restart, because the cluster map contains them. Used by supervisor.cc and by `rift`; no threads
// of its own.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"

namespace rift::cluster {

struct NodePlan {
  NodeId node;
  std::string listen;  // for clients
  std::string peer_listen;
  std::string http;
  std::string client_proxy;            // for clients that are pinned to this node; empty: no proxy
  std::map<NodeId, std::string> dial;  // peer to proxy; empty: nodes dial their peers directly
  int pid = 0;                         // 0: not running
  std::string redis{};                 // for Redis clients; empty: off
  std::string region{};                // empty: none
  friend bool operator==(const NodePlan&, const NodePlan&) = default;
};

struct Plan {
  std::string name;
  std::string dir;
  int supervisor_pid = 0;
  std::vector<NodePlan> nodes;
  std::map<std::pair<std::string, std::string>, Duration> round_trips{};  // between regions

  const NodePlan* find(NodeId node) const;
  friend bool operator==(const Plan&, const Plan&) = default;
};

// A name is part of a path: up to 64 ASCII letters, digits, '.', '_' and '-', not starting with
// '.'.
Result<void> check_name(const std::string& name);

// Plans the nodes n1, n2 and so on, on free loopback ports. The ports are outside the range from
// which the kernel takes ports for outgoing connections. Otherwise a stopped node could find its
// port taken when it restarts.
Result<Plan> make_plan(std::string name, std::string dir, std::uint32_t nodes);

std::string node_folder(const Plan& plan, NodeId node);
std::string faults_path(const Plan& plan, NodeId node);  // of the node's fault board

struct NodeSettings {
  std::string log_level;
  bool has_faults = false;  // the node obeys its fault board
};
// The text of the node's node.toml. The supervisor writes this file, and the node reads it.
std::string config_text(const Plan& plan, const NodePlan& node, const NodeSettings& settings);

// Replaces DIR/cluster.json atomically. If the folder is locked, `files` is FolderLock::files(), a
// path that leads there even if DIR was renamed.
Result<void> write_plan(const Plan& plan, const std::string& files = {});
// Errors: invalid, if there is no cluster or the file is damaged.
Result<Plan> read_plan(const std::string& dir);
std::string default_folder(const std::string& name);  // $XDG_STATE_HOME/rift/NAME
std::string control_path(const std::string& dir);     // DIR/control.sock
std::string supervisor_log(const std::string& dir);   // DIR/supervisor.log

}  // namespace rift::cluster
