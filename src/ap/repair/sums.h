// Sums over the records of one partition, by which two owners find the ranges of keys in which they
// differ. The hashes of the keys fall into 1,024 leaves, 32 of which make a branch. A leaf adds up
// the fingerprints of its records: unlike with XOR, equal ones do not cancel out. Each change
// writes its leaf into the batch of the record, so no crash can separate them. Part of Records.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "causal/version.h"
#include "replica/turn.h"
#include "wire/records.h"

namespace rift::ap {

// Names a version of a key. Expiry does not change it.
std::uint64_t fingerprint_of(std::uint64_t key_hash, const causal::Envelope& envelope);
// Tells merged states with equal stamps apart. 0 under last-writer-wins, where the stamp does.
std::uint64_t digest_of(const causal::Envelope& envelope);
// Whether the record is a tombstone, or an expired value, that may go once the horizon is here.
bool is_dead_at(const causal::Envelope& envelope, causal::Hlc horizon);
// When a tombstone may replace this value, to free its space before the purge. 0: never, or the
// value is too small to be worth a second write.
causal::Hlc freeable_at(const causal::Envelope& envelope);

class Sums {
 public:
  using Leaf = wire::LeafRecord;
  static constexpr std::size_t fan_out = 32;
  static constexpr std::size_t leaf_count = fan_out * fan_out;
  static std::size_t leaf_of(std::uint64_t key_hash) { return key_hash >> 54; }

  Sums(PartitionId partition, Generation generation) : partition_(partition), generation_(generation) {}
  Result<void> open(Turn& turn);

  // `before` and `after` are null where the key has no record.
  void change(Turn& turn, ByteView key, const causal::Envelope* before, const causal::Envelope* after);
  void clear(Turn& turn);  // all records were erased
  // It is no longer known what this record adds to its leaf.
  void lose(Turn& turn, ByteView disk_key);

  // False until all leaves are counted: after the upgrade from a release without sums, and after a
  // loss. The functions below speak of the counted leaves only.
  bool is_known() const { return counted_ == leaf_count; }
  std::size_t counted() const { return counted_; }  // the leaves before this one
  Leaf leaf(std::size_t index) const { return leaves_.empty() ? Leaf() : leaves_[index]; }
  std::uint64_t branch(std::size_t index) const;
  const Leaf& root() const { return root_; }
  // No value of the leaf, or of any leaf, is freeable earlier. 0: none ever. In memory only.
  causal::Hlc freeable(std::size_t index) const { return freeable_.empty() ? causal::Hlc() : freeable_[index]; }
  causal::Hlc first_freeable() const { return first_freeable_; }
  // The first store key of a leaf. `leaf_count`: the end of the data.
  std::string begin_of(std::size_t leaf) const;

  // A recount adds up some leaves from their records, over several Turns. Changes of the keys that
  // it has passed count too. lose() and clear() end it.
  void begin_recount(std::size_t first, std::size_t end);
  bool is_recounting() const { return recount_.has_value(); }
  env::Range left_to_recount() const { return {.first = recount_->cursor, .last = begin_of(recount_->end())}; }
  void recount(ByteView key, const causal::Envelope& envelope);
  void recounted_to(std::string cursor) { recount_->cursor = std::move(cursor); }
  // Replaces the leaves. Returns false if one that was counted before has another sum now: records
  // have changed or vanished behind the replica's back.
  bool end_recount(Turn& turn);

 private:
  struct Recount {
    std::size_t first = 0;
    std::vector<Leaf> leaves;
    std::string cursor;
    std::size_t end() const { return first + leaves.size(); }
  };
  Result<bool> read_leaves(Turn& turn);
  void set_leaf(std::size_t index, const Leaf& leaf);
  void put_leaf(Turn& turn, std::size_t index, const Leaf& leaf);
  void note_freeable(std::size_t index, causal::Hlc at);
  void reset(Turn& turn, std::size_t counted);
  void put_mark(Turn& turn);

  PartitionId partition_;
  Generation generation_;
  std::vector<Leaf> leaves_;  // empty while all are zero
  Leaf root_;
  std::vector<causal::Hlc> freeable_;  // empty while all are zero
  causal::Hlc first_freeable_;
  std::size_t counted_ = 0;
  std::optional<Recount> recount_;
};

}  // namespace rift::ap
