#include "chaos/stores/shell.h"

#include <pwd.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/fault/fault.h"
#include "chaos/stores/installation.h"
#include "chaos/stores/variants.h"
#include "cluster/io_error.h"

namespace rift::chaos::stores {
namespace {

namespace fs = std::filesystem;

constexpr auto command_limit = std::chrono::seconds(60);
constexpr auto exit_look_again = std::chrono::milliseconds(10);
constexpr std::streamoff quoted_bytes_max = 400;

// Removes the directory when its input ends, which is with this program at the latest. The kernel
// then kills the shell, but not its subshell. In that case the nodes may need a moment to end.
constexpr const char* janitor_script = R"sh(
trap '' HUP INT TERM
(
  PATH=$PATH:/usr/bin:/bin
  read -r line <&3 || sleep 1
  [ -z "$1" ] || rm -rf -- "$1" || { sleep 1; rm -rf -- "$1"; }
) &
wait)sh";

std::string prepended(const char* variable, const fs::path& dir) {
  const char* rest = std::getenv(variable);
  return fmt::format("{}={}", variable, dir.string()) + (rest == nullptr ? "" : std::string(":") + rest);
}

std::string last_line_of(const std::string& path) {
  std::ifstream file(path, std::ios::ate);
  file.seekg(std::max<std::streamoff>(file.tellg() - quoted_bytes_max, 0));
  std::string text(quoted_bytes_max, '\n');
  file.read(text.data(), quoted_bytes_max);
  text.erase(text.find_last_not_of("\r\n ") + 1);
  return text.empty() ? "no output" : printable(text.substr(text.rfind('\n') + 1));
}

// The directory on the way to `path` that other users cannot enter; empty if there is none.
std::string closed_to_others(fs::path path) {
  for (std::error_code error; path.has_relative_path(); path = path.parent_path()) {
    if ((fs::status(path, error).permissions() & fs::perms::others_exec) == fs::perms::none) return path;
  }
  return {};
}

}  // namespace

std::string describe(Owner owner) {
  if (fault::is_instance(owner.node)) return "a service";
  return (owner.is_client ? "the client of " : "") + to_string(owner.node);
}

Result<std::unique_ptr<Shell>> Shell::create(const Recipe& recipe, Options options) {
  auto [ours, theirs] = TRY(cluster::SocketPair::create());
  cluster::Child janitor = TRY(cluster::Child::start(
      {.command = {"/bin/sh", "-c", janitor_script, "rift-janitor", options.keeps_dir ? "" : options.dir},
       .stderr_path = "/dev/null",
       .kept_fd = theirs.get()}));
  auto shell = std::unique_ptr<Shell>(new Shell(std::move(options), std::move(janitor), std::move(ours)));
  const fs::path recipes = shell->dir() + "/recipes";
  TRY(unpack_recipes(recipes));
  shell->variables_ = {"RECIPE=" + (recipe.dir.empty() ? (recipes / recipe.name).string() : recipe.dir),
                       "STORES=" + stores_dir().string(),
                       "TMPDIR=" + shell->dir(),
                       prepended("PATH", stores_dir() / "bin"),
                       prepended("PYTHONPATH", recipes),
                       "PYTHONDONTWRITEBYTECODE=1"};
  std::ranges::move(parameter_variables(recipe), std::back_inserter(shell->variables_));
  return shell;
}

Shell::~Shell() {
  for (Started& one : started_) one.tree.signal(SIGKILL);
  started_.clear();
  ::send(to_janitor_.get(), "\n", 1, MSG_NOSIGNAL);
  janitor_.wait(command_limit);
}

Result<void> Shell::use_account(const Recipe& recipe) {
  if (recipe.user.empty() || ::geteuid() != 0) return {};
  const std::string user = printable(recipe.user);
  const passwd* entry = ::getpwnam(recipe.user.c_str());
  if (entry == nullptr) return rift::fail(Code::invalid, fmt::format("the recipe's user '{}' does not exist", user));
  account_ = {.user = entry->pw_uid, .group = entry->pw_gid};
  if (::chown(dir().c_str(), 0, account_->group) != 0 || ::chmod(dir().c_str(), 0750) != 0)
    return cluster::io_error(fmt::format("cannot give the user {} access to {}", user, dir()));
  for (const fs::path& needed : {stores_dir(), fs::path(recipe.dir), fs::path(dir()).parent_path()}) {
    if (const std::string closed = closed_to_others(needed); !closed.empty())
      account_advice_ =
          fmt::format("; the node runs as {}, who cannot enter {}: move {} elsewhere, or run rift as an ordinary user",
                      user, closed, needed.string());
  }
  return {};
}

Result<void> Shell::check_not_stopped() const {
  if (options_.is_stopped()) return rift::fail(Code::refused, "the run was stopped");
  return {};
}

Result<cluster::ProcessTree> Shell::launch(const Place& place, cluster::ProcessOptions process) {
  const std::string own_dir = dir_of(place.owner.node);
  if (::mkdir(own_dir.c_str(), 0700) != 0 && errno != EEXIST) return cluster::io_error("cannot create " + own_dir);
  std::vector<std::string> words{"/usr/bin/env", "DIR=" + own_dir};
  words.insert(words.end(), variables_.begin(), variables_.end());
  words.insert(words.end(), place.variables.begin(), place.variables.end());
  if (account_ && !place.owner.is_client) {
    if (::chown(own_dir.c_str(), account_->user, account_->group) != 0)
      return cluster::io_error("cannot change the owner of " + own_dir);
    words.insert(words.end(), {"HOME=" + own_dir, "TMPDIR=" + own_dir});
    words.insert(words.begin() + 1, {"-u", "USER", "-u", "LOGNAME"});
    process.account = account_;
  }
  process.command.insert(process.command.begin(), words.begin(), words.end());
  process.network = place.network;
  process.before_exec = place.before_exec;
  const Lock lock(mutex_);
  cluster::ProcessTree tree = TRY(cluster::ProcessTree::start(std::move(process)));
  keepers_[tree.keeper()] = place.owner;
  return tree;
}

Result<Descriptor> Shell::start(const Place& place, const std::string& command, const std::string& log) {
  cluster::SocketPair sockets = TRY(cluster::SocketPair::create());
  const Descriptor nothing = TRY(Descriptor::empty_input());
  const Descriptor errors = TRY(Descriptor::append_to(log));
  // A client that runs as root must not find programs in a directory that another user can write.
  const std::string enter = account_ && place.owner.is_client ? "cd \"$DIR/..\" || exit; " : "cd \"$DIR\" || exit; ";
  std::vector streams{nothing.get(), errors.get(), errors.get()};
  if (place.owner.is_client) streams[0] = streams[1] = sockets.theirs.get();
  auto tree = TRY(launch(place, {.command = {"/bin/sh", "-c", enter + command}, .descriptors = streams}));
  started_.push_back({.tree = std::move(tree), .owner = place.owner, .command = command, .log = log});
  return std::move(sockets.ours);
}

Result<std::string> Shell::first_line(const std::string& command) {
  const Owner owner{.is_client = true};
  const Descriptor output = TRY(start({.owner = owner}, command, dir() + "/command.log"));
  ::shutdown(output.get(), SHUT_WR);
  const auto deadline = std::chrono::steady_clock::now() + command_limit;
  while (why_exited(owner).empty() && !options_.is_stopped() && std::chrono::steady_clock::now() < deadline)
    started_.back().tree.wait(exit_look_again);
  const auto status = started_.back().tree.exit();
  const std::string why = why_exited(owner);
  kill({owner});
  if (!status) return rift::fail(Code::timeout, "the command did not finish");
  if (status->shell_code() != 0) return rift::fail(Code::io, why);
  std::string line(quoted_bytes_max, '\n');
  ::recv(output.get(), line.data(), line.size(), MSG_DONTWAIT);
  return printable(trimmed(line.substr(0, line.find('\n'))));
}

void Shell::signal(Owner owner, int number) {
  for (Started& one : started_) {
    if (one.owner == owner) one.tree.signal(number);
  }
}

std::vector<cluster::ProcessTree*> Shell::trees_of(const std::vector<Owner>& owners) {
  std::vector<cluster::ProcessTree*> trees;
  for (Started& one : started_) {
    if (std::ranges::count(owners, one.owner) > 0) trees.push_back(&one.tree);
  }
  return trees;
}

void Shell::stop_together(const std::vector<Owner>& owners) { cluster::ProcessTree::stop(trees_of(owners)); }

// All commands stop first, so that none sees the end of another.
void Shell::kill(const std::vector<Owner>& owners) {
  cluster::ProcessTree::kill(trees_of(owners));
  started_.remove_if([&owners](const Started& one) { return std::ranges::count(owners, one.owner) > 0; });
}

bool Shell::has_processes(Owner owner) {
  return std::ranges::any_of(started_, [owner](Started& one) { return one.owner == owner && !one.tree.wait({}); });
}

std::string Shell::why_exited(Owner owner) {
  for (Started& one : started_) {
    if (const auto status = one.owner == owner ? one.tree.exit() : std::nullopt)
      return fmt::format("{}: {}{}", status->text(), last_line_of(one.log), owner.is_client ? "" : account_advice_);
  }
  return {};
}

std::string Shell::take_exited(Owner owner) {
  const auto exited =
      std::ranges::find_if(started_, [owner](Started& one) { return one.owner == owner && one.tree.exit(); });
  std::string command = std::move(exited->command);
  started_.erase(exited);
  return command;
}

std::vector<std::pair<int, Owner>> Shell::processes() const {
  const auto table = cluster::ProcessTable::read();
  std::vector<std::pair<int, Owner>> found;
  const Lock lock(mutex_);
  for (const auto& [keeper, owner] : keepers_) {
    if (!cluster::has_child(keeper)) continue;  // its number may belong to another program by now
    for (const pid_t pid : table.descendants(keeper)) found.emplace_back(pid, owner);
  }
  return found;
}

}  // namespace rift::chaos::stores
