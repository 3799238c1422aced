#include "cli/lock/job.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>

#include <fmt/core.h>

namespace rift::cli {
namespace {

namespace fs = std::filesystem;

struct Image {
  char* const* words;
  char* const* variables;
  int failure;  // pipe: exec closes it, or the child writes why exec failed
  pid_t parent;
};

// Turns the forked child into the command. Only async-signal-safe calls: the process has threads.
[[noreturn]] void become(const Image& image) {
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  // If the parent died before prctl(), nothing would kill the command.
  if (::getppid() == image.parent) ::execvpe(image.words[0], image.words, image.variables);
  const int why = errno;
  [[maybe_unused]] const ssize_t said = ::write(image.failure, &why, sizeof why);
  ::_exit(127);
}

std::vector<char*> pointers(std::vector<std::string>& words) {
  std::vector<char*> result;
  for (std::string& word : words) result.push_back(word.data());
  result.push_back(nullptr);
  return result;
}

// The environment with `variable` in place of any older one of that name. Of two, programs would
// read the first.
std::vector<std::string> environment_with(const std::string& variable) {
  const std::string name = variable.substr(0, variable.find('=') + 1);
  std::vector<std::string> result = {variable};
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (!std::string_view(*entry).starts_with(name)) result.emplace_back(*entry);
  }
  return result;
}

}  // namespace

// The fields of /proc/PID/stat after the name in parentheses are state, parent, process group and
// session; see proc(5).
std::set<pid_t> children_in_session() {
  std::set<pid_t> children;
  std::error_code end;
  for (fs::directory_iterator entry("/proc", end); !end && entry != fs::directory_iterator(); entry.increment(end)) {
    std::ifstream file(entry->path() / "stat");
    std::string line;
    if (!std::getline(file, line)) continue;
    std::istringstream fields(line.substr(line.rfind(')') + 1));
    char state = 0;
    pid_t parent = 0;
    pid_t group = 0;
    pid_t session = 0;
    fields >> state >> parent >> group >> session;
    if (parent == ::getpid() && session == ::getsid(0)) children.insert(std::stoi(line));
  }
  return children;
}

Result<Job> Job::start(const Options& options) {
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  int failure[2];
  if (::pipe2(failure, O_CLOEXEC) != 0) return rift::fail(Code::io, std::strerror(errno));
  std::vector<std::string> command = options.command;
  std::vector<std::string> environment = environment_with(options.variable);
  const std::vector<char*> words = pointers(command);
  const std::vector<char*> variables = pointers(environment);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid == 0) become({.words = words.data(), .variables = variables.data(), .failure = failure[1], .parent = parent});
  int why = pid < 0 ? errno : 0;
  if (pid > 0) ::setpgid(pid, pid);  // parent and child both do this, because either may run first
  ::close(failure[1]);
  while (pid > 0 && ::read(failure[0], &why, sizeof why) < 0 && errno == EINTR) {
  }
  ::close(failure[0]);
  if (why == 0) return Job(pid, options.front);
  if (pid > 0) ::waitpid(pid, nullptr, 0);
  return rift::fail(Code::invalid, fmt::format("cannot run {}: {}", command.front(), std::strerror(why)));
}

void Job::tell(int signal) {
  if (group_ != 0) ::kill(-group_, signal);
  const bool may_be_handled = signal == SIGINT || signal == SIGQUIT || signal == SIGTERM || signal == SIGHUP;
  if (!may_be_handled && signal != SIGKILL) return;
  end_signal_ = signal;
  signalled_.clear();
  if (has_command_ended_ || must_signal_strays()) signal_strays();
  if (may_be_handled && group_ != 0) ::kill(-group_, SIGCONT);
}

bool Job::is_running() {
  int status = 0;
  pid_t pid = 0;
  while ((pid = ::waitpid(-1, &status, WNOHANG | WUNTRACED)) > 0) handle_status(pid, status);
  if (must_signal_strays()) signal_strays();
  if (!has_command_ended_) return true;
  if (group_ != 0 && ::kill(-group_, 0) != 0 && errno == ESRCH) group_ = 0;
  return group_ != 0 || !strays().empty();
}

void Job::handle_status(pid_t pid, int status) {
  if (WIFSTOPPED(status)) return terminal_.job_has_stopped(::getpgid(pid), WSTOPSIG(status));
  signalled_.erase(pid);
  if (pid != command_) return;
  has_command_ended_ = true;
  exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  if (WIFSIGNALED(status)) terminal_.job_has_died(group_, WTERMSIG(status));
}

std::set<pid_t> Job::strays() const {
  std::set<pid_t> result = children_in_session();
  std::erase_if(result, [this](pid_t pid) { return ::getpgid(pid) == group_; });
  return result;
}

bool Job::must_signal_strays() const {
  if (end_signal_ == SIGTERM || end_signal_ == SIGKILL) return true;
  return end_signal_ != 0 && has_command_ended_ && exit_code_ == 128 + end_signal_;
}

void Job::signal_strays() {
  for (const pid_t pid : strays()) {
    if (signalled_.insert(pid).second) ::kill(pid, end_signal_);
  }
}

void kill_children(const std::set<pid_t>& others) {
  while (true) {
    std::set<pid_t> children = children_in_session();
    for (const pid_t other : others) children.erase(other);
    if (children.empty()) return;
    for (const pid_t pid : children) ::kill(pid, SIGKILL);
    ::waitpid(*children.begin(), nullptr, 0);
  }
}

}  // namespace rift::cli
