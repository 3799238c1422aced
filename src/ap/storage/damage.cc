#include "ap/storage/damage.h"

#include <algorithm>
#include <limits>

#include "base/coding.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::ap {
namespace {

env::Range meta_list(PartitionId partition, const std::string& name) {
  return {wire::partition_meta_key(partition, name + '/'), wire::partition_meta_key(partition, name + '0')};
}

env::Range mark_list(PartitionId partition) { return meta_list(partition, "unreadable"); }
env::Range gap_list(PartitionId partition) { return meta_list(partition, "gaps"); }

// Holds both ends, because the gaps of two salvages may begin at the same key.
std::string gap_key(PartitionId partition, const env::Range& gap) {
  std::string key = gap_list(partition).first;
  put_u32(key, static_cast<std::uint32_t>(gap.first.size()));
  return key + gap.first + gap.last;
}

}  // namespace

Result<void> Damage::open(Turn& turn) {
  constexpr auto all = std::numeric_limits<std::size_t>::max();  // their writers bound both lists
  const env::Range marks = mark_list(partition_);
  for (const env::KeyValue& row : TRY(turn.scan(env::Table::meta, marks, all, all))) {
    const std::uint64_t bits = TRY(wire::decode_u64(row.value));
    marks_[row.key.substr(marks.first.size())] = {.found_at = causal::Hlc(bits >> 1), .may_be_purged = (bits & 1) != 0};
  }
  const env::Range gaps = gap_list(partition_);
  for (const env::KeyValue& row : TRY(turn.scan(env::Table::meta, gaps, all, all))) {
    KeyReader reader(ByteView(row.key).substr(gaps.first.size()));
    const std::uint32_t first_bytes = TRY(reader.u32());
    const ByteView first = reader.rest().substr(0, first_bytes);
    gaps_.push_back({std::string(first), std::string(reader.rest().substr(first.size()))});
  }
  return {};
}

Damage::Record* Damage::find(ByteView key) {
  const auto found = marks_.find(key);
  return found == marks_.end() ? nullptr : &found->second;
}

bool Damage::is_last_copy(ByteView key) const {
  const auto found = marks_.find(key);
  return found != marks_.end() && found->second.is_last_copy;
}

bool Damage::take_reread(ByteView key, Time now) {
  constexpr Duration pause_max = std::chrono::minutes(5);
  Record* record = find(key);
  if (record == nullptr || record->is_readable) return true;
  if (now < record->reread_due) return false;
  record->reread_due = now + record->reread_pause;
  record->reread_pause = std::min(2 * record->reread_pause, pause_max);
  return true;
}

void Damage::mark(Turn& turn, ByteView key, const Record& record) {
  marks_[std::string(key)] = record;
  turn.put(env::Table::meta, mark_list(partition_).first.append(key),
           wire::encode_u64(record.found_at.bits() << 1 | (record.may_be_purged ? 1U : 0U)));
}

void Damage::unmark(Turn& turn, ByteView key) {
  turn.erase(env::Table::meta, mark_list(partition_).first.append(key));
  marks_.erase(std::string(key));
}

void Damage::add_gap(PartitionId partition, const env::Range& gap, env::WriteBatch& batch) {
  batch.put(env::Table::meta, gap_key(partition, gap), wire::encode_u64(1));
}

void Damage::close_all_gaps(Turn& turn) {
  gaps_.clear();
  const env::Range list = gap_list(partition_);
  turn.erase_range(env::Table::meta, list.first, list.last);
}

bool Damage::has_gap_in(const env::Range& range) const {
  return std::ranges::any_of(gaps_,
                             [&](const env::Range& gap) { return gap.first < range.last && range.first < gap.last; });
}

void Damage::close_gap(Turn& turn, const env::Range& gap) {
  turn.erase(env::Table::meta, gap_key(partition_, gap));
  std::erase_if(gaps_, [gap](const env::Range& each) { return each.first == gap.first && each.last == gap.last; });
}

env::Range Damage::aside_range() const { return meta_list(partition_, "aside"); }

}  // namespace rift::ap
