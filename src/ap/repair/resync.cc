#include "ap/repair/resync.h"

#include <algorithm>

#include "base/coding.h"
#include "wire/keys.h"

namespace rift::ap {
namespace {

// remove_ap_replica() in node/map/replica_factory.cc deletes these three records by name.
//
// The timestamp above which this owner has yet to ask others for bulk hints.
constexpr std::string_view request_record = "refill";
// The owners that have yet to deliver everything: Resync::awaited().
constexpr std::string_view awaited_record = "catching_up";
// The number of owners when this copy last had everything. Its upper half is the placement: a move
// brings every owner everything, so an earlier record means nothing after it.
constexpr std::string_view copies_record = "copies";

Bytes encode_nodes(const std::set<NodeId>& nodes) {
  std::string bytes;
  for (const NodeId node : nodes) put_u32(bytes, node.value());
  return Bytes(std::move(bytes));
}

Result<std::set<NodeId>> decode_nodes(ByteView bytes) {
  std::set<NodeId> nodes;
  for (KeyReader reader(bytes); !reader.rest().empty();) nodes.insert(NodeId(TRY(reader.u32())));
  return nodes;
}

}  // namespace

Result<void> Resync::open(causal::Hlc low_water, Turn& turn) {
  const Options& options = core_.options;
  const std::string key = wire::partition_meta_key(options.partition, request_record);
  const auto request = TRY(turn.get(env::Table::meta, key));
  const auto awaited = TRY(turn.get(env::Table::meta, wire::partition_meta_key(options.partition, awaited_record)));
  std::set<NodeId> others = other_owners();
  if (awaited) {
    awaited_ = TRY(decode_nodes(awaited->view()));
    std::erase_if(awaited_, [&](NodeId node) { return !others.contains(node); });
  }
  if (options.recovering) awaited_ = others;
  if (awaited || options.recovering) save_awaited(turn);
  const auto copies = TRY(turn.get(env::Table::meta, wire::partition_meta_key(options.partition, copies_record)));
  const std::uint64_t saved = copies ? TRY(wire::decode_u64(*copies)) : 0;
  placement_seen_ = core_.placement.number();
  const bool is_current = copies && saved >> 32 == placement_seen_;
  core_.copies_relied_on = is_current ? saved & 0xffff'ffff : core_.placement.full_copies();
  copies_seen_ = core_.copies_relied_on;
  call_id_ = core_.new_call_id();
  due_ = turn.now().steady;
  follow_loss(turn);
  if (!request && !options.unclean_start && !options.recovering) return {};
  since_ = request ? causal::Hlc(TRY(wire::decode_u64(*request))) : low_water;
  if (options.unclean_start) since_ = std::min(since_, low_water);
  if (options.recovering) since_ = causal::Hlc();
  turn.put(env::Table::meta, key, wire::encode_u64(since_.bits()));
  silent_ = std::move(others);
  if (silent_.empty()) end_request(turn);
  return {};
}

std::set<NodeId> Resync::other_owners() const {
  std::set<NodeId> others(core_.placement.owners()->begin(), core_.placement.owners()->end());
  others.erase(core_.self());
  return others;
}

// An owner that has answered an earlier request has not delivered what this copy has lost since. So
// this needs a new call id.
void Resync::recover(Turn& turn) {
  awaited_ = other_owners();
  save_awaited(turn);
  call_id_ = core_.new_call_id();
  due_ = turn.now().steady;
}

void Resync::follow_move(Turn& turn) {
  if (std::exchange(placement_seen_, core_.placement.number()) == core_.placement.number()) return;
  core_.copies_relied_on = copies_seen_ = core_.placement.full_copies();
  awaited_after_loss_.clear();
  // The new owners may hold writes that the old ones lack.
  if (!awaited_.empty() && core_.placement.owner()) recover(turn);
}

bool Resync::can_ask() const {
  const auto reaches = [this](NodeId owner) { return core_.placement.reaches(owner); };
  const auto has_one = [&](const std::set<NodeId>& nodes) { return std::any_of(nodes.begin(), nodes.end(), reaches); };
  return has_one(silent_) || has_one(awaited_) || has_one(awaited_after_loss_);
}

void Resync::end_request(Turn& turn) {
  turn.erase(env::Table::meta, wire::partition_meta_key(core_.options.partition, request_record));
}

void Resync::save_awaited(Turn& turn) {
  const std::string key = wire::partition_meta_key(core_.options.partition, awaited_record);
  follow_region();
  const bool was = std::exchange(core_.is_resyncing, !awaited_.empty());
  if (core_.is_resyncing) {
    turn.put(env::Table::meta, key, encode_nodes(awaited_));
  } else {
    turn.erase(env::Table::meta, key);
  }
  if (was == core_.is_resyncing) return;
  LOG_INFO(turn.log(), core_.is_resyncing ? "ap.catching_up" : "ap.caught_up", "partition={}",
           core_.options.partition.value());
}

// The only replica of a region has nobody there to catch up with.
void Resync::follow_region() {
  const RegionQuorums& regions = core_.placement.regions();
  core_.is_region_resynced = !awaited_.empty() && regions.is_local(core_.self()) && regions.local().size() > 1 &&
                             std::ranges::none_of(awaited_, [&](NodeId owner) { return regions.is_local(owner); });
}

// Asks again if the map has fewer owners than were asked last. This needs a new call id, because
// an owner that has answered the previous request may have got more hints since.
void Resync::follow_loss(Turn& turn) {
  const std::size_t copies = core_.placement.copies();
  // The map may say that an earlier loss is over.
  core_.copies_relied_on = std::min(core_.copies_relied_on, core_.placement.full_copies());
  copies_seen_ = std::min(copies_seen_, core_.copies_relied_on);
  if (core_.copies_relied_on <= copies) awaited_after_loss_.clear();
  if (copies >= copies_seen_ || !core_.placement.owner()) return;
  copies_seen_ = copies;
  call_id_ = core_.new_call_id();
  awaited_after_loss_ = other_owners();
  std::erase_if(awaited_after_loss_, [this](NodeId owner) { return core_.placement.joins(owner); });
  MARK(turn.recorder(), "ap.owners_lost");
  LOG_INFO(turn.log(), "ap.owners_lost",
           "partition={} owners={} of {}: replicas were lost with their pending hints; resyncing from the others",
           core_.options.partition.value(), copies, core_.copies_relied_on);
  end_loss(turn);
}

void Resync::end_loss(Turn& turn) {
  if (!awaited_after_loss_.empty()) return;
  core_.copies_relied_on = copies_seen_;
  turn.put(env::Table::meta, wire::partition_meta_key(core_.options.partition, copies_record),
           wire::encode_u64(std::uint64_t{placement_seen_} << 32 | core_.copies_relied_on));
}

void Resync::observe(Turn& turn) {
  const auto is_stranger = [this](NodeId node) { return !core_.placement.owner() || !core_.placement.owns(node); };
  follow_move(turn);
  std::erase_if(peer_requests_, [&](const auto& known) { return is_stranger(known.first); });
  if (std::erase_if(silent_, is_stranger) > 0 && silent_.empty()) end_request(turn);
  if (std::erase_if(awaited_, is_stranger) > 0) save_awaited(turn);
  follow_region();
  follow_loss(turn);
  if (!can_ask()) return;
  due_ = std::min(due_, turn.now().steady + core_.options.timers.delivery_delay);
  pause_ = Duration::zero();
}

Time Resync::next() const { return can_ask() ? due_ : Time::max(); }

// Also asks owners that have written the bulk hint but not delivered everything: a restart makes
// them forget who asked.
void Resync::tick(Turn& turn) {
  if (turn.now().steady < next()) return;
  const Timers& timers = core_.options.timers;
  pause_ = std::min(std::max(pause_ * 2, timers.delivery_stall), timers.delivery_backoff_max);
  due_ = turn.now().steady + pause_;
  for (const NodeId owner : *core_.placement.owners()) {
    const bool is_awaited = awaited_.contains(owner) || awaited_after_loss_.contains(owner);
    if ((!is_awaited && !silent_.contains(owner)) || !core_.placement.reaches(owner)) continue;
    const wire::Resync request{.token = call_id_, .since = is_awaited ? causal::Hlc() : since_};
    turn.send(owner, env::Lane::data, wire::encode_message(request));
  }
}

void Resync::acknowledged(NodeId from, Turn& turn) {
  if (silent_.erase(from) > 0 && silent_.empty()) end_request(turn);
}

void Resync::on_ack(NodeId from, const wire::ResyncAck& ack, Turn& turn) {
  if (ack.token == call_id_) acknowledged(from, turn);
}

// The sender has finished only because this node acknowledged everything as durable.
void Resync::on_done(NodeId from, const wire::ResyncDone& done, Turn& turn) {
  if (done.token != call_id_) return;
  core_.horizon.adopt(done.horizon, turn);
  acknowledged(from, turn);
  // A neighbour that has lost writes too cannot vouch for the region. It stays awaited, and repeats
  // its answer once the other regions have delivered.
  const RegionQuorums& regions = core_.placement.regions();
  const bool awaits_others = std::ranges::any_of(awaited_, [&](NodeId owner) { return !regions.is_local(owner); });
  const bool stays = done.lacks_region_data && regions.is_local(from) && awaits_others;
  if (!stays && awaited_.erase(from) > 0) save_awaited(turn);
  if (awaited_after_loss_.erase(from) > 0) end_loss(turn);
}

void Resync::on_resync(NodeId from, const wire::Resync& request, Turn& turn) {
  PeerRequest& known = peer_requests_[from];
  if (known.call_id != request.token) {
    MARK(turn.recorder(), "ap.refill_owed");
    book_.add_bulk_hint(turn, from, request.since);
    known = PeerRequest{.call_id = request.token, .generation = book_.bulk_hint(from)->generation};
  }
  if (known.done) {
    known.done->horizon = core_.horizon.known();
    turn.send(from, env::Lane::data, wire::encode_message(*known.done));
    return;
  }
  // The asking owner forgets its request on this reply, so the bulk hint must be durable first.
  turn.send_when_durable(from, env::Lane::data, wire::encode_message(wire::ResyncAck{.token = request.token}));
}

void Resync::tell_done(Turn& turn) {
  for (auto& [node, known] : peer_requests_) {
    if (known.done || book_.passed(node) < known.generation) continue;
    known.done = wire::ResyncDone{
        .token = known.call_id,
        .horizon = core_.horizon.known(),
        .lacks_region_data = core_.placement.reports_resyncs() && core_.catching_up() && !core_.has_region_data()};
    turn.send(node, env::Lane::data, wire::encode_message(*known.done));
  }
}

}  // namespace rift::ap
