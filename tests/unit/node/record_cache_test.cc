#include "node/loop/record_cache.h"

#include <gtest/gtest.h>

#include "base/rng.h"
#include "tests/kit/map_store.h"
#include "wire/keys.h"

namespace rift::node {
namespace {

using env::Table;

struct CacheFixture {
  explicit CacheFixture(std::size_t bytes = 1 << 20) : cache(store, bytes) {}
  void apply(const env::WriteBatch& batch) {
    MUST(store.apply(batch));
    cache.applied(batch);
  }
  void put(const std::string& key, const std::string& value, Table table = Table::state_cp) {
    env::WriteBatch batch;
    batch.put(table, key, Bytes(value));
    apply(batch);
  }
  std::optional<std::string> get(const std::string& key, Table table = Table::state_cp) {
    const auto value = MUST(cache.get(table, key));
    return value ? std::optional(value->to_string()) : std::nullopt;
  }
  kit::MapStore store;
  RecordCache cache;
};

TEST(RecordCache, AnswersWhatWasWrittenWithoutTheStore) {
  CacheFixture f;
  f.put("k", "1");
  EXPECT_EQ(f.get("k"), "1");
  f.put("k", "2");
  EXPECT_EQ(f.get("k"), "2");
  EXPECT_EQ(f.cache.misses(), 0u);
}

TEST(RecordCache, RemembersAbsenceAndErasure) {
  CacheFixture f;
  EXPECT_EQ(f.get("k"), std::nullopt);
  EXPECT_EQ(f.get("k"), std::nullopt);
  EXPECT_EQ(f.cache.misses(), 1u);
  f.put("k", "1");
  env::WriteBatch batch;
  batch.erase(Table::state_cp, "k");
  f.apply(batch);
  EXPECT_EQ(f.get("k"), std::nullopt);
  EXPECT_EQ(f.cache.misses(), 1u);
}

// Groups with short-lived keys erase ranges of the expiry index again and again. That must not
// remove other records from the cache.
TEST(RecordCache, ForgetsNoRecordWithTheIndexOfExpiries) {
  CacheFixture f;
  const PartitionId group(1);
  const std::string record = wire::cp_data_key(group, Generation(1), "k");
  const env::Range index = wire::cp_expiry_range(group, Generation(1));
  f.put(record, "1");
  f.put(wire::cp_expiry_key(group, Generation(1), Duration(1), "k"), "");
  const auto erase = [&](const std::string& first, const std::string& last) {
    env::WriteBatch batch;
    batch.erase_range(Table::state_cp, first, last);
    f.apply(batch);
  };
  erase(index.first, wire::cp_expiry_key(group, Generation(1), Duration(2), "k"));
  erase(index.first, index.last);
  EXPECT_EQ(f.get(record), "1");
  EXPECT_EQ(f.cache.misses(), 0u);
  erase(index.first, wire::cp_data_range(PartitionId(2), Generation(1)).last);
  EXPECT_EQ(f.get(record), "1");
  EXPECT_EQ(f.cache.misses(), 1u) << "that range goes on behind the index";
}

// Every log entry writes a history record. If the cache kept those, they would displace the records
// that later puts read.
TEST(RecordCache, KeepsNoHistory) {
  CacheFixture f;
  const std::string history = wire::cp_history_key(PartitionId(1), Generation(1), Revision(7));
  EXPECT_EQ(f.get(history), std::nullopt);
  f.put(history, "events");
  EXPECT_EQ(f.get(history), "events");
  EXPECT_EQ(f.cache.hits() + f.cache.misses(), 0u);
}

TEST(RecordCache, ForgetsWhatARangeErased) {
  CacheFixture f;
  f.put("a", "1");
  f.put("b", "1");
  env::WriteBatch batch;
  batch.erase_range(Table::state_cp, "a", "b");
  batch.put(Table::state_cp, "a2", "2");
  f.apply(batch);
  EXPECT_EQ(f.get("a"), std::nullopt);
  EXPECT_EQ(f.get("a2"), "2");
  EXPECT_EQ(f.get("b"), "1");
}

TEST(RecordCache, KeepsTablesApartAndOnlyStateRecords) {
  CacheFixture f;
  f.put("k", "cp");
  f.put("k", "ap", Table::state_ap);
  f.put("k", "meta", Table::meta);
  EXPECT_EQ(f.get("k"), "cp");
  EXPECT_EQ(f.get("k", Table::state_ap), "ap");
  EXPECT_EQ(f.get("k", Table::meta), "meta");
  EXPECT_EQ(f.cache.hits(), 2u);
}

TEST(RecordCache, IsBoundedAndNeverWrong) {
  CacheFixture f(64 * 1024);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 2000; ++i) f.put("k" + std::to_string(i), std::to_string(round * i));
  }
  for (int i = 0; i < 2000; ++i) EXPECT_EQ(f.get("k" + std::to_string(i)), std::to_string(2 * i));
  EXPECT_GT(f.cache.misses(), 1000u);
}

// Evictions and large values leave gaps in the table, which must hide no record that has changed.
TEST(RecordCache, AgreesWithTheStoreUnderRandomChanges) {
  for (const std::size_t bytes : {0U, 1000U, 20'000U}) {
    CacheFixture f(bytes);
    Rng rng(bytes);
    for (int step = 0; step < 20'000; ++step) {
      const std::string key = std::to_string(rng.below(100));
      const Table table = rng.chance(0.5) ? Table::state_cp : Table::state_ap;
      if (rng.chance(0.5)) f.put(key, rng.chance(0.02) ? std::string(70'000, 'x') : std::to_string(step), table);
      ASSERT_EQ(MUST(f.cache.get(table, key)), MUST(f.store.get(table, key))) << step;
    }
  }
}

// A record in constant use must survive any number of others.
TEST(RecordCache, KeepsWhatIsUsed) {
  CacheFixture f(64 * 1024);
  f.put("hot", "h");
  for (int i = 0; i < 5000; ++i) {
    f.put("cold" + std::to_string(i), "c");
    ASSERT_EQ(f.get("hot"), "h");
  }
  EXPECT_EQ(f.cache.misses(), 0u);
}

// Overwriting one key many times must take its space only once.
TEST(RecordCache, OverwritingDoesNotPushOthersOut) {
  CacheFixture f(64 * 1024);
  f.put("other", "o");
  for (int i = 0; i < 5000; ++i) f.put("hot", std::string(100, 'x'));
  EXPECT_EQ(f.get("other"), "o");
  EXPECT_EQ(f.cache.misses(), 0u);
}

TEST(RecordCache, DoesNotKeepAWholeEntryAliveForASlice) {
  CacheFixture f;
  const Bytes entry(std::string(100'000, 'e'));
  env::WriteBatch batch;
  batch.put(Table::state_cp, "k", entry.slice(10, 20));
  f.apply(batch);
  const auto value = MUST(f.cache.get(Table::state_cp, "k"));
  EXPECT_EQ(value->size(), 20u);
  EXPECT_TRUE(value->is_whole());
}

TEST(RecordCache, LeavesLargeRecordsToTheStore) {
  CacheFixture f;
  f.put("k", "small");
  f.put("k", std::string(100'000, 'x'));
  EXPECT_EQ(f.get("k")->size(), 100'000u);
  EXPECT_EQ(f.cache.misses(), 1u);
}

TEST(RecordCache, AfterAMissItFetchesAnnouncedKeysTogether) {
  CacheFixture f(16 << 20);
  env::WriteBatch unseen;
  unseen.put(Table::state_cp, "a", "1");
  MUST(f.store.apply(unseen));
  const auto keys = [] { return std::vector<std::string>{"a", "b", "c"}; };
  f.cache.prefetch(Table::state_cp, keys);
  EXPECT_EQ(f.cache.misses(), 0U);
  EXPECT_EQ(f.get("c"), std::nullopt);
  f.cache.prefetch(Table::state_cp, keys);
  EXPECT_EQ(f.get("a"), "1");
  EXPECT_EQ(f.get("b"), std::nullopt);
  EXPECT_EQ(f.cache.misses(), 3U);
  EXPECT_EQ(f.cache.hits(), 2U);
}

}  // namespace
}  // namespace rift::node
