// Repeats a question to a cluster until the answer is the awaited one. Main thread only.
#pragma once

#include "base/result.h"

namespace rift::cli {

// True if the same question may be answered later: the nodes may be restarting, or paused.
inline bool may_pass(const Error& error) {
  return error.code != Code::invalid && error.code != Code::unknown_keyspace && error.code != Code::denied;
}

// Calls `ask` until `is_awaited` accepts the answer, or until `pause`, which gets the last result,
// returns false. Returns the last result. If the first call fails, returns its error at once: the
// address may be wrong. After an answer, only an error that cannot pass ends the wait. The caller
// must check the result: it may be an error, or not the awaited answer.
template <class Ask, class IsAwaited, class Pause>
auto await_answer(const Ask& ask, const IsAwaited& is_awaited, const Pause& pause) {
  auto result = ask();
  if (!result) return result;
  const auto is_over = [&] { return result ? is_awaited(*result) : !may_pass(result.error()); };
  while (!is_over() && pause(result)) result = ask();
  return result;
}

}  // namespace rift::cli
