#include "ap/repair/sums.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/assert.h"
#include "base/hash.h"
#include "base/limits.h"
#include "wire/keys.h"

namespace rift::ap {
namespace {

// Present while the leaves on disk are right. remove_ap_replica() in node/map/replica_factory.cc
// deletes this record by name.
constexpr std::string_view mark_name = "sums";

causal::Hlc due_of(const causal::Envelope& envelope) {
  if (envelope.kind == causal::Kind::value && envelope.expiry == WallTime()) return {};
  return std::max(envelope.stamp.hlc, causal::Hlc::from_wall(envelope.expiry));
}

causal::Hlc earlier_due(causal::Hlc a, causal::Hlc b) {
  return a == causal::Hlc() || b == causal::Hlc() ? std::max(a, b) : std::min(a, b);
}

// Leaves `due` as it is when a record goes: the next recount corrects it.
void apply(Sums::Leaf& leaf, std::uint64_t key_hash, const causal::Envelope* before, const causal::Envelope* after) {
  if (before != nullptr) {
    leaf.sum -= fingerprint_of(key_hash, *before);
    leaf.keys -= 1;
    leaf.tombstones -= before->kind == causal::Kind::tombstone ? 1U : 0U;
  }
  if (after != nullptr) {
    leaf.sum += fingerprint_of(key_hash, *after);
    leaf.keys += 1;
    leaf.tombstones += after->kind == causal::Kind::tombstone ? 1U : 0U;
    leaf.due = earlier_due(leaf.due, due_of(*after));
  }
  if (leaf.keys == 0) leaf.due = {};
}

}  // namespace

std::uint64_t fingerprint_of(std::uint64_t key_hash, const causal::Envelope& envelope) {
  const causal::Dot& dot = envelope.stamp.dot;
  const std::array<std::uint64_t, 6> numbers = {
      key_hash, envelope.stamp.hlc.bits(), dot.node.value(), dot.incarnation, dot.sequence, digest_of(envelope)};
  std::array<char, sizeof(numbers)> bytes{};  // in the same order on every processor
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(numbers[i / 8] >> (i % 8 * 8));
  return xxh3_64(ByteView(bytes.data(), bytes.size()));
}

std::uint64_t digest_of(const causal::Envelope& envelope) {
  return envelope.is_state ? xxh3_64(envelope.payload) | 1 : 0;
}

bool is_dead_at(const causal::Envelope& envelope, causal::Hlc horizon) {
  const causal::Hlc due = due_of(envelope);
  return due != causal::Hlc() && due <= horizon;
}

causal::Hlc freeable_at(const causal::Envelope& envelope) {
  constexpr std::size_t freed_bytes_min = 256;
  const bool is_large = envelope.kind == causal::Kind::value && envelope.payload.size() >= freed_bytes_min;
  return is_large ? due_of(envelope) : causal::Hlc();
}

void Sums::note_freeable(std::size_t index, causal::Hlc at) {
  if (at == causal::Hlc()) return;
  freeable_.resize(leaf_count);
  freeable_[index] = earlier_due(freeable_[index], at);
  first_freeable_ = earlier_due(first_freeable_, at);
}

Result<void> Sums::open(Turn& turn) {
  if (TRY(turn.get(env::Table::meta, wire::partition_meta_key(partition_, mark_name)))) {
    counted_ = leaf_count;
    if (!TRY(read_leaves(turn))) reset(turn, 0);
    return {};
  }
  const bool is_empty = TRY(turn.scan(env::Table::state_ap, wire::state_range(partition_, generation_), 1, 1)).empty();
  if (!is_empty) {
    reset(turn, 0);
    return {};
  }
  counted_ = leaf_count;
  put_mark(turn);
  return {};
}

// Returns false if a leaf is damaged.
Result<bool> Sums::read_leaves(Turn& turn) {
  const env::Range range = wire::ap_merkle_range(partition_, generation_);
  for (const auto& [key, value] : TRY(turn.scan(env::Table::state_ap, range, leaf_count, limits::mebi))) {
    const auto index = wire::parse_ap_merkle_key(key);
    const auto leaf = wire::decode_leaf(value);
    if (!index || *index >= leaf_count || !leaf) return false;
    set_leaf(*index, *leaf);
    if (leaf->keys > leaf->tombstones) note_freeable(*index, leaf->due);
  }
  return true;
}

void Sums::put_mark(Turn& turn) {
  const std::string key = wire::partition_meta_key(partition_, mark_name);
  is_known() ? turn.put(env::Table::meta, key, wire::encode_u64(1)) : turn.erase(env::Table::meta, key);
}

void Sums::reset(Turn& turn, std::size_t counted) {
  const env::Range range = wire::ap_merkle_range(partition_, generation_);
  turn.erase_range(env::Table::state_ap, range.first, range.last);
  leaves_ = {};
  root_ = {};
  recount_.reset();
  counted_ = counted;
  put_mark(turn);
}

void Sums::clear(Turn& turn) { reset(turn, leaf_count); }

void Sums::lose(Turn& turn, ByteView disk_key) {
  const bool is_passed = recount_ && disk_key < recount_->cursor;
  if (is_known() || is_passed || disk_key < begin_of(counted_)) reset(turn, 0);
}

void Sums::set_leaf(std::size_t index, const Leaf& leaf) {
  leaves_.resize(leaf_count);
  const Leaf old = std::exchange(leaves_[index], leaf);
  root_.sum += leaf.sum - old.sum;
  root_.keys += leaf.keys - old.keys;
  root_.tombstones += leaf.tombstones - old.tombstones;
  root_.due = earlier_due(root_.due, leaf.due);
}

void Sums::put_leaf(Turn& turn, std::size_t index, const Leaf& leaf) {
  set_leaf(index, leaf);
  const std::string key = wire::ap_merkle_key(partition_, generation_, static_cast<std::uint32_t>(index));
  leaf == Leaf() ? turn.erase(env::Table::state_ap, key) : turn.put(env::Table::state_ap, key, wire::encode(leaf));
}

void Sums::change(Turn& turn, ByteView key, const causal::Envelope* before, const causal::Envelope* after) {
  const std::uint64_t hash = xxh3_64(key);
  const std::size_t index = leaf_of(hash);
  if (after != nullptr) note_freeable(index, freeable_at(*after));
  const bool is_in_recount = recount_ && index >= recount_->first && index < recount_->end();
  if (is_in_recount && wire::ap_data_key(partition_, generation_, key) < recount_->cursor)
    apply(recount_->leaves[index - recount_->first], hash, before, after);
  if (index >= counted_) return;
  Leaf changed = leaf(index);
  apply(changed, hash, before, after);
  put_leaf(turn, index, changed);
}

std::uint64_t Sums::branch(std::size_t index) const {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < fan_out; ++i) sum += leaf(index * fan_out + i).sum;
  return sum;
}

std::string Sums::begin_of(std::size_t leaf) const {
  if (leaf >= leaf_count) return wire::ap_data_range(partition_, generation_).last;
  return wire::ap_hash_key(partition_, generation_, static_cast<std::uint32_t>(leaf << 22));
}

void Sums::begin_recount(std::size_t first, std::size_t end) {
  ASSERT(first < end);
  ASSERT(first <= counted_);
  for (std::size_t index = first; index < std::min(end, freeable_.size()); ++index) freeable_[index] = {};
  recount_ = Recount{.first = first, .leaves = std::vector<Leaf>(end - first), .cursor = begin_of(first)};
}

void Sums::recount(ByteView key, const causal::Envelope& envelope) {
  const std::uint64_t hash = xxh3_64(key);
  note_freeable(leaf_of(hash), freeable_at(envelope));
  apply(recount_->leaves.at(leaf_of(hash) - recount_->first), hash, nullptr, &envelope);
}

bool Sums::end_recount(Turn& turn) {
  const Recount done = *std::exchange(recount_, std::nullopt);
  bool is_sound = true;
  for (std::size_t index = done.first; index < done.end(); ++index) {
    const Leaf& found = done.leaves[index - done.first];
    is_sound = is_sound && (index >= counted_ || found.sum == leaf(index).sum);
    if (found != leaf(index)) put_leaf(turn, index, found);
  }
  root_.due = {};
  for (const Leaf& each : leaves_) root_.due = earlier_due(root_.due, each.due);
  first_freeable_ = {};
  for (const causal::Hlc each : freeable_) first_freeable_ = earlier_due(first_freeable_, each);
  if (done.end() <= counted_) return is_sound;
  counted_ = done.end();
  if (is_known()) put_mark(turn);
  return is_sound;
}

}  // namespace rift::ap
