// The configuration of a node. It comes from a TOML file, RIFT_* variables and --set flags; later
// ones override earlier ones. An unknown key is an error that names its place and the nearest
// known key. Read once, when the node starts. All keys are documented in docs/reference/serve.md.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "ap/tuning.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/result.h"
#include "base/tls_folder.h"

namespace rift::server {

struct Config {
  NodeId node;
  std::string data;
  std::string region;                       // with which the node enters a cluster; empty: none
  std::string listen = "127.0.0.1:0";       // for clients (gRPC); port 0 picks a free one
  std::string peer_listen = "127.0.0.1:0";  // for other nodes (gRPC)
  std::string http;                         // for metrics and health; empty: off
  std::string redis_listen;                 // for Redis clients; empty: off
  std::string log_path;                     // empty: stderr
  LogLevel log_level = LogLevel::info;
  std::string faults;        // the fault board of an experiment (env/fault_board.h); empty: none
  std::uint64_t memory = 0;  // for caches; 0: chosen by the machine
  std::size_t shards = 0;    // threads that run replicas; 0: chosen by the number of cores
  // The address that clients are told. If empty, it is `listen`. A wildcard, as in 0.0.0.0:9001,
  // sets only the port: the host is that of `listen`. If `listen` itself has a wildcard, the node
  // chooses an address of its machine as the host (advertise.h).
  std::string advertise;
  // The address that other nodes are told, chosen in the same way from `peer_listen`.
  std::string peer_advertise;
  std::map<NodeId, std::string> dial;  // addresses to use instead of the advertised ones
  ap::Tuning ap;
  TlsFolder tls;             // set: the node is closed to strangers
  bool is_insecure = false;  // it may listen beyond loopback without TLS
  bool requires_client_certificate = false;
  std::uint32_t client_rate = 0;
  std::uint32_t client_connections = 4096;
  Duration slow_after = std::chrono::seconds(1);

  // What the server logs about the RIFT_* variables.
  struct Environment {
    std::vector<std::string> taken;    // such as "RIFT_NODE_DATA=/data", unless a flag overrides it
    std::vector<std::string> ignored;  // variables of Kubernetes with a similar name
  };
  Environment environment;
};

struct ConfigSource {
  std::string path;                                // empty: no file
  std::vector<std::string> overrides;              // such as "node.listen=127.0.0.1:7001"
  std::map<std::string, std::string> environment;  // such as RIFT_NODE_LISTEN=...
};

// How `node.memory` is divided. `usable`: see usable_memory().
struct CacheSizes {
  std::size_t records = 0;
  std::size_t blocks = 0;
};
CacheSizes caches_of(const Config& config, std::uint64_t usable);
std::string describe_caches(const Config& config, std::uint64_t usable);

// The number of shards on a machine with this many cores.
std::size_t shards_of(const Config& config, std::size_t cores);

Result<Config> load_config(const ConfigSource& source);
// The key and the address of each port that is not off.
std::vector<std::pair<const char*, std::string>> listeners_of(const Config& config);
// The settings with an address that other machines can reach, such as "node.listen".
std::vector<std::string> exposed_listeners(const Config& config);

struct ConfigKey {
  std::string_view name;    // "node.listen"
  std::string_view preset;  // as TOML: the default, or an example if there is none
  bool has_default = true;
  std::string_view meaning;
};
// All keys except those of [dial]. Defined in config_keys.cc.
std::span<const ConfigKey> described_keys();
// Their names.
std::vector<std::string> config_keys();
// The environment variable that sets a key.
std::string variable_of(std::string_view key);
// The RIFT_* variables of this process.
std::map<std::string, std::string> rift_environment();

}  // namespace rift::server
