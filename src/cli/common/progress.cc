#include "cli/common/progress.h"

#include <errno.h>

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>

namespace rift::cli {
namespace {

constexpr auto first_wait = std::chrono::seconds(2);  // a shorter run shows no progress
constexpr auto period = std::chrono::milliseconds(500);
constexpr const char* clear_line = "\r\x1b[K";

}  // namespace

Progress::Progress(const Console& console, std::function<std::string()> line) : line_(std::move(line)) {
  if (console.shows_progress()) thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

Progress::~Progress() {
  thread_ = {};
  const Lock lock(mutex_);
  if (is_shown_) say(stderr, clear_line);
}

void Progress::tell(const std::string& text) {
  const Lock lock(mutex_);
  say(stderr, std::exchange(is_shown_, false) ? clear_line + text : text);
}

void Progress::run(const std::stop_token& stop) {
  std::mutex mutex;  // guards nothing: wait_for() needs one
  std::unique_lock lock(mutex);
  std::condition_variable_any ended;
  ended.wait_for(lock, stop, first_wait, [] { return false; });
  while (!stop.stop_requested()) {
    const std::string line = line_();  // not under mutex_: it may wait for a thread in tell()
    {
      const Lock writes(mutex_);
      say(stderr, clear_line + line);
      is_shown_ = true;
    }
    ended.wait_for(lock, stop, period, [] { return false; });
  }
}

std::string as_typed(const std::string& command) {
  return shell_word(::program_invocation_name) + command.substr(command.find(' '));
}

}  // namespace rift::cli
