#include "chaos/live/programs.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <set>

#include <fmt/core.h>

#include "cluster/processes.h"
#include "history/adds.h"
#include "history/lines.h"

namespace rift::chaos::live {
namespace {

constexpr auto stop_limit = std::chrono::seconds(5);
constexpr std::streamoff stderr_bytes_max = 1500;  // in an error message

constexpr const char* sdk_ending = ".jsonl";
constexpr const char* redis_ending = ".redis.jsonl";
constexpr const char* grpc_ending = ".grpc.jsonl";
constexpr const char* printed_ending = ".out";
constexpr std::array history_endings = {sdk_ending, redis_ending, grpc_ending, printed_ending};

// The kernel ends the shell when this process dies (cluster::Child). The loop then ends what the
// shell has started. All that the command starts inherits descriptor 3, so the child's output
// closes when the last of them has ended.
constexpr std::string_view script =
    R"sh(export RIFT_HISTORY={} RIFT_HISTORY_NODE={} RIFT_ENDPOINTS={} RIFT_PROGRAM=$PPID-$$ PYTHONUNBUFFERED=1
(trap '' TERM; while kill -0 $$; do sleep 1; done; mark=$RIFT_PROGRAM; unset RIFT_PROGRAM
kill -KILL $(grep -lzx "RIFT_PROGRAM=$mark" /proc/[0-9]*/environ | cut -d/ -f3) 0) >/dev/null 2>&1 &
({}
) 3>&1 >{})sh";

// Signals the shell's process group, and the descendants that have left it, as `timeout` does. They
// are recognized by a variable that they have inherited.
void signal_all(const cluster::Child& shell, int number) {
  cluster::send_signal(-shell.pid(), number);
  const std::string mark = fmt::format("RIFT_PROGRAM={}-{}", ::getpid(), shell.pid());
  for (const pid_t pid : cluster::process_ids()) {
    if (::getpgid(pid) == shell.pid()) continue;
    std::ifstream variables(fmt::format("/proc/{}/environ", pid));
    for (std::string variable; std::getline(variables, variable, '\0');) {
      if (variable == mark) cluster::send_signal(pid, number);
    }
  }
}

// Names the program's files, and quotes the end of its stderr without control characters.
std::string describe_output(const std::string& path) {
  std::ifstream file(path + ".err", std::ios::binary | std::ios::ate);
  const std::streamoff size = std::clamp<std::streamoff>(file.tellg(), 0, stderr_bytes_max);
  std::string tail(static_cast<std::size_t>(size), '\0');
  file.seekg(-size, std::ios::end).read(tail.data(), size);
  tail.erase(tail.find_last_not_of('\n') + 1);
  if (size == stderr_bytes_max) tail.replace(0, 0, "...");
  std::ranges::replace(tail, '\t', ' ');
  std::ranges::replace_if(
      tail, [](char c) { return c != '\n' && (c < ' ' || c > '~'); }, '?');
  replace_all(tail, "\n", "\n  ");
  return fmt::format("output is in {}.out and .err{}{}", path, tail.empty() ? "" : ":\n  ", tail);
}

// A program may print other things too, JSON among them: an operation has "f".
bool is_operation(const std::string& line) { return line.starts_with('{') && line.find("\"f\"") != std::string::npos; }

// An operation that a program prints may also have been recorded by the SDK or a port. The printed
// line counts: it may know that a read and a write were one `add`.
void drop_what_was_printed(std::vector<history::History>& recorded, const std::vector<history::History>& printed) {
  std::set<std::pair<std::string_view, std::string_view>> keys;
  for (const history::History& history : printed) {
    for (const history::Operation& op : history.operations) keys.emplace(op.keyspace, op.key);
  }
  const auto is_printed = [&keys](const history::Operation& op) { return keys.contains({op.keyspace, op.key}); };
  for (history::History& history : recorded) std::erase_if(history.operations, is_printed);
}

}  // namespace

std::string shell_quoted(const std::string& text) {
  std::string out = "'";
  for (const char symbol : text) out += symbol == '\'' ? "'\\''" : std::string(1, symbol);
  return out + '\'';
}

void replace_all(std::string& text, std::string_view what, const std::string& with) {
  for (std::size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + with.size()))
    text.replace(at, what.size(), with);
}

// A printed line that is cut off shows that the program has buffered its output. The operations in
// the buffer are missing, and the checkers would blame the cluster for their effects. The SDK
// buffers nothing: its last line may be cut off, and no operation is missing.
Result<void> read_lines(const std::string& path, bool is_printed, history::HistoryReader& reader) {
  std::ifstream file(path, std::ios::binary);
  for (std::string line; std::getline(file, line);) {
    const bool is_cut = file.eof() && line.starts_with('{');
    if (is_printed && !is_cut && !is_operation(line)) line.clear();
    const auto added = reader.add(line);
    if (added || (is_cut && !is_printed)) continue;
    if (is_cut) return rift::fail(Code::invalid, path + " ends in the middle of a line: flush after each line");
    return rift::fail(added.error().code, fmt::format("{}: {}", path, added.error().detail));
  }
  return {};
}

std::uint64_t count_completions(const std::string& path, std::streamoff& counted_to) {
  std::uint64_t count = 0;
  std::ifstream file(path, std::ios::binary);
  file.seekg(counted_to);
  for (std::string line; std::getline(file, line) && !file.eof();) {
    counted_to += static_cast<std::streamoff>(line.size()) + 1;
    const bool is_completion =
        line.find("\"invoke\"") == std::string::npos && line.find("\"nemesis\"") == std::string::npos;
    if (is_operation(line) && is_completion) ++count;
  }
  return count;
}

Programs::~Programs() {
  for (Running& one : running_) signal_all(one.child, SIGKILL);
}

// Fills in the placeholders, and opens the ports that they need.
Result<std::string> Programs::command_for(const Load& load, NodeId node, const std::string& path) {
  std::string words = load.command;
  const auto has = [&words](const char* placeholder) { return words.find(placeholder) != std::string::npos; };
  if (has("{redis}") || has("{redis_port}")) {
    const auto named = std::ranges::find(load.databases, load.keyspace, &topology::KeyspaceSpec::name);
    const auto database = named == load.databases.end() ? 0 : named - load.databases.begin();
    ports_.push_back(TRY(record::open_redis_port(
        {node, load.redis.at(node), path + redis_ending, static_cast<std::size_t>(database)}, load.databases)));
    replace_all(words, "{redis}", fmt::format("redis://127.0.0.1:{}/{}", ports_.back()->number(), database));
    replace_all(words, "{redis_port}", std::to_string(ports_.back()->number()));
  }
  if (has("{grpc}")) {
    ports_.push_back(TRY(record::open_grpc_port({node, load.endpoints.at(node), path + grpc_ending})));
    replace_all(words, "{grpc}", fmt::format("127.0.0.1:{}", ports_.back()->number()));
  }
  replace_all(words, "{endpoint}", load.endpoints.at(node));
  replace_all(words, "{node}", to_string(node));
  return words;
}

Result<void> Programs::start(const Load& load) {
  started_ = std::chrono::steady_clock::now();
  std::error_code error;
  std::filesystem::create_directories(folder_, error);
  if (error) return rift::fail(Code::io, fmt::format("cannot create {}: {}", folder_, error.message()));
  for (const auto& [node, endpoint] : load.endpoints) {
    const std::string path = fmt::format("{}/program-{}-{}", folder_, running_.size() + 1, to_string(node));
    // An earlier run may have left these, and they are appended to.
    for (const char* ending : history_endings) std::filesystem::remove(path + ending, error);
    std::filesystem::remove(path + ".err", error);
    const std::string words = TRY(command_for(load, node, path));
    // A child has its own process group, so what it starts can be ended with it.
    auto child = cluster::Child::start(
        {.command = {"/bin/sh", "-c",
                     fmt::format(script, shell_quoted(path + sdk_ending), to_string(node), shell_quoted(endpoint),
                                 words, shell_quoted(path + printed_ending))},
         .stderr_path = path + ".err"});
    if (!child) return tl::unexpected(child.error());
    running_.push_back({.node = node,
                        .keyspace = load.keyspace,
                        .path = path,
                        .child = std::move(*child),
                        .only_prints = load.only_prints});
  }
  return {};
}

Result<bool> Programs::check() {
  const bool has_operations = has_begun_ || running_.empty() || count_operations() > 0;
  bool is_any_starting = false;
  for (const Running& one : running_) {
    // The id must stay reserved for the group, in which background jobs may still run.
    const auto status = cluster::peek_exit(one.child.pid());
    if (status && status->shell_code() != 0)
      return rift::fail(Code::invalid,
                        fmt::format("the program for {} exited with status {}; its {}", to_string(one.node),
                                    status->shell_code(), describe_output(one.path)));
    is_any_starting |= !status && one.printed + one.recorded == 0;
  }
  const bool is_late = std::chrono::steady_clock::now() - started_ >= start_limit_;
  if (is_late && !has_operations) return nothing_recorded(fmt::format(" within {:.0f} s", to_seconds(start_limit_)));
  has_begun_ = has_operations && (is_late || !is_any_starting);
  return has_begun_;
}

tl::unexpected<Error> Programs::nothing_recorded(const std::string& when) const {
  return rift::fail(Code::invalid,
                    fmt::format("the programs recorded no operations{}; their {}\nA Redis client must connect to "
                                "{{redis}}, a plain gRPC client to {{grpc}}, and an SDK to {{endpoint}}.",
                                when, describe_output(running_.front().path)));
}

std::uint64_t Programs::count_operations() {
  std::uint64_t all = 0;
  for (Running& one : running_) {
    for (const std::string ending : history_endings) {
      if (one.only_prints && ending != printed_ending) continue;
      (ending == printed_ending ? one.printed : one.recorded) +=
          count_completions(one.path + ending, one.counted_to[ending]);
    }
    all += std::max(one.printed, one.recorded);  // they may be the same operations
  }
  return all;
}

Result<std::vector<history::History>> Programs::stop() {
  for (Running& one : running_) signal_all(one.child, SIGTERM);
  std::vector<history::History> histories;
  std::vector<history::History> printed;
  const auto deadline = std::chrono::steady_clock::now() + stop_limit;
  const auto time_left = [deadline] { return std::max<Duration>(deadline - std::chrono::steady_clock::now(), {}); };
  for (Running& one : running_) {
    (void)one.child.read_line(time_left());  // waits for the end of the output
    signal_all(one.child, SIGKILL);          // what the program has left behind
  }
  for (const auto& port : ports_) TRY(port->close());
  for (const Running& one : running_) {
    for (const std::string ending : history_endings) {
      const bool is_printed = ending == printed_ending;
      if (one.only_prints && !is_printed) continue;
      history::HistoryReader reader;
      TRY(read_lines(one.path + ending, is_printed, reader));
      history::History history = reader.take();
      for (history::Operation& op : history.operations) {
        if (op.keyspace.empty()) op.keyspace = one.keyspace;
        // A client of the SDK may go to any node, and says so itself.
        if (op.node == NodeId() && is_printed) op.node = one.node;
      }
      (is_printed ? printed : histories).push_back(std::move(history));
    }
  }
  drop_what_was_printed(histories, printed);
  std::move(printed.begin(), printed.end(), std::back_inserter(histories));
  std::erase_if(histories, [](const history::History& history) { return history.operations.empty(); });
  if (histories.empty() && !running_.empty()) return nothing_recorded("");
  TRY(history::resolve_adds(histories));
  ports_.clear();
  running_.clear();
  return histories;
}

}  // namespace rift::chaos::live
