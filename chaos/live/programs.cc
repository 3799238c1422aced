#include "chaos/live/programs.h"

#include <signal.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <set>

#include <fmt/core.h>

#include "base/steady.h"
#include "base/text.h"
#include "chaos/live/log_tail.h"
#include "chaos/live/placeholders.h"
#include "history/adds.h"
#include "history/lines.h"

namespace rift::chaos::live {
namespace {

constexpr auto stop_limit = std::chrono::seconds(5);
constexpr Duration activity_period = std::chrono::milliseconds(250);
// With a check, a program may stay silent. It gets this long to start.
constexpr Duration silent_start_time = std::chrono::seconds(2);

constexpr const char* sdk_ending = ".jsonl";
constexpr const char* redis_ending = ".redis.jsonl";
constexpr const char* grpc_ending = ".grpc.jsonl";
constexpr const char* printed_ending = ".out";
constexpr std::array history_endings = {sdk_ending, redis_ending, grpc_ending, printed_ending};

// The shell waits for the program after SIGTERM, and passes on its status.
constexpr std::string_view program_opening = "trap 'exit $?' TERM; ";
constexpr std::string_view hook_opening = "set -e; ";  // a later line must not hide a failure

std::string describe_output(const std::string& path) {
  return fmt::format("output is in {}.out and .err{}", path, quoted_tail(path + ".err"));
}

// Changes whenever one of the tree's processes has run.
std::uint64_t cpu_signature(const cluster::ProcessTable& table, const cluster::ProcessTree& tree) {
  std::uint64_t sum = 0;
  for (const pid_t pid : table.descendants(tree.keeper())) {
    clockid_t clock = 0;
    timespec used{};
    if (::clock_getcpuclockid(pid, &clock) == 0 && ::clock_gettime(clock, &used) == 0)
      sum += static_cast<std::uint64_t>(pid + used.tv_sec + used.tv_nsec);
  }
  return sum;
}

// A program may print other things too, JSON among them: an operation has the key "f".
bool is_operation(const std::string& line) {
  if (!line.starts_with('{')) return false;
  for (std::size_t at = line.find("\"f\""); at != std::string::npos; at = line.find("\"f\"", at + 1)) {
    if (trimmed(std::string_view(line).substr(at + 3)).starts_with(':')) return true;
  }
  return false;
}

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

// A printed line that is cut off shows that the program has buffered its output. The operations in
// the buffer are missing, and the checkers would blame the cluster for their effects. The SDK
// buffers nothing: its last line may be cut off, and no operation is missing.
Result<void> read_lines(const std::string& path, bool is_printed, history::HistoryReader& reader) {
  std::ifstream file(path, std::ios::binary);
  bool is_history = !is_printed;
  for (std::string line; std::getline(file, line);) {
    is_history = is_history || is_operation(line);
    const bool is_cut = is_history && file.eof() && line.starts_with('{');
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

}  // namespace

// A hook that does not run must not seem to have printed what it did in an earlier run.
Programs::Programs(Options options) : options_(std::move(options)) {
  std::error_code error;
  for (const char* file : {"/setup.out", "/setup.err", "/check.out", "/check.err"})
    std::filesystem::remove(options_.folder + file, error);
}

// Fills in the placeholders, and opens the ports that they need.
Result<std::string> Programs::command_for(const Load& load, NodeId node, const std::string& path) {
  std::string words = load.command;
  replace_all(words, "{node}", to_string(node));
  if (load.endpoints.at(node).empty()) return words;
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
  return words;
}

Result<cluster::ProcessTree> Programs::launch(const Load& load, NodeId node, const std::string& path) {
  // An earlier run may have left these, and they are appended to.
  std::error_code error;
  for (const char* ending : history_endings) std::filesystem::remove(path + ending, error);
  std::filesystem::remove(path + ".err", error);
  const std::string words = TRY(command_for(load, node, path));
  const auto input = TRY(cluster::Descriptor::empty_input());
  const auto output = TRY(cluster::Descriptor::append_to(path + printed_ending));
  const auto errors = TRY(cluster::Descriptor::append_to(path + ".err"));
  std::vector<std::string> variables;
  if (options_.services != nullptr) variables = options_.services->addresses_for(NodeId(), node);
  variables.insert(variables.end(), {"RIFT_HISTORY=" + path + sdk_ending, "RIFT_HISTORY_NODE=" + to_string(node),
                                     "RIFT_ENDPOINTS=" + load.endpoints.at(node), "SHARED_DIR=" + options_.shared_dir,
                                     "PYTHONUNBUFFERED=1"});
  cluster::ProcessOptions process{
      .command = {"/bin/sh", "-c", std::string(load.role == Role::program ? program_opening : hook_opening) + words},
      .environment = cluster::environment_with(variables),
      .descriptors = {input.get(), output.get(), errors.get()}};
  return options_.launch ? options_.launch(node, process) : cluster::ProcessTree::start(process);
}

Result<void> Programs::start(const Load& load) {
  started_ = std::chrono::steady_clock::now();
  if (load.role == Role::program) has_begun_ = false;
  for (const std::string& folder : {options_.folder, options_.shared_dir}) {
    std::error_code error;
    std::filesystem::create_directories(folder, error);
    if (error) return rift::fail(Code::io, fmt::format("cannot create {}: {}", folder, error.message()));
  }
  for (const auto& [node, endpoint] : load.endpoints) {
    const auto number = std::ranges::count(running_, Role::program, &Running::role) + 1;
    const std::string hook = load.role == Role::setup ? "setup" : "check";
    const std::string path =
        options_.folder + '/' +
        (load.role == Role::program ? fmt::format("program-{}-{}", number, to_string(node)) : hook);
    cluster::ProcessTree tree = TRY(launch(load, node, path));
    running_.push_back({.node = node,
                        .keyspace = load.keyspace,
                        .path = path,
                        .tree = std::move(tree),
                        .only_prints = load.only_prints,
                        .role = load.role});
    if (load.role != Role::program) break;
    const std::string log = "programs" + path.substr(path.rfind('/'));
    running_.back().lane = {.service = {},
                            .name = fmt::format("program {} ({})", number, to_string(node)),
                            .logs = {log + printed_ending, log + ".err"}};
  }
  return {};
}

bool Programs::needs_operations() const {
  return std::ranges::any_of(running_,
                             [this](const Running& one) { return one.role == Role::program && !is_under_test(one); });
}

void Programs::note_activity() {
  const Time now = steady_now();
  const auto is_watched = [this](const Running& one) { return one.role == Role::program && is_under_test(one); };
  if (now < next_sample_ || std::ranges::none_of(running_, is_watched)) return;
  next_sample_ = now + activity_period;
  const auto table = cluster::ProcessTable::read();
  for (Running& one : running_) {
    if (!is_watched(one)) continue;
    const bool has_ended = one.tree.wait(Duration::zero());
    const std::uint64_t before = std::exchange(one.cpu, has_ended ? 0 : cpu_signature(table, one.tree));
    using enum experiment::Activity;
    one.lane.note(one.cpu != before ? working : has_ended ? down : idle, now);
  }
}

std::vector<experiment::Lane> Programs::lanes(Time zero) const {
  std::vector<experiment::Lane> all;
  if (options_.services != nullptr) all = options_.services->lanes(zero);
  for (const Running& one : running_) {
    if (!one.lane.periods.empty()) all.push_back(one.lane.counted_from(zero));
  }
  return all;
}

Result<bool> Programs::check() {
  note_activity();
  const bool has_operations = has_begun_ || count_operations() > 0 || !needs_operations();
  bool is_any_starting = false;
  for (Running& one : running_) {
    const auto status = one.tree.exit();
    const bool is_judged = one.role != Role::setup && has_begun_ && is_under_test(one);
    if (status && status->shell_code() != 0 && !is_judged)
      return rift::fail(Code::invalid,
                        fmt::format("the {} exited with status {}; its {}",
                                    one.role == Role::setup ? "setup" : "program for " + to_string(one.node),
                                    status->shell_code(), describe_output(one.path)));
    is_any_starting |= one.role == Role::program && !status && one.printed + one.recorded == 0;
  }
  const Duration limit = options_.has_check ? silent_start_time : options_.start_limit;
  const bool is_late = std::chrono::steady_clock::now() - started_ >= limit;
  if (is_late && !has_operations) return nothing_recorded(fmt::format(" within {:.0f} s", to_seconds(limit)));
  has_begun_ |= has_operations && (is_late || !is_any_starting);
  return has_begun_;
}

// A program runs until its background jobs have ended too.
std::vector<experiment::CommandExit> Programs::take_exits() {
  std::vector<experiment::CommandExit> exits;
  for (Running& one : running_) {
    const bool is_program = one.role == Role::program;
    if (one.is_exit_taken || (is_program && !is_under_test(one))) continue;
    const auto status = one.tree.exit();
    if (!status || (is_program && status->shell_code() == 0 && !one.tree.wait(Duration::zero()))) continue;
    one.is_exit_taken = true;
    const std::string output = one.printed > 0 ? "" : tail_of(one.path + printed_ending);
    const std::string errors = tail_of(one.path + ".err");
    exits.push_back({.role = one.role,
                     .node = one.node,
                     .status = status->shell_code(),
                     .output = fmt::format("{}{}{}", output, output.empty() || errors.empty() ? "" : "\n", errors),
                     .after = one.after});
  }
  return exits;
}

Failed Programs::nothing_recorded(const std::string& when) const {
  return rift::fail(
      Code::invalid,
      fmt::format("the programs recorded no operations{}; their {}\nA Redis client must connect to "
                  "{{redis}}, a plain gRPC client to {{grpc}}, and an SDK to {{endpoint}}.",
                  when, describe_output(std::ranges::find(running_, Role::program, &Running::role)->path)));
}

std::uint64_t Programs::count_operations() {
  std::uint64_t all = 0;
  for (Running& one : running_) {
    for (const std::string ending : history_endings) {
      if (one.only_prints && ending != printed_ending) continue;
      (ending == printed_ending ? one.printed : one.recorded) +=
          count_completions(one.path + ending, one.counted_to[ending]);
    }
    // They may be the same operations.
    if (one.role == Role::program) all += std::max(one.printed, one.recorded);
  }
  return all;
}

// What the setup has left in the background runs on, because the check may need it.
void Programs::terminate() {
  using After = experiment::CommandExit::After;
  for (Running& one : running_) {
    if (one.role != Role::program) continue;
    if (!one.tree.exit()) one.after = After::sigterm;
    one.tree.signal(SIGTERM);
  }
  const auto deadline = std::chrono::steady_clock::now() + stop_limit;
  for (Running& one : running_) {
    if (one.role != Role::program) continue;
    one.tree.wait(deadline - std::chrono::steady_clock::now());
    if (!one.tree.exit()) one.after = After::sigkill;
    one.tree.kill();
  }
}

Result<std::vector<experiment::ProgramHistory>> Programs::stop(Time zero) {
  terminate();
  std::vector<history::History> histories;
  std::vector<history::History> printed;  // one for each command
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
  const std::size_t first_printed = histories.size();
  std::move(printed.begin(), printed.end(), std::back_inserter(histories));
  TRY(history::resolve_adds(histories));
  std::vector<experiment::ProgramHistory> all;
  for (std::size_t i = 0; i < histories.size(); ++i) {
    if (histories[i].operations.empty()) continue;
    all.push_back({.history = std::move(histories[i]),
                   .zero = zero,
                   .is_self_reported = i >= first_printed && running_[i - first_printed].only_prints});
  }
  if (all.empty() && needs_operations()) return nothing_recorded("");
  ports_.clear();
  return all;
}

}  // namespace rift::chaos::live
