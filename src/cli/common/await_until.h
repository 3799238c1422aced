// The wait of a command for a state of the cluster, with a line of progress. Main thread only.
#pragma once

#include <chrono>
#include <functional>
#include <thread>

#include "cli/common/await_answer.h"
#include "cli/common/ticker.h"

namespace rift::cli {

// We must poll: other processes cannot wake this one.
inline constexpr auto await_poll_period = std::chrono::milliseconds(100);

// Repeats `ask` until `is_awaited` accepts the answer, or until `deadline`. Meanwhile shows the
// `progress` of the answers that were not accepted.
template <class Ask, class IsAwaited, class Progress>
auto await_until(std::chrono::steady_clock::time_point deadline, const Ask& ask, const IsAwaited& is_awaited,
                 const Progress& progress) {
  Ticker ticker;
  const auto pause = [&](const auto& result) {
    if (std::chrono::steady_clock::now() >= deadline) return false;
    ticker.show(result ? progress(*result) : result.error().detail);
    std::this_thread::sleep_for(await_poll_period);
    return true;
  };
  return await_answer(
      ask, [&](const auto& answer) { return std::invoke(is_awaited, answer); }, pause);
}

}  // namespace rift::cli
