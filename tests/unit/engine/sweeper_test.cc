// The space of deleted data comes back without new writes, and the other data stays.
#include "engine/garbage.h"
#include "tests/contract/small_store.h"
#include "tests/unit/engine/model.h"

namespace rift::engine {
namespace {

enum class Deletion : std::uint8_t { range, erases, tombstones };

// The parameters are the kind of deletion and the size of the values: in the tables, or in blobs.
class Sweep : public testing::TestWithParam<std::tuple<Deletion, std::size_t>> {
 protected:
  static constexpr env::Table table = env::Table::state_ap;
  static constexpr std::uint64_t kept_keys = 100;

  Sweep() {
    store_.options.memtable_bytes = store_.options.level_bytes = store_.options.journal_bytes = limits::mebi;
    store_.options.thresholds = {
        .blob_bytes_min = 2000, .garbage_bytes_min = 100'000, .garbage_check_interval = std::chrono::hours(1)};
  }
  void apply(const env::WriteBatch& batch) {
    MUST(store_->apply(batch));
    model_.apply(batch);
  }
  // Kept and deleted values share their files.
  void fill() {
    MUST(store_.open());
    for (std::uint64_t i = 0; i < Traffic::keys; ++i) {
      env::WriteBatch batch;
      batch.put(table, Traffic::key(i * 7 % Traffic::keys), traffic_.noise(std::get<1>(GetParam())));
      apply(batch);
    }
    ASSERT_TRUE(store_.reclaim());
    full_bytes_ = store_->reclaiming().stored_bytes;
  }
  void delete_most() {
    const Deletion deletion = std::get<0>(GetParam());
    env::WriteBatch batch;
    if (deletion == Deletion::range) batch.erase_range(table, Traffic::key(kept_keys), "z");
    for (std::uint64_t i = kept_keys; i < Traffic::keys; ++i) {
      if (deletion == Deletion::erases) batch.erase(table, Traffic::key(i));
      if (deletion == Deletion::tombstones) batch.put_tombstone(table, Traffic::key(i), "gone");
    }
    apply(batch);
  }
  void check_often() { store_.options.thresholds.garbage_check_interval = std::chrono::milliseconds(5); }
  void expect_space_back() {
    EXPECT_TRUE(store_.idle_until([&] { return store_->reclaiming().stored_bytes < full_bytes_ / 5; }));
    MUST(traffic_.scan(*store_, model_, table));
  }

  Recorder marks_;
  contract::SmallStore store_{Rng(1), marks_};
  Traffic traffic_{Rng(2), {}};
  Model model_;
  std::uint64_t full_bytes_ = 0;
};

TEST_P(Sweep, AnIdleStoreFreesTheSpace) {
  check_often();
  fill();
  delete_most();
  expect_space_back();
}

TEST_P(Sweep, ARestartDoesNotForgetTheGarbage) {
  fill();
  delete_most();
  check_often();
  MUST(store_.open());
  expect_space_back();
}

TEST_P(Sweep, AForcedOneFindsUnknownGarbageAndSaysWhatHoldsItUp) {
  fill();
  auto snapshot = store_->pin();
  delete_most();
  ASSERT_TRUE(store_.reclaim());
  EXPECT_NE(store_->reclaiming().failure, "");
  snapshot.reset();
  store_.crash(contract::SmallStore::keeps_all);
  MUST(store_.open());
  ASSERT_TRUE(store_.reclaim());
  EXPECT_EQ(store_->reclaiming().failure, "");
  expect_space_back();
}

INSTANTIATE_TEST_SUITE_P(Engine, Sweep,
                         testing::Combine(testing::Values(Deletion::range, Deletion::erases, Deletion::tombstones),
                                          testing::Values(1500, 2500)));

TEST(Garbage, AFewSamplesEstimateItAndALargeTableWaitsForMore) {
  Rng random(1);
  Garbage garbage;
  env::WriteBatch batch;
  for (int i = 0; i < 20'000; ++i) batch.erase(env::Table::state_cp, "partition" + std::to_string(i));
  std::size_t samples = 0;
  garbage.note(batch, [&](env::Table, ByteView) { return ++samples, random.below(20'000); });
  EXPECT_LT(samples, 300U);
  const auto chosen = [&](std::uint64_t rows, std::uint64_t top) {
    return garbage
        .choose({.measure = [=](const GarbageSpan&) { return StoredBytes{.rows = rows}; },
                 .top_bytes = [=](env::Table) { return top; }})
        .bytes;
  };
  EXPECT_NEAR(static_cast<double>(chosen(1'000'000'000, 1'000'000'000)), 200e6, 30e6);
  EXPECT_EQ(chosen(2'000'000'000, 0), 0U);
  EXPECT_EQ(chosen(0, 8'000'000'000), 0U);
  const std::string saved = garbage.encode();
  EXPECT_EQ(MUST(Garbage::decode(saved)).encode(), saved);
  for (std::size_t size = 1; size < saved.size(); ++size) EXPECT_FALSE(Garbage::decode(saved.substr(0, size)));
}

}  // namespace
}  // namespace rift::engine
