#include "ap/purge/horizon.h"

#include <algorithm>

#include "ap/storage/records.h"
#include "base/node_list.h"
#include "wire/keys.h"

namespace rift::ap {
namespace {

// remove_ap_replica() in node/map/replica_factory.cc deletes this record by name.
constexpr std::string_view record_name = "horizon";

// By the earlier of this node's two times, in case one is wrong.
causal::Hlc time_before(Duration age, const Placement& placement, const Now& now) {
  const WallTime time = std::min(placement.time(now), placement.clock(now));
  return causal::Hlc::from_wall(std::max(time - std::chrono::ceil<WallTime::duration>(age), WallTime()));
}

}  // namespace

Result<void> Horizon::open(Turn& turn) {
  const auto saved = TRY(turn.get(env::Table::meta, wire::partition_meta_key(options_.partition, record_name)));
  if (saved) record_ = TRY(wire::decode_horizon(*saved));
  options_.stamper->keep_above(record_.promised);
  observe(turn);
  return {};
}

void Horizon::save(const wire::HorizonRecord& record, Turn& turn) {
  if (record == record_) return;
  ASSERT(record.promised >= record_.promised);
  ASSERT(record.horizon >= record_.horizon);
  record_ = record;
  turn.put(env::Table::meta, wire::partition_meta_key(options_.partition, record_name), wire::encode(record_));
}

void Horizon::observe(Turn& turn) {
  if (std::exchange(placement_seen_, placement_.number()) != placement_.number()) peers_.clear();
  std::erase_if(peers_, [this](const auto& known) { return !placement_.may_speak(known.first); });
  if (!placement_.owner()) save({.promised = record_.promised, .complete = {}, .horizon = record_.horizon}, turn);
}

causal::Hlc Horizon::purge_limit(const Now& now) const {
  return placement_.keyspace().grace ? time_before(options_.tuning.purge_after, placement_, now) : settled();
}

bool Horizon::lacks_first_promise() const {
  const bool has_horizon = !placement_.keyspace().wall_clock && !placement_.keyspace().grace;
  return has_horizon && record_.promised == causal::Hlc() && placement_.has_younger_disk();
}

// Bare wall clocks stamp whatever was promised.
void Horizon::promise(causal::Hlc wanted, Turn& turn) {
  if (placement_.keyspace().wall_clock || placement_.keyspace().grace || placement_.clock_skew()) return;
  if (awaits_clock_check()) return;
  wire::HorizonRecord next = record_;
  const causal::Hlc most = time_before(options_.tuning.purge_after, placement_, turn.now());
  if (lacks_first_promise()) wanted = most;  // covers what an earlier disk has promised
  next.promised = std::max(next.promised, std::min(wanted, most));
  options_.stamper->keep_above(next.promised);
  save(next, turn);
}

// An idle partition promises nothing new, and so writes nothing. Only an expiry needs more than the
// stamps that exist. It depends on the wall clocks, so it waits until a leap would have been set
// right.
void Horizon::promise_own(causal::Hlc due, Turn& turn) {
  const Time now = turn.now().steady;
  old_enough_ = time_before(options_.tuning.purge_after, placement_, turn.now());
  const bool has_expired = due > record_.promised && due <= old_enough_;
  expired_since_ = has_expired ? std::min(expired_since_, now) : Time::max();
  const bool is_believed = has_expired && now - expired_since_ >= options_.tuning.purge_after;
  promise(is_believed ? old_enough_ : options_.stamper->latest(), turn);
  advance(turn);
}

const Horizon::Peer* Horizon::peer(NodeId node) const {
  const auto found = peers_.find(node);
  return found != peers_.end() && found->second.standing.placement == placement_.number() ? &found->second : nullptr;
}

bool Horizon::awaits_promise(NodeId member) const {
  const Peer* known = peer(member);
  return (known != nullptr ? known->standing.promised : causal::Hlc()) < record_.promised;
}

causal::Hlc Horizon::sealed() const {
  causal::Hlc sealed = record_.promised;
  for (const NodeId member : placement_.other_speakers()) {
    const Peer* known = peer(member);
    sealed = std::min(sealed, known != nullptr ? known->standing.promised : causal::Hlc());
  }
  return sealed;
}

wire::Standing Horizon::standing() const {
  return {.placement = placement_.number(),
          .promised = record_.promised,
          .sealed = placement_.owner() ? sealed() : causal::Hlc(),
          .complete = record_.complete,
          .horizon = record_.horizon,
          .is_filled = is_filled(),
          .has_wrong_clock = placement_.clock_skew().has_value()};
}

void Horizon::adopt(causal::Hlc horizon, Turn& turn) {
  if (horizon <= record_.horizon || !has_room_above({.hlc = horizon, .dot = {}})) return;
  wire::HorizonRecord next = record_;
  next.horizon = horizon;
  save(next, turn);
}

void Horizon::hear(NodeId from, const wire::Standing& standing, Turn& turn) {
  peers_[from].standing = standing;
  adopt(standing.horizon, turn);
  advance(turn);
}

void Horizon::fetched_all(NodeId from, const wire::Standing& standing, Turn& turn) {
  if (standing.placement != placement_.number()) return;
  Peer& source = peers_[from];
  source.fetched = std::max(source.fetched, standing.sealed);
  source.was_source = source.was_source || !standing.catching_up;
  wire::HorizonRecord next = record_;
  next.complete = std::max(next.complete, standing.complete);
  save(next, turn);
  advance(turn);
}

void Horizon::advance(Turn& turn) {
  if (!placement_.owner()) return;
  causal::Hlc fetched = sealed();
  causal::Hlc all_complete(~std::uint64_t{0});
  for (const NodeId owner : *placement_.owners()) {
    if (owner == placement_.self()) continue;
    const Peer* known = peer(owner);
    if (known == nullptr) return;
    fetched = std::min(fetched, known->fetched);
    all_complete = std::min(all_complete, known->standing.complete);
  }
  wire::HorizonRecord next = record_;
  next.complete = std::max(next.complete, fetched);
  next.horizon = std::max(next.horizon, std::min(all_complete, next.complete));
  save(next, turn);
}

void Horizon::lose_records(Turn& turn) {
  for (auto& [node, known] : peers_) known = Peer{.standing = known.standing, .fetched = {}};
  save({.promised = record_.promised, .complete = {}, .horizon = record_.horizon}, turn);
}

void Horizon::check_filled(Turn& turn) {
  if (is_filled() || !holds(placement_.next_owners(), placement_.self())) return;
  const auto is_source = [this](NodeId owner) {
    const Peer* known = peer(owner);
    return owner == placement_.self() || (known != nullptr && known->was_source);
  };
  const std::size_t full = placement_.full_copies();
  const std::size_t needed = std::min(full - owners_needed(Level::majority, full) + 1, placement_.copies());
  if (placement_.count_present(is_source) < needed) return;
  if (!placement_.regions().meets_every_majority(is_source, placement_.lost())) return;
  MARK(turn.recorder(), "ap.filled");
  wire::HorizonRecord next = record_;
  next.filled_at = placement_.number();
  save(next, turn);
}

bool Horizon::are_all_filled() const {
  const auto& next = placement_.next_owners();
  return is_filled() && std::all_of(next.begin(), next.end(), [this](NodeId owner) {
           const Peer* known = peer(owner);
           return owner == placement_.self() || (known != nullptr && known->standing.is_filled);
         });
}

bool Horizon::have_others_resynced() const {
  return std::ranges::all_of(*placement_.owners(), [this](NodeId owner) {
    if (owner == placement_.self() || placement_.joins(owner)) return true;
    const Peer* known = peer(owner);
    return known != nullptr && known->standing.resynced_copies == placement_.copies();
  });
}

std::optional<Holdup::Why> Horizon::why_held(NodeId member) const {
  const auto found = peers_.find(member);
  if (found == peers_.end() || !placement_.reaches(member)) return Holdup::Why::silent;
  const wire::Standing& standing = found->second.standing;
  if (standing.placement != placement_.number()) return Holdup::Why::other_map;
  if (standing.keeps_writes) return Holdup::Why::keeps_writes;
  if (standing.has_wrong_clock) return Holdup::Why::clock;
  return std::nullopt;
}

std::vector<Holdup> Horizon::holdups(causal::Hlc due) const {
  const bool has_horizon = !placement_.keyspace().wall_clock && !placement_.keyspace().grace;
  std::vector<Holdup> holdups;
  if (!has_horizon || due <= settled() || due > old_enough_) return holdups;
  if (placement_.clock_skew()) holdups.push_back({.node = placement_.self(), .why = Holdup::Why::clock});
  for (const NodeId member : placement_.other_speakers()) {
    if (const auto why = why_held(member)) holdups.push_back({.node = member, .why = *why});
  }
  // An owner that waits for one of those is not to blame. Nor is one while an expiry is too recent
  // to be promised, or if it has no other owner to fetch from.
  if (!holdups.empty() || due > record_.promised || placement_.owners()->size() == 1) return holdups;
  for (const NodeId owner : *placement_.owners()) {
    const causal::Hlc complete = owner == placement_.self() ? record_.complete : peers_.at(owner).standing.complete;
    if (complete < due) holdups.push_back({.node = owner, .why = Holdup::Why::comparing});
  }
  return holdups;
}

void Horizon::check_invariants() const {
  ASSERT(record_.promised <= options_.stamper->latest());
  ASSERT(placement_.owner() || record_.complete == causal::Hlc());
  ASSERT(!peers_.contains(placement_.self()));
  ASSERT(placement_seen_ == placement_.number());
}

}  // namespace rift::ap
