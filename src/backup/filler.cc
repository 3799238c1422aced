#include "backup/filler.h"

#include <charconv>

#include "backup/live_records.h"
#include "base/wall.h"

namespace rift::backup {
namespace {

constexpr std::size_t batch_keys_max = 1024;
constexpr std::size_t batch_bytes_max = 2 * limits::mebi;
constexpr std::size_t added_bytes_max = 128 * limits::kibi;  // of the elements in one write
constexpr Duration write_deadline = std::chrono::seconds(30);

std::vector<caller::Operation> adds_of(caller::Operation add, std::span<const Bytes> elements) {
  add.verb = Verb::add;
  std::vector<caller::Operation> adds;
  std::size_t bytes = 0;
  for (const Bytes& element : elements) {
    bytes += element.size();
    if (adds.empty() || bytes > added_bytes_max || adds.back().operands->elements.size() == limits::batch_ops_max) {
      adds.push_back(add);
      bytes = element.size();
    }
    adds.back().operands.ensure().elements.push_back(element);
  }
  return adds;
}

}  // namespace

// In ap, every owner must have the write. Whichever of them stamps the next one then goes above it,
// whatever its clock says.
Result<std::vector<caller::Operation>> Filler::writes_for(const Record& record) const {
  caller::Operation write{.keyspace = keyspace_.name,
                          .verb = Verb::put,
                          .level = keyspace_.mode == Mode::ap ? Level::all : Level::majority,
                          .key = record.item.key,
                          .partition = topology::place(keyspace_, record.item.key).id,
                          .deadline = write_deadline,
                          .restores = true};
  if (record.expiry != WallTime()) {
    const auto left = record.expiry - wall_now();
    if (left <= left.zero()) return std::vector<caller::Operation>();
    write.operands.ensure().ttl = std::min<Duration>(left, limits::ttl_max);
  }
  if (!record.item.rows.empty()) write.operands.ensure().rows = record.item.rows;
  if (keyspace_.merge == topology::Merge::set) return adds_of(std::move(write), values_of(record));
  if (keyspace_.merge == topology::Merge::counter) {
    const ByteView number = values_of(record).front();
    write.verb = Verb::increment;
    if (std::from_chars(number.begin(), number.end(), write.operands.ensure().delta).ec != std::errc())
      return fail(Code::corruption, "a counter in the backup is not a number");
    return std::vector{write};
  }
  std::vector<caller::Operation> puts;
  for (const Bytes& value : values_of(record)) puts.emplace_back(write).value = value;
  return puts;
}

Result<void> Filler::add(const Record& record) {
  if (continues_key(record)) TRY(flush());
  std::vector<caller::Operation> writes = TRY(writes_for(record));
  rounds_.resize(std::max(rounds_.size(), writes.size()));
  for (std::size_t i = 0; i < writes.size(); ++i) rounds_[i].push_back(std::move(writes[i]));
  bytes_ += record.item.key.size() + record.item.rows.size();
  for (const Bytes& value : values_of(record)) bytes_ += value.size();
  return ++keys_ >= batch_keys_max || bytes_ >= batch_bytes_max ? flush() : Result<void>();
}

Result<void> Filler::flush() {
  keys_ = 0;
  bytes_ = 0;
  for (auto& round : std::exchange(rounds_, {})) TRY(nodes_.execute(std::move(round)));
  return {};
}

}  // namespace rift::backup
