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
// How long, and how many, committed entries may wait to be applied while nobody needs the result.
constexpr Duration apply_gather_time = std::chrono::milliseconds(10);
constexpr Duration loaded_gather_time = std::chrono::milliseconds(50);
constexpr std::uint64_t apply_gather_entries_max = 16;
// Memory for log entries, and as much again for dedup rows, shared by all groups of a node. It
// saves reading them back from the store.
constexpr std::size_t cached_bytes_max = 256 * limits::mebi;
constexpr std::size_t cached_bytes_min = limits::mebi;  // per group

// While its leaders are under load, the followers of a node apply in the same round, and more
// rarely unless somebody watches them. Reads never wait for this.
Time end_of_gathering(const Turn& turn, bool is_watched) {
  const Time now = turn.now().steady;
  if (turn.gate().last_wave < now - loaded_gather_time) return now + apply_gather_time;
  const Duration span = is_watched ? apply_gather_time : loaded_gather_time;
  return now + span - now.time_since_epoch() % span;
}

}  // namespace

// True while an idle follower lets committed entries gather, to apply them in one batch with one
// write per dedup row. A leader, and a replica with a waiting client, applies at once. apply_due_
// is the end of the wait; Time::max(): nothing waits.
bool CpReplica::gathers_to_apply(Time now) {
  const bool is_wanted = core_.raft.is_leader() || writes_.proposed() > 0 || reads_.waiting() > 0;
  if (is_wanted || core_.raft.applicable() - core_.applier.index() >= apply_gather_entries_max) return false;
  return now < apply_wake(now);
}

// While entries are being written to the disk, applying waits once more for apply_gather_time.
// Otherwise it would delay their acknowledgement, for which the leader waits.
Time CpReplica::apply_wake(Time now) const {
  const bool is_syncing = core_.raft.durable() < core_.raft.last_index();
  return is_syncing && now >= apply_due_ ? apply_due_ + apply_gather_time : apply_due_;
}

// Applies entries that are committed and also durable on this node (Raft::applicable()), so that
// the stored state is never ahead of the stored log.
Result<void> CpReplica::apply_committed(Round& round) {
  if (core_.health != Health::good || core_.applier.index() >= core_.raft.applicable()) return {};
  if (apply_due_ == Time::max()) {
    const bool is_watched =
        watches_.next_wake() != Time::max() || core_.options.partition == topology::system_partition;
    apply_due_ = end_of_gathering(round.turn, is_watched);
  }
  if (gathers_to_apply(round.context.now)) return {};
  apply_due_ = Time::max();
  const auto has_room = [&] {
    const bool is_full = round.turn.pressure() == env::Pressure::disk_full;
    return round.turn.unstored_bytes() < (is_full ? batch_bytes_when_full : batch_bytes_max) &&
           !room_check_.holds_back(next(core_.applier.index()), round.turn);
  };
  if (!has_room()) {
    apply_due_ = round.context.now + apply_gather_time;
    return {};
  }
  // The log can produce these writes again, so a leader may store them with a later round. A
  // follower has nothing more urgent to store.
  if (core_.raft.is_leader()) round.turn.store_later();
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
