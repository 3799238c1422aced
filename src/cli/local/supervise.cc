#include "cli/local/supervise.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

#include <fmt/core.h>

#include "cli/common/target.h"
#include "cli/local/cluster_folders.h"
#include "cluster/control.h"
#include "cluster/descriptor.h"
#include "cluster/folder_lock.h"
#include "cluster/ownership.h"
#include "cluster/plan.h"
#include "cluster/process_control.h"

namespace rift::cli {
namespace {

// A restart waits for a clean stop and a start.
constexpr auto answer_limit = std::chrono::seconds(60);

sigset_t stop_signals() {
  sigset_t set;
  ::sigemptyset(&set);
  ::sigaddset(&set, SIGINT);
  ::sigaddset(&set, SIGTERM);
  // `nohup` ignores SIGHUP. If we blocked it, sigwait() would still return it.
  struct sigaction hangup {};
  ::sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler != SIG_IGN) ::sigaddset(&set, SIGHUP);
  return set;
}

}  // namespace

Code code_named(const std::string& name) {
  for (unsigned value = 0; value < 256; ++value) {
    const auto code = static_cast<Code>(value);
    if (to_string(code) == name) return code;
  }
  return Code::invalid;
}

Result<std::string> ask_supervisor(const std::string& dir, const SupervisorRequest& request) {
  Json fields = Json::object().set("do", request.verb);
  for (const auto& [name, value] : request.fields) fields.set(name, value);
  for (const auto& [name, value] : request.numbers) fields.set(name, value);
  for (const auto& name : request.flags) fields.set(name, true);
  const std::string answer = TRY(cluster::control_call(cluster::control_path(dir), fields.dump(), answer_limit));
  const Json value = Json::parse(answer);
  if (!value.is_object()) return rift::fail(Code::corruption, "the supervisor's response is not a JSON object");
  if (value["ok"].is_true()) return answer;
  return rift::fail(code_named(value["code"].text()), value["why"].text());
}

std::string restart_command_from_status(const Json& report, const ClusterChoice& cluster) {
  const std::string state = report["state"].text();
  if (state != "paused" && state != "stopped") return {};
  return fmt::format("rift cluster {} {}{}", state == "paused" ? "resume" : "restart", report["node"].text(),
                     cluster.flag());
}

std::string restart_command_for(const ClusterChoice& cluster, const std::string& node) {
  const auto answer = ask_supervisor(cluster.folder(), {.verb = "status"});
  if (!answer) return {};
  for (const Json& report : Json::parse(*answer)["nodes"].elements()) {
    if (report["node"].text() == node) return restart_command_from_status(report, cluster);
  }
  return {};
}

std::string start_or_choose(const ClusterChoice& cluster) {
  const std::string others = flags_of_other_clusters(cluster.folder());
  return "rift cluster up" + cluster.flag() + (others.empty() ? "" : "   |   or use a running cluster: " + others);
}

std::string unreachable_hint(const ClusterChoice& cluster, const Error& error) {
  const std::string dir = cluster.folder();
  if (error.code != Code::unreachable || cluster::why_foreign(dir)) return {};
  if (!cluster::FolderLock::is_held(dir)) return start_or_choose(cluster);
  const bool has_listener = cluster::has_listener(cluster::control_path(dir)).value_or(false);
  return has_listener ? "rift cluster status" + cluster.flag()
                      : "retry in a moment: the cluster is starting or stopping";
}

std::string unreachable_hint(const Target& target, const Error& error) {
  return target.is_local() ? unreachable_hint(target.cluster, error) : std::string();
}

void StopSignal::block() {
  const sigset_t set = stop_signals();
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

void StopSignal::wait() {
  const sigset_t set = stop_signals();
  int number = 0;
  ::sigwait(&set, &number);
}

int StopSignal::arrived() {
  const sigset_t set = stop_signals();
  const timespec at_once{};
  return std::max(::sigtimedwait(&set, nullptr, &at_once), 0);
}

void StopSignal::request() { cluster::send_signal(::getpid(), SIGTERM); }

void StopSignal::die_of(int number) {
  std::fflush(nullptr);
  ::signal(number, SIG_DFL);
  const sigset_t set = stop_signals();
  ::raise(number);
  ::pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
  ::_exit(128 + number);
}

StopDuringStart::StopDuringStart()
    : thread_([](const std::stop_token& over) {
        const sigset_t set = stop_signals();
        const timespec signal_wait{.tv_sec = 0, .tv_nsec = 50'000'000};
        while (!over.stop_requested()) {
          const int number = ::sigtimedwait(&set, nullptr, &signal_wait);
          if (number > 0) StopSignal::die_of(number);
          pollfd output{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
          if (::poll(&output, 1, 0) > 0 && (output.revents & (POLLERR | POLLHUP)) != 0) StopSignal::die_of(SIGHUP);
        }
      }) {}

Result<std::string> start_detached(const std::vector<std::string>& arguments, const std::string& log_path,
                                   Duration limit) {
  std::vector<std::string> words = arguments;
  words.insert(words.begin(), "rift");
  const auto input = TRY(cluster::Descriptor::empty_input());
  const auto errors = TRY(cluster::Descriptor::append_to(log_path));
  cluster::Pipe output = TRY(cluster::Pipe::create());
  const auto pid = cluster::start_process({.command = std::move(words),
                                           .program = "/proc/self/exe",
                                           .descriptors = {input.get(), output.writer.get(), errors.get()},
                                           .isolation = cluster::Isolation::own_session});
  if (!pid) return rift::fail(Code::io, "cannot start in the background: " + pid.error().detail);
  output.writer = cluster::Descriptor();
  auto line = cluster::LineReader(std::move(output.reader)).next(limit);
  if (line) return line;
  if (line.error().code == Code::timeout)
    return rift::fail(Code::timeout, "timed out waiting for the cluster supervisor to start");
  return rift::fail(Code::io, "the cluster supervisor exited during startup");
}

}  // namespace rift::cli
