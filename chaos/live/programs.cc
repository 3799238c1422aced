#include "chaos/live/programs.h"

#include <signal.h>

#include <filesystem>
#include <fstream>
#include <set>

#include <fmt/core.h>

#include "history/lines.h"

namespace rift::chaos::live {
namespace {

constexpr auto stop_limit = std::chrono::seconds(5);

// The kernel ends the shell when this process dies (cluster::Child). The loop then ends what the
// shell has started. All that the command starts inherits descriptor 3, so the child's output
// closes when the last of them has ended.
constexpr std::string_view script =
    R"sh(export RIFT_HISTORY={} RIFT_HISTORY_NODE={} RIFT_ENDPOINTS={} PYTHONUNBUFFERED=1
(while kill -0 $$; do sleep 1; done; kill -KILL 0) >/dev/null 2>&1 &
({}
) 3>&1 >{})sh";

std::string shell_quoted(const std::string& text) {
  std::string out = "'";
  for (const char symbol : text) out += symbol == '\'' ? "'\\''" : std::string(1, symbol);
  return out + '\'';
}

void replace_all(std::string& text, std::string_view what, const std::string& with) {
  for (std::size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + with.size()))
    text.replace(at, what.size(), with);
}

const char* ending(bool is_printed) { return is_printed ? ".out" : ".jsonl"; }

// A program may print other things too, JSON among them: an operation has "f".
bool is_operation(const std::string& line) { return line.starts_with('{') && line.find("\"f\"") != std::string::npos; }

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

// A program that calls `rift` or the SDK and also prints an operation has recorded it twice. Its
// own line counts: it may know that a read and a write were one `add`.
void drop_what_was_printed(std::vector<history::History>& recorded, const std::vector<history::History>& printed) {
  std::set<std::pair<std::string_view, std::string_view>> keys;
  for (const history::History& history : printed) {
    for (const history::Operation& op : history.operations) keys.emplace(op.keyspace, op.key);
  }
  const auto is_printed = [&keys](const history::Operation& op) { return keys.contains({op.keyspace, op.key}); };
  for (history::History& history : recorded) std::erase_if(history.operations, is_printed);
}

}  // namespace

Programs::~Programs() {
  for (Running& one : running_) ::kill(-one.child.pid(), SIGKILL);
}

Result<void> Programs::start(const std::string& command, const std::map<NodeId, std::string>& endpoints,
                             const std::string& keyspace) {
  std::error_code error;
  std::filesystem::create_directories(folder_, error);
  if (error) return rift::fail(Code::io, fmt::format("cannot create {}: {}", folder_, error.message()));
  for (const auto& [node, endpoint] : endpoints) {
    std::string words = command;
    replace_all(words, "{endpoint}", endpoint);
    replace_all(words, "{node}", to_string(node));
    const std::string path = fmt::format("{}/program-{}-{}", folder_, running_.size() + 1, to_string(node));
    // An earlier run may have left these, and they are appended to.
    for (const char* old : {".jsonl", ".out", ".err"}) std::filesystem::remove(path + old, error);
    // A child has its own process group, so what it starts can be ended with it.
    auto child =
        cluster::Child::start({.command = {"/bin/sh", "-c",
                                           fmt::format(script, shell_quoted(path + ".jsonl"), to_string(node),
                                                       shell_quoted(endpoint), words, shell_quoted(path + ".out"))},
                               .stderr_path = path + ".err"});
    if (!child) return tl::unexpected(child.error());
    running_.push_back({.node = node, .keyspace = keyspace, .path = path, .child = std::move(*child)});
  }
  return {};
}

std::uint64_t Programs::count_operations() {
  std::uint64_t all = 0;
  for (Running& one : running_) {
    for (const bool is_printed : {false, true}) {
      std::streamoff& counted_to = one.counted_to.at(is_printed ? 1 : 0);
      std::ifstream file(one.path + ending(is_printed), std::ios::binary);
      file.seekg(counted_to);
      for (std::string line; std::getline(file, line) && !file.eof();) {
        counted_to += static_cast<std::streamoff>(line.size()) + 1;
        const bool is_completion =
            line.find("\"invoke\"") == std::string::npos && line.find("\"nemesis\"") == std::string::npos;
        if (is_operation(line) && is_completion) ++one.operations;
      }
    }
    all += one.operations;
  }
  return all;
}

Result<std::vector<history::History>> Programs::stop() {
  for (Running& one : running_) ::kill(-one.child.pid(), SIGTERM);
  std::vector<history::History> histories;
  std::vector<history::History> printed;
  const auto deadline = std::chrono::steady_clock::now() + stop_limit;
  const auto time_left = [deadline] { return std::max<Duration>(deadline - std::chrono::steady_clock::now(), {}); };
  for (Running& one : running_) {
    (void)one.child.read_line(time_left());  // waits for the end of the output
    ::kill(-one.child.pid(), SIGKILL);       // what the program has left behind
    for (const bool is_printed : {false, true}) {
      history::HistoryReader reader;
      TRY(read_lines(one.path + ending(is_printed), is_printed, reader));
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
  if (histories.empty() && !running_.empty())
    return rift::fail(Code::invalid, fmt::format("the programs recorded no operations; their output is in {}",
                                                 running_.front().path + ".out and .err"));
  running_.clear();
  return histories;
}

}  // namespace rift::chaos::live
