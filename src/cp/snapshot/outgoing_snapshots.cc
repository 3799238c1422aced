#include "cp/snapshot/outgoing_snapshots.h"

#include <algorithm>

#include "base/node_list.h"
#include "cp/repair/state_scan.h"
#include "cp/storage/large_values.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

// The store could not be pinned, or the pinned state was too old.
constexpr Duration start_again_after = std::chrono::milliseconds(100);
constexpr Duration offer_again_after = std::chrono::seconds(1);  // the receiver refused

// The receiver would replace its own state, which may hold the last sound copy of a record. Returns
// false if the chunk has an unreadable record, but the store has not: a new transfer may succeed.
Result<bool> is_readable(const wire::SnapshotChunk& chunk, Space space, Turn& turn) {
  const std::string prefix = wire::state_range(space.partition, space.generation).first;
  for (const wire::StateRecord& record : chunk.records) {
    const std::string key = prefix + record.key.to_string();
    if (check_record(space, key, record.value)) continue;
    if (const auto stored = TRY(turn.reread(env::Table::state_cp, key))) {
      const Bytes whole = TRY(whole_record(key, *stored, turn));
      TRY(check_record(space, key, whole));
    }
    return false;
  }
  return true;
}

}  // namespace

LogIndex OutgoingSnapshots::limit_compaction(LogIndex up_to, bool has_newcomer, const LogMeter& meter, Round& round) {
  const env::Space disk = round.turn.space();
  // Without this room, the log is not kept for newcomers, nor up to the size of the state.
  const bool has_room = disk.free_bytes >= 2 * disk.reserve_bytes;
  const bool is_awaited = sender_.is_sending() || !catching_up_.empty() || has_newcomer;
  state_bytes_ = has_room && is_awaited ? std::max(state_bytes_, sender_.state_bytes()) : 0;
  if (sender_.is_sending() && meter.may_hold(state_bytes_)) up_to = std::min(up_to, sender_.meta().index);
  up_to = std::min(up_to, needed_after_snapshots(meter, round.context.now));
  return has_newcomer && has_room ? std::min(up_to, needed_by_newcomers(meter, round.turn)) : up_to;
}

// Limits a compaction to what no peer with a new snapshot needs. While the state was being sent,
// the log outgrew its limits. If it were compacted as soon as the state is installed, the
// receiver would need another snapshot, and under load this would repeat for ever.
//
// A peer has caught up when it holds all that an ordinary compaction drops, here (`excess`) and on
// another node that may lead next. How far this compaction goes proves nothing, because peers that
// lag limit it.
LogIndex OutgoingSnapshots::needed_after_snapshots(const LogMeter& meter, Time now) {
  const LogIndex excess = meter.excess();
  const auto peers = core_.raft.peers();
  for (auto it = catching_up_.begin(); it != catching_up_.end();) {
    auto& [node, match] = *it;
    const auto peer = std::find_if(peers.begin(), peers.end(), [node = node](const auto& p) { return p.node == node; });
    if (peer != peers.end()) match = std::max(match, peer->match);
    const bool is_needed = peer != peers.end() && core_.is_active(*peer, now) && match < excess;
    it = is_needed ? std::next(it) : catching_up_.erase(it);
  }
  if (!meter.may_hold(state_bytes_)) catching_up_.clear();
  LogIndex up_to = excess;
  for (const auto& [peer, match] : catching_up_) up_to = std::min(up_to, match);
  return up_to;
}

// A newcomer that has just installed a snapshot needs the log behind it, from whichever node leads
// by then. So every member keeps as much as the leader. Otherwise each change of the leader would
// cost another transfer of the whole state.
LogIndex OutgoingSnapshots::needed_by_newcomers(const LogMeter& meter, Turn& turn) {
  if (state_bytes_ == 0) {
    const auto state = wire::state_range(core_.space.partition, core_.space.generation);
    state_bytes_ = turn.about_bytes(env::Table::state_cp, state);
  }
  return meter.excess_for_newcomer(state_bytes_);
}

bool OutgoingSnapshots::needs_this_leader(const GroupState& state) const {
  return sender_.is_sending() || std::any_of(state.peers.begin(), state.peers.end(), [&](const GroupPeer& peer) {
           return peer.lives && catching_up_.contains(peer.node) && !is_caught_up(state, peer.node);
         });
}

Result<void> OutgoingSnapshots::drive(Round& round) {
  const Time now = round.context.now;
  if (!core_.raft.is_leader()) {
    sender_.clear();
    catching_up_.clear();
    return {};
  }
  drop_stale_requests(round);
  if (sender_.is_over(now)) {
    MARK(round.turn.recorder(), "cp.snapshot_gave_up");
    end(false);
  }
  // A transfer pauses while the voters compare their states. A dispute then ends it.
  if (!may_share_state()) return {};
  if (!sender_.is_sending() && !sender_.waiting().empty() && now >= next_start_) TRY(start(round));
  if (const auto offer = sender_.offer_due(core_.raft.term(), now))
    core_.send(sender_.to(), env::Lane::data, *offer, round.turn);
  return send_chunks(round);
}

Result<void> OutgoingSnapshots::send_chunks(Round& round) {
  for (bool is_first = true;; is_first = false) {
    auto chunk = TRY(sender_.next_chunk(round.context.now));
    if (!chunk) return {};
    if (!TRY(is_readable(*chunk, core_.space, round.turn))) {
      LOG_WARN(round.turn.log(), "cp.snapshot_misread", "group={}: the transfer begins again", core_.options.name);
      end(false);
      return {};
    }
    if (!is_first) MARK(round.turn.recorder(), "cp.snapshot_outruns_the_log");
    core_.send(sender_.to(), env::Lane::bulk, std::move(*chunk), round.turn);
  }
}

// Drops the requests of nodes that have left the group. Ends a snapshot if its receiver has left,
// or needs a later state by now. A peer that was removed and added again does: a state from before
// the entry that added it would bring back configurations in which it had a vote.
void OutgoingSnapshots::drop_stale_requests(Round& round) {
  if (!sender_.is_sending() && sender_.waiting().empty()) return;
  std::vector<NodeId> members;
  for (const auto& peer : core_.raft.peers()) members.push_back(peer.node);
  sender_.keep_only(members);
  if (!sender_.is_sending() || (holds(members, sender_.to()) && !sender_.is_too_old())) return;
  MARK(round.turn.recorder(), "cp.old_snapshot_let_go");
  end(false);
}

Result<void> OutgoingSnapshots::start(Round& round) {
  const Time now = round.context.now;
  next_start_ = now + start_again_after;
  const auto peers = core_.raft.peers();
  const auto can_take = [&](const SnapshotSender::Want& want) {
    const auto peer = std::find_if(peers.begin(), peers.end(), [&](const auto& it) { return it.node == want.peer; });
    // A peer that asked for the snapshot itself may be silent because it is recovering.
    return peer != peers.end() && (want.request_id != 0 || core_.is_active(*peer, now));
  };
  const auto want = std::find_if(sender_.waiting().begin(), sender_.waiting().end(), can_take);
  if (want == sender_.waiting().end()) return {};
  auto view = round.turn.pin();
  if (view == nullptr) return {};
  const auto chosen = *want;
  if (!TRY(sender_.start(chosen, core_.options.partition, std::move(view), round.turn.random().next(), now))) {
    sender_.postpone(chosen);
    return {};
  }
  // The pinned state lacks the newest writes, and the log already begins after it. Try again later.
  if (next(sender_.meta().index) < core_.raft.first_index()) {
    sender_.end();
    sender_.want(chosen);
    return {};
  }
  ++core_.counters.snapshots_sent;
  MARK(round.turn.recorder(), "cp.snapshot_started");
  LOG_INFO(round.turn.log(), "cp.snapshot", "group={} to={} index={} log_from={}", core_.options.name,
           to_string(sender_.to()), sender_.meta().index.value(), core_.raft.first_index().value());
  return {};
}

// Raft is told only of a failure: it learns of a success from the peer's next acknowledgement.
void OutgoingSnapshots::end(bool installed) {
  if (installed) {
    catching_up_[sender_.to()] = sender_.meta().index;
    state_bytes_ = std::max(state_bytes_, sender_.state_bytes());
    sender_.forget(sender_.to());
  } else {
    core_.raft.snapshot_failed(sender_.to());
  }
  sender_.end();
}

void OutgoingSnapshots::on_done(NodeId from, const wire::SnapshotDone& done, Time now) {
  if (!sender_.is_current(from, done.id)) return;
  if (!done.installed) next_start_ = now + offer_again_after;
  end(done.installed);
}

void OutgoingSnapshots::cancel() {
  if (sender_.is_sending()) end(false);
}

Time OutgoingSnapshots::next_wake(Time now) const {
  if (!may_share_state()) return Time::max();
  const bool may_start = core_.raft.is_leader() && !sender_.is_sending();
  const Time start = may_start && !sender_.waiting().empty() ? std::max(next_start_, now) : Time::max();
  return std::min(sender_.next_wake(), start);
}

}  // namespace rift::cp
