#include "redis/size_check.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift::redis {
namespace {

constexpr std::size_t first_part_rows = 4096;
constexpr std::size_t part_growth = 3;
constexpr std::size_t bulk_overhead_bytes = 6;     // "$0" and two line ends
constexpr std::size_t row_overhead_bytes = 2;      // two lengths
constexpr std::size_t scored_overhead_bytes = 22;  // two rows, each with a letter and the score
// A splice that erases a row takes this much, except at the first positions.
constexpr std::size_t removal_bytes = 5;
constexpr std::size_t short_positions = 1U << 14U;

std::string write_excess() {
  return fmt::format("one atomic write holds at most {} bytes; use smaller batches", limits::bulk_bytes_max);
}

Result<void> stop_job(const Call& call, const std::string& why) {
  call.effects.excess = why;
  return error(why);
}

bool may_write_later(const Call& call, const Bytes& key) {
  return call.is_in_script || std::ranges::any_of(call.later, [&](const Invocation& next) {
           if ((next.flags & Command::writes) == 0) return false;
           return (next.flags & Command::is_script) != 0 || std::ranges::find(next.keys, key) != next.keys.end();
         });
}

}  // namespace

std::string reply_excess() {
  return fmt::format("its reply exceeds {} bytes; request less data at a time", reply_bytes_max);
}

// A script may read more than it returns.
SizeCheck SizeCheck::of_reply(const Call& call) {
  SizeCheck size(call);
  size.bytes_max_ = call.is_in_script ? SIZE_MAX : reply_bytes_max;
  size.overhead_bytes_ = bulk_overhead_bytes;
  return size;
}

SizeCheck SizeCheck::of_stored(const Call& call, const Bytes& key, Type type) {
  SizeCheck size(call);
  size.bytes_max_ = limits::bulk_bytes_max;
  size.overhead_bytes_ = type == Type::zset ? scored_overhead_bytes : row_overhead_bytes;
  size.copies_ = type == Type::zset ? 2 : 1;
  size.stored_key_ = &key;
  return size;
}

Result<void> SizeCheck::check(std::size_t bytes) {
  if (bytes <= bytes_max_) return {};
  if (stored_key_ == nullptr) return stop_job(call_, reply_excess());
  if (!may_write_later(call_, *stored_key_)) return stop_job(call_, write_excess());
  bytes_max_ = SIZE_MAX;
  return {};
}

Result<void> SizeCheck::expect(std::size_t elements) { return check(bytes_ + elements * overhead_bytes_); }

Result<void> SizeCheck::add(std::size_t element_bytes) {
  bytes_ += overhead_bytes_ + copies_ * element_bytes;
  return check(bytes_);
}

Result<std::vector<Row>> SizeCheck::read(const Elements& elements, Span span,
                                         const std::function<std::size_t(const Row&)>& element_bytes) {
  // In a script, each further part would cost another run.
  if (call_.is_in_script || span.size() <= first_part_rows) return elements.read(span);
  std::vector<Row> all;
  for (PartReader parts(call_, elements, span); all.size() < span.size();) {
    TRY(expect(span.size() - all.size()));
    std::vector<Row> part = parts.next();
    if (part.empty()) return part;
    for (Row& row : part) TRY(add(element_bytes(all.emplace_back(std::move(row)))));
  }
  return all;
}

Result<void> SizeCheck::expect_removals(const Elements& elements, std::size_t count) const {
  if (elements.is_packed() || count <= short_positions + limits::bulk_bytes_max / removal_bytes) return {};
  return stop_job(call_, write_excess());
}

std::vector<Row> PartReader::next() {
  if (left_.size() == 0 || (done_ > 0 && call_.draft.snapshot().misses() > 0)) return {};
  const std::size_t count = std::min(left_.size(), std::max(first_part_rows, part_growth * done_));
  done_ += count;
  left_.begin += count;
  return elements_.read({left_.begin - count, left_.begin});
}

}  // namespace rift::redis
