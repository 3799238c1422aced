#include "server/serve.h"

#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "node/data_loss.h"
#include "rpc/open_files.h"
#include "server/config.h"
#include "server/server.h"
#include "server/startup_log.h"
#include "server/tls_context.h"

namespace rift::server {
namespace {

// The node sends it to itself, to stop and start again within the process.
constexpr int reopen_signal = SIGUSR1;
constexpr int salvages_max = 3;  // of one process; a disk that needs more must be replaced

// Blocks the signals that stop the node, so that run() can wait for them. Call this before the
// first thread starts, because threads inherit the mask.
sigset_t block_stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, reopen_signal);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  return signals;
}

int refuse_to_start(const Error& error) {
  fmt::print(stderr, "rift serve: {}\n", error.detail);
  return 1;
}

// How a node starts: at first, or again for the salvage of its store.
struct Start {
  Config config;
  int salvages = 0;  // with the one of this start
  std::vector<env::Range> only_copies{};
};

engine::Options::SalvageOptions salvage_of(const Start& start) {
  engine::Options::SalvageOptions salvage{.table = env::Table::state_ap,
                                          .gap_prefix = node::gap_prefix(),
                                          .reopen = {},
                                          .is_due = start.salvages > 0,
                                          .only_copies = start.only_copies};
  if (start.salvages < salvages_max) salvage.reopen = [] { ::kill(::getpid(), reopen_signal); };
  return salvage;
}

// Runs the node until it stops. Returns how it must start again, if it must.
Result<std::optional<Start>> run(const Start& start, const sigset_t& signals) {
  const Config& config = start.config;
  const auto log = TRY(make_process_log(config.log_level, to_string(config.node), config.log_path));
  log_startup(config, *log);
  const auto server = TRY(Server::start(config, salvage_of(start), *log));
  int signal = 0;
  sigwait(&signals, &signal);
  LOG_INFO(*log, "server.stopping", "signal={}", signal);
  // A node that starts again keeps the ports that the kernel has chosen for it.
  Start again{.config = server->config_with_ports(), .salvages = start.salvages + 1};
  server->stop();
  if (signal != reopen_signal) return std::optional<Start>();
  if (server->map()) again.only_copies = node::only_copies(*server->map(), config.node);
  return std::optional(std::move(again));
}

// With poll, each of our polling threads wakes only for its own connections. With gRPC's default,
// one epoll set for all, any thread may wake and must pass the event on. To compare, set
// GRPC_POLL_STRATEGY=epoll1 and run `rift bench --clients`.
void choose_grpc_polling() { ::setenv("GRPC_POLL_STRATEGY", "poll", /*overwrite=*/0); }

// gRPC 1.51 has no setting for the lowest version of TLS. But this list is only for TLS 1.2, and
// its one cipher needs a pre-shared key, which no node has. So only TLS 1.3 succeeds.
void refuse_tls_1_2() { ::setenv("GRPC_SSL_CIPHER_SUITES", "PSK-AES256-GCM-SHA384", /*overwrite=*/1); }

}  // namespace

int serve(const ServeOptions& options) {
  const sigset_t signals = block_stop_signals();
  choose_grpc_polling();  // before gRPC and the first thread start
  refuse_tls_1_2();
  refuse_resumed_sessions();
  rpc::raise_open_files_limit();
  const auto config =
      load_config({.path = options.config_path, .overrides = options.overrides, .environment = rift_environment()});
  if (!config) return refuse_to_start(config.error());
  for (std::optional<Start> next = Start{.config = *config}; next;) {
    auto ran = run(*next, signals);
    if (!ran) return refuse_to_start(ran.error());
    next = std::move(*ran);
  }
  return 0;
}

}  // namespace rift::server
