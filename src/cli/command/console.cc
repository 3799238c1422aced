#include "cli/command/console.h"

#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstring>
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

Exit Console::print(const Output& output) const {
  using Kind = Output::Kind;
  for (const auto& [kind, bytes] : output.pieces_) {
    if (kind == (is_json() ? Kind::json : Kind::text)) put_out(bytes);
    if (kind == Kind::warning || (kind == Kind::note && !is_json())) {
      flush_out();  // keeps the order if both streams go to one file or pipe
      say(stderr, bytes);
    }
  }
  return output.exit;
}

Result<void> Console::print_now(const Output& output) const {
  for (const auto& [kind, bytes] : output.pieces_) {
    if (kind == (is_json() ? Output::Kind::json : Output::Kind::text)) TRY(put_out_now(bytes));
  }
  return {};
}

bool Console::can_ask() const {
  if (!is_terminal(STDIN_FILENO) || !is_terminal(STDERR_FILENO)) return false;
  return format_ == Format::text || is_terminal(STDOUT_FILENO);
}

bool Console::is_confirmed(const std::string& question) const {
  say(stderr, question + " [y/N] ");
  char answer[16] = {};
  if (std::fgets(answer, sizeof answer, stdin) == nullptr) say(stderr, "\n");
  return std::strcmp(answer, "y\n") == 0 || std::strcmp(answer, "yes\n") == 0;
}

bool Console::shows_progress() const { return !is_json() && is_terminal(STDERR_FILENO); }

std::jthread Console::show_while_waiting(const std::string& text) const {
  return shows_progress() ? std::jthread(show_waiting, text) : std::jthread();
}

}  // namespace rift::cli
