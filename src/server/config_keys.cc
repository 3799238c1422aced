// The keys of a node's configuration, with what `rift config` says about each.
#include <array>

#include "server/config.h"

namespace rift::server {

std::span<const ConfigKey> described_keys() {
  static constexpr auto keys = std::to_array<ConfigKey>({
      {"node.id", "1", false,
       "The id of this node: a positive integer, unique in the cluster. Required. It cannot change once the node has "
       "data."},
      {"node.data", R"("/var/lib/riftkv")", false,
       "The data directory. Required. The node creates it if it is missing."},
      {"node.region", R"("eu-west")", false,
       "The region with which this node enters a cluster. Set it on all nodes or on none. To change a member's region, "
       "run `rift members label`."},
      {"node.listen", R"("127.0.0.1:0")", true,
       "The listen address for clients (gRPC). Port 0 picks a free port. A non-loopback address requires node.tls or "
       "node.insecure."},
      {"node.peer_listen", R"("127.0.0.1:0")", true, "The listen address for other nodes (gRPC)."},
      {"node.http", R"("127.0.0.1:8001")", false,
       "The IP address and port for metrics and health checks. If unset, HTTP is disabled."},
      {"node.redis_listen", R"("127.0.0.1:6379")", false,
       "The IP address and port for Redis clients. If unset, the Redis port is disabled."},
      {"node.advertise", R"("kv1.example:7001")", false,
       "The address advertised to clients, if it differs from node.listen."},
      {"node.peer_advertise", R"("kv1.example:7101")", false,
       "The address advertised to other nodes, if it differs from node.peer_listen."},
      {"node.tls", R"("/etc/riftkv/tls")", false,
       "A directory with ca.crt, tls.crt and tls.key. If set, the node uses TLS 1.3, and clients must authenticate "
       "with a token or a certificate. Renewed files are reloaded without a restart."},
      {"node.insecure", "false", true,
       "Allows non-loopback addresses without TLS and authentication. Anyone who can connect can read, change and "
       "delete all data."},
      {"node.client_cert_auth", "false", true,
       "Requires gRPC clients to present a certificate signed by the CA; a token alone is not enough. Needs node.tls."},
      {"node.client_rate", "0", true,
       "The maximum number of key-value requests per second from one user, or from one IP address for anonymous "
       "clients. 0 means no limit."},
      {"node.client_connections", "4096", true,
       "The maximum number of connections from one IP address to each port. 0 means no limit."},
      {"node.log", R"("/var/lib/riftkv/node.log")", false,
       "The log file, rotated at 16 MiB. If unset, the node logs to standard error."},
      {"node.log_level", R"("info")", true, "The log level: debug, info, warn or error."},
      {"node.slow_after", R"("1s")", true, "Requests that take at least this long are logged, at most one per second."},
      {"node.shards", R"("auto")", true,
       "The number of threads that run replicas, from 1 to 64. auto uses half of the cores, up to 8."},
      {"node.memory", R"("auto")", true,
       "The memory for caches, such as 2GiB. auto uses up to a quarter of the machine's memory, or of the cgroup's "
       "limit."},
      {"node.compare_every", R"("10s")", true,
       "For ap keyspaces: the interval between anti-entropy rounds, for each partition and peer replica."},
      {"node.purge_after", R"("1m")", true,
       "For ap keyspaces: the minimum time that a tombstone is kept before it is purged. It must exceed the error "
       "of any node's clock."},
      {"node.repair_rate", R"("16MiB")", true,
       "For ap keyspaces: the maximum amount of data per second that this node reads and transfers for anti-entropy "
       "and partition moves."},
      {"node.scrub_every", R"("24h")", true,
       "For ap keyspaces: how often the node reads each of its replicas in full to detect corrupt records."},
      {"node.faults", R"("/tmp/faults")", false,
       "For experiments only: the file through which a local cluster injects clock and disk faults into this node. All "
       "addresses must be on loopback."},
  });
  return keys;
}

}  // namespace rift::server
