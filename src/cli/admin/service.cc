#include "cli/admin/service.h"

#include <fcntl.h>
#include <pwd.h>
#include <signal.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>

#include <fmt/format.h>

#include "base/durable_file.h"
#include "base/private_folder.h"
#include "base/steady.h"
#include "cli/commands.h"
#include "cli/common/wait_line.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

constexpr Duration service_start_limit = std::chrono::seconds(30);
constexpr Duration service_poll_period = std::chrono::milliseconds(250);
constexpr const char* drop_in_path = "/etc/systemd/system/riftkv.service.d/rift-data.conf";

// In a session of its own. With `log`, its output goes there.
Result<pid_t> spawn_apart(std::vector<std::string> words, const std::string& log) {
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t files{};
  posix_spawnattr_t attributes{};
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  if (!log.empty())
    ::posix_spawn_file_actions_addopen(&files, STDERR_FILENO, log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  ::posix_spawn_file_actions_adddup2(&files, STDERR_FILENO, STDOUT_FILENO);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  pid_t pid = 0;
  const int error = ::posix_spawnp(&pid, arguments.front(), &files, &attributes, arguments.data(), environ);
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&attributes);
  if (error != 0)
    return rift::fail(Code::not_ready, fmt::format("cannot start {}: {}", words.front(), std::strerror(error)));
  return pid;
}

Result<void> systemctl(std::vector<std::string> words) {
  words.insert(words.begin(), "systemctl");
  int status = 0;
  ::waitpid(TRY(spawn_apart(words, "")), &status, 0);
  if (status == 0) return {};
  return rift::fail(Code::not_ready, fmt::format("`systemctl {}` failed; is the package riftkv installed?", words[1]));
}

// Gives up early if `child` ends. With 0, there is none.
Result<void> await_service(AdminClient& admin, pid_t child, const std::string& log) {
  const WaitLine line(Format::text, "still waiting for the node to start");
  const Time end = steady_now() + service_start_limit;
  while (!admin.wait_until_reachable(service_poll_period)) {
    if (steady_now() > end || (child != 0 && ::waitpid(child, nullptr, WNOHANG) == child))
      return rift::fail(Code::not_ready, "the node failed to start; see " + log);
  }
  return {};
}

Result<void> check_service_can_use(const std::string& folder) {
  for (const std::string_view hidden : {"/home/", "/root/", "/run/user/", "/tmp/", "/var/tmp/"}) {
    if ((folder + "/").starts_with(hidden))
      return rift::fail(
          Code::invalid,
          fmt::format("the systemd service cannot access {}; choose another --data, such as /srv/riftkv", hidden));
  }
  if (folder.find_first_of("\"'\\%\n\r") != folder.npos)
    return rift::fail(Code::invalid, "--data must not contain quotes, backslashes, percent signs or line breaks");
  return {};
}

}  // namespace

bool uses_systemd(const Machine& machine) {
  return machine.folder == Machine::usual_folder && ::access("/run/systemd/system", F_OK) == 0;
}

Result<void> give_data_folder_to_service(const std::string& data) {
  std::error_code error;
  if (data == Machine().data) {
    std::filesystem::remove(drop_in_path, error);
    return {};
  }
  const std::string folder = std::filesystem::weakly_canonical(data, error);
  TRY(check_service_can_use(folder));
  const passwd* user = ::getpwnam("riftkv");
  if (user == nullptr)
    return rift::fail(Code::not_ready, "the user riftkv does not exist; is the package riftkv installed?");
  std::filesystem::create_directories(folder, error);
  struct stat present {};
  if (error || ::stat(folder.c_str(), &present) != 0)
    return rift::fail(Code::invalid, fmt::format("cannot create {}: {}", data, error.message()));
  for (const auto& entry : std::filesystem::directory_iterator(folder, error)) {
    if (present.st_uid != user->pw_uid && entry.path().filename() != "lost+found")
      return rift::fail(Code::invalid,
                        fmt::format("{0} is not empty; choose a new directory: --data {0}/riftkv", folder));
  }
  if (::chown(folder.c_str(), user->pw_uid, user->pw_gid) != 0 || ::chmod(folder.c_str(), 0700) != 0)
    return rift::fail(Code::invalid,
                      fmt::format("cannot change the owner of {} to riftkv: {}", folder, std::strerror(errno)));
  std::filesystem::create_directories(std::filesystem::path(drop_in_path).parent_path(), error);
  return write_durably(drop_in_path,
                       fmt::format("[Unit]\nRequiresMountsFor=\"{0}\"\n[Service]\nReadWritePaths=\"{0}\"\n", folder),
                       Readers::everybody);
}

Result<pid_t> start_service(const Machine& machine, AdminClient& admin) {
  if (uses_systemd(machine)) {
    TRY(systemctl({"enable", "riftkv"}));  // also reloads the unit
    TRY(systemctl({"restart", "riftkv"}));
    TRY(await_service(admin, 0, "journalctl -u riftkv"));
    return 0;
  }
  TRY(make_outer_folder(machine.data));
  const std::string log = machine.data + "/serve.log";
  const pid_t pid = TRY(
      spawn_apart({std::filesystem::read_symlink("/proc/self/exe"), "serve", "--config", machine.config_path()}, log));
  TRY(write_durably(machine.data + "/serve.pid", fmt::format("{}\n", pid), Readers::everybody));
  TRY(await_service(admin, pid, log));
  return pid;
}

Result<void> stop_service(const Machine& machine, pid_t pid) {
  if (pid == 0) return systemctl({"disable", "--now", "riftkv"});
  ::kill(pid, SIGTERM);
  wait_for_exit(pid, service_start_limit);
  if (::waitpid(pid, nullptr, WNOHANG) == 0)
    return rift::fail(Code::timeout, fmt::format("process {} did not exit after SIGTERM", pid));
  std::error_code ignored;
  std::filesystem::remove(machine.data + "/serve.pid", ignored);
  return {};
}

}  // namespace rift::cli
