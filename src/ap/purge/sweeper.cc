#include "ap/purge/sweeper.h"

#include <algorithm>

#include "wire/keys.h"

namespace rift::ap {
namespace {

// Where the scrub goes on after a restart. remove_ap_replica() in node/map/replica_factory.cc
// deletes this record by name.
constexpr std::string_view scrub_name = "scrub";

constexpr std::size_t page_keys_max = 256;
// Bounds the erased rows that one scan may have to step over.
constexpr std::size_t job_leaves_max = 32;
// A node that restarts more often than it scrubs must still scrub.
constexpr int first_scrub_fraction = 24;
// A purge reads all records of a leaf for the dead ones among them, so it gets only a share of the
// throttle.
constexpr std::uint64_t purge_cost_factor = 4;
constexpr Duration grace_poll = std::chrono::seconds(1);

// Each value is freed only once, so only this fraction of its bytes counts.
constexpr std::uint64_t freed_cost_fraction = 16;

bool is_due(causal::Hlc due, causal::Hlc limit) { return due != causal::Hlc() && due <= limit; }

}  // namespace

Result<void> Sweeper::open(Turn& turn) {
  const auto saved = TRY(turn.get(env::Table::meta, wire::partition_meta_key(core_.options.partition, scrub_name)));
  if (saved) scrub_leaf_ = TRY(wire::decode_u64(*saved)) % Sums::leaf_count;
  const Duration every = core_.options.tuning.scrub_every;
  if (every > Duration::zero()) scrub_due_ = turn.now().steady + every / first_scrub_fraction;
  scrub_began_ = turn.now().steady;
  return {};
}

bool Sweeper::has_dead(const Now& now) const {
  const Sums& sums = core_.records.sums();
  return is_due(sums.root().due, core_.horizon.purge_limit(now)) || is_due(sums.first_freeable(), expiry_.limit());
}

Time Sweeper::next(const Now& now) const {
  if (!core_.placement.owner()) return Time::max();
  const Sums& sums = core_.records.sums();
  if (sums.is_recounting() || !sums.is_known() || has_dead(now)) return std::max(page_due_, now.steady + Duration(1));
  const bool polls = core_.placement.keyspace().grace && sums.root().due != causal::Hlc();
  const Time due = sums.first_freeable() == causal::Hlc()
                       ? scrub_due_
                       : std::min(scrub_due_, std::max(expiry_.next(), now.steady + Duration(1)));
  return std::max(page_due_, polls ? std::min(due, now.steady + grace_poll) : due);
}

Result<void> Sweeper::tick(Turn& turn) {
  const Time now = turn.now().steady;
  expiry_.tick(core_.placement, core_.options.tuning.purge_after, turn.now());
  if (!core_.placement.owner() || now < page_due_) return {};
  if (!core_.records.sums().is_recounting() && !begin_job(turn)) return {};
  const std::uint64_t bytes = TRY(sweep_page(turn));
  if (job_ != Job::scrub) {
    page_due_ = core_.options.repair->charge(now, job_ == Job::purge ? bytes * purge_cost_factor : bytes);
    return {};
  }
  // Other jobs need not wait for the slow throttle of the scrub, unless they find one half done.
  const Time paid = core_.options.scrub->charge(now, bytes);
  if (core_.records.sums().is_recounting()) page_due_ = paid;
  scrub_due_ = std::max(scrub_due_, paid);
  return {};
}

bool Sweeper::begin_job(Turn& turn) {
  Sums& sums = core_.records.sums();
  has_unreadable_ = false;
  if (!sums.is_known()) {
    job_ = Job::count;
    sums.begin_recount(sums.counted(), std::min(sums.counted() + job_leaves_max, Sums::leaf_count));
  } else if (has_dead(turn.now())) {
    begin_purge(core_.horizon.purge_limit(turn.now()));
  } else if (turn.now().steady >= scrub_due_) {
    if (scrub_leaf_ == 0) scrub_began_ = turn.now().steady;
    begin_scrub();
  }
  return sums.is_recounting();
}

// If no leaf is due any more, any will do: the end of the recount corrects the root.
void Sweeper::begin_purge(causal::Hlc limit) {
  Sums& sums = core_.records.sums();
  const auto has_work = [&](std::size_t leaf) {
    return is_due(sums.leaf(leaf).due, limit) || is_due(sums.freeable(leaf), expiry_.limit());
  };
  std::size_t first = purge_leaf_;
  for (std::size_t tried = 1; tried < Sums::leaf_count && !has_work(first); ++tried)
    first = (first + 1) % Sums::leaf_count;
  const std::size_t most = std::min(first + job_leaves_max, Sums::leaf_count);
  std::size_t end = first + 1;
  while (end < most && (has_work(end) || sums.leaf(end).keys == 0)) ++end;
  job_ = Job::purge;
  purge_leaf_ = end % Sums::leaf_count;
  sums.begin_recount(first, end);
}

void Sweeper::begin_scrub() {
  Sums& sums = core_.records.sums();
  const std::size_t most = std::min(scrub_leaf_ + job_leaves_max, Sums::leaf_count);
  std::uint64_t keys = sums.leaf(scrub_leaf_).keys;
  for (scrub_end_ = scrub_leaf_ + 1; scrub_end_ < most; ++scrub_end_) {
    keys += sums.leaf(scrub_end_).keys;
    if (keys >= page_keys_max) break;
  }
  job_ = Job::scrub;
  sums.begin_recount(scrub_leaf_, scrub_end_);
}

// The tombstone keeps the stamp and the expiry. So it has the value's fingerprint, and is purged at
// the same time. Returns the bytes freed.
std::uint64_t Sweeper::free_if_expired(Slot& slot, Turn& turn) {
  if (!is_due(freeable_at(*slot.held), expiry_.limit())) return 0;
  MARK(turn.recorder(), "ap.expired_value_freed");
  causal::Envelope tombstone = *slot.held;
  tombstone.kind = causal::Kind::tombstone;
  const std::uint64_t bytes = std::exchange(tombstone.payload, {}).size();
  core_.records.store(turn, slot, tombstone);
  return bytes;
}

// Returns the bytes to charge.
Result<std::uint64_t> Sweeper::sweep_page(Turn& turn) {
  Sums& sums = core_.records.sums();
  const env::Range range = sums.left_to_recount();
  const causal::Hlc limit = core_.horizon.purge_limit(turn.now());
  const auto page = TRY(core_.records.page(turn, range, page_keys_max));
  std::uint64_t bytes = 0;
  for (const env::KeyValue& row : page.rows) {
    bytes += row.key.size() + row.value.size();
    auto slot = core_.records.read(turn, row);
    if (!slot)
      LOG_ERROR(turn.log(), "ap.damaged", "partition={} {}", core_.options.partition.value(), slot.error().detail);
    has_unreadable_ = has_unreadable_ || !slot || slot->is_unreadable;
    if (!sums.is_recounting()) return bytes;  // a marked record decodes again
    if (!slot || !slot->held) continue;
    if (!is_dead_at(*slot->held, limit)) {
      const std::uint64_t freed = std::min<std::uint64_t>(free_if_expired(*slot, turn), row.value.size());
      bytes -= freed - freed / freed_cost_fraction;
      sums.recount(slot->key(), *slot->held);
      continue;
    }
    MARK(turn.recorder(), "ap.purged");
    ++core_.counters.purged;
    core_.records.erase(turn, *slot);
  }
  sums.recounted_to(page.end);
  if (page.end == range.last) end_job(turn);
  return bytes;
}

void Sweeper::end_job(Turn& turn) {
  if (!core_.records.sums().end_recount(turn) && !has_unreadable_)
    core_.on_damage({Code::corruption, "the records of a key range do not match its checksum"}, turn);
  if (job_ != Job::scrub) return;
  scrub_leaf_ = scrub_end_ % Sums::leaf_count;
  const std::string key = wire::partition_meta_key(core_.options.partition, scrub_name);
  if (scrub_leaf_ != 0) return turn.put(env::Table::meta, key, wire::encode_u64(scrub_leaf_));
  turn.erase(env::Table::meta, key);
  ++core_.counters.scrubs;
  scrub_due_ = scrub_began_ + core_.options.tuning.scrub_every;
}

}  // namespace rift::ap
