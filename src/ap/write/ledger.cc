#include "ap/write/ledger.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::ap {
namespace {

// A wrong clock is detected sooner than this, by comparison with those of other nodes.
constexpr Duration believed_after = std::chrono::minutes(1);
constexpr std::uint64_t room_made_at_once = 16;  // a full ledger frees this fraction of its bound

std::uint64_t size_of(const env::KeyValue& row) { return row.key.size() + row.value.size(); }
env::Range everything() { return wire::ledger_range(WallTime(), WallTime::max()); }

std::set<PartitionId> partitions_of(const topology::Catalog& catalog) {
  std::set<PartitionId> all;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) all.insert(partition.id);
  }
  return all;
}

}  // namespace

void Ledger::remember(const LossId& loss) {
  recent_.insert(loss);
  recent_in_order_.push_back(loss);
  if (recent_in_order_.size() <= remembered_max) return;
  recent_.erase(recent_in_order_.front());
  recent_in_order_.pop_front();
}

// Counts the rows that the disk held at the start. Reads one page with each loss, because a
// healed partition may report many at once. The scan meets new rows on its way if they sort behind
// `counted_to_`.
Result<void> Ledger::count_some(Turn& turn) {
  env::Range rest = everything();
  rest.first = std::max(rest.first, counted_to_);
  const auto page = TRY(turn.scan(env::Table::ledger, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
  for (const env::KeyValue& row : page) {
    bytes_ += size_of(row);
    oldest_ = std::min(oldest_, TRY(wire::parse_ledger_key(row.key)).seen_at);
  }
  if (!page.empty()) rest.first = counted_to_ = page.back().key + '\0';
  is_counted_ = TRY(turn.scan(env::Table::ledger, rest, 1, 1)).empty();
  return {};
}

// Returns the time before which rows expire. A later time is believed only after it has held for
// a while, in case the clock has jumped ahead.
WallTime Ledger::trusted_expiry(WallTime now, Time steady) {
  const WallTime too_old = now - std::chrono::duration_cast<WallTime::duration>(bounds_.age_max);
  if (steady >= believed_at_) {
    believed_at_ = steady + believed_after;
    believed_ = std::min(std::exchange(too_old_, too_old), too_old);
  }
  return std::min(believed_, too_old);
}

// Deletes the oldest rows if they have expired or the ledger is full. Expired rows go one page a
// round, because there may be many. The oldest rows sort first, so one range covers them: one
// record in the batch, and one step for later scans.
Result<void> Ledger::make_room(Turn& turn, WallTime now, std::uint64_t bytes) {
  const Time steady = turn.now().steady;
  const bool is_next_round = std::exchange(looked_at_, steady) != steady;
  const WallTime too_old = is_next_round ? trusted_expiry(now, steady) : WallTime::min();
  const bool is_full = bytes_ + bytes > bounds_.bytes_max;
  if (!is_full && oldest_ >= too_old) return {};
  const std::uint64_t wanted = is_full ? bounds_.bytes_max - bounds_.bytes_max / room_made_at_once : bounds_.bytes_max;
  const std::string end = TRY(end_of_oldest(turn, too_old, wanted - std::min(wanted, bytes)));
  if (!end.empty()) turn.erase_range(env::Table::ledger, everything().first, end);
  return {};
}

// Returns the end of the range to delete; empty if there is nothing to delete. The range holds
// the rows before `too_old`, at most a page of them, and as many more as it takes to leave
// `bytes_left`. The rows are subtracted from the counts.
Result<std::string> Ledger::end_of_oldest(Turn& turn, WallTime too_old, std::uint64_t bytes_left) {
  std::string end;
  env::Range rest = wire::ledger_range(oldest_, WallTime::max());
  do {
    const auto page = TRY(turn.scan(env::Table::ledger, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
    if (page.empty()) oldest_ = WallTime::max();
    if (page.empty()) return end;
    for (const env::KeyValue& row : page) {
      oldest_ = TRY(wire::parse_ledger_key(row.key)).seen_at;
      if (oldest_ >= too_old && bytes_ <= bytes_left) return end;
      bytes_ -= std::min(bytes_, size_of(row));
      end = row.key + '\0';
    }
    rest.first = end;
    too_old = WallTime::min();
  } while (bytes_ > bytes_left);
  return end;
}

Result<void> Ledger::keep(Turn& turn, const Moment& now, const Loss& loss) {
  const LossId id{xxh3_64(loss.key) ^ loss.partition.value(), loss.loser.stamp.dot};
  if (recent_.contains(id)) return {};
  // Write the row even if older ones are unreadable: the merge may be in the batch for good.
  Result<void> tidied = is_counted_ ? Result<void>() : count_some(turn);
  env::KeyValue row{.key = wire::ledger_key(now.latest, loss.partition, loss.key, loss.loser.stamp.dot),
                    .value = wire::encode(wire::LedgerRecord{
                        .key = Bytes(loss.key), .winner = loss.winner, .loser = loss.loser, .seen_by = self_})};
  MARK(turn.recorder(), "ap.loss_kept");
  if (is_counted_) tidied = make_room(turn, now.earliest, size_of(row));
  // A row sorts before the counted ones if a clock that was ahead has dated those.
  if (is_counted_ || row.key < counted_to_) {
    bytes_ += size_of(row);
    oldest_ = std::min(oldest_, now.latest);
  }
  turn.put(env::Table::ledger, row.key, std::move(row.value));
  remember(id);
  return tidied;
}

void Ledger::rows_dropped() {
  is_counted_ = false;
  counted_to_.clear();
  bytes_ = 0;
  oldest_ = WallTime::max();
}

bool Ledger::forget_dropped() {
  cursor_.clear();  // rows of the dropped partitions may lie behind it
  return !std::exchange(is_forgetting_, true);
}

Result<bool> Ledger::forget_some(const topology::Catalog& catalog, Turn& turn) {
  is_forgetting_ = false;  // if this fails, the next drop starts over
  env::Range rest = everything();
  rest.first = std::max(rest.first, cursor_);
  const auto page = TRY(turn.scan(env::Table::ledger, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
  if (page.empty()) return false;
  cursor_ = page.back().key + '\0';
  const std::set<PartitionId> living = partitions_of(catalog);
  std::vector<std::string_view> dropped;
  for (const env::KeyValue& row : page) {
    const PartitionId partition = TRY(wire::parse_ledger_key(row.key)).partition;
    // Keep rows of partitions that only a newer map knows.
    if (living.contains(partition) || partition >= catalog.next_partition) continue;
    dropped.push_back(row.key);
    if (is_counted_ || row.key < counted_to_) bytes_ -= std::min(bytes_, size_of(row));
  }
  if (dropped.size() == page.size()) {
    turn.erase_range(env::Table::ledger, page.front().key, cursor_);  // one step for later scans
  } else {
    for (const std::string_view row : dropped) turn.erase(env::Table::ledger, row);
  }
  is_forgetting_ = true;
  return true;
}

}  // namespace rift::ap
