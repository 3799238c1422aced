#include "cluster/processes.h"

#include <dirent.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/ownership.h"

namespace rift::cluster {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t command_bytes_shown = 80;

std::vector<std::string> command_of(const fs::path& process) {
  std::ifstream file(process / "cmdline");
  std::vector<std::string> words;
  for (std::string word; std::getline(file, word, '\0');) words.push_back(word);
  return words;
}

struct Listener {
  std::string inode;
  uid_t account = 0;
};

// True for addresses whose listener blocks 127.0.0.1: itself, and the wildcards.
bool covers_loopback(const std::string& address) {
  return address.ends_with("0100007F") || address.find_first_not_of('0') == std::string::npos;
}

// Parses lines of /proc/net/tcp, see proc(5). 0A is the state of a listening socket:
// 0: 0100007F:4E21 00000000:0000 0A 00000000:00000000 00:00000000 00000000 1000 0 12345 ...
std::optional<Listener> find_listener(std::uint16_t port) {
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream file(table);
    for (std::string line; std::getline(file, line);) {
      std::istringstream text(line);
      const std::vector<std::string> fields{std::istream_iterator<std::string>(text), {}};
      if (fields.size() < 10 || fields[3] != "0A") continue;
      const auto colon = fields[1].find(':');
      if (fields[1].substr(colon + 1) != fmt::format("{:04X}", port)) continue;
      if (covers_loopback(fields[1].substr(0, colon)))
        return Listener{fields[9], static_cast<uid_t>(std::stoul(fields[7]))};
    }
  }
  return std::nullopt;
}

bool has_socket(int pid, const std::string& inode) {
  std::error_code error;
  for (fs::directory_iterator it(fmt::format("/proc/{}/fd", pid), error), end; !error && it != end;
       it.increment(error)) {
    std::error_code closed;
    if (fs::read_symlink(it->path(), closed) == "socket:[" + inode + "]") return true;
  }
  return false;
}

}  // namespace

std::vector<int> process_ids() {
  std::vector<int> pids;
  const std::unique_ptr<DIR, int (*)(DIR*)> dir(::opendir("/proc"), ::closedir);
  while (const dirent* entry = dir ? ::readdir(dir.get()) : nullptr) {
    if (const long pid = std::strtol(entry->d_name, nullptr, 10); pid > 0) pids.push_back(static_cast<int>(pid));
  }
  return pids;
}

std::vector<Process> own_processes() {
  std::vector<Process> found;
  for (const int pid : process_ids()) {
    const fs::path path = fmt::format("/proc/{}", pid);
    struct stat file {};
    if (::stat(path.c_str(), &file) == 0 && file.st_uid == ::geteuid())
      found.push_back({.pid = pid, .command = command_of(path)});
  }
  return found;
}

std::optional<std::string> listener_on(std::uint16_t port) {
  const auto listener = find_listener(port);
  if (!listener) return std::nullopt;
  for (const Process& process : own_processes()) {
    if (!has_socket(process.pid, listener->inode)) continue;
    std::string command = fmt::format("{}", fmt::join(process.command, " ")).substr(0, command_bytes_shown);
    std::replace_if(
        command.begin(), command.end(), [](unsigned char c) { return c < ' '; }, ' ');
    return fmt::format("{} (pid {})", command, process.pid);
  }
  return "a process owned by " + account_name(listener->account);
}

}  // namespace rift::cluster
