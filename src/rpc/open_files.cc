#include "rpc/open_files.h"

#include <sys/resource.h>

#include <algorithm>
#include <limits>

namespace rift::rpc {
namespace {

// gRPC polls all connections of a thread one by one, so many more would cost more than they bring.
constexpr rlim_t useful_max = rlim_t{16} * 1024;

// Reserved for RocksDB's files that are not tables (logs, manifest, outputs of compactions), the
// node's log, and the connections by which the node checks its own ports (server/port_watch.h).
constexpr int reserved = 16;
// RocksDB's limit includes this many files that are not tables. They are open from the start, so
// they need no room later.
constexpr int not_tables = 10;

}  // namespace

// Clients may use up their share before the store opens its tables and before peers reconnect. So
// their limit leaves room for both, and the limit of peers still leaves room for the tables.
OpenFiles share_open_files(int limit) {
  OpenFiles files{.store = std::clamp(limit / 16, 20, 1000),
                  .clients_end = limit - 8,
                  .peers_end = limit - 4,
                  .http = static_cast<std::size_t>(std::clamp(limit / 32, 4, 32))};
  if (limit < open_files_min) return files;
  const int tables = files.store - not_tables;
  files.peers_end = limit - reserved - static_cast<int>(files.http) - tables;
  files.clients_end = files.peers_end - tables - std::clamp(limit / 32, 12, 1024);
  return files;
}

int open_files_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return static_cast<int>(std::min<rlim_t>(limit.rlim_cur, std::numeric_limits<int>::max()));
}

void raise_open_files_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= useful_max) return;
  limit.rlim_cur = std::min(limit.rlim_max, useful_max);
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace rift::rpc
