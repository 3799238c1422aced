#include "ap/write/writes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/node_list.h"
#include "causal/merge.h"
#include "kv/full_disk.h"
#include "kv/token.h"
#include "wire/keys.h"

namespace rift::ap {
namespace {

constexpr std::size_t pending_overhead_bytes = 256;

}  // namespace

std::optional<Response> Writes::refusal(const Request& request, Turn& turn) const {
  const Placement& placement = core_.placement;
  // Accept deletes under pressure, because they free space.
  const bool takes_space = request.verb != Verb::del && request.verb != Verb::remove;
  if (turn.pressure() == env::Pressure::disk_full && takes_space) {
    return refuse(request.id, Code::disk_full, describe_full_disk(core_.self(), turn.space()), full_disk_hint);
  }
  if (turn.pressure() == env::Pressure::stalled && takes_space) {
    return refuse(request.id, Code::overloaded,
                  fmt::format("the storage engine of {} cannot keep up with writes", to_string(core_.self())), "retry");
  }
  // With a clock that is ahead, this write would beat later ones of other nodes. With one that is
  // behind, it would lose to earlier ones.
  const bool by_wall = placement.keyspace().wall_clock;
  if (const auto& skew = placement.clock_skew(); skew && !by_wall) {
    MARK(turn.recorder(), "ap.refused_clock_is_off");
    return refuse(request.id, Code::clock_skewed,
                  fmt::format("the clock of {} is {}; the node refuses ap writes, but still serves reads",
                              to_string(core_.self()), topology::to_string(*skew)),
                  fmt::format("write through another node, and correct the clock of {}", to_string(core_.self())));
  }
  if (core_.horizon.awaits_clock_check()) {
    return refuse(
        request.id, Code::not_ready,
        fmt::format("{} has a new data directory, and has not yet checked its clock against a majority of the members",
                    to_string(core_.self())),
        "write through another node");
  }
  // If this node's clock was set back, its earlier stamps are ahead of all clocks. The next stamp
  // would be too, and would beat later writes of other nodes. A keyspace ordered by bare wall
  // clocks, a teaching variant, does without both checks.
  const auto ahead = core_.options.stamper->ahead(placement.time(turn.now()));
  if (placement.copies() > 1 && ahead > ahead.zero() && !by_wall) {
    MARK(turn.recorder(), "ap.refused_stamps_are_ahead");
    return refuse(request.id, Code::clock_skewed,
                  fmt::format("the clock of {} was set back, and is now earlier than the timestamp of its latest "
                              "write; the node refuses ap writes for {} ms, but still serves reads",
                              to_string(core_.self()), ahead.count()),
                  "write through another node");
  }
  return core_.refuse_out_of_reach(request, placement.write_level(request.level));
}

// A version that a client claims to have seen must not drag this node's clock along, nor through
// its writes the clocks of others.
std::optional<Response> Writes::refuse_seen(const Request& request, const causal::Stamp& known, Turn& turn) const {
  if (request.seen != Version{} && core_.placement.keyspace().wall_clock) {
    return refuse(request.id, Code::unsupported,
                  core_.options.name +
                      " orders writes by wall clock only, so it cannot order a write after the version in a read token",
                  "omit the read token, or use a keyspace with hybrid logical clocks");
  }
  const causal::Hlc seen = stamp_of(request.seen).hlc;
  const causal::Hlc reached = std::max(known.hlc, core_.options.stamper->latest());
  const WallTime wall = core_.placement.time(turn.now());
  const auto most = std::chrono::duration_cast<std::chrono::milliseconds>(limits::token_ahead_max);
  if (seen <= reached || seen.wall() <= wall + most) return std::nullopt;
  MARK(turn.recorder(), "ap.token_from_ahead");
  ++core_.counters.clock_skew_refused;
  return refuse(
      request.id, Code::clock_skewed,
      fmt::format("the timestamp in the read token {} is {} ms ahead of the clock of {}; the limit is {} ms",
                  token_text(request.seen), (seen.wall() - wall).count(), to_string(core_.self()), most.count()),
      "write through a node that has that version, or omit the read token");
}

// Like a token, a context must not drag this node's clock along.
std::optional<Response> Writes::refuse_update(const Request& request, const Result<Update>& update, causal::Hlc known,
                                              Turn& turn) const {
  if (!update) return refuse(request.id, update.error().code, update.error().detail);
  const auto ahead = update->above().wall() - core_.placement.time(turn.now());
  const auto most = std::chrono::duration_cast<std::chrono::milliseconds>(limits::token_ahead_max);
  if (update->above() <= std::max(known, core_.options.stamper->latest()) || ahead <= most) return std::nullopt;
  ++core_.counters.clock_skew_refused;
  return refuse(request.id, Code::clock_skewed,
                fmt::format("the causal context refers to a write whose timestamp is {} ms ahead of the clock of {}",
                            ahead.count(), to_string(core_.self())),
                "write through the node that returned the context");
}

causal::Stamper::Issued Writes::issue(causal::Hlc above, Turn& turn) {
  const auto issued = core_.options.stamper->issue(core_.placement.time(turn.now()), above);
  if (issued.raise_ceiling) {
    // Another shard may raise it further in this round. The batch must end with the highest one.
    (void)turn.serially([stamper = core_.options.stamper](Turn& serial) {
      serial.put(env::Table::meta, wire::node_meta_key("hlc_ceiling"), wire::encode_u64(stamper->ceiling().bits()));
      return Result<void>();
    });
    core_.ceiling_in_round = issued.raise_ceiling;
  }
  return issued;
}

causal::Stamper::Issued Writes::update_here(Update& update, Slot& slot, causal::Hlc above, causal::Envelope& envelope,
                                            Turn& turn) {
  auto issued = issue(std::max(above, update.above()), turn);
  envelope = update.apply(issued.stamp);
  issued.stamp = envelope.stamp;
  core_.records.store(turn, slot, envelope);
  core_.note_written(slot.key());
  return issued;
}

Result<causal::Stamper::Issued> Writes::write_here(const Request& request, Slot& slot, causal::Hlc above,
                                                   causal::Envelope& envelope, Turn& turn) {
  const WallTime time = core_.placement.time(turn.now());
  // One lock for both: a life that another shard renewed in between would begin after the write.
  auto [issued, life] = [&] {
    const auto stamper = core_.options.stamper.lock();
    return std::pair{issue(above, turn), stamper->key_life(xxh3_64(request.key))};
  }();
  const bool by_wall = core_.placement.keyspace().wall_clock;
  if (by_wall) issued.stamp.hlc = causal::Hlc::from_wall(turn.now().wall);
  envelope.kind = request.verb == Verb::del ? causal::Kind::tombstone : causal::Kind::value;
  // Chooses the key's life so that the write does not claim to have seen versions that this node
  // has discarded. A fallback replica discards everything that it has delivered.
  issued.stamp.dot.incarnation =
      core_.placement.owner() ? life : causal::life_without_copy(issued.stamp.dot, slot.stamp().dot);
  envelope.stamp = issued.stamp;
  if (request.verb == Verb::put) envelope.payload = request.value;
  if (request.operands && request.operands->ttl > Duration::zero()) {
    // A stamp beyond the drift bound does not show when the write was made: it only had to exceed
    // the stamp of a clock that ran ahead. So the time to live starts at the drift bound at the
    // latest.
    const WallTime begin = by_wall ? time : std::min(issued.stamp.hlc.wall(), causal::drift_limit(time).wall());
    envelope.expiry = begin + std::chrono::ceil<WallTime::duration>(request.operands->ttl);
  }
  if (slot.held) envelope.context = causal::context_of_overwrite(*slot.held);
  // Other owners may still hold a tombstone that this one has purged.
  envelope.horizon = slot.held ? slot.held->horizon : core_.horizon.settled();
  if (request.seen != Version{})
    envelope.context = causal::context_with(std::move(envelope.context), stamp_of(request.seen).dot);
  if (by_wall) {  // the stored version may be from a fast clock and win
    TRY(core_.take(turn, request.key, slot, envelope));
    return issued;
  }
  ASSERT(envelope.stamp.hlc > slot.stamp().hlc);
  ASSERT(envelope.stamp.hlc > above);
  core_.records.store(turn, slot, envelope);
  core_.note_written(request.key);
  if (issued.beyond_drift) ++core_.counters.beyond_drift;
  return issued;
}

Result<void> Writes::submit(const Request& request, const causal::Stamp& newest_reported, Turn& turn) {
  if (auto refused = refusal(request, turn)) {
    turn.reply(std::move(*refused));
    return {};
  }
  auto slot = TRY(core_.records.load(turn, request.key));
  // A change of a state that is not known would pass for the whole state.
  const bool needs_state = core_.placement.keyspace().merge != topology::Merge::lww;
  // A delete with a context must keep the siblings that its client has not seen.
  const bool deletes_all = request.verb == Verb::del && !has_context(request);
  if (slot.is_damaged() && needs_state && !(deletes_all && core_.is_beyond_repair(slot))) {
    turn.reply(core_.refuse_damaged(request.id));
    return {};
  }
  const causal::Stamp known = std::max(slot.stamp(), newest_reported);
  if (auto refused = refuse_seen(request, known, turn)) {
    turn.reply(std::move(*refused));
    return {};
  }
  const causal::Stamp above = std::max({known, stamp_of(request.seen), {.hlc = core_.horizon.known(), .dot = {}}});
  if (!has_room_above(above)) {
    turn.reply(refuse(request.id, Code::invalid,
                      "the key has a version with the highest possible timestamp, so it cannot be overwritten",
                      "use another key"));
    return {};
  }
  std::optional<Update> update;
  if (needs_state) {
    auto prepared = Update::prepare(core_, request, slot);
    if (!prepared && !took_no_effect(prepared.error().code)) return Failed(prepared.error());
    // The key forgets ids and writers as the horizon rises, which never passes the hybrid clock.
    if (!prepared && prepared.error().code == Code::overloaded)
      core_.options.stamper->keep_above(causal::Hlc::from_wall(std::max(core_.placement.time(turn.now()), WallTime())));
    if (auto refused = refuse_update(request, prepared, above.hlc, turn)) {
      turn.reply(std::move(*refused));
      return {};
    }
    update = std::move(*prepared);
  }
  if (slot.is_unreadable)
    TRY(core_.clear_for_write(turn, slot, needs_state ? Core::OldEntries::discard : Core::OldEntries::keep));
  return begin(request, std::move(slot), above.hlc, std::move(update), turn);
}

PutQuorum Writes::new_quorum(Level level) const {
  const Placement& placement = core_.placement;
  return PutQuorum(placement.counted_nodes(), placement.owners()->size(), placement.needed(level));
}

Result<void> Writes::begin(const Request& request, Slot slot, causal::Hlc above, std::optional<Update> update,
                           Turn& turn) {
  ++core_.counters.writes;
  const causal::Hlc issued_after = core_.options.stamper->latest();
  causal::Envelope envelope;
  const auto issued = update ? update_here(*update, slot, above, envelope, turn)
                             : TRY(write_here(request, slot, above, envelope, turn));

  const std::uint64_t call_id = core_.new_call_id();
  const Level level = core_.placement.write_level(request.level);
  Pending pending{.request = request.id,
                  .key = request.key,
                  .stamp = issued.stamp,
                  .issued_after = issued_after,
                  .quorum = new_quorum(level),
                  .asked = request.level == Level::unspecified ? level : request.level,
                  .level = level,
                  .deadline = turn.now().steady + budget_of(request),
                  .client_waits = true,
                  .write_count = core_.write_counts.of(xxh3_64(request.key)),
                  .hinted_owners = {},
                  .placement = core_.placement.number(),
                  .value = update ? update->answer() : Bytes(),
                  .is_repeated = update && update->is_repeated(),
                  .losses = core_.losses};
  // This delete cannot name the entries that it removes, so its copies claim all older writes.
  if (update && update->deletes_damage()) envelope.horizon = envelope.stamp.hlc;
  send_copies(call_id, pending, envelope, issued, turn);
  turn.note({request.id, core_.self(), "timestamped the write and sent it to the replicas"});
  // Hint unreachable owners at once. A coordinator that is not an owner hints all of them.
  for (const NodeId owner : *core_.placement.owners()) {
    if (!core_.placement.owner() || !core_.placement.reaches(owner)) TRY(hint(pending, owner, turn));
  }
  // Without fsync this copy counts at once, if a durable clock ceiling covers the reply's stamp.
  const bool counts_unsynced = !core_.placement.fsync() && issued.covered;
  pending.newest = slot.stamp();
  if (counts_unsynced || core_.synced(request.key)) {
    pending.quorum.acknowledge(core_.self());
    TRY(answer_if_decided(pending, turn));
  } else {
    pending.own_round = core_.rounds.round_of(xxh3_64(request.key));
  }
  return admit(call_id, std::move(pending), budget_of(request), turn);
}

void Writes::send_copies(std::uint64_t call_id, const Pending& pending, const causal::Envelope& envelope,
                         const causal::Stamper::Issued& issued, Turn& turn) {
  // The key held a stamp from beyond the drift bound, so this one is beyond it too. Owners accept
  // such a stamp as a repair, but not as a client's write.
  const auto reason = issued.beyond_drift ? wire::StoreReason::repair : wire::StoreReason::write;
  const bool is_awaited = !core_.placement.owner() || (pending.level != Level::one && pending.level != Level::any);
  for (const NodeId node : pending.quorum.nodes()) {
    if (node == core_.self() || !core_.placement.reaches(node)) continue;
    wire::Store store{.token = call_id,
                      .reason = core_.placement.owns(node) ? reason : wire::StoreReason::stand_in,
                      .key = pending.key,
                      .envelope = envelope};
    // No other node may see a stamp before a clock ceiling at or above it is on disk.
    issued.covered ? copies_.add(node, std::move(store), is_awaited, turn)
                   : turn.send_when_durable(node, env::Lane::data, wire::encode_message(store));
  }
}

// The stored version stands for the write, unless this copy has lost records since.
Result<std::size_t> Writes::send_held(std::uint64_t call_id, const Pending& pending, NodeId node, Turn& turn) {
  const auto slot = TRY(core_.records.load(turn, pending.key));
  if (!slot.held || pending.losses != core_.losses) return std::size_t{0};
  const auto reason = core_.placement.owns(node) ? wire::StoreReason::repair : wire::StoreReason::stand_in;
  const Bytes message =
      wire::encode_message(wire::Store{.token = call_id, .reason = reason, .key = pending.key, .envelope = *slot.held});
  core_.synced(pending.key) ? turn.send(node, env::Lane::data, message)
                            : turn.send_when_durable(node, env::Lane::data, message);
  return message.size();
}

// A lane is a queue. If the hint has been delivered and the owner is still silent, the copy or its
// acknowledgement was lost. The replies to hints do not name the owner's map, so they cannot count.
Result<void> Writes::send_lost_copies(std::uint64_t call_id, Pending& pending, Turn& turn) {
  for (const NodeId owner : pending.hinted_owners) {
    if (turn.now().steady < next_lost_copy_) break;
    if (pending.quorum.has(owner) || holds(pending.sent_again, owner) || !core_.placement.reaches(owner)) continue;
    if (!core_.placement.owns(owner) || TRY(hints_.has_hint(turn, owner, pending.key))) continue;
    MARK(turn.recorder(), "ap.copy_sent_again");
    pending.sent_again.push_back(owner);
    const std::size_t bytes = TRY(send_held(call_id, pending, owner, turn));
    next_lost_copy_ = core_.options.handoff->charge(turn.now().steady, bytes);
  }
  return {};
}

// In a sloppy keyspace, asks one more fallback replica per acknowledgement that the level lacks.
Result<void> Writes::ask_fallbacks(std::uint64_t call_id, Pending& pending, Turn& turn) {
  if (!core_.placement.sloppy() || !pending.client_waits) return {};
  const std::size_t missing = pending.quorum.needed() - std::min(pending.quorum.needed(), pending.quorum.count());
  for (const NodeId node : core_.placement.fallbacks_beside(pending.quorum.nodes(), missing)) {
    pending.quorum.add_fallback(node);
    TRY(send_held(call_id, pending, node, turn));
  }
  return {};
}

Result<void> Writes::admit(std::uint64_t call_id, Pending pending, Duration budget, Turn& turn) {
  const Bounds& bounds = core_.options.bounds;
  if (pending_.size() >= bounds.pending_writes_max || bytes_ >= bounds.pending_bytes_max) {
    MARK(turn.recorder(), "ap.pending_overflow");
    TRY(hint_missing(pending, turn));
  }
  // A write whose client waits is kept even above the bounds; the node limits its open requests.
  if (finished(pending)) return {};
  pending.hint_at = turn.now().steady + std::min(budget + core_.distance, core_.options.timers.hint_after);
  core_.deadlines.add(turn.now().steady + std::min(budget, core_.options.timers.hint_after), call_id);
  bytes_ += pending.key.size() + pending_overhead_bytes;
  if (pending.own_round != 0) own_disk_.add(pending.own_round, call_id);
  pending_.emplace_hint(pending_.end(), call_id, std::move(pending));
  return {};
}

Result<void> Writes::hint(Pending& pending, NodeId target, Turn& turn) {
  if (target == core_.self() || pending.quorum.has(target) || !core_.placement.owns(target)) return {};
  if (std::find(pending.hinted_owners.begin(), pending.hinted_owners.end(), target) != pending.hinted_owners.end())
    return {};
  TRY(hints_.add(turn, target, pending.key, pending.stamp));
  pending.hinted_owners.push_back(target);
  turn.note({pending.request, target, "will get the write by hinted handoff"});
  return {};
}

Result<void> Writes::hint_missing(Pending& pending, Turn& turn) {
  for (const NodeId node : pending.quorum.nodes()) TRY(hint(pending, node, turn));
  return {};
}

bool Writes::finished(const Pending& pending) const {
  if (pending.client_waits) return false;
  const auto& nodes = pending.quorum.nodes();
  return std::all_of(nodes.begin(), nodes.end(), [&](NodeId owner) {
    const auto& hinted = pending.hinted_owners;
    return owner == core_.self() || pending.quorum.has(owner) || !core_.placement.owns(owner) ||
           std::find(hinted.begin(), hinted.end(), owner) != hinted.end();
  });
}

void Writes::finish(Entry entry) {
  bytes_ -= entry->second.key.size() + pending_overhead_bytes;
  own_disk_.remove(entry->second.own_round, entry->first);
  pending_.erase(entry);
}

Result<void> Writes::on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn) {
  const auto entry = pending_.find(ack.token);
  if (entry == pending_.end()) return {};
  Pending& pending = entry->second;
  const bool holds = ack.winner >= pending.stamp;
  switch (ack.result) {
    case wire::StoreResult::stored:
    case wire::StoreResult::had_it:
    case wire::StoreResult::superseded:
      // Count the acknowledgement only if it proves that the owner holds this version or a newer
      // one.
      if (!holds) return {};
      pending.newest = std::max(pending.newest, ack.winner);
      pending.highest_placement = std::max(pending.highest_placement, ack.placement);
      pending.quorum.acknowledge(from);
      turn.note({pending.request, from, "stored the write"});
      break;
    case wire::StoreResult::clock_skew:
    case wire::StoreResult::refused:
      // Do not send the copy again as a client's write; a hint delivers it later.
      if (ack.result == wire::StoreResult::clock_skew) ++core_.counters.clock_skew_refused;
      pending.quorum.reject(from);
      turn.note({pending.request, from, "rejected the write"});
      TRY(hint(pending, from, turn));
      break;
  }
  TRY(answer_if_decided(pending, turn));
  if (finished(pending)) finish(entry);
  return {};
}

Result<void> Writes::on_durable(Turn& turn) {
  while (const auto call_id = own_disk_.take(core_.rounds)) {
    const auto entry = pending_.find(*call_id);
    if (entry == pending_.end()) continue;
    entry->second.quorum.acknowledge(core_.self());
    turn.note({entry->second.request, core_.self(), "has the write on disk"});
    TRY(answer_if_decided(entry->second, turn));
    if (finished(entry->second)) finish(entry);
  }
  return {};
}

Result<void> Writes::on_deadline(std::uint64_t call_id, Turn& turn) {
  const auto entry = pending_.find(call_id);
  if (entry == pending_.end()) return {};
  Pending& pending = entry->second;
  // The client has its answer. Its deadline may be shorter than the way to another region.
  if (!pending.client_waits && turn.now().steady < pending.hint_at) {
    core_.deadlines.add(pending.hint_at, call_id);
    return {};
  }
  TRY(hint_missing(pending, turn));
  if (!std::exchange(pending.is_overdue, true)) TRY(ask_fallbacks(call_id, pending, turn));
  if (pending.client_waits && turn.now().steady >= pending.deadline) {
    TRY(answer(pending, Code::level_missed, why_late(pending) + "; the write may still take effect", turn));
  }
  if (finished(pending)) {
    finish(entry);
    return {};
  }
  core_.deadlines.add(std::min(pending.deadline, turn.now().steady + core_.options.timers.read_retry), call_id);
  return send_lost_copies(call_id, pending, turn);
}

std::string Writes::why_late(const Pending& pending) const {
  const auto has = [&](NodeId node) { return pending.quorum.has(node); };
  if (const auto few = core_.placement.regions().shortfall(pending.level, has); few && is_regional(pending.level)) {
    return fmt::format("{} of the replicas in {} acknowledged in time, but level {} needs {}", few->counted,
                       few->region, to_string(pending.level), few->needed);
  }
  return fmt::format("{} of {} replicas acknowledged in time, but level {} needs {}", pending.quorum.count(),
                     core_.placement.copies(), to_string(pending.level), pending.quorum.needed());
}

// An owner that knows of a later move may have been left out of it. The write then waits for the
// new map.
bool Writes::meets_level(const Pending& pending) const {
  const Placement& placement = core_.placement;
  if (!pending.quorum.met()) return false;
  if (pending.highest_placement > placement.number() && placement.needs_overlap(pending.level)) return false;
  return (placement.number() == 0 && !is_regional(pending.level)) ||
         placement.owners_meet(pending.level, [&](NodeId node) { return pending.quorum.has(node); });
}

Level Writes::level_reached_by(const Pending& pending) const {
  const Placement& placement = core_.placement;
  const Level plain = pending.quorum.reached(placement.sloppy());
  if (is_regional(pending.level) && !is_weaker(plain, Level::one)) {
    if (pending.highest_placement > placement.number()) return Level::one;
    return placement.regional_level_reached(pending.level, [&](NodeId node) { return pending.quorum.has(node); });
  }
  const bool has_moved = placement.number() > 0 || pending.highest_placement > 0;
  if (!has_moved || placement.sloppy() || plain == Level::any || plain == Level::unspecified) return plain;
  for (const Level level : {Level::all, Level::majority}) {
    const bool is_met = placement.owners_meet(level, [&](NodeId node) { return pending.quorum.has(node); });
    if (is_met && pending.highest_placement <= placement.number()) return level;
  }
  return Level::one;
}

Result<void> Writes::answer_if_decided(Pending& pending, Turn& turn) {
  if (!pending.client_waits) return {};
  if (meets_level(pending)) return answer(pending, Code::ok, {}, turn);
  const auto may_have = [&](NodeId node) { return pending.quorum.may_have(node); };
  const bool lacks_region = is_regional(pending.level) && core_.placement.regions().shortfall(pending.level, may_have);
  if (!pending.quorum.impossible() && !lacks_region) return {};
  return answer(
      pending, Code::level_missed,
      fmt::format(
          "level {} needs {} replicas, but too many rejected the write (clock skew or a full disk); it is stored on {}",
          to_string(pending.level), pending.quorum.needed(), to_string(core_.self())),
      turn);
}

Result<void> Writes::answer(Pending& pending, Code code, std::string why, Turn& turn) {
  // A newer version may have arrived here since, in whatever way.
  if (core_.write_counts.of(xxh3_64(pending.key)) != pending.write_count) {
    const auto slot = TRY(core_.records.load(turn, pending.key));
    pending.newest = std::max(pending.newest, slot.stamp());
  }
  pending.client_waits = false;
  Response response;
  response.id = pending.request;
  response.code = code;
  response.outcome = outcome_of(code);
  response.why = std::move(why);
  if (code != Code::ok) {
    ++core_.counters.levels_missed;
    response.hint = "read the key before you retry; hinted handoff will deliver the write to the other replicas";
  }
  response.version = version_of(pending.stamp);
  response.found = !pending.value.empty();
  response.value = pending.value;
  Receipt& receipt = response.receipt;
  receipt = core_.receipt(pending.asked);
  receipt.reached = level_reached_by(pending);
  receipt.duplicate = pending.is_repeated;
  receipt.acknowledged_by = pending.quorum.acknowledged();
  receipt.stand_ins = pending.quorum.stand_ins();
  std::copy_if(pending.hinted_owners.begin(), pending.hinted_owners.end(), std::back_inserter(receipt.hinted),
               [&](NodeId owner) { return !pending.quorum.has(owner); });
  receipt.hints_left = static_cast<std::uint32_t>(receipt.hinted.size());
  receipt.superseded = pending.newest > pending.stamp && core_.placement.keyspace().merge == topology::Merge::lww;
  if (receipt.superseded) receipt.superseded_by = version_of(pending.newest);
  // With durability `none`, the reply does not even wait until the store has the batch.
  core_.placement.durable() ? turn.reply_when_stored(std::move(response)) : turn.reply(std::move(response));
  return {};
}

void Writes::cancel(Cancelled cancelled) {
  for (auto entry = pending_.begin(); entry != pending_.end();) {
    const auto current = entry++;
    if (!current->second.client_waits || !is_among(cancelled, current->second.request)) continue;
    current->second.client_waits = false;
    if (finished(current->second)) finish(current);
  }
}

Result<void> Writes::drain(Turn& turn) {
  for (auto& [call_id, pending] : pending_) TRY(hint_missing(pending, turn));
  return {};
}

Result<void> Writes::observe(Turn& turn) {
  for (auto entry = pending_.begin(); entry != pending_.end();) {
    const auto current = entry++;
    if (current->second.placement != core_.placement.number()) TRY(follow_move(current->first, current->second, turn));
    if (finished(current->second)) finish(current);
  }
  return {};
}

Result<void> Writes::follow_move(std::uint64_t call_id, Pending& pending, Turn& turn) {
  MARK(turn.recorder(), "ap.write_follows_move");
  const PutQuorum before = std::exchange(pending.quorum, new_quorum(pending.level));
  pending.placement = core_.placement.number();
  for (const NodeId node : before.acknowledged()) pending.quorum.acknowledge(node);
  for (const NodeId owner : *core_.placement.owners()) {
    if (holds(before.nodes(), owner) || owner == core_.self()) continue;
    TRY(hint(pending, owner, turn));  // the time for hints may have passed
    if (core_.placement.reaches(owner)) TRY(send_held(call_id, pending, owner, turn));
  }
  return answer_if_decided(pending, turn);
}

Result<void> Writes::let_go(Turn& turn) {
  TRY(drain(turn));
  for (auto& [call_id, pending] : pending_) {
    if (!pending.client_waits) continue;
    TRY(answer(
        pending, Code::level_missed,
        fmt::format("{} is no longer a replica of the key; the write may have taken effect on the other replicas",
                    to_string(core_.self())),
        turn));
  }
  pending_.clear();
  own_disk_.clear();
  bytes_ = 0;
  return {};
}

causal::Hlc Writes::low_water() const {
  return pending_.empty() ? core_.options.stamper->latest() : pending_.begin()->second.issued_after;
}

void Writes::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [call_id, pending] : pending_) {
    bytes += pending.key.size() + pending_overhead_bytes;
    ASSERT(pending.placement <= core_.placement.number());
    ASSERT(pending.issued_after <= core_.options.stamper->latest());
  }
  ASSERT(bytes == bytes_);
}

}  // namespace rift::ap
