// `rift lock|unlock`: holds a lock by a lease, and can run a command under it. With a command, two
// processes run: the shim, which the user started and which passes signals on, and its child, the
// worker, which holds the lock and starts the command (job_shim.h).
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <random>
#include <thread>

#include <fmt/core.h>

#include "base/units.h"
#include "cli/data/data_command.h"
#include "cli/data/data_hints.h"
#include "cli/lock/job.h"
#include "cli/lock/job_shim.h"
#include "client/lock.h"

namespace rift::cli {
namespace {

struct LockFlags {
  Target target;
  std::string keyspace;
  std::string key;
  std::string holder;
  std::string lease = "10s";
  std::string wait = "0s";
  std::vector<std::string> command;
};

struct LockTimes {
  Duration lease;
  Duration wait;
};

constexpr auto retry_period = std::chrono::milliseconds(100);  // while another holder has the lock
constexpr auto job_check_period = std::chrono::seconds(1);     // not every exit causes a SIGCHLD

std::string default_holder() {
  char host[256] = "host";
  ::gethostname(host, sizeof host - 1);
  // Two holders of the same name share the lock, and a process in another container may have the
  // same pid. So a random number is part of the name.
  return fmt::format("{}:{}:{:08x}", host, ::getpid(), std::random_device{}());
}

Output lock_output(const LockFlags& options, const Console& console, const Client& client, Show show, Answer answer) {
  show.key = options.key;
  // When `rift lock` has taken the lock, `value` names the holder, but `found` is false.
  if (show.name == "lock" && !answer.value.empty()) show.value = ValueShown::always;
  add_advice(options.target, client, {options.keyspace, options.key}, answer);
  return reply_output(console, show, answer);
}

// Says on a terminal, once and after two seconds, that another holder has the lock.
class WaitNote {
 public:
  WaitNote(const Console& console, const LockFlags& options) : console_(console), key_(options.key) {}

  // Call this repeatedly while another holder has the lock.
  void print_if_due() {
    if (is_printed_ || std::chrono::steady_clock::now() < due_ || !console_.shows_progress()) return;
    is_printed_ = true;
    say(stderr, fmt::format("waiting for {}, which is locked by another holder\n", key_));
  }

 private:
  const Console console_;
  const std::string& key_;
  const std::chrono::steady_clock::time_point due_ = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  bool is_printed_ = false;
};

// Returns when no process of the job is left. If the lock is lost, the job gets SIGTERM, and
// SIGKILL `notice` after the loss: the lease can end then, and another holder can follow.
Exit watch_over(Job& job, const HeldLock& lock, Duration notice) {
  auto kill_at = std::chrono::steady_clock::time_point::max();
  bool is_job_told = false;
  while (job.is_running()) {
    if (!is_job_told && lock.is_lost()) {
      is_job_told = true;
      job.tell(SIGTERM);
      // left() is negative if the loss is noticed late.
      kill_at = std::chrono::steady_clock::now() + notice + std::min(lock.left(), Duration::zero());
    }
    if (std::chrono::steady_clock::now() >= kill_at) {
      job.tell(SIGKILL);
      kill_at = std::chrono::steady_clock::time_point::max();
    }
    const int signal = next_job_signal(std::min(kill_at, std::chrono::steady_clock::now() + job_check_period));
    if (signal != 0 && signal != SIGCHLD) job.tell(signal);
  }
  return static_cast<Exit>(job.exit_code());
}

// Runs the command while the lock is held. `notice` is a third of the lease.
Output run_under(const LockFlags& options, const HeldLock& lock, const Shim& shim, Duration notice) {
  if (!shim.start_forwarding(3 * notice)) {
    if (!shim.is_gone())
      tell(
          "rift lock: the lock was acquired, but this process stayed suspended for too long, so the command did not "
          "run\n");
    return Exit::not_done;
  }
  if (lock.is_lost()) return Exit::not_done;
  auto job = Job::start({.command = options.command,
                         .variable = fmt::format("RIFT_FENCE={}", lock.fence().value()),
                         .front = shim.group});
  if (!job) return usage_error(job.error());
  return watch_over(*job, lock, notice);
}

// Runs in the worker: takes the lock, runs the command, and releases the lock.
Output take_and_run(const LockFlags& options, const Console& console, const LockTimes& times, const Shim& shim) {
  const Stopwatch stopwatch;
  const auto client = connect(options.target);
  if (!client) return shim.is_gone() ? Exit::not_done : connect_refusal(options.target, client.error());
  std::promise<void> job_ended;
  const auto on_lost = [ended = job_ended.get_future().share()](const Response& response) {
    cluster::send_signal(::getpid(), SIGCHLD);  // wakes watch_over() first: tell() may block
    tell("rift lock: the lock is lost; terminating the command: {}: {}\n", to_string(response.code), response.why);
    ended.wait();  // the lock is released only after the job has ended
  };
  const Duration notice = times.lease / 3;
  WaitNote note(console, options);
  const auto is_given_up = [&] {
    shim.stop_on_ctrl_z();
    if (!shim.is_gone()) note.print_if_due();
    return shim.is_gone();
  };
  auto taken = HeldLock::take(**client, options.keyspace, options.key,
                              {.holder = options.holder,
                               .lease = times.lease,
                               .wait = times.wait,
                               .on_lost = on_lost,
                               .notice = notice,
                               .is_given_up = is_given_up});
  if (!taken.lock && shim.is_gone()) return Exit::not_done;
  if (!taken.lock)
    return lock_output(options, console, **client, {.name = "lock", .took = stopwatch.elapsed()}, taken.answer);
  const Exit exit = console.print(run_under(options, *taken.lock, shim, notice));
  job_ended.set_value();
  console.wait_for(options.keyspace, [&] { return taken.lock->release(); });
  return exit;
}

// Retries until no other holder has the lock, or until `give_up`.
Answer wait_for_lock(Client& client, const caller::Operation& operation, std::chrono::steady_clock::time_point give_up,
                     WaitNote note) {
  while (true) {
    Answer answer = client.execute(operation);
    const auto left = give_up - std::chrono::steady_clock::now();
    if (answer.code != Code::condition_failed || left <= Duration::zero()) return answer;
    note.print_if_due();
    std::this_thread::sleep_for(std::min<Duration>(left, retry_period));
  }
}

// Takes the lock without a command. The user needs the printed holder to keep the lock or to
// release it.
Output take_for_lease(const LockFlags& options, const Console& console, const LockTimes& times) {
  const auto start = std::chrono::steady_clock::now();
  const auto client = connect(options.target);
  if (!client) return connect_refusal(options.target, client.error());
  caller::Operation operation{
      .keyspace = options.keyspace, .verb = Verb::lock, .key = Bytes(options.key), .value = Bytes(options.holder)};
  operation.operands.emplace().ttl = times.lease;
  Answer answer = wait_for_lock(**client, operation, start + times.wait, WaitNote(console, options));
  if (answer.is_done()) answer.value = Bytes(options.holder);
  const Duration took = std::chrono::steady_clock::now() - start;
  Output output = lock_output(options, console, **client, {.name = "lock", .took = took}, answer);
  if (!answer.is_done()) return output;
  output.line("  holder  {}", options.holder);
  output.line("  fence   {}", answer.version.create_revision.value());
  return output.line("  release rift unlock --ks {} {} --holder {}{}", shell_word(options.keyspace),
                     shell_word(options.key), shell_word(options.holder), options.target.flag());
}

Output run_lock(const LockFlags& given, const Console& console) {
  const auto lease = parse_duration(given.lease);
  const auto wait = parse_duration(given.wait);
  if (!lease || !wait) return usage_error(lease ? wait.error() : lease.error());
  LockFlags options = given;
  if (options.holder.empty()) options.holder = default_holder();
  const LockTimes times{.lease = *lease, .wait = *wait};
  if (options.command.empty()) return take_for_lease(options, console, times);
  return run_behind_shim([&](const Shim& shim) { return console.print(take_and_run(options, console, times, shim)); });
}

Output run_unlock(const LockFlags& options, const Console& console) {
  const Stopwatch stopwatch;
  const auto client = connect(options.target);
  if (!client) return connect_refusal(options.target, client.error());
  const Answer answer = (*client)->execute(
      {.keyspace = options.keyspace, .verb = Verb::unlock, .key = Bytes(options.key), .value = Bytes(options.holder)});
  return lock_output(options, console, **client, {.name = "unlock", .took = stopwatch.elapsed()}, answer);
}

}  // namespace

Command lock_command() {
  Command command(
      {.name = "lock",
       .group = HelpGroup::use_the_store,
       .position = 140,
       .summary = "Acquire a lock, or run a command under it (cp keyspaces)",
       .details =
           "With a command, the lock is held until the command and its child processes exit (except those that call "
           "setsid).\n"
           "Signals are forwarded to them. RIFT_FENCE holds the fencing token. The exit code is the command's.\n"
           "Without a command, the lock is held until its lease expires.\n"
           "To renew it, run rift lock again with the same --holder. To release it, run rift unlock.",
       .example = "rift lock --ks bank jobs/nightly --wait 30s -- ./nightly.sh"});
  auto& options = command.runs(run_lock);
  add_keyspace(command, options.keyspace);
  command.add("key", options.key, "Name of the lock").required();
  command.add("command", options.command, "Command to run, after --");
  command.add("--holder", options.holder,
              "Name of the lock holder; clients with the same name share the lock (default: a unique name)");
  command.add("--lease", options.lease, "Time after which the lock expires unless it is renewed")
      .shows_default()
      .checked_by(is_lifetime);
  command.add("--wait", options.wait, "How long to wait if the lock is already held").shows_default();
  add_request_target(command, options.target, options.keyspace);
  command.add_format();
  return command;
}

Command unlock_command() {
  Command command({.name = "unlock",
                   .group = HelpGroup::use_the_store,
                   .position = 150,
                   .summary = "Release a lock (cp keyspaces)",
                   .example = "rift unlock --ks bank jobs/nightly --holder me"});
  auto& options = command.runs(run_unlock);
  add_keyspace(command, options.keyspace);
  command.add("key", options.key, "Name of the lock").required();
  command.add("--holder", options.holder, "Name of the lock holder, as printed by rift lock").required();
  add_request_target(command, options.target, options.keyspace);
  command.add_format();
  return command;
}

}  // namespace rift::cli
