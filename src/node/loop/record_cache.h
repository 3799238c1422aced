// A bounded write-through cache of state records in front of the store, mainly for the old record
// that each put reads. A miss reads the store. When the cache is full, a hand goes round and evicts
// the records that were not used since it last came by (the CLOCK algorithm). Used by the shard
// loop only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "env/storage.h"

namespace rift::node {

class RecordCache final : public env::Reader {
 public:
  // Reads through the cache without changing it, so that several threads can read at once. Nothing
  // may change the cache or the store until learn_from() has taken what the visitor has found.
  class Visitor final : public env::Reader {
   public:
    explicit Visitor(const RecordCache& cache) : cache_(cache) {}
    Result<std::optional<Bytes>> get(env::Table table, ByteView key) override;
    Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                            std::size_t bytes_max) override;

   private:
    friend class RecordCache;
    struct Fetched {
      env::Table table{};
      std::string key;
      std::optional<Bytes> value;
    };

    const RecordCache& cache_;
    std::vector<std::size_t> used_slots_;
    std::vector<Fetched> fetched_;  // from the store; the first ones only, if they are many
    std::size_t fetched_bytes_ = 0;
    std::uint64_t misses_ = 0;
  };

  RecordCache(env::Reader& store, std::size_t bytes_max) : store_(store), bytes_max_(bytes_max) {}

  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override;
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override;
  // Must be called with every batch that the store has applied.
  void applied(const env::WriteBatch& batch);
  void learn_from(Visitor& visitor);

  std::uint64_t hits() const { return hits_; }
  std::uint64_t misses() const { return misses_; }
  void check_invariants() const;

 private:
  // Open addressing with linear probing. std::unordered_map follows two more pointers for each
  // look-up, and most of them miss the processor's cache.
  struct Slot {
    std::uint64_t hash = 0;  // of table and key; 0: the slot is free
    std::string key{};
    std::optional<Bytes> value{};  // nothing: the store has no such key
    env::Table table{};
    bool is_used = false;

    std::size_t cost() const;
  };

  // The slot of this record, or the free one where it belongs.
  std::size_t position(std::uint64_t hash, env::Table table, ByteView key) const;
  Slot& find(std::uint64_t hash, env::Table table, ByteView key) { return slots_[position(hash, table, key)]; }
  void remember(env::Table table, ByteView key, std::optional<Bytes> value);
  void forget(Slot& slot);
  void evict_one();
  void grow();

  env::Reader& store_;
  std::size_t bytes_max_;
  std::vector<Slot> slots_ = std::vector<Slot>(2);  // a power of two, at most half of them taken
  std::size_t records_ = 0;
  std::size_t bytes_ = 0;  // of the records; the slots count towards bytes_max_ too
  std::size_t hand_ = 0;
  std::uint64_t hits_ = 0;
  std::uint64_t misses_ = 0;
};

}  // namespace rift::node
