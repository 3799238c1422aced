// Runs a program on a terminal of its own, which the test controls. One thread.
#pragma once

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/integration/nodes.h"

namespace rift::test {

class Terminal {
 public:
  explicit Terminal(std::vector<std::string> command) : master_(::posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC)) {
    ASSERT(master_.get() >= 0 && ::grantpt(master_.get()) == 0 && ::unlockpt(master_.get()) == 0);
    slave_ = cluster::Descriptor(::open(::ptsname(master_.get()), O_RDWR | O_NOCTTY | O_CLOEXEC));
    command.insert(command.begin(), {"setsid", "--ctty"});
    pid_ = MUST(cluster::start_process({.command = command, .descriptors = std::vector<int>(3, slave_.get())}));
  }
  ~Terminal() {
    if (!status_ && cluster::send_signal(pid_, SIGKILL)) cluster::wait_and_reap(pid_);
  }
  Terminal(const Terminal&) = delete;
  Terminal& operator=(const Terminal&) = delete;

  void press(std::string_view keys) {
    mark_ = said_.size();
    EXPECT_EQ(::write(master_.get(), keys.data(), keys.size()), static_cast<ssize_t>(keys.size()));
  }
  // Whether the program shows `text` after the last key that was pressed.
  bool shows(std::string_view text) { return shows_one_of({text}); }
  bool shows_one_of(const std::vector<std::string_view>& texts) {
    return eventually([&] {
      read();
      return std::any_of(texts.begin(), texts.end(),
                         [&](auto text) { return said_.find(text, mark_) != std::string::npos; });
    });
  }
  // Whether it shows `text` after the text that the last call found.
  bool shows_next(std::string_view text) {
    const bool is_shown = eventually([&] {
      read();
      return said_.find(text, found_) != std::string::npos;
    });
    if (is_shown) found_ = said_.find(text, found_) + text.size();
    return is_shown;
  }
  // As wait(2) gives it. Returns nullopt if the program does not end in time.
  std::optional<int> exit_status() {
    eventually([&] {
      read();
      if (const auto end = status_ ? std::nullopt : cluster::try_reap(pid_))
        status_ = end->kind == cluster::ProcessStatus::Kind::exited ? W_EXITCODE(end->number, 0) : end->number;
      return status_.has_value();
    });
    return status_;
  }
  bool has_echo_and_lines() const {
    termios settings{};
    return ::tcgetattr(slave_.get(), &settings) == 0 && (settings.c_lflag & ICANON) != 0 &&
           (settings.c_lflag & ECHO) != 0;
  }
  void hang_up() {
    slave_ = cluster::Descriptor();
    master_ = cluster::Descriptor();
  }
  const std::string& said() const { return said_; }

 private:
  void read() {
    pollfd entry{.fd = master_.get(), .events = POLLIN, .revents = 0};
    char bytes[4096];
    while (::poll(&entry, 1, 0) > 0 && (entry.revents & POLLIN) != 0) {
      const ssize_t n = ::read(master_.get(), bytes, sizeof bytes);
      if (n <= 0) return;
      said_.append(bytes, static_cast<std::size_t>(n));
    }
  }

  cluster::Descriptor master_;
  cluster::Descriptor slave_;  // stays open, so that the settings outlast the program
  pid_t pid_ = -1;
  std::optional<int> status_;
  std::string said_;
  std::size_t mark_ = 0;
  std::size_t found_ = 0;
};

}  // namespace rift::test
