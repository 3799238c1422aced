#include "cli/common/wait_line.h"

#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <mutex>

namespace rift::cli {
namespace {

constexpr auto quiet_for = std::chrono::seconds(2);

void show_waiting(const std::stop_token& stop, const std::string& text) {
  // Guards no data: waiting needs a mutex. Only a stop request wakes this thread.
  std::mutex mutex;
  std::condition_variable_any ended;
  std::unique_lock lock(mutex);
  const auto never = [] { return false; };
  ended.wait_for(lock, stop, quiet_for, never);
  if (stop.stop_requested()) return;
  say(stderr, text);
  ended.wait(lock, stop, never);
  say(stderr, "\r\x1b[K");
}

}  // namespace

WaitLine::WaitLine(Format format, const std::string& text) {
  if (format != Format::json && is_terminal(STDERR_FILENO)) thread_ = std::jthread(show_waiting, text);
}

}  // namespace rift::cli
