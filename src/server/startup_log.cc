#include "server/startup_log.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/memory.h"
#include "rpc/open_files.h"

namespace rift::server {
namespace {

constexpr int open_files_at_rest = 47;  // measured on a node with two peers

void log_environment(const Config::Environment& environment, Log& log) {
  if (!environment.taken.empty())
    LOG_INFO(log, "server.environment", "settings from the environment: {}", fmt::join(environment.taken, " "));
  if (!environment.ignored.empty())
    LOG_INFO(log, "server.environment", "ignored variables that are not node settings: {}",
             fmt::join(environment.ignored, " "));
}

void log_memory(const Config& config, Log& log) {
  const std::uint64_t usable = usable_memory();
  if (config.memory >= usable) {
    LOG_WARN(log, "server.memory", "{}", describe_caches(config, usable));
  } else {
    LOG_INFO(log, "server.memory", "{}", describe_caches(config, usable));
  }
}

void log_open_files(Log& log) {
  const int limit = rpc::open_files_limit();
  if (limit < rpc::open_files_min) {
    LOG_WARN(log, "server.open_files",
             "the open file limit is {}, but a node needs {}: a burst of connections can leave the store without file "
             "descriptors and crash the node; raise the limit (ulimit -n, or LimitNOFILE= in the systemd unit)",
             limit, rpc::open_files_min);
    return;
  }
  LOG_INFO(log, "server.open_files", "the open file limit is {}, enough for about {} client connections", limit,
           rpc::share_open_files(limit).clients_end - open_files_at_rest);
}

}  // namespace

void log_startup(const Config& config, Log& log) {
  log_environment(config.environment, log);
  log_memory(config, log);
  log_open_files(log);
}

}  // namespace rift::server
