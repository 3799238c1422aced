#include "cp/apply/applier.h"

#include "cp/apply/replay.h"
#include "cp/storage/prefetch.h"
#include "cp/txn/participant.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

constexpr Duration expiry_lag_max = std::chrono::seconds(1);

}  // namespace

Applier::Commands Applier::commands_in(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::command) return std::vector<wire::Command>();
  return wire::decode_commands(entry.payload);
}

Result<std::span<const Applied>> Applier::apply(const raft::Entry& entry, const Commands& commands, Turn& turn) {
  results_.clear();
  state_.begin_entry(entry);
  // What these steps change also enters the state hash, by mix(). Replicas of two releases compare
  // it, so neither the order of the steps nor what they mix may change.
  if (const std::size_t expired = dedup_.expire(applied().log_time, turn); expired > 0) state_.mix(expired, 0, 0);
  TRY(state_.sweep(turn));
  TRY(state_.sweep_garbage(turn));
  // Only a leader asks which keys are due. So move the search position in the expiry index here
  // from time to time: otherwise a new leader's first search would step over all erased rows.
  if (applied().log_time - expiry_lag_max >= state_.earliest_expiry()) TRY(state_.find_earliest_expiry(turn));
  if (entry.kind != raft::EntryKind::command) return std::span<const Applied>();
  if (!commands) {
    MARK(turn.recorder(), "cp.malformed_entry");
    ++malformed_;
    return std::span<const Applied>();
  }
  prefetch_values(state_.space(), *commands, turn);
  for (const wire::Command& command : *commands) results_.push_back(TRY(apply_command(command, turn)));
  state_.end_entry(turn);
  return std::span<const Applied>(results_);
}

void Applier::finish(Turn& turn) {
  dedup_.write(turn);
  const Space space = state_.space();
  turn.put(env::Table::state_cp, wire::cp_applied_key(space.partition, space.generation), wire::encode(applied()));
}

Result<bool> Applier::is_expiry_due(Duration log_time, Turn& turn) {
  if (log_time < state_.earliest_expiry()) return false;
  TRY(state_.find_earliest_expiry(turn));
  return log_time >= state_.earliest_expiry();
}

Result<bool> Applier::may_expire(Turn& turn) {
  TRY(state_.find_earliest_expiry(turn));
  return state_.earliest_expiry() != Duration::max();
}

Result<Applied> Applier::apply_command(const wire::Command& command, Turn& turn) {
  // HashCheck has compared the hash already, and the state does not change.
  if (command.verb == Verb::verify) return Applied{};
  if (!is_executable(command)) {
    MARK(turn.recorder(), "cp.malformed_command");
    ++malformed_;
    return refused(Code::invalid, Outcome::not_done);
  }
  if (command.verb == Verb::two_phase) {
    const auto record_op = [&](wire::DedupOutcome outcome) {
      if (command.op) record(*command.op, std::move(outcome));
    };
    return Participant(state_, turn, {[&] { return earlier_answer(command, turn); }, record_op}).apply(command);
  }
  if (auto earlier = TRY(earlier_answer(command, turn))) return std::move(*earlier);
  // The dedup window does not keep this refusal, so a retry can succeed.
  if (txns().has_locks() && txns().blocker(access_of(command.verb, command.key, command.operands)) != nullptr)
    return refused_for_intent(turn);
  auto result = execute(command, state_, turn);
  if (result && command.op) record(*command.op, to_outcome(command.op->sequence, *result));
  return result;
}

void Applier::record(const OpId& op, wire::DedupOutcome outcome) {
  outcome.sequence = op.sequence;
  state_.mix(op.client.low, op.sequence, static_cast<std::uint64_t>(outcome.code));
  dedup_.record(op.client, std::move(outcome));
}

Result<std::optional<Applied>> Applier::earlier_answer(const wire::Command& command, Turn& turn) {
  if (!command.op) return std::nullopt;
  const OpId& op = *command.op;
  const bool resolves = command.verb == Verb::resolve;
  const auto look = TRY(dedup_.look(op, applied().log_time, turn));
  switch (look.found) {
    case DedupTable::Found::replay:
      return replay(look.outcome);
    case DedupTable::Found::forgotten:
      return refused(Code::dedup_expired, Outcome::unknown);
    case DedupTable::Found::unknown: {
      // A client sends requests in parallel only after its first one was answered. So a client
      // that is unknown here had a row, and it has expired. Only a repeated request may have run
      // before.
      const bool may_have_run = resolves || op.retry;
      return refused(Code::dedup_expired, may_have_run ? Outcome::unknown : Outcome::not_done);
    }
    case DedupTable::Found::full:
      return refused(Code::overloaded, resolves || op.retry ? Outcome::unknown : Outcome::not_done);
    case DedupTable::Found::fresh:
      break;
  }
  if (!resolves) return std::nullopt;
  // A resolve asks for the outcome of an earlier operation. If there is none, it records a refusal.
  // Only that makes "it never happened" true: a copy of the operation that arrives late is refused.
  // If this look has opened the client's row, the outcome is unknown: an earlier row may have
  // expired after the operation was executed.
  Applied never =
      look.opened ? refused(Code::dedup_expired, Outcome::unknown) : refused(Code::refused, Outcome::not_done);
  record(op, to_outcome(op.sequence, never));
  return never;
}

void Applier::check_invariants() const {
  ASSERT(applied().swept <= applied().compacted);
  ASSERT(applied().compacted <= applied().revision);
  dedup_.check_invariants();
}

}  // namespace rift::cp
