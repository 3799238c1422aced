#include "ap/repair/pull.h"

#include <algorithm>
#include <map>

#include "ap/storage/states.h"
#include "base/assert.h"
#include "base/coding.h"

namespace rift::ap {
namespace {

// A page delays clients' requests on the same line by about `page_queue`.
constexpr std::size_t page_bytes_min = 8 * limits::kibi;
constexpr std::size_t pull_page_bytes_max = 128 * limits::kibi;
constexpr Duration page_queue = std::chrono::milliseconds(50);
constexpr std::size_t held_bytes = 24;  // of one record in Pull::held
constexpr std::size_t copy_overhead_bytes = 64;
// Bounds the erased rows that one scan may have to step over.
constexpr std::size_t page_leaves_max = 64;
constexpr std::size_t page_keys_min = 16;
// To another region: one more page under way for each `page_spacing` of the round trip.
constexpr Duration page_spacing = std::chrono::microseconds(2500);
constexpr std::size_t pages_under_way_max = 64;
constexpr std::size_t window_bytes_max = limits::mebi;
constexpr std::size_t pages_at_once_max = 4;  // the peer answers them in one turn
// In Pull::held, with the time zero: the asker has a record of the key, but cannot read it.
constexpr std::uint64_t unreadable_fingerprint = 0;

// The token keeps clients from choosing two keys with one name.
std::uint64_t name_of(ByteView key, std::uint64_t token) {
  std::string salted;
  put_u64(salted, token);
  return xxh3_64(salted.append(key));
}

struct Theirs {
  std::uint32_t position = 0;
  causal::Hlc hlc;
  std::uint64_t fingerprint = 0;
};

Result<std::map<std::uint64_t, Theirs>> parse_held(ByteView held) {
  std::map<std::uint64_t, Theirs> by_name;
  KeyReader reader(held);
  for (std::uint32_t position = 0; !reader.rest().empty(); ++position) {
    Theirs& theirs = by_name[TRY(reader.u64())];
    theirs.position = position;
    theirs.hlc = causal::Hlc(TRY(reader.u64()));
    theirs.fingerprint = TRY(reader.u64());
  }
  return by_name;
}

bool adds_to(const Slot& slot, const Theirs& theirs) {
  if (fingerprint_of(xxh3_64(slot.key()), *slot.held) == theirs.fingerprint) return false;
  return slot.held->is_state || slot.held->stamp.hlc >= theirs.hlc;
}

}  // namespace

std::size_t keys_per_page(const Core& core, Time now) {
  const std::size_t pages_per_second = core.options.repair->has_clients(now) ? 1000 : 100;
  return std::clamp<std::size_t>(core.options.tuning.repair_bytes_per_second / pages_per_second / copy_cost_bytes,
                                 page_keys_min, wire::pull_keys_max);
}

std::size_t pages_per_round_trip(const Core& core, NodeId peer) {
  const auto pages = static_cast<std::size_t>(core.placement.round_trip(peer) / page_spacing);
  return std::clamp<std::size_t>(pages, 1, pages_under_way_max);
}

Result<void> answer_pull(Core& core, NodeId from, const wire::Pull& pull, Turn& turn) {
  const env::Range all = core.records.range();
  const bool is_in_range = all.first <= pull.first && pull.first < pull.last && pull.last <= all.last;
  const bool is_small = pull.held.size() <= wire::pull_keys_max * held_bytes && pull.bytes_max <= pull_page_bytes_max &&
                        pull.last.size() <= 2 * limits::key_bytes_max;
  auto theirs = parse_held(is_small ? pull.held.view() : ByteView());
  if (!is_in_range || !is_small || !theirs) {
    ++core.counters.messages_dropped;
    return {};
  }
  const auto page = TRY(core.records.page(turn, {pull.first, pull.last}, keys_per_page(core, turn.now().steady)));
  wire::PullReply reply{.token = pull.token, .next = page.end};
  std::size_t bytes = 0;
  bool has_damage = core.records.damage().has_gap_in({pull.first, pull.last});
  bool withholds = false;
  for (const env::KeyValue& row : page.rows) {
    const Slot slot = TRY(core.records.read(turn, row));
    const auto known = theirs->extract(name_of(slot.key(), pull.token));
    has_damage = has_damage || slot.is_unreadable;
    const bool is_shared = known && known.mapped().fingerprint == unreadable_fingerprint && !core.placement.joins(from);
    withholds = withholds || (slot.is_unreadable && !is_shared);
    if (!slot.held) continue;
    if (known && !adds_to(slot, known.mapped())) continue;
    bytes += row.key.size() + row.value.size();
    if (bytes > pull.bytes_max && !reply.copies.empty()) {
      reply.next = row.key;
      break;
    }
    reply.copies.push_back({.key = Bytes(slot.key()), .envelope = *slot.held});
  }
  for (const auto& [name, left] : *theirs) reply.absent.push_back(left.position);
  reply.standing = core.standing();  // after the reads, which may have found damage
  // Only damage in this range counts: Mender asks about a gap.
  reply.standing.catching_up = core.catching_up() || has_damage;
  // A copy that became complete without the record would take its contents for deleted.
  if (withholds) reply.standing.sealed = {};
  core.send_for_repair(from, reply, turn);
  return {};
}

Pull::Pull(Core& core, HintBook& hints, NodeId peer, const wire::Standing& standing, const Leaves& leaves)
    : core_(core),
      hints_(hints),
      peer_(peer),
      standing_(standing),
      leaves_(leaves),
      window_({.bytes_min = page_bytes_min,
               .bytes_max = std::min(pages_per_round_trip(core, peer) * pull_page_bytes_max, window_bytes_max),
               .queue = page_queue}),
      page_bytes_(page_bytes_min) {}

bool Pull::waits_for(std::uint64_t token) const {
  return std::ranges::any_of(stripes_, [&](const Stripe& it) { return it.page && it.page->call_id == token; });
}

std::size_t Pull::pages_under_way() const {
  return stripes_.size() - static_cast<std::size_t>(std::ranges::count_if(stripes_, &Stripe::is_idle));
}

std::uint64_t Pull::percent() const {
  std::size_t left = 0;
  for (const Stripe& stripe : stripes_) left += stripe.end - stripe.leaf;
  return 100 * (Sums::leaf_count - left) / Sums::leaf_count;
}

std::size_t Pull::pages_max() const {
  return std::clamp<std::size_t>(window_.bytes() / page_bytes_, 1, pages_per_round_trip(core_, peer_));
}

Result<bool> Pull::ask(Turn& turn) {
  ASSERT(pages_ > pages_under_way());
  --pages_;
  for (Stripe& stripe : stripes_) skip_fetched_leaves(stripe);
  std::erase_if(stripes_, [](const Stripe& stripe) { return stripe.leaf == stripe.end; });
  // Each reply whose ask() is still to come keeps a stripe for itself.
  const std::size_t wanted = std::min(pages_max(), pages_ + pages_at_once_max);
  while (stripes_.size() < wanted && split_idle_stripe()) continue;
  for (Stripe& stripe : stripes_) {
    if (pages_ >= std::min(wanted, stripes_.size()) || !stripe.is_idle()) continue;
    TRY(send_page(stripe, turn));
    ++pages_;
  }
  return !stripes_.empty();
}

void Pull::skip_fetched_leaves(Stripe& stripe) const {
  if (!stripe.is_idle()) return;
  const Sums& sums = core_.records.sums();
  while (stripe.leaf < stripe.end && (!leaves_[stripe.leaf] || sums.begin_of(stripe.leaf + 1) <= stripe.cursor))
    ++stripe.leaf;
}

// Halves the widest one. Returns false if no idle stripe has two leaves that differ.
bool Pull::split_idle_stripe() {
  const auto width = [](const Stripe& stripe) { return stripe.is_idle() ? stripe.end - stripe.leaf : 0; };
  const auto widest = std::ranges::max_element(stripes_, {}, width);
  if (widest == stripes_.end() || !widest->is_idle()) return false;
  std::vector<std::size_t> differing;
  for (std::size_t leaf = widest->leaf; leaf < widest->end; ++leaf) {
    if (leaves_[leaf]) differing.push_back(leaf);
  }
  if (differing.size() < 2) return false;
  const std::size_t middle = differing[differing.size() / 2];
  Stripe upper{.leaf = middle, .end = std::exchange(widest->end, middle)};
  stripes_.push_back(std::move(upper));
  return true;
}

// Equal leaves without records cost nothing, so they do not end a run.
std::size_t Pull::end_of_run(const Stripe& stripe) const {
  const std::size_t most = std::min(stripe.leaf + page_leaves_max, stripe.end);
  std::size_t end = stripe.leaf + 1;
  while (end < most && (leaves_[end] || core_.records.sums().leaf(end).keys == 0)) ++end;
  return end;
}

Result<void> Pull::send_page(Stripe& stripe, Turn& turn) {
  const Sums& sums = core_.records.sums();
  stripe.cursor = std::max(stripe.cursor, sums.begin_of(stripe.leaf));
  const std::size_t bytes_max = std::clamp(window_.bytes() / pages_max(), page_bytes_min, pull_page_bytes_max);
  const std::size_t keys_max = std::min(bytes_max / (2 * copy_overhead_bytes), keys_per_page(core_, turn.now().steady));
  Page page{.call_id = core_.new_call_id(), .sent_at = turn.now().steady};
  const auto own = TRY(core_.records.page(turn, {stripe.cursor, sums.begin_of(end_of_run(stripe))}, keys_max));
  page.last = own.end;
  std::string held;
  for (const env::KeyValue& row : own.rows) {
    page.bytes_read += row.key.size() + row.value.size();
    const Slot slot = TRY(core_.records.read(turn, row));
    put_u64(held, name_of(slot.key(), page.call_id));
    put_u64(held, slot.stamp().hlc.bits());
    put_u64(held, slot.held ? fingerprint_of(xxh3_64(slot.key()), *slot.held) : unreadable_fingerprint);
    page.held.push_back({.disk_key = row.key, .key = Bytes(slot.key())});
  }
  core_.send_for_repair(peer_,
                        wire::Pull{.token = page.call_id,
                                   .first = stripe.cursor,
                                   .last = page.last,
                                   .held = std::move(held),
                                   .bytes_max = static_cast<std::uint32_t>(bytes_max)},
                        turn);
  stripe.page = std::move(page);
  return {};
}

bool Pull::is_plausible(const wire::PullReply& reply, const Stripe& stripe) const {
  const auto is_sound = [this](const wire::PullReply::Copy& copy) {
    return is_valid_key(copy.key) && fits(copy.envelope, core_.placement.keyspace().merge);
  };
  const auto is_held = [&](std::uint32_t position) { return position < stripe.page->held.size(); };
  return stripe.cursor < reply.next && reply.next <= stripe.page->last &&
         reply.standing.placement == standing_.placement &&
         std::all_of(reply.copies.begin(), reply.copies.end(), is_sound) &&
         std::all_of(reply.absent.begin(), reply.absent.end(), is_held);
}

Result<std::optional<Pull::Cost>> Pull::on_reply(const wire::PullReply& reply, std::size_t reply_bytes, Turn& turn) {
  const auto stripe =
      std::ranges::find_if(stripes_, [&](const Stripe& it) { return it.page && it.page->call_id == reply.token; });
  ASSERT(stripe != stripes_.end());
  if (!is_plausible(reply, *stripe)) return std::nullopt;
  const Page page = *std::exchange(stripe->page, std::nullopt);
  standing_.sealed = std::min(standing_.sealed, reply.standing.sealed);
  standing_.complete = std::min(standing_.complete, reply.standing.complete);
  standing_.catching_up = standing_.catching_up || reply.standing.catching_up;
  // A complete copy holds no value that was deleted below the horizon. A copy that is behind takes
  // what it can get, and drops such values when it compares with a complete one.
  const bool is_trusted = core_.horizon.is_behind() || reply.standing.complete >= core_.horizon.known();
  const auto compared = std::ranges::count_if(page.held, [&](const Held& held) { return held.disk_key < reply.next; });
  std::size_t bytes = static_cast<std::size_t>(compared) * look_cost_bytes;
  for (const wire::PullReply::Copy& copy : reply.copies) {
    bytes += copy.key.size() + copy.envelope.payload.size() + copy_cost_bytes;
    if (!TRY(take(copy, is_trusted, turn))) return std::nullopt;
    if (core_.horizon.is_behind() && copy.envelope.is_state) TRY(drop_removed(copy, reply.standing, turn));
  }
  if (core_.horizon.is_behind()) TRY(drop_purged(reply, page, turn));
  const Duration round_trip = turn.now().steady - page.sent_at;
  // A page that a limit has cut short counts as its whole share of the window.
  if (reply.next < core_.records.sums().begin_of(end_of_run(*stripe))) {
    window_.arrived(window_.bytes() / pages_, round_trip);
    page_bytes_ = std::max({reply_bytes, page.held.size() * held_bytes, page_bytes_ - page_bytes_ / (pages_ + 1)});
  }
  stripe->cursor = reply.next;
  return Cost{.bytes = bytes + page.bytes_read, .round_trip = round_trip};
}

// Returns false if the disk has no room for the copy, or if Mender must repair the key first.
Result<bool> Pull::take(const wire::PullReply::Copy& copy, bool is_trusted, Turn& turn) {
  auto slot = TRY(core_.records.load(turn, copy.key));
  // Otherwise two owners would hand a tombstone back and forth, each after it has purged it.
  if (!slot.held && is_dead_at(copy.envelope, core_.horizon.purge_limit(turn.now()))) return true;
  if (turn.pressure() != env::Pressure::none || slot.is_unreadable) return false;
  core_.options.stamper->observe(copy.envelope.stamp.hlc, core_.placement.time(turn.now()));
  const bool stored = is_trusted ? TRY(core_.merge(turn, copy.key, slot, copy.envelope))
                                 : TRY(core_.take(turn, copy.key, slot, copy.envelope));
  if (!stored) return true;
  MARK(turn.recorder(), "ap.fetched_by_comparison");
  ++keys_fetched_;
  ++core_.counters.keys_fetched;
  TRY(hints_.hint_other_owners(turn, {.node = peer_}, copy.key, copy.envelope.stamp));
  return true;
}

// The peer holds every write up to `purged_to`. If it lacks a key, these writes were deleted.
Result<void> Pull::drop_purged(const wire::PullReply& reply, const Page& page, Turn& turn) {
  const causal::Hlc purged_to = std::min(reply.standing.complete, reply.standing.horizon);
  for (const std::uint32_t position : reply.absent) {
    if (page.held[position].disk_key >= reply.next) continue;
    auto slot = TRY(core_.records.load(turn, page.held[position].key));
    if (!slot.held) continue;
    if (slot.held->stamp.hlc <= purged_to) {
      MARK(turn.recorder(), "ap.zombie_dropped");
      core_.records.erase(turn, slot);
    } else if (slot.held->is_state) {
      const auto rest = TRY(without_purged(*slot.held, purged_to, core_.placement.keyspace().merge));
      if (rest != *slot.held) core_.records.store(turn, slot, rest);
    }
    core_.note_written(page.held[position].key);
  }
  return {};
}

// The same for a key that the peer has purged, and that was written again since.
Result<void> Pull::drop_removed(const wire::PullReply::Copy& copy, const wire::Standing& standing, Turn& turn) {
  auto slot = TRY(core_.records.load(turn, copy.key));
  if (!slot.held) return {};
  const causal::Hlc purged_to = std::min(standing.complete, standing.horizon);
  const MergedState rest = TRY(merge_states(copy.envelope, *slot.held, core_.placement.keyspace().merge, purged_to));
  TRY(core_.merge(turn, copy.key, slot, rest.envelope));
  return {};
}

}  // namespace rift::ap
