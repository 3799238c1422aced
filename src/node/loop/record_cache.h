// A bounded write-through cache of state records in front of the store, mainly for the old record
// that each put reads. A miss reads the store. Used by the shard loop only.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/loop/clock_table.h"

namespace rift::node {

class RecordCache final : public env::Reader {
 public:
  // Reads through the cache without changing it, so that several threads can read at once. Nothing
  // may change the cache or the store until learn_from() has taken what the visitor has found.
  class Visitor final : public env::Reader {
   public:
    explicit Visitor(RecordCache& cache) : cache_(cache) {}
    Result<std::optional<Bytes>> get(env::Table table, ByteView key) override;
    Result<std::optional<Bytes>> reread(env::Table table, ByteView key) override;
    Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                            std::size_t bytes_max) override;
    void prefetch(env::Table table, const env::ListKeys& keys) override;

   private:
    friend class RecordCache;
    void keep(env::Table table, env::Fetched record);

    RecordCache& cache_;
    std::vector<ClockTable::Slot*> used_slots_;
    // From the store, by hash; the first ones only, if they are many.
    std::map<std::uint64_t, env::Fetched> fetched_;
    std::size_t fetched_bytes_ = 0;
    std::uint64_t misses_ = 0;
  };

  RecordCache(env::Reader& store, std::size_t bytes_max);

  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override;
  Result<std::optional<Bytes>> reread(env::Table table, ByteView key) override;
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override;
  void prefetch(env::Table table, const env::ListKeys& keys) override;
  // Must be called with every batch that the store has applied.
  void applied(const env::WriteBatch& batch);
  void learn_from(const std::vector<Visitor*>& visitors);

  std::uint64_t hits() const { return hits_; }
  std::uint64_t misses() const { return misses_; }
  void check_invariants() const;

 private:
  std::uint64_t hash_of(env::Table table, ByteView key) const;
  ClockTable& segment(std::uint64_t hash) { return segments_[(hash >> 32) & (segments_.size() - 1)]; }
  void remember(env::Table table, ByteView key, std::optional<Bytes> value);
  void note_miss(const std::optional<Bytes>& value);
  std::vector<env::Fetched> fetch_misses(env::Table table, const env::ListKeys& keys);

  env::Reader& store_;
  // A power of two. Each grows by itself, so that no round has to rehash a large table.
  std::vector<ClockTable> segments_;
  // Part of each hash. A new one hides all records of its table at once.
  std::array<std::uint64_t, env::table_count> generations_{};
  std::uint64_t prefetch_until_ = 0;  // a number of hits
  std::uint64_t hits_ = 0;
  std::uint64_t misses_ = 0;
};

}  // namespace rift::node
