#include "cp/snapshot/incoming_snapshots.h"

#include <algorithm>

namespace rift::cp {
namespace {

// The pause after a snapshot that filled the disk, because the next one may do so again. It
// doubles each time.
constexpr Duration filled_pause_min = std::chrono::minutes(1);
constexpr Duration filled_pause_max = std::chrono::hours(1);

// A state that takes at most this part of the free space is accepted even on a full disk, because
// it replaces the state that fills it.
constexpr std::uint64_t small_part_of_disk = 4;

bool is_small(const wire::SnapshotOffer& offer, const env::Space& disk) {
  return offer.bytes > 0 && offer.bytes <= disk.free_bytes / small_part_of_disk;
}

// The new state is stored beside the old one. The reserve is for work that frees space.
bool has_room_for(const wire::SnapshotOffer& offer, const env::Space& disk) {
  if (disk.reserve_bytes == 0) return true;  // unknown
  return !disk.is_full() && offer.bytes <= disk.free_bytes - disk.reserve_bytes;
}

}  // namespace

// True when the sender has lost leadership since, even if it leads again. The term of a
// recovering replica proves nothing, because it may have forgotten its votes.
bool IncomingSnapshots::is_sender_deposed() const {
  if (!receiver_.is_receiving() || core_.raft.leader() == NodeId()) return false;
  const bool is_later = receiver_.offer().term < core_.raft.term() && core_.health != Health::recovering;
  return core_.raft.leader() != receiver_.from() || is_later;
}

Result<void> IncomingSnapshots::drive(Round& round) {
  const Time now = round.context.now;
  // A node that no longer leads has dropped the snapshot that it was sending, and other replicas
  // wait for the receive slot.
  if (receiver_.is_over(now) || is_sender_deposed()) {
    MARK(round.turn.recorder(), "cp.snapshot_pull_gave_up");
    give_up();
  }
  if (receiver_.is_receiving() && round.turn.space().is_full() && !takes_small_state_) {
    MARK(round.turn.recorder(), "cp.snapshot_filled_the_disk");
    filled_pause_ = std::clamp(2 * filled_pause_, filled_pause_min, filled_pause_max);
    no_snapshot_before_ = now + filled_pause_;
    refuse(round.turn);
  }
  if (receiver_.is_repeat_due(now)) {
    if (receiver_.is_lost(now)) TRY(receiver_.restart(round.turn));
    pull_next(round.turn);
  }
  return {};
}

// Returns the size of the offered state, or 0 if its sender is an older node, which never tells it.
// Others leave it out of every second offer, for older receivers. So after a first offer without a
// size this returns nothing: the next one may have it.
std::optional<std::uint64_t> IncomingSnapshots::size_of(const wire::SnapshotOffer& offer) {
  const bool is_repeated = offer.id == offered_id_;
  if (!is_repeated) offered_bytes_ = 0;
  offered_id_ = offer.id;
  offered_bytes_ = std::max(offered_bytes_, offer.bytes);
  return is_repeated || offered_bytes_ > 0 ? std::optional(offered_bytes_) : std::nullopt;
}

// A repeated offer has the same id and the same records, so what has arrived is kept. An offer of
// another leader starts a new transfer, unless its term is older.
Result<void> IncomingSnapshots::on_offer(NodeId from, wire::SnapshotOffer offer, bool is_wanted, Round& round) {
  if (!core_.raft.is_credible(offer.term) || offer.meta.index > raft::index_max)
    return fail(Code::invalid, "a peer offered a Raft snapshot whose term or index is out of range");
  if (core_.raft.is_leader() || (offer.term < core_.raft.term() && core_.health != Health::recovering)) return {};
  if (receiver_.is_current(from, offer.id)) {
    pull_next(round.turn);
    return {};
  }
  if (receiver_.is_receiving() && offer.term < receiver_.offer().term) return {};
  const env::Space disk = round.turn.space();
  const auto bytes = size_of(offer);
  if (is_wanted && !bytes && disk.reserve_bytes > 0) return {};  // the sender repeats the offer
  offer.bytes = bytes.value_or(0);
  const bool is_small_one = is_small(offer, disk);
  const bool has_room = is_small_one || (has_room_for(offer, disk) && round.context.now >= no_snapshot_before_);
  if (!has_room)
    LOG_WARN(round.turn.log(), "cp.snapshot_without_room", "group={} from={} bytes={} free={} reserve={}",
             core_.options.name, to_string(from), offer.bytes, round.turn.space().free_bytes,
             round.turn.space().reserve_bytes);
  if (!has_room || !is_wanted) {
    core_.send(from, env::Lane::bulk, wire::SnapshotDone{.id = offer.id, .installed = false}, round.turn);
    return {};
  }
  receiver_.end();
  auto slot = round.turn.take_receive_slot();
  if (slot == nullptr) return {};  // the sender repeats the offer
  Space target = core_.space;
  target.generation = next_generation(core_.space.generation);
  has_leftovers_ = true;
  takes_small_state_ = is_small_one;
  TRY(receiver_.begin(from, offer, target, std::move(slot), round.turn));
  pull_next(round.turn);
  return {};
}

void IncomingSnapshots::pull_next(Turn& turn) {
  const wire::SnapshotPull pull = receiver_.pull(turn.now().steady);
  const wire::SnapshotPull plain{.id = pull.id, .number = pull.number};
  const wire::SnapshotPull durable{.id = pull.id, .number = pull.number, .durable = true};
  const auto send = [&](const wire::SnapshotPull& what) { core_.send(receiver_.from(), env::Lane::bulk, what, turn); };
  const auto send_when_durable = [&](const wire::SnapshotPull& what) {
    turn.send_when_durable(receiver_.from(), env::Lane::bulk, wire::encode_message(what));
  };
  // A sender of an older version drops a message that says more than the number, and sends a
  // chunk whenever it is asked for one. Only by asking later can the receiver keep it from
  // running ahead of this node's disk.
  const bool is_sync_due = receiver_.take_sync_due();
  is_sync_due ? send_when_durable(plain) : send(plain);
  if (pull.again) send(pull);
  // `durable` tells a newer sender that the chunks before `number` are on this disk, and that this
  // receiver takes chunks ahead of its pulls. Before the first chunk there is nothing to sync, so
  // this need not wait for a disk that may be full. An overdue pull repeats it, because it may be
  // lost.
  if (pull.number == 1) return send(durable);
  if (is_sync_due || pull.again) send_when_durable(durable);
}

Result<bool> IncomingSnapshots::on_chunk(NodeId from, const wire::SnapshotChunk& chunk, Round& round) {
  switch (TRY(receiver_.take(from, chunk, round.turn))) {
    case SnapshotReceiver::Took::nothing:
      return false;
    case SnapshotReceiver::Took::records:
      pull_next(round.turn);
      return false;
    case SnapshotReceiver::Took::damaged:
      MARK(round.turn.recorder(), "cp.snapshot_damaged");
      ++core_.counters.snapshots_damaged;
      refuse(round.turn);
      return false;
    case SnapshotReceiver::Took::complete:
      return true;
  }
  return false;
}

void IncomingSnapshots::refuse(Turn& turn) {
  core_.send(receiver_.from(), env::Lane::bulk, wire::SnapshotDone{.id = receiver_.offer().id, .installed = false},
             turn);
  receiver_.end();
}

void IncomingSnapshots::installed(Turn& turn) {
  turn.send_when_durable(receiver_.from(), env::Lane::bulk,
                         wire::encode_message(wire::SnapshotDone{.id = receiver_.offer().id, .installed = true}));
  give_up();
  filled_pause_ = {};
}

void IncomingSnapshots::give_up() {
  receiver_.end();
  has_leftovers_ = true;
}

void IncomingSnapshots::erase_leftovers(Turn& turn) {
  if (!has_leftovers_ || receiver_.is_receiving()) return;
  has_leftovers_ = false;
  erase_other_generations(core_.space, turn);
}

Time IncomingSnapshots::next_wake(Time now) const {
  return has_leftovers_ && !receiver_.is_receiving() ? std::min(receiver_.next_wake(), now) : receiver_.next_wake();
}

}  // namespace rift::cp
