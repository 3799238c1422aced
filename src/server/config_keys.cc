// The keys of a node's configuration, with what `rift config` says about each.
#include <array>

#include "server/config.h"

namespace rift::server {

std::span<const ConfigKey> described_keys() {
  static constexpr auto keys = std::to_array<ConfigKey>({
      {"node.id", "1", false,
       "The number of this node, from 1. Each node of a cluster has another one. It must be set, and stays with the "
       "data."},
      {"node.data", R"("/var/lib/riftkv")", false,
       "The folder of this node's data. It must be set, and is created if it is missing."},
      {"node.listen", R"("127.0.0.1:0")", true,
       "The address for clients (gRPC). Port 0 picks a free one. Beyond loopback, it needs tls or insecure."},
      {"node.peer_listen", R"("127.0.0.1:0")", true, "The address for the other nodes (gRPC)."},
      {"node.http", R"("127.0.0.1:8001")", false,
       "The IP address and port for metrics and health checks. Without it, there is no HTTP."},
      {"node.redis_listen", R"("127.0.0.1:6379")", false,
       "The IP address and port for Redis clients. Without it, there is no Redis port."},
      {"node.advertise", R"("kv1.example:7001")", false,
       "Where clients are told to find this node, if that is not its listen address."},
      {"node.peer_advertise", R"("kv1.example:7101")", false,
       "Where other nodes are told to find this node, if that is not its peer_listen address."},
      {"node.tls", R"("/etc/riftkv/tls")", false,
       "A folder with ca.crt, tls.crt and tls.key. With it, the node speaks TLS 1.3 and serves only users with a token "
       "or a certificate. Renewed files are read without a restart."},
      {"node.insecure", "false", true,
       "Allows addresses beyond loopback without tls. Everybody who reaches them can read, change and delete "
       "everything."},
      {"node.client_cert_auth", "false", true,
       "With tls, gRPC clients need a certificate of the CA to connect. A token alone is then not enough."},
      {"node.client_rate", "0", true,
       "The most requests for keys in a second from one user, or from one IP address of anonymous clients. "
       "0: no limit."},
      {"node.client_connections", "4096", true, "The most connections from one IP address to each port. 0: no limit."},
      {"node.log", R"("/var/lib/riftkv/node.log")", false,
       "The log file, rotated at 16 MiB. Without it, the log goes to standard error."},
      {"node.log_level", R"("info")", true, "How much is logged: debug, info, warn or error."},
      {"node.slow_after", R"("1s")", true, "A request that takes this long is logged, but at most one a second."},
      {"node.shards", R"("auto")", true,
       "The threads that run replicas, from 1 to 64. auto: half of the cores, but at most 8."},
      {"node.compare_every", R"("10s")", true,
       "ap: the time between two comparisons of a partition with the same other owner."},
      {"node.purge_after", R"("1m")", true, "ap: a tombstone stays at least this long."},
      {"node.repair_rate", R"("16MiB")", true,
       "ap: what comparisons and moves on this node read and copy in a second."},
      {"node.scrub_every", R"("24h")", true,
       "ap: how often the node reads each of its copies whole, to find damaged records."},
      {"node.faults", R"("/tmp/faults")", false,
       "For experiments only: a file through which a local supervisor disturbs this node's clock and disk. All "
       "addresses must be on loopback."},
  });
  return keys;
}

}  // namespace rift::server
