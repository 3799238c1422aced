// Locks. A lock is a key whose record is marked as one. Its value names the holder, and it
// expires in log time. The fence is the create revision, which grows with every new holder. A
// lock alone excludes nobody, because its holder may not notice that it has expired. The guarded
// resource must check the fence, or a Txn must compare it (Condition::Kind::created).
#include "cp/apply/execute.h"

namespace rift::cp {

// Takes a free lock, or keeps a held one alive for its holder. Keeping alive is no change and
// takes no revision. A command that names the fence only keeps alive: if it arrives after the
// unlock, it must not take the lock for a holder that is gone.
Result<Applied> execute_lock(const wire::Command& command, State& state, Turn& turn) {
  const auto old = TRY(state.read(command.key, turn));
  const bool held = is_locked(old) && old->value == command.value;
  if (is_live(old) && !held) {
    return condition_failed(
        old, old->lock ? "the lock is held by another client" : "the key has an ordinary value and is not a lock");
  }
  const bool only_keeps = command.condition.kind == Condition::Kind::created;
  if (only_keeps && !(held && old->create_revision == Revision(command.condition.version)))
    return condition_failed(old, held ? "the lock has since been released and acquired again" : "the lock is not held");
  const Duration expiry = state.expiry_after(command.operands->ttl);
  Applied result;
  if (held) {
    wire::CpValue now = *old;
    now.expiry = expiry;
    state.replace_expiry(command.key, *old, now, turn);
    result.version = version_of(now);
    return result;
  }
  wire::CpValue now = successor(old, state.spend());
  now.value = command.value;
  now.lock = true;
  now.expiry = expiry;
  state.store(command.key, old, now, Event::Kind::put, turn);
  result.version = version_of(now);
  return result;
}

Result<Applied> execute_unlock(const wire::Command& command, State& state, Turn& turn) {
  const auto old = TRY(state.read(command.key, turn));
  if (!is_locked(old) || old->value != command.value) {
    return condition_failed(old, is_locked(old) ? "the lock is held by another client" : "the lock is not held");
  }
  const wire::CpValue now = tombstone(*old, state.spend());
  state.store(command.key, old, now, Event::Kind::del, turn);
  Applied result;
  result.version = version_of(now);
  return result;
}

}  // namespace rift::cp
