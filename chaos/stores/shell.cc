#include "chaos/stores/shell.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <thread>

#include "base/text.h"
#include "chaos/report/words.h"
#include "cluster/io_error.h"
#include "cluster/processes.h"

namespace rift::chaos::stores {
namespace {

namespace fs = std::filesystem;

constexpr auto command_limit = std::chrono::seconds(60);
constexpr auto exit_look_again = std::chrono::milliseconds(10);
constexpr std::streamoff quoted_bytes_max = 400;

// Each line of its input lists all process groups. The input ends with this program at the latest.
// The kernel then kills the shell, but not its subshell.
constexpr const char* janitor_script = R"sh(
trap '' HUP INT TERM
(
  PATH=$PATH:/usr/bin:/bin groups=
  while read -r line; do groups=$line; done <&3
  for group in $groups; do kill -s KILL -- "-$group"; done
  [ -z "$1" ] || rm -rf -- "$1" || { sleep 1; rm -rf -- "$1"; }
) &
wait)sh";

Result<std::pair<Descriptor, Descriptor>> socket_pair() {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    return cluster::io_error("cannot create a socket pair");
  return std::pair(Descriptor(ends[0]), Descriptor(ends[1]));
}

// The number of an empty group may belong to another program by now.
void signal_group(int group, int number) {
  if (cluster::has_child(-group)) cluster::send_signal(-group, number);
}

std::string prepended(const char* variable, const fs::path& dir) {
  const char* rest = std::getenv(variable);
  return fmt::format("{}={}", variable, dir.string()) + (rest == nullptr ? "" : std::string(":") + rest);
}

fs::path stores_dir() {
  std::error_code error;
  const char* named = std::getenv("RIFT_STORES");
  if (named != nullptr && *named != '\0') return fs::absolute(named, error);
  return fs::read_symlink("/proc/self/exe", error).parent_path().parent_path() / "stores";
}

Result<void> unpack_recipes(const fs::path& dir) {
  for (const auto& [name, text] : recipe_files()) {
    std::error_code error;
    fs::create_directories((dir / name).parent_path(), error);
    if (!(std::ofstream(dir / name) << text).flush()) return cluster::io_error("cannot write to " + dir.string());
  }
  return {};
}

std::string last_line_of(const std::string& path) {
  std::ifstream file(path, std::ios::ate);
  file.seekg(std::max<std::streamoff>(file.tellg() - quoted_bytes_max, 0));
  std::string text(quoted_bytes_max, '\n');
  file.read(text.data(), quoted_bytes_max);
  text.erase(text.find_last_not_of("\r\n ") + 1);
  return text.empty() ? "no output" : report::printable(text.substr(text.rfind('\n') + 1));
}

}  // namespace

std::string describe(Owner owner) { return (owner.is_client ? "the client of " : "") + to_string(owner.node); }

Result<std::unique_ptr<Shell>> Shell::create(const Recipe& recipe, Options options) {
  auto [ours, theirs] = TRY(socket_pair());
  cluster::Child janitor = TRY(cluster::Child::start(
      {.command = {"/bin/sh", "-c", janitor_script, "rift-janitor", options.keeps_dir ? "" : options.dir},
       .stderr_path = "/dev/null",
       .kept_fd = theirs.get()}));
  auto shell = std::unique_ptr<Shell>(new Shell(std::move(options), std::move(janitor), std::move(ours)));
  const fs::path recipes = shell->dir() + "/recipes";
  TRY(unpack_recipes(recipes));
  shell->variables_ = {"RECIPE=" + (recipe.dir.empty() ? (recipes / recipe.name).string() : recipe.dir),
                       "TMPDIR=" + shell->dir(), prepended("PATH", stores_dir() / "bin"),
                       prepended("PYTHONPATH", recipes), "PYTHONDONTWRITEBYTECODE=1"};
  return shell;
}

// As a subreaper, this program adopts the orphans of the commands, so it can wait for them.
Shell::Shell(Options options, cluster::Child janitor, Descriptor to_janitor)
    : options_(std::move(options)),
      janitor_(std::move(janitor)),
      to_janitor_(std::move(to_janitor)),
      earlier_children_(cluster::child_ids([](pid_t) { return true; })) {
  cluster::set_adopts_orphans(true);
}

Shell::~Shell() {
  const Lock lock(mutex_);
  for (const auto& [id, group] : groups_) signal_group(id, SIGKILL);
  groups_.clear();
  // This also ends the processes that have left their group.
  cluster::kill_children(
      [this](pid_t pid) { return ::getpgid(pid) != ::getpgrp() && std::ranges::count(earlier_children_, pid) == 0; });
  cluster::set_adopts_orphans(false);
  update_janitor();
  to_janitor_ = Descriptor();
  janitor_.wait(command_limit);
}

void Shell::update_janitor() {
  std::string line;
  for (const auto& [id, group] : groups_) line += fmt::format("{} ", id);
  line += '\n';
  ::send(to_janitor_.get(), line.data(), line.size(), MSG_NOSIGNAL);
}

Result<void> Shell::check_not_stopped() const {
  if (options_.is_stopped()) return rift::fail(Code::refused, "the run was stopped");
  return {};
}

Result<Descriptor> Shell::start(const Command& command) {
  auto [ours, theirs] = TRY(socket_pair());
  std::vector<std::string> words{"/usr/bin/env", "DIR=" + command.dir};
  words.insert(words.end(), variables_.begin(), variables_.end());
  words.insert(words.end(), command.variables.begin(), command.variables.end());
  const char* streams = command.owner.is_client ? "<&3 >&3" : ">&2";
  words.insert(words.end(),
               {"/bin/sh", "-c", fmt::format("exec {} 3>&-; cd \"$DIR\" || exit; {}", streams, command.text)});
  const Lock lock(mutex_);
  cluster::Child child =
      TRY(cluster::Child::start({.command = words, .stderr_path = command.log, .kept_fd = theirs.get()}));
  const int pid = child.pid();
  // The shell closes this pipe first. Until then the child may still hold the proxies' sockets.
  child.read_line(command_limit);
  groups_.emplace(pid, Group{.leader = std::move(child), .owner = command.owner, .log = command.log});
  update_janitor();
  return std::move(ours);
}

Result<std::string> Shell::first_line(const std::string& text) {
  const Owner owner{.is_client = true};
  const Descriptor output = TRY(start({.text = text, .owner = owner, .dir = dir(), .log = dir() + "/command.log"}));
  ::shutdown(output.get(), SHUT_WR);
  const auto deadline = std::chrono::steady_clock::now() + command_limit;
  while (why_exited(owner).empty() && !options_.is_stopped() && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(exit_look_again);
  const std::string exit = why_exited(owner);
  kill(owner);
  if (exit.empty()) return rift::fail(Code::timeout, "the command did not finish");
  if (!exit.starts_with("exit status 0")) return rift::fail(Code::io, exit);
  std::string line(quoted_bytes_max, '\n');
  ::recv(output.get(), line.data(), line.size(), MSG_DONTWAIT);
  return report::printable(trimmed(line.substr(0, line.find('\n'))));
}

void Shell::signal(Owner owner, int number) {
  const Lock lock(mutex_);
  for (const auto& [id, group] : groups_) {
    if (group.owner == owner) signal_group(id, number);
  }
}

void Shell::kill(Owner owner) {
  signal(owner, SIGKILL);
  std::vector<cluster::Child> leaders;
  {
    const Lock lock(mutex_);
    for (auto& [id, group] : groups_) {
      if (group.owner == owner) leaders.push_back(std::move(group.leader));
    }
    for (const cluster::Child& leader : leaders) groups_.erase(leader.pid());
    update_janitor();
  }
  for (cluster::Child& leader : leaders) {
    leader.kill();
    while (cluster::wait_and_reap(-leader.pid())) continue;
  }
}

bool Shell::has_processes(Owner owner) {
  const Lock lock(mutex_);
  for (auto& [id, group] : groups_) {
    if (group.owner != owner) continue;
    while (!group.leader.is_running() && cluster::try_reap(-id)) continue;
    if (cluster::has_child(-id)) return true;
  }
  return false;
}

std::string Shell::why_exited(Owner owner) {
  const Lock lock(mutex_);
  for (auto& [id, group] : groups_) {
    if (group.owner == owner && !group.leader.is_running())
      return fmt::format("{}: {}", group.leader.exit_text(), last_line_of(group.log));
  }
  return {};
}

std::vector<std::pair<int, Owner>> Shell::processes() const {
  const std::vector<int> pids = cluster::process_ids();
  std::vector<std::pair<int, Owner>> found;
  const Lock lock(mutex_);
  for (const int pid : pids) {
    if (const auto group = groups_.find(::getpgid(pid)); group != groups_.end())
      found.emplace_back(pid, group->second.owner);
  }
  return found;
}

}  // namespace rift::chaos::stores
