#include "ap/core.h"

#include <algorithm>

#include <fmt/format.h>

#include "ap/storage/states.h"
#include "ap/write/quorum.h"
#include "base/quoted_key.h"
#include "kv/full_disk.h"
#include "wire/keys.h"

namespace rift::ap {
namespace {

// On a full disk, deletes of peers may join a batch up to this size, even if values may not. A
// larger batch might never fit.
constexpr std::size_t deletes_bytes_max = 256 * limits::kibi;

// Whether a merge of the two discards a version that the winner's writer had not seen.
bool would_lose_one(const causal::Envelope& a, const causal::Envelope& b) {
  return causal::wins(a.stamp, b.stamp) ? !causal::covers(a, b.stamp) : !causal::covers(b, a.stamp);
}

}  // namespace

Core::Core(const Options& given)
    : options(given),
      placement(given.partition),
      horizon(options, placement),
      records(given.partition, given.generation,
              [this](ByteView key, const Error& error, Turn& turn) { return on_unreadable(key, error, turn); }),
      lives_end_at(given.stamper->last_sequence()) {}

// A late tombstone is stored again. It does no harm, and a read can count this copy.
Result<bool> Core::take(Turn& turn, ByteView key, Slot& slot, const causal::Envelope& envelope) {
  if (is_purged(slot, envelope.stamp) && envelope.kind == causal::Kind::value) {
    MARK(turn.recorder(), "ap.copy_below_horizon");
    return false;
  }
  if (!envelope.is_state || slot.held) return merge(turn, key, slot, envelope);
  causal::Envelope first = TRY(without_purged(envelope, horizon.settled(), placement.keyspace().merge));
  first.horizon = {};  // a stored state has its horizon in the payload
  return merge(turn, key, slot, first);
}

Result<bool> Core::merge_state(Turn& turn, ByteView key, Slot& slot, const causal::Envelope& envelope) {
  const MergedState merged = TRY(merge_states(*slot.held, envelope, placement.keyspace().merge, horizon.settled()));
  for (const causal::State::Entry& entry : merged.dropped) {
    ++counters.concurrent_losses;
    rounds.wrote(xxh3_64(key));
    // The ledger tells losses apart by their dots, and one write may have added many elements.
    const causal::Dot dot{.node = entry.write.node,
                          .incarnation = entry.write.life,
                          .sequence = (xxh3_64(entry.value) ^ entry.write.hlc.bits()) | 1};
    const bool is_counter = placement.keyspace().merge == topology::Merge::counter;
    const causal::Envelope loser{.stamp = {.hlc = entry.write.hlc, .dot = dot},
                                 .payload = is_counter ? Bytes(std::to_string(entry.delta)) : entry.value};
    const causal::Envelope winner{.stamp = merged.envelope.stamp, .payload = {}};
    TRY(keep_loss(turn, key, winner, loser));
  }
  if (merged.envelope == *slot.held) return false;
  records.store(turn, slot, merged.envelope);
  note_written(key);
  return true;
}

Result<void> Core::keep_loss(Turn& turn, ByteView key, const causal::Envelope& winner,
                             const causal::Envelope& loser) const {
  return turn.serially([this, key = std::string(key), winner, loser](Turn& serial) {
    return options.ledger->keep(serial, moment_of_loss(loser.stamp.hlc, serial.now()),
                                {.partition = options.partition, .key = key, .winner = winner, .loser = loser});
  });
}

bool Core::on_damage(const Error& error, Turn& turn) {
  ++counters.damaged_records;
  const bool has_others = lose_writes(turn);
  LOG_ERROR(turn.log(), "ap.damaged", "partition={} {}: {}", options.partition.value(), error.detail,
            has_others ? "this replica will be repaired from the other replicas"
                       : "there is no other replica to repair the data from");
  return has_others;
}

// An owner purges a tombstone only after all owners were complete beyond it. The leaf tells whether
// it holds one that old.
Damage::Record Core::on_unreadable(ByteView key, const Error& error, Turn& turn) {
  ++counters.damaged_records;
  MARK(turn.recorder(), "ap.damage_found");
  LOG_ERROR(turn.log(), "ap.damaged", "partition={} key={} {}: the record is kept until a sound copy arrives",
            options.partition.value(), quoted_key(key), error.detail);
  const std::size_t leaf = Sums::leaf_of(xxh3_64(key));
  const causal::Hlc due = records.sums().leaf(leaf).due;
  const bool is_due = due != causal::Hlc() && (placement.keyspace().grace || due <= horizon.standing().complete);
  const bool is_former_owner = !placement.owner() && placement.number() > 0;
  // A hint says that an owner may never have had the record.
  const bool is_hinted = std::ranges::any_of(*placement.owners(), [&](NodeId owner) {
    const auto hint = turn.get(env::Table::hint, wire::hint_key(owner, options.partition, key));
    return !hint || hint->has_value();
  });
  return {.found_at = options.stamper->latest(),
          .may_be_purged =
              is_due || (!is_hinted && (leaf >= records.sums().counted() || catching_up() || is_former_owner))};
}

bool Core::lose_writes(Turn& turn) {
  ++losses;
  lives_end_at = options.stamper->last_sequence();
  if (!placement.owner() || (placement.copies() == 1 && !placement.joins(self()))) return false;
  is_resyncing = has_new_damage = true;
  horizon.lose_records(turn);
  return true;
}

// Under last-writer-wins the write would have replaced the record anyway.
Result<void> Core::clear_for_write(Turn& turn, Slot& slot, OldEntries old) {
  MARK(turn.recorder(), "ap.damage_overwritten");
  if (placement.keyspace().merge != topology::Merge::lww) lose_writes(turn);
  TRY(records.set_aside(turn, slot));
  if (old == OldEntries::discard) turn.erase(env::Table::meta, records.damage().aside_range().first.append(slot.key()));
  return {};
}

// With this code, clients and routers try the other owners once.
Response Core::refuse_damaged(RequestId request) const {
  return refuse(request, Code::level_unreachable,
                fmt::format("the request needs a corrupt record of {}, and {} has not received a sound copy of it",
                            options.name, to_string(self())),
                "retry, or run `rift doctor`");
}

// A copy that has lost writes may have passed them on before. Until it has them back, others cannot
// become complete by fetching from it.
//
// Damage may hide any write. So it holds the horizon where it is, and no move relies on this copy.
// An owner that is behind can still reach the horizon, by fetching from all others, unless it
// lacks a record that they cannot read (answer_pull).
wire::Standing Core::standing() const {
  wire::Standing standing = horizon.standing();
  standing.catching_up = catching_up();
  if (has_resynced()) standing.resynced_copies = static_cast<std::uint32_t>(placement.copies());
  if (is_resyncing) standing.sealed = {};
  if (records.damage().empty()) return standing;
  standing.catching_up = true;
  standing.sealed = std::min(standing.sealed, standing.horizon);
  standing.complete = {};
  return standing;
}

void Core::send_for_repair(NodeId to, const wire::ApMessage& message, Turn& turn) {
  Bytes bytes = wire::encode_message(message);
  counters.compare_bytes += bytes.size();
  turn.send_when_durable(to, env::Lane::data, std::move(bytes));
}

// A delete frees space, unless it discards a value that its writer had not seen: then both versions
// go to the ledger.
bool Core::has_room_for(const Slot& slot, const causal::Envelope& envelope, const Turn& turn) const {
  if (slot.is_unreadable) return false;
  if (turn.pressure() != env::Pressure::disk_full) return true;
  std::size_t bytes = envelope.payload.size();
  if (slot.held && envelope.is_state) bytes += slot.held->payload.size();
  if (slot.held && !placement.keyspace().atomic && !envelope.is_state && would_lose_one(*slot.held, envelope))
    bytes += slot.held->payload.size() + envelope.payload.size();
  const std::size_t room = room_for_peers(turn.space());
  return turn.unstored_bytes() + bytes <= (bytes == 0 ? std::max(room, deletes_bytes_max) : room);
}

// Returns bounds, because clocks and stamps may be wrong. The loser was written before it was
// lost, so its stamp corrects a clock that was set back (`latest`) and one that jumped ahead
// unnoticed (`earliest`). `latest` is capped at this node's newest stamp, because the loser may
// have a stamp from the far future. The winner's stamp is not used: it may have won only because
// its clock was wrong.
Ledger::Moment Core::moment_of_loss(causal::Hlc loser, const Now& now) const {
  const WallTime clock = placement.clock(now), stamped = placement.time(now), made = loser.wall();
  return {.latest = std::max({clock, stamped, std::min(made, options.stamper->latest().wall())}),
          .earliest = std::min({clock, stamped, made})};
}

void Core::observe(const topology::ViewPtr& view, const Now& now) {
  placement.observe(view, now);
  if (!placement.serves()) return;
  const Duration before = std::exchange(distance, placement.distance(*placement.owners()));
  Timers& timers = options.timers;
  for (Duration* timer : {&timers.hint_after, &timers.delivery_stall, &timers.read_retry, &timers.token_wait})
    *timer += distance - before;
}

std::size_t Core::owners_to_hear(Level level) const {
  const std::size_t copies = placement.copies();
  const std::size_t majority = std::min(owners_needed(Level::majority, copies + owners_lost().size()), copies);
  if (!is_regional(level)) return level == Level::majority ? majority : owners_needed(level, copies);
  // A read at EACH_MAJORITY also sees writes at MAJORITY, of which a lost region may have had most.
  return std::max(placement.regions().needed(level, owners_lost()), level == Level::each_majority ? majority : 0);
}

std::optional<Response> Core::refuse_out_of_reach(const Request& request, Level level) const {
  const std::size_t reachable = placement.reachable(*placement.counted_nodes());
  // An atomic write first asks the owners for their versions, so it needs as many as a read.
  const bool hears = !is_write(request.verb) || placement.keyspace().atomic;
  const std::size_t needed = hears ? owners_to_hear(level) : placement.needed(level);
  const auto is_reached = [this](NodeId node) { return placement.reaches(node); };
  if (is_regional(level)) {
    if (const auto few =
            placement.regions().shortfall(level, is_reached, hears ? owners_lost() : RegionQuorums::Lost())) {
      return refuse(request.id, Code::level_unreachable,
                    fmt::format("level {} needs {} of the replicas of {} in {}, but {} can reach {}", to_string(level),
                                few->needed, options.name, few->region, to_string(self()), few->counted),
                    "use another consistency level until those replicas are back");
    }
  }
  if (reachable >= needed && placement.owners_meet(level, is_reached)) return std::nullopt;
  if (reachable >= needed) {
    return refuse(request.id, Code::level_unreachable,
                  fmt::format("{} is moving to other nodes, so level {} needs enough of both its old and its new "
                              "replicas; {} can reach too few",
                              options.name, to_string(level), to_string(self())),
                  "use a lower consistency level or another node, or run `rift keyspace rebalance --abort`");
  }
  const bool may_ask_less = !placement.keyspace().atomic || level == Level::all;
  return refuse(request.id, Code::level_unreachable,
                fmt::format("{} can reach {} of {} replicas of {}, but level {} needs {}", to_string(self()), reachable,
                            placement.copies(), options.name, to_string(level), needed),
                may_ask_less ? "use a lower consistency level, or another node" : "use another node");
}

}  // namespace rift::ap
