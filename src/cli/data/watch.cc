// `rift watch`: prints changes line by line until Ctrl-C.
#include <csignal>
#include <ctime>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <future>
#include <optional>

#include <fmt/core.h>

#include "base/coding.h"
#include "cli/common/flags.h"
#include "cli/common/target.h"
#include "cli/data/data_hints.h"
#include "cli/data/watch_printer.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

struct WatchOptions {
  Target target;
  std::string keyspace;
  std::optional<std::string> key;
  std::optional<std::string> end;
  bool is_prefix = false;
  std::uint64_t from = 0;
  std::vector<std::string> resume;
  std::uint64_t count = 0;
};

// Parses "17:42": a partition and the last known revision of it.
Result<std::pair<PartitionId, Revision>> parse_position(const std::string& text) {
  std::uint32_t partition = 0;
  std::uint64_t revision = 0;
  const char* const last = text.data() + text.size();
  const auto [colon, error] = std::from_chars(text.data(), last, partition);
  if (error == std::errc() && colon != last && *colon == ':') {
    const auto [end, bad] = std::from_chars(colon + 1, last, revision);
    if (bad == std::errc() && end == last) return std::pair(PartitionId(partition), Revision(revision));
  }
  return rift::fail(Code::invalid,
                    "'" + text + "' is not a valid --resume position; use PARTITION:REVISION, such as 17:42");
}

Result<caller::WatchRange> request_of(const WatchOptions& options) {
  const std::string key = options.key.value_or("");
  caller::WatchRange request{.keyspace = options.keyspace, .first = Bytes(key), .from = Revision(options.from)};
  request.single_key = options.key && !options.end && !options.is_prefix;
  if (request.single_key && key.empty())
    return rift::fail(Code::invalid, "the key is empty: is a variable not set? Omit the key to watch all keys");
  if (options.is_prefix) request.end = Bytes(end_of_prefix(key));
  if (options.end) request.end = Bytes(*options.end);
  for (const std::string& text : options.resume) request.resume.insert(TRY(parse_position(text)));
  return request;
}

// The partitions that the watch covers, by the current cluster map.
std::vector<PartitionId> partitions_of(const topology::Catalog& map, const caller::WatchRange& request) {
  std::vector<PartitionId> partitions;
  const topology::Keyspace* keyspace = map.find(request.keyspace);
  if (keyspace == nullptr || keyspace->partitions.empty()) return partitions;
  if (request.single_key) return {topology::place(*keyspace, request.first.view()).id};
  for (const topology::Partition& partition : keyspace->partitions) partitions.push_back(partition.id);
  return partitions;
}

void show_resume(const WatchPrinter::Resume& resume) {
  if (!resume.flags.empty()) tell("to continue, use{}\n", resume.flags);
  for (const PartitionId partition : resume.unknown) {
    tell("partition {} has not responded yet: {}\n", partition.value(),
         resume.flags.empty() ? "the next watch will miss changes made in that partition before it starts"
                              : "the resumed watch will replay that partition's entire history");
  }
}

constexpr auto signal_period = std::chrono::milliseconds(50);

// Waits at most `limit`, which must be less than a second. Returns the number of the signal that
// asked the program to end, or 0.
int wait_for_signal(const sigset_t& signals, std::chrono::nanoseconds limit) {
  const timespec patience{.tv_sec = 0, .tv_nsec = limit.count()};
  return std::max(sigtimedwait(&signals, nullptr, &patience), 0);
}

// Connects on another thread. This one only waits for a signal, which ends the program at once.
// `signals` must be blocked.
Result<std::unique_ptr<Client>> connect_until(const sigset_t& signals, const Target& target, const Console& console) {
  auto client = std::async(std::launch::async, [&] { return connect(target, console); });
  while (client.wait_for(signal_period) != std::future_status::ready) {
    const int number = wait_for_signal(signals, std::chrono::nanoseconds::zero());
    if (number != 0) StopSignal::die_of(number);
  }
  return client.get();
}

Output run_watch(const WatchOptions& options, const Console& console) {
  const auto request = request_of(options);
  if (!request) return usage_error(request.error());
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  // Block them before connect() starts the client's thread, which inherits the mask.
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  const auto client = connect_until(signals, options.target, console);
  if (!client) return connect_refusal(options.target, client.error());
  WatchPrinter printer(console, options.count, *request);
  {
    const auto handle =
        (*client)->watch(*request, {.on_batch = [&](const caller::WatchBatch& batch) { printer.take(batch); },
                                    .on_end = [&](Response response) { printer.end(std::move(response)); }});
    const auto report_at = std::chrono::steady_clock::now() + std::chrono::seconds(2);
    // Only a watch from now on gets an answer from every partition at once, even from a quiet one.
    const bool is_from_now = options.from == 0 && options.resume.empty();
    bool skips_report = !is_from_now || !console.shows_progress();
    while (!printer.is_over() && wait_for_signal(signals, signal_period) == 0) {
      if (skips_report || std::chrono::steady_clock::now() < report_at) continue;
      skips_report = true;
      for (const PartitionId partition : printer.unheard(partitions_of(*(*client)->catalog(), *request)))
        tell("partition {} has not responded yet; see rift status{}\n", partition.value(), options.target.flag());
    }
  }
  // The handle is destroyed, so `printer` no longer changes.
  const auto ended = printer.ended();
  const auto write_error = printer.lost();
  if (write_error || !ended) {
    const Exit exit = write_error ? lost_output(*write_error + "; its last line may be cut off") : Exit::done;
    show_resume(printer.resume(partitions_of(*(*client)->catalog(), *request)));
    return exit;
  }
  const std::string hint =
      ended->code == Code::compacted && ended->results
          ? fmt::format("rift scan --ks {}{}, then continue the watch with{}", shell_word(options.keyspace),
                        options.target.flag(), printer.resume(partitions_of(*(*client)->catalog(), *request)).flags)
          : ended->hint;
  return refusal(Error{ended->code, ended->why + keyspace_suggestion(**client, options.keyspace, ended->code)}, hint);
}

}  // namespace

Command watch_command() {
  Command command({.name = "watch",
                   .group = HelpGroup::use_the_store,
                   .position = 130,
                   .summary = "Stream changes, without gaps or duplicates (cp keyspaces)",
                   .details = "Prints one line per change until Ctrl-C: revision, kind, key, value.\n"
                              "The watch resumes automatically if a node or connection fails.",
                   .example = "rift watch --ks bank acct: --prefix   |   rift watch --ks bank --from 1 -o json"});
  auto& options = command.runs(run_watch);
  add_keyspace(command, options.keyspace);
  command.add("key", options.key, "Key to watch (default: all keys)");
  command.add("--prefix", options.is_prefix, "Watch all keys that have KEY as their prefix");
  command.add("--range", options.end, "Watch all keys from KEY up to, but not including, this key")
      .excludes("--prefix");
  command.add_exact(
      "--from", options.from,
      "Start at this revision (default: now; if --resume omits a partition, that partition starts at revision 1)");
  command.add("--resume", options.resume,
              "Resume after this PARTITION:REVISION, which an earlier watch of the keyspace printed on exit");
  command.add_exact("--count", options.count, "Exit after this many changes");
  add_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace rift::cli
