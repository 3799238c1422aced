// The part of CpReplica that applies committed entries, and compacts the log that holds them.
#include <algorithm>

#include "cp/replica.h"

namespace rift::cp {
namespace {

// What one call of apply_committed() applies at most; the rest follows in the next. The bytes that
// are written have a limit of their own, because an entry of a few bytes may delete a thousand
// keys.
constexpr std::size_t apply_bytes_per_round_max = 4 * limits::mebi;
constexpr std::size_t written_bytes_per_round_max = limits::mebi;
constexpr std::uint64_t apply_entries_at_once_max = 1024;  // per read from the log
// While the batch is this large, nothing more is applied, because every scan looks through all of
// it.
constexpr std::size_t batch_bytes_max = 8 * limits::mebi;
// The same on a full disk, which takes no large batch.
constexpr std::size_t batch_bytes_when_full = limits::mebi;
// Memory for log entries, and as much again for dedup rows, shared by all groups of a node. It
// saves reading them back from the store.
constexpr std::size_t cached_bytes_max = 256 * limits::mebi;
constexpr std::size_t cached_bytes_min = limits::mebi;  // per group

}  // namespace

// Otherwise committed entries gather until the node's next tick, and are then applied in one batch
// with one write per dedup row.
bool CpReplica::is_state_awaited() const {
  return core_.raft.is_leader() || writes_.proposed() > 0 || reads_.waiting() > 0 ||
         watches_.next_wake() != Time::max() || core_.options.partition == topology::system_partition;
}

// Applies entries that are committed and also durable on this node (Raft::applicable()), so that
// the stored state is never ahead of the stored log.
Result<void> CpReplica::apply_committed(Round& round) {
  if (core_.health != Health::good || core_.applier.index() >= core_.raft.applicable()) return {};
  if (apply_due_ == Time::max()) apply_due_ = round.context.pause_end;
  if (round.context.now < apply_due_ && !is_state_awaited()) return {};
  const auto has_room = [&] {
    const bool is_full = round.turn.pressure() == env::Pressure::disk_full;
    return round.turn.unstored_bytes() < (is_full ? batch_bytes_when_full : batch_bytes_max) &&
           !room_check_.holds_back(next(core_.applier.index()), round.turn);
  };
  if (!has_room()) {
    apply_due_ = round.context.pause_end;
    return {};
  }
  writes_.begin_answers();
  core_.applier.set_large_value_threshold(core_.options.history.large_value_bytes_min);
  std::size_t bytes = 0;
  const std::size_t unstored = round.turn.unstored_bytes();
  const auto may_go_on = [&] {
    return bytes < apply_bytes_per_round_max && has_room() &&
           round.turn.unstored_bytes() - unstored < written_bytes_per_round_max;
  };
  while (core_.applier.index() < core_.raft.applicable() && may_go_on()) {
    const LogIndex last(
        std::min(core_.raft.applicable().value(), core_.applier.index().value() + apply_entries_at_once_max));
    const auto entries =
        TRY(core_.raft.entries(next(core_.applier.index()), last, limits::entry_bytes_soft, round.context.log));
    for (const raft::Entry& entry : entries) {
      if (!may_go_on()) break;
      const auto commands = Applier::commands_in(entry);
      if (commands && !room_check_.admits(entry, *commands, core_, round.turn)) break;
      bytes += entry.payload.size() + sizeof(entry);
      hash_check_.compare(entry, round);
      const auto results = TRY(core_.applier.apply(entry, commands, round.turn));
      hash_check_.applied(entry.index);
      meter_.applied(entry.index, entry.payload.size());
      idle_log_.applied(entry.payload.size());
      outgoing_.applied(entry.payload.size());
      core_.lag.applied(entry.index, entry.payload.size(), round.context.now);
      ++core_.counters.entries_applied;
      core_.counters.commands_applied += results.size();
      writes_.answer(entry, results, round.turn);
    }
  }
  // What is left does not gather again.
  apply_due_ = core_.applier.index() < core_.raft.applicable() ? round.context.now : Time::max();
  core_.unapplied.forget(core_.applier.index());
  core_.applier.finish(round.turn);
  core_.raft.applied(core_.applier.index());
  return {};
}

// Removes only entries whose result is stored in this batch or an earlier one. After a crash the
// store keeps a prefix of the batches, so the log never begins after the state. The configuration
// in force at `up_to` must be known, because its entry may be removed too.
Result<void> CpReplica::compact_log(Round& round) {
  const LogIndex idle = idle_log_.take_excess(core_, round.context.now);
  if (!meter_.is_due() && idle == LogIndex()) return {};
  LogIndex up_to = meter_.excess();
  for (const auto& peer : core_.raft.peers()) {
    const bool follows = peer.state != raft::Progress::State::snapshot && core_.is_active(peer, round.context.now);
    if (follows && meter_.is_patient()) up_to = std::min(up_to, peer.match);
  }
  up_to = outgoing_.limit_compaction(up_to, membership_.has_newcomer(), meter_, round);
  if (!membership_.has_newcomer()) up_to = std::max(up_to, idle);
  if (up_to <= core_.raft.floor().index || !writer_.knows_config(up_to)) return {};
  TRY(core_.raft.compacted(next(up_to), round.context));
  TRY(writer_.compact(core_.raft.floor(), round.turn));
  meter_.dropped(up_to);
  ++core_.counters.compactions;
  MARK(round.turn.recorder(), "cp.log_compacted");
  return {};
}

// Divides the cache memory of the node among its replicas. It is called for every view; the
// replicas that its cluster map asks for have started by then, so their number is right.
void CpReplica::share_memory(const Turn& turn) {
  const std::size_t share = std::max(cached_bytes_max / turn.replicas(), cached_bytes_min);
  core_.raft.limit_log_memory(std::min(core_.options.raft.log_memory_bytes_max, share));
  core_.applier.limit_dedup_memory(std::min(core_.options.dedup.memory_bytes_max, share));
}

}  // namespace rift::cp
