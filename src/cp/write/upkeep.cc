#include "cp/write/upkeep.h"

#include <algorithm>

#include "cp/txn/commit_records.h"
#include "wire/keys.h"
#include "wire/protocol.h"

namespace rift::cp {
namespace {

constexpr Duration retry_interval = limits::heartbeat_interval;
// Between entries that erase old history or unused pages. Each erases about 256 KiB of history.
constexpr Duration sweep_interval = std::chrono::milliseconds(5);

// A leader whose own disk is full hands over if the others have a quorum with room.
bool has_quorum_with_room(const Core& core, const Turn& turn) {
  if (turn.pressure() != env::Pressure::disk_full) return !core.needed_voter_without_room();
  const auto& voters = core.raft.config()->voters;
  const auto has_room = [&](NodeId voter) {
    return voter != core.options.self && core.view && core.view->reaches(voter) && !core.view->full.contains(voter);
  };
  return 2 * std::ranges::count_if(voters, has_room) > std::ssize(voters);
}

// The last revision in the history record that holds `revision`. Records are erased whole.
Result<Revision> end_of_history_record(Revision revision, const Core& core, Turn& turn) {
  env::Range later = wire::cp_history_range(core.space.partition, core.space.generation);
  later.first = wire::cp_history_key(core.space.partition, core.space.generation, next(revision));
  const auto rows = TRY(turn.scan(env::Table::state_cp, later, 1, 1));
  if (rows.empty()) return core.applier.applied().revision;
  return Revision(TRY(wire::parse_cp_history_key(rows.front().key)).value() - 1);
}

// On a full disk the commit records give way. Those of an earlier release may be too large.
std::optional<wire::TxnPhase> commit_record_upkeep(const Core& core, const Turn& turn) {
  const wire::AppliedRecord& applied = core.applier.applied();
  if (applied.txn_commits == applied.txn_records.dropped || !core.view ||
      !has_feature(core.view->protocol, wire::Feature::bounded_commits))
    return std::nullopt;
  if (core.options.history.yields_to_full_disk && !has_quorum_with_room(core, turn))
    return wire::TxnPhase::drop_records;
  return are_commit_records_counted(applied) ? std::nullopt : std::optional(wire::TxnPhase::count_records);
}

}  // namespace

// The revision up to which history should be compacted. Nothing: it is within its limits. It may
// exceed them a little, so that each compaction is worth an entry.
std::optional<Revision> Upkeep::history_floor_wanted() const {
  const wire::AppliedRecord& applied = core_.applier.applied();
  const HistoryLimits& limits = core_.options.history;
  const std::uint64_t kept = applied.revision.value() - applied.compacted.value();
  if (kept > limits.revisions_max + limits.revisions_max / 8)
    return Revision(applied.revision.value() - limits.revisions_max);
  // Each entry erases another part of the history that is already compacted, so propose one.
  if (core_.applier.is_sweeping()) return applied.compacted;
  if (applied.history_bytes > limits.bytes_max + limits.bytes_max / 8 && kept > 0)
    return Revision(applied.compacted.value() + kept / 8 + 1);
  return std::nullopt;
}

Result<std::vector<wire::Command>> Upkeep::commands_due(Duration log_time, Turn& turn) {
  std::vector<wire::Command> commands;
  if (TRY(core_.applier.is_expiry_due(log_time, turn))) {
    MARK(turn.recorder(), "cp.expire_proposed");
    commands.emplace_back().verb = Verb::expire;
  }
  auto floor = history_floor_wanted();
  // While puts are refused, deletes must free space. The history may hold their values.
  const Revision deleted = core_.applier.newest_deleted_value();
  if (core_.options.history.yields_to_full_disk && deleted > floor.value_or(core_.applier.applied().compacted) &&
      !has_quorum_with_room(core_, turn))
    floor = TRY(end_of_history_record(deleted, core_, turn));
  if (floor) {
    MARK(turn.recorder(), "cp.compact_proposed");
    wire::Command& compact = commands.emplace_back();
    compact.verb = Verb::compact;
    compact.operands.emplace().revision = *floor;
  }
  if (const auto phase = commit_record_upkeep(core_, turn)) {
    wire::Command& command = commands.emplace_back();
    command.verb = Verb::two_phase;
    command.value = wire::encode(wire::TxnMessage{.phase = *phase});
  }
  return commands;
}

Result<void> Upkeep::propose(Round& round) {
  if (!core_.raft.is_leader() || is_entry_open()) return {};
  next_attempt_ = round.context.now + retry_interval;
  // A disputed state may be wrong, so it must not decide what expires or is compacted.
  if (core_.raft.is_transferring() || hash_check_.is_disputed() || round.turn.pressure() == env::Pressure::stalled)
    return {};
  const Duration time = core_.log_clock.at(round.context.now);
  const auto commands = TRY(commands_due(time, round.turn));
  // An entry without commands advances log time and erases unused pages.
  is_entry_wanted_ = is_entry_wanted_ || core_.applier.applied().garbage > 0;
  const bool is_time_due = round.context.now >= core_.log_clock.next_entry(core_.raft.last_log_time()) &&
                           TRY(core_.applier.may_expire(round.turn));
  if (commands.empty() && !is_time_due && !is_entry_wanted_) return {};
  is_entry_wanted_ = false;
  const std::vector<raft::Proposal> entries = {{.payload = wire::encode_commands(commands), .log_time = time}};
  const auto proposed = core_.propose(entries, round);
  if (!proposed) {
    if (took_no_effect(proposed.error().code)) return {};  // the next tick tries again
    return fail(proposed.error().code, proposed.error().detail);
  }
  term_ = proposed->term;
  index_ = proposed->first;
  next_attempt_ = {};
  next_sweep_ = round.context.now + sweep_interval;
  return {};
}

// Everything but expiring and erasing can wait for the next heartbeat.
Time Upkeep::next_wake(Time now) const {
  // A replica that does not trust its state proposes nothing.
  if (!core_.raft.is_leader() || core_.health != Health::good || is_entry_open()) return Time::max();
  const bool must_sweep = core_.applier.applied().garbage > 0 || history_floor_wanted();
  return std::min(next_expiry_wake(now), must_sweep ? std::max({now, next_attempt_, next_sweep_}) : Time::max());
}

// When the earliest key expires, or log time needs another entry. At once, if more keys have
// expired than the last entry could delete.
Time Upkeep::next_expiry_wake(Time now) const {
  const Duration earliest = core_.applier.earliest_expiry();
  if (earliest == Duration::max()) return Time::max();
  const Duration left = earliest - core_.log_clock.at(now);  // may be too long to add to `now`
  const Time due =
      std::min(core_.log_clock.next_entry(core_.raft.last_log_time()), now + std::min(left, log_time_step));
  return due <= now ? std::max(now, next_attempt_) : due;
}

}  // namespace rift::cp
