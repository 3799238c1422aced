#include "cp/txn/participant.h"

#include <algorithm>

#include "cp/txn/commit_records.h"
#include "cp/txn/vote.h"
#include "replica/decode_record.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

using wire::TxnBranch;
using wire::TxnMessage;
using wire::TxnRecord;

Applied replying(const wire::TxnReply& reply) { return {.value = wire::encode(reply)}; }
Applied aborted() { return replying({}); }
Applied committed(const TxnRecord& decision) {
  return replying({.is_committed = true,
                   .branch = decision.branch,
                   .participants = decision.participants,
                   .revision = decision.revision});
}

// The coordinator has left the revision of the home partition's write open.
void fill_home_revision(wire::DedupOutcome& outcome, Revision revision) {
  const auto fill = [&](Revision& open) { open = open == wire::pending_revision ? revision : open; };
  fill(outcome.revision);
  if (!outcome.results) return;
  fill(outcome.results->revision);
  for (Item& item : outcome.results->items) wire::fill_pending_revision(item.version, revision);
  for (TxnPart& part : outcome.results->parts) fill(part.revision);
}

// Transactions that overlap would otherwise keep a key from expiring for ever.
Result<bool> has_overdue_key(const Access& access, const State& state, Turn& turn) {
  const Duration overdue = state.applied().log_time - std::chrono::seconds(1);
  for (const Access::Key& used : access.keys) {
    const auto value = TRY(read_row(state.space(), used.key, turn));
    if (!is_live(value) || value->expiry == Duration::zero() || value->expiry >= overdue) continue;
    // A key that still has its own index row has not been postponed: it waits behind other keys.
    const Space space = state.space();
    const std::string row = wire::cp_expiry_key(space.partition, space.generation, value->expiry, used.key);
    if (!TRY(turn.get(env::Table::state_cp, row))) return true;
  }
  return false;
}

}  // namespace

Result<Applied> Participant::apply(const wire::Command& command) {
  auto message = wire::decode_txn_message(command.value);
  if (!message) return refused(Code::invalid, Outcome::not_done);
  for (const wire::TxnId& id : message->forgotten) {
    if (const OpenTxn* txn = state_.txns().find(id); txn != nullptr && !txn->is_intent()) take(id);
  }
  switch (message->phase) {
    case wire::TxnPhase::prepare:
      return prepare(*message, command.operands);
    case wire::TxnPhase::decide:
      return decide(std::move(*message));
    case wire::TxnPhase::finish:
      return finish(*message);
    case wire::TxnPhase::inquire:
      return inquire(*message);
    case wire::TxnPhase::count_records:
      TRY(count_commit_records(state_, turn_));
      break;
    case wire::TxnPhase::drop_records:
      drop_commit_records(state_, turn_);
      break;
    case wire::TxnPhase::forget:
      break;
  }
  return replying({});
}

Result<Applied> Participant::prepare(const TxnMessage& message, const Boxed<Operands>& part) {
  if (const OpenTxn* known = state_.txns().intent(message.id))
    return replying(TRY(vote(known->record, message.branch, state_, turn_)));
  if (!part || state_.txns().find(message.id) != nullptr)
    return refused(Code::overloaded, Outcome::not_done, "the transaction took too long, and was aborted");
  if (auto earlier = TRY(dedup_.earlier_answer())) return std::move(*earlier);
  const Access access = access_of(*part);
  if (state_.txns().blocker(access) != nullptr) return refused_for_intent(turn_);
  if (TRY(has_overdue_key(access, state_, turn_)))
    return refused(Code::overloaded, Outcome::not_done, "a key has expired, and has yet to be deleted");
  if (state_.txns().is_full())
    return refused(Code::overloaded, Outcome::not_done, "too many transactions are open in the partition");
  const TxnRecord intent{.id = message.id,
                         .home = message.home,
                         .index = state_.applied().index,
                         .patience = std::clamp(message.patience, Duration(), limits::request_budget_max),
                         .part = *part};
  add(intent);
  return replying(TRY(vote(intent, TxnBranch::none, state_, turn_)));
}

// The transaction takes effect here: all participants hold their locks, and the client still waits.
Result<Applied> Participant::decide(TxnMessage message) {
  const OpenTxn* known = state_.txns().find(message.id);
  if (known != nullptr && !known->is_intent()) return committed(known->record);
  const auto intent = known != nullptr ? std::optional(take(message.id)) : std::nullopt;
  // Another attempt has committed meanwhile, or a resolve has ruled the operation out.
  if (auto earlier = TRY(dedup_.earlier_answer())) return std::move(*earlier);
  if (!intent || !is_named_in(message, *intent)) return aborted();
  for (const wire::TxnParticipant& voter : message.participants) {
    if (voter.index > TRY(abort_floor(voter.partition))) continue;
    MARK(turn_.recorder(), "cp.txn_vote_revoked");
    return aborted();
  }
  const Revision revision = TRY(commit(*intent, message));
  if (message.outcome) {
    fill_home_revision(*message.outcome, revision);
    dedup_.record(std::move(*message.outcome));
  }
  const TxnRecord decision{.kind = TxnRecord::Kind::decision,
                           .id = message.id,
                           .home = state_.space().partition,
                           .index = state_.applied().index,
                           .patience = intent->patience,
                           .branch = message.branch,
                           .participants = std::move(message.participants),
                           .revision = revision};
  // To a participant that only reads, commit and abort are the same.
  const auto needs_decision = [&](const auto& other) { return other.writes() && other.partition != decision.home; };
  if (std::ranges::any_of(decision.participants, needs_decision)) add(decision);
  return committed(decision);
}

Result<Applied> Participant::finish(const TxnMessage& message) {
  if (state_.txns().intent(message.id) == nullptr) return replying({});
  const TxnRecord intent = take(message.id);
  if (!is_named_in(message, intent)) return replying({});
  const Revision revision = TRY(commit(intent, message));
  return replying({.revision = revision});
}

// Without any record, the attempt is over, or its prepare has yet to arrive here.
Result<Applied> Participant::inquire(const TxnMessage& message) {
  const OpenTxn* known = state_.txns().find(message.id);
  MARK(turn_.recorder(), known == nullptr     ? "cp.txn_inquiry_finds_nothing"
                         : known->is_intent() ? "cp.txn_inquiry_aborts"
                                              : "cp.txn_inquiry_finds_commit");
  if (known != nullptr && !known->is_intent()) return committed(known->record);
  if (known != nullptr) take(message.id);
  for (const wire::TxnParticipant& asker : message.participants) {
    const LogIndex floor = std::max(TRY(abort_floor(asker.partition)), asker.index);
    turn_.put(env::Table::state_cp, floor_key(asker.partition), wire::encode_u64(floor.value()));
    state_.mix(asker.partition.value(), floor.value(), 8);
  }
  return aborted();
}

bool Participant::is_named_in(const TxnMessage& decision, const TxnRecord& intent) const {
  return std::ranges::any_of(decision.participants, [&](const wire::TxnParticipant& voter) {
    return voter.partition == state_.space().partition && voter.index == intent.index;
  });
}

// The locks have kept the keys unchanged, so the steps do what their trial did.
Result<Revision> Participant::commit(const TxnRecord& intent, const TxnMessage& decision) {
  Operands chosen{.then_steps = wire::steps_of(intent.part, decision.branch), .is_bulk = intent.part.is_bulk};
  std::erase_if(chosen.then_steps, [](const Step& step) { return step.verb == Verb::get; });
  if (chosen.then_steps.empty()) return Revision();
  for (Step& step : chosen.then_steps) step.is_checked = false;
  const Applied done = TRY(chosen.is_bulk ? execute_bulk(chosen, state_, turn_) : execute_txn(chosen, state_, turn_));
  if (done.code != Code::ok) {
    // A quorum recovery has given up a damaged key. Without a commit record, it reports the tear.
    LOG_ERROR(turn_.log(), "cp.txn_torn", "partition={} txn={}: {}", state_.space().partition.value(),
              to_string(intent.id), done.why);
    return Revision();
  }
  TxnRecord record{.kind = TxnRecord::Kind::commit,
                   .id = intent.id,
                   .home = intent.home,
                   .index = state_.applied().index,
                   .participants = decision.participants,
                   .revision = done.version.modify_revision};
  RecordGrowth growth = RecordGrowth::unbounded;
  if (decision.writers > 0 || are_commit_records_counted(state_.applied())) {
    const std::uint32_t writers = std::max(decision.writers, wire::count_writers(decision.participants));
    record.participants = wire::writers_named_by(state_.space().partition, std::move(record.participants));
    if (record.participants.size() < writers) record.writers = writers;
    const bool only_deletes =
        std::ranges::count(chosen.then_steps, Verb::del, &Step::verb) == std::ssize(chosen.then_steps);
    growth = only_deletes ? RecordGrowth::none : RecordGrowth::bounded;
  }
  TRY(add_commit_record(record, growth, state_, turn_));
  return done.version.modify_revision;
}

std::string Participant::floor_key(PartitionId participant) const {
  return wire::cp_abort_floor_key(state_.space().partition, state_.space().generation, participant);
}

Result<LogIndex> Participant::abort_floor(PartitionId participant) {
  return LogIndex(TRY(read_record(turn_, env::Table::state_cp, floor_key(participant), wire::decode_u64)).value_or(0));
}

void Participant::add(const TxnRecord& record) {
  state_.mix(state_.txns().add(record, state_.large_values(), turn_), 0, 6);
}

TxnRecord Participant::take(const wire::TxnId& id) {
  state_.mix(id.high, id.low, 7);
  return state_.txns().take(id, state_.large_values(), turn_);
}

}  // namespace rift::cp
