#include "cp/apply/execute.h"

#include <charconv>

namespace rift::cp {
namespace {

// Zero: the key never expires, even if it had a time to live before this write.
Duration ttl_of(const wire::Command& command) { return command.operands ? command.operands->ttl : Duration(); }

std::optional<std::int64_t> number_in(ByteView text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

Applied write(const wire::Command& command, const std::optional<wire::CpValue>& old, Bytes value, State& state,
              Turn& turn) {
  wire::CpValue now = successor(old, state.spend());  // spend() takes the next revision
  now.value = std::move(value);
  now.expiry = state.expiry_after(ttl_of(command));
  state.store(command.key, old, now, Event::Kind::put, turn);
  Applied result;
  result.version = version_of(now);
  return result;
}

Applied erase(const wire::Command& command, const std::optional<wire::CpValue>& old, State& state, Turn& turn) {
  Applied result;
  if (!is_live(old)) {  // already absent: no change, no revision
    if (old) result.version = version_of(*old);
    return result;
  }
  const wire::CpValue now = tombstone(*old, state.spend());
  state.store(command.key, old, now, Event::Kind::del, turn);
  result.found = true;
  result.version = version_of(now);
  return result;
}

Applied increment(const wire::Command& command, const std::optional<wire::CpValue>& old, State& state, Turn& turn) {
  const auto number = incremented(old, command.operands->delta);
  if (!number) return refused(Code::invalid, Outcome::not_done, why_not_incremented(old));
  Applied result = write(command, old, Bytes(std::to_string(*number)), state, turn);
  result.found = true;
  result.value = Bytes(std::to_string(*number));
  return result;
}

// Executes a write to one key, which must not be a lock.
Result<Applied> execute_on_key(const wire::Command& command, State& state, Turn& turn) {
  auto old = TRY(read_row(state.space(), command.key, turn));
  const bool is_blind = command.verb == Verb::put || command.verb == Verb::del;
  if (old && (old->lock || !is_blind)) TRY(fetch_value(state.space(), *old, turn));
  if (is_locked(old)) return condition_failed(old, why_locked);
  if (command.verb == Verb::cas && !holds(command.condition, old)) return condition_failed(old);
  if (command.verb == Verb::del) return erase(command, old, state, turn);
  if (command.verb == Verb::increment) return increment(command, old, state, turn);
  return write(command, old, command.value, state, turn);
}

}  // namespace

Applied refused(Code code, Outcome outcome, std::string_view why) {
  Applied result;
  result.code = code;
  result.outcome = outcome;
  result.why = why;
  return result;
}

// Only a new leader proposes such a command: it does not know the prepares in its log yet.
Applied refused_for_intent(Turn& turn) {
  MARK(turn.recorder(), "cp.write_meets_intent");
  return refused(Code::overloaded, Outcome::not_done, "a transaction across partitions has locked the key");
}

Applied condition_failed(const std::optional<wire::CpValue>& old, std::string_view why) {
  Applied result = refused(Code::condition_failed, Outcome::not_done, why);
  if (!old) return result;
  result.version = version_of(*old);
  result.found = !old->deleted;
  if (result.found) result.value = old->value;
  return result;
}

std::optional<std::int64_t> number_of(const std::optional<wire::CpValue>& value) {
  return is_live(value) ? number_in(value->value) : 0;
}

std::optional<std::int64_t> incremented(const std::optional<wire::CpValue>& old, std::int64_t delta) {
  const auto number = number_of(old);
  std::int64_t sum = 0;
  if (!number || __builtin_add_overflow(*number, delta, &sum)) return std::nullopt;
  return sum;
}

std::string_view why_not_incremented(const std::optional<wire::CpValue>& old) {
  return is_live(old) && !number_in(old->value) ? "the value is not a 64-bit decimal integer"
                                                : "the result would overflow a 64-bit integer";
}

Result<Applied> execute(const wire::Command& command, State& state, Turn& turn) {
  if (command.operands && command.operands->is_bulk) return execute_bulk(*command.operands, state, turn);
  if (command.operands && !command.operands->rows.empty()) return execute_put_rows(command, state, turn);
  switch (command.verb) {
    case Verb::put:
    case Verb::del:
    case Verb::cas:
    case Verb::increment:
      return execute_on_key(command, state, turn);
    case Verb::txn:
      return execute_txn(*command.operands, state, turn);
    case Verb::del_range:
      return execute_del_range(command, state, turn);
    case Verb::lock:
      return execute_lock(command, state, turn);
    case Verb::unlock:
      return execute_unlock(command, state, turn);
    case Verb::compact:
      return execute_compact(command, state);
    case Verb::expire:
      return execute_expire(state, turn);
    case Verb::add:
    case Verb::remove:
    case Verb::get:
    case Verb::resolve:
    case Verb::multi_get:
    case Verb::scan:
    case Verb::watch:
    case Verb::verify:
    case Verb::two_phase:
      break;  // Applier itself executes resolve, verify and two_phase; the rest is never proposed
  }
  return refused(Code::invalid, Outcome::not_done);
}

}  // namespace rift::cp
