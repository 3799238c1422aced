#include "cli/admin/service.h"

#include <pwd.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>

#include <fmt/format.h>

#include "base/durable_file.h"
#include "base/private_folder.h"
#include "base/steady.h"
#include "cli/command/console.h"
#include "cluster/descriptor.h"
#include "cluster/process_control.h"

namespace rift::cli {
namespace {

constexpr Duration service_start_limit = std::chrono::seconds(30);
constexpr Duration service_poll_period = std::chrono::milliseconds(250);
constexpr const char* drop_in_path = "/etc/systemd/system/riftkv.service.d/rift-data.conf";

// In a session of its own. With `log`, its output goes there.
Result<pid_t> spawn_apart(const std::vector<std::string>& words, const std::string& log) {
  const auto pid = [&]() -> Result<pid_t> {
    const auto input = TRY(cluster::Descriptor::empty_input());
    cluster::Descriptor file;
    if (!log.empty()) file = TRY(cluster::Descriptor::append_to(log, 0600));
    const int output = log.empty() ? STDERR_FILENO : file.get();
    return cluster::start_process(
        {.command = words, .descriptors = {input.get(), output, output}, .isolation = cluster::Isolation::own_session});
  }();
  if (!pid) return rift::fail(Code::not_ready, fmt::format("cannot start {}: {}", words.front(), pid.error().detail));
  return *pid;
}

Result<void> systemctl(std::vector<std::string> words) {
  words.insert(words.begin(), "systemctl");
  const auto status = cluster::wait_and_reap(TRY(spawn_apart(words, "")));
  if (!status || status->shell_code() == 0) return {};
  return rift::fail(Code::not_ready, fmt::format("`systemctl {}` failed; is the package riftkv installed?", words[1]));
}

// Gives up early if `child` ends. With 0, there is none.
Result<void> await_service(AdminClient& admin, pid_t child, const std::string& log) {
  const std::jthread line = Console(Format::text).show_while_waiting("still waiting for the node to start");
  const Time end = steady_now() + service_start_limit;
  while (!admin.wait_until_reachable(service_poll_period)) {
    if (steady_now() > end || (child != 0 && cluster::try_reap(child)))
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
  cluster::send_signal(pid, SIGTERM);
  cluster::wait_for_exit(pid, service_start_limit);
  if (!cluster::try_reap(pid) && cluster::has_child(pid))
    return rift::fail(Code::timeout, fmt::format("process {} did not exit after SIGTERM", pid));
  std::error_code ignored;
  std::filesystem::remove(machine.data + "/serve.pid", ignored);
  return {};
}

}  // namespace rift::cli
