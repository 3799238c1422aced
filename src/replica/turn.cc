#include "replica/turn.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "base/assert.h"
#include "base/hash.h"

namespace rift {
namespace {

constexpr std::size_t index_min = 64;

std::uint64_t slot_hash(env::Table table, ByteView key) { return xxh3_64(key) ^ static_cast<std::uint64_t>(table); }

template <class T>
void move_to_end(std::vector<T>& from, std::vector<T>& to) {
  to.insert(to.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
}

}  // namespace

void TurnOutput::append(TurnOutput later) {
  batch.append(std::move(later.batch));
  move_to_end(later.send_now, send_now);
  move_to_end(later.send_when_durable, send_when_durable);
  move_to_end(later.reply_now, reply_now);
  move_to_end(later.reply_when_stored, reply_when_stored);
  move_to_end(later.reply_when_durable, reply_when_durable);
  move_to_end(later.wakes, wakes);
  move_to_end(later.failures, failures);
  move_to_end(later.notes, notes);
  gate.proposed += later.gate.proposed;
  gate.committed = std::max(gate.committed, later.gate.committed);
  move_to_end(later.gate.waiters, gate.waiters);
}

void TurnOutput::clear_immediate() {
  send_now.clear();
  reply_now.clear();
  wakes.clear();
  failures.clear();
  notes.clear();
  gate = {};
}

void TurnOutput::clear_effects() {
  clear_immediate();
  send_when_durable.clear();
  reply_when_stored.clear();
  reply_when_durable.clear();
}

Turn::Turn(Inputs inputs, TurnOutput& output)
    : inputs_(inputs), output_(output), marks_{.batch = output.batch.mark()} {}

void Turn::begin(PartitionId partition) {
  partition_ = partition;
  failed_ = false;
  marks_ = Marks{.batch = output_.batch.mark(),
                 .send_now = output_.send_now.size(),
                 .send_when_durable = output_.send_when_durable.size(),
                 .reply_now = output_.reply_now.size(),
                 .reply_when_stored = output_.reply_when_stored.size(),
                 .reply_when_durable = output_.reply_when_durable.size()};
}

void Turn::abandon() {
  output_.batch.truncate(marks_.batch);
  output_.send_now.resize(marks_.send_now);
  output_.send_when_durable.resize(marks_.send_when_durable);
  output_.reply_when_stored.resize(marks_.reply_when_stored);
  output_.reply_when_durable.resize(marks_.reply_when_durable);
  index_.clear();
  erased_ranges_.clear();
  indexed_ = 0;
}

bool Turn::end() {
  if (!failed_) return true;
  abandon();
  output_.reply_now.resize(marks_.reply_now);  // the node answers the requests of a stopped replica
  return false;
}

void Turn::wake_at(Time at) { output_.wakes.emplace_back(partition_, at); }

Result<void> Turn::serially(SerialWork work) {
  if (inputs_.postponed == nullptr) return work(*this);
  inputs_.postponed->emplace_back(partition_, std::move(work));
  return {};
}

void Turn::send(NodeId to, env::Lane lane, Bytes message) {
  output_.send_now.push_back(Outgoing{.partition = partition_, .to = to, .lane = lane, .message = std::move(message)});
}

void Turn::send_soon(NodeId to, env::Lane lane, Bytes message) {
  send(to, lane, std::move(message));
  output_.send_now.back().may_wait = true;
}

void Turn::send_when_durable(NodeId to, env::Lane lane, Bytes message) {
  output_.send_when_durable.push_back(
      Outgoing{.partition = partition_, .to = to, .lane = lane, .message = std::move(message)});
}

void Turn::when_durable(const Mark& mark) {
  output_.send_when_durable.push_back(Outgoing{.partition = partition_, .to = NodeId(), .message = {}, .mark = mark});
}

void Turn::reply(Response response, bool last) {
  output_.reply_now.push_back(Reply{.response = std::move(response), .last = last});
}

void Turn::reply_when_stored(Response response, bool last) {
  output_.reply_when_stored.push_back(Reply{.response = std::move(response), .last = last});
}

void Turn::reply_when_durable(Response response, bool last) {
  output_.reply_when_durable.push_back(Reply{.response = std::move(response), .last = last});
}

void Turn::fail(std::string reason) {
  failed_ = true;
  output_.failures.emplace_back(partition_, std::move(reason));
}

std::shared_ptr<env::Snapshot> Turn::pin() {
  TransferSlots* places = inputs_.places;
  if (places == nullptr || places->store == nullptr) return nullptr;
  const Lock lock(places->mutex);
  if (!places->view.expired()) return nullptr;
  std::shared_ptr<env::Snapshot> snapshot = places->store->pin();
  places->view = snapshot;
  return snapshot;
}

std::uint64_t Turn::about_bytes(env::Table table, const env::Range& range) {
  const TransferSlots* places = inputs_.places;
  return places == nullptr || places->store == nullptr ? 0 : places->store->pin()->about_bytes(table, range);
}

std::shared_ptr<const void> Turn::take_receive_slot() {
  TransferSlots* places = inputs_.places;
  if (places == nullptr) return nullptr;
  const Lock lock(places->mutex);
  if (!places->incoming.expired()) return nullptr;
  std::shared_ptr<const void> slot = std::make_shared<char>();
  places->incoming = slot;
  return slot;
}

void Turn::add_to_index(std::size_t operation) {
  const auto entry = output_.batch.at(operation);
  std::size_t slot = slot_hash(entry.table, entry.key) & (index_.size() - 1);
  while (index_[slot] != 0) {
    const auto held = output_.batch.at(index_[slot] - 1);
    // The newer operation takes the slot.
    if (held.table == entry.table && held.key == entry.key) break;
    slot = (slot + 1) & (index_.size() - 1);
  }
  index_[slot] = static_cast<std::uint32_t>(operation + 1);
}

void Turn::index_batch() {
  const std::size_t size = output_.batch.size();
  if (indexed_ == size) return;
  if (index_.size() < size * 2) {
    index_.assign(std::max(index_min, std::size_t{1} << (64 - static_cast<unsigned>(__builtin_clzll(size * 4)))), 0);
    indexed_ = 0;
    erased_ranges_.clear();
  }
  for (; indexed_ < size; ++indexed_) {
    if (output_.batch.at(indexed_).kind == env::WriteBatch::Kind::erase_range) {
      erased_ranges_.push_back(indexed_);
    } else {
      add_to_index(indexed_);
    }
  }
}

std::optional<std::size_t> Turn::find_in_batch(env::Table table, ByteView key) {
  index_batch();
  if (index_.empty()) return std::nullopt;
  std::size_t slot = slot_hash(table, key) & (index_.size() - 1);
  for (; index_[slot] != 0; slot = (slot + 1) & (index_.size() - 1)) {
    const auto held = output_.batch.at(index_[slot] - 1);
    if (held.table == table && held.key == key) return index_[slot] - 1;
  }
  return std::nullopt;
}

bool Turn::covered_by_erased_range(env::Table table, ByteView key, std::size_t after) const {
  return std::any_of(erased_ranges_.begin(), erased_ranges_.end(), [&](std::size_t operation) {
    const auto range = output_.batch.at(operation);
    return operation >= after && range.table == table && range.key <= key && key < range.value;
  });
}

std::optional<ByteView> Turn::end_of_erasure(env::Table table, ByteView key) const {
  std::optional<ByteView> end;
  for (const std::size_t operation : erased_ranges_) {
    const auto range = output_.batch.at(operation);
    if (range.table == table && range.key <= key && key < range.value && (!end || *end < range.value))
      end = range.value;
  }
  return end;
}

Result<std::optional<Bytes>> Turn::get(env::Table table, ByteView key) {
  const auto operation = find_in_batch(table, key);
  if (covered_by_erased_range(table, key, operation ? *operation + 1 : 0)) return std::optional<Bytes>();
  if (!operation) return inputs_.reader.get(table, key);
  if (output_.batch.at(*operation).kind == env::WriteBatch::Kind::erase) return std::optional<Bytes>();
  return std::optional<Bytes>(output_.batch.value_at(*operation));
}

Result<std::optional<Bytes>> Turn::reread(env::Table table, ByteView key) {
  const bool is_unstored = find_in_batch(table, key) || covered_by_erased_range(table, key, 0);
  return is_unstored ? get(table, key) : inputs_.reader.reread(table, key);
}

// Merges the batch's own keys into the store's. Reads the whole batch, which is cheap for a few
// scans per request, but not for one scan per key.
Result<std::vector<env::KeyValue>> Turn::scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                              std::size_t bytes_max) {
  std::set<std::string> own_keys;
  std::size_t erased_ranges = 0;
  const auto in_range = [&](ByteView key) { return key >= range.first && (range.last.empty() || key < range.last); };
  for (std::size_t i = 0; i < output_.batch.size(); ++i) {
    const auto entry = output_.batch.at(i);
    if (entry.table != table) continue;
    if (entry.kind == env::WriteBatch::Kind::erase_range) ++erased_ranges;
    if (entry.kind != env::WriteBatch::Kind::erase_range && in_range(entry.key)) own_keys.emplace(entry.key);
  }
  if (own_keys.empty() && erased_ranges == 0) return inputs_.reader.scan(table, range, keys_max, bytes_max);

  index_batch();  // for end_of_erasure()
  std::vector<env::KeyValue> merged;
  std::size_t bytes = 0;
  std::string from = range.first;
  auto next_own = own_keys.begin();
  const auto add = [&](const std::string& key, Bytes value) {
    bytes += key.size() + value.size();
    merged.push_back(env::KeyValue{.key = key, .value = std::move(value)});
    return merged.size() < keys_max && bytes <= bytes_max;
  };
  while (true) {
    const auto page = TRY(inputs_.reader.scan(table, env::Range{from, range.last}, keys_max, bytes_max));
    std::optional<std::string> after;
    for (const auto& pair : page) {
      for (; next_own != own_keys.end() && *next_own < pair.key; ++next_own) {
        auto own = TRY(get(table, *next_own));
        if (own && !add(*next_own, *own)) return merged;
      }
      std::optional<Bytes> current = pair.value;
      if (next_own != own_keys.end() && *next_own == pair.key) {
        current = TRY(get(table, pair.key));
        ++next_own;
      } else if (const auto end = end_of_erasure(table, pair.key)) {
        after = std::string(*end);  // skips the whole erased range in one step
        break;
      }
      if (current && !add(pair.key, *current)) return merged;
    }
    if (page.empty()) break;  // only at the end of the range
    from = after ? *after : page.back().key + std::string(1, '\0');
    if (!range.last.empty() && from >= range.last) break;
  }
  for (; next_own != own_keys.end(); ++next_own) {
    auto own = TRY(get(table, *next_own));
    if (own && !add(*next_own, *own)) return merged;
  }
  return merged;
}

}  // namespace rift
