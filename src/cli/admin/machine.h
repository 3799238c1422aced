// Sets up the node of this machine, for `rift init` and `rift join`: its files in /etc/riftkv, and
// its service. Main thread only; blocks.
#pragma once

#include <sys/types.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "access/certificates.h"

namespace rift::cli {

struct Machine {
  struct Given {
    bool data = false;
    bool host = false;
    bool port = false;
    bool region = false;
  };

  static constexpr const char* usual_folder = "/etc/riftkv";
  std::string folder = usual_folder;
  std::string data = "/var/lib/riftkv";
  std::string host{};           // by which others reach it; empty: the node chooses
  std::uint32_t port = 7001;    // for clients; plus 100 for peers, plus 1000 for HTTP
  std::string region{};         // empty: none
  Given given{};                // the flags that the user has typed
  bool keeps_settings = false;  // prepare_machine() has found node.toml in order

  std::string config_path() const { return folder + "/node.toml"; }
  std::string authority_folder() const { return folder + "/ca"; }
  TlsFolder tls() const { return {folder + "/tls"}; }
};

struct RunningNode {
  std::string address;           // that it advertises
  std::optional<pid_t> started;  // from start_service(); nothing if the node was running before
  bool is_in_cluster = false;
};

// What the package installs: one node that only this machine can reach.
std::map<std::string, std::string> loopback_settings(const Machine& machine);

// Checks that set_up_node() would overwrite nothing that somebody has set up, and makes the paths
// absolute. If an earlier run has written the settings, it keeps those that no flag changes.
Result<Machine> prepare_machine(Machine machine, NodeId node);
Result<void> make_machine_folder(const Machine& machine);
// Writes the node's files, starts it unless it runs, and waits until it answers. From then on,
// this process uses the node's certificate. May be repeated.
Result<RunningNode> set_up_node(const Machine& machine, NodeId node, const access::Identity& identity);
// Says how to restart the node, if set_up_node() has started it without systemd.
void report_process(const Machine& machine, const RunningNode& node);
// Stops the node if set_up_node() has started it and it belongs to no cluster. Returns whether it
// did.
bool stop_unused_node(const Machine& machine, const RunningNode& node);

// The addresses of this machine, for its certificate.
std::vector<std::string> own_hosts(const Machine& machine);

}  // namespace rift::cli
