#include "backup/records.h"

#include <algorithm>
#include <tuple>

#include "base/coding.h"
#include "base/hash.h"
#include "rows/page.h"

namespace rift::backup {
namespace {

// A cp node derives the expiry from its log's time, so it differs a little in each dump.
constexpr auto expiry_tolerance = std::chrono::seconds(1);

using Position = std::tuple<std::uint64_t, Bytes, std::uint64_t>;  // hash, key, first row

class Merger {
 public:
  Merger(Mode mode, std::vector<Records> streams, Choose choose)
      : mode_(mode),
        streams_(std::move(streams)),
        choose_(std::move(choose)),
        heads_(streams_.size()),
        has_ended_(streams_.size()) {}

  Result<std::optional<Record>> operator()() {
    while (true) {
      const std::optional<Position> first = TRY(fill_heads());
      if (!first) return std::nullopt;
      if (last_ && *first <= *last_) return fail(Code::corruption, "the keys are out of order");
      last_ = first;
      std::vector<std::optional<Record>> of_key(heads_.size());
      for (std::size_t i = 0; i < heads_.size(); ++i) {
        if (heads_[i] && position_of(heads_[i]->item) == *first) of_key[i].swap(heads_[i]);
      }
      if (auto chosen = TRY(choose_(of_key))) return chosen;
    }
  }

 private:
  Position position_of(const Item& item) const {
    return {mode_ == Mode::ap ? xxh3_64(item.key) >> 32U : 0, item.key, rows::first_position(item.rows)};
  }
  // Returns the position of the first head.
  Result<std::optional<Position>> fill_heads() {
    std::optional<Position> first;
    for (std::size_t i = 0; i < heads_.size(); ++i) {
      if (!heads_[i] && !has_ended_[i]) heads_[i] = TRY(streams_[i]());
      has_ended_[i] = !heads_[i];
      if (!heads_[i]) continue;
      Position position = position_of(heads_[i]->item);
      if (!first || position < *first) first = std::move(position);
    }
    return first;
  }

  Mode mode_;
  std::vector<Records> streams_;
  Choose choose_;
  std::vector<std::optional<Record>> heads_;
  std::vector<bool> has_ended_;
  std::optional<Position> last_;
};

bool is_unchanged(const Record& a, const Record& b) {
  return std::ranges::equal(values_of(a), values_of(b)) && a.item.rows == b.item.rows &&
         std::chrono::abs(a.expiry - b.expiry) < expiry_tolerance;
}

Record deletion_of(const Record& record) {
  std::string position;
  if (continues_key(record)) rows::append({.position = rows::first_position(record.item.rows)}, position);
  return {.item = {.key = record.item.key, .rows = position}};
}

}  // namespace

bool continues_key(const Record& record) { return rows::first_position(record.item.rows) > 0; }

Records merge(Mode mode, std::vector<Records> streams, Choose choose) {
  return Merger(mode, std::move(streams), std::move(choose));
}

Records overlay(Mode mode, std::vector<Records> layers) {
  return merge(mode, std::move(layers), [](std::span<std::optional<Record>> all) -> Result<std::optional<Record>> {
    auto& newest = *std::find_if(all.rbegin(), all.rend(), [](const auto& record) { return record.has_value(); });
    if (!newest->item.found) return std::nullopt;
    return std::move(newest);
  });
}

Records difference(Mode mode, Records before, Records after) {
  return merge(mode, {std::move(before), std::move(after)},
               [](std::span<std::optional<Record>> both) -> Result<std::optional<Record>> {
                 if (!both[1]) return deletion_of(*both[0]);
                 if (both[0] && is_unchanged(*both[0], *both[1])) return std::nullopt;
                 return std::move(both[1]);
               });
}

std::span<const Bytes> values_of(const Record& record) {
  if (!record.item.found) return {};
  if (record.item.collection) return record.item.collection->values;
  return {&record.item.value, 1};
}

void Digest::add(const Record& record) {
  if (!continues_key(record)) ++keys;
  if (record.expiry != WallTime()) return;
  for (const Bytes& value : values_of(record)) {
    std::string both;
    put_u64(both, xxh3_64(record.item.key));
    put_u64(both, xxh3_64(value));
    if (!record.item.rows.empty()) put_u64(both, xxh3_64(record.item.rows));
    hash += xxh3_64(both);
  }
}

}  // namespace rift::backup
