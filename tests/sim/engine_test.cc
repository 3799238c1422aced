// Storms whose nodes store their data in the real engine. Its thresholds lie among the sizes of
// their records. Each read is compared with the simulated disk.
#include <gtest/gtest.h>

#include "chaos/storm/runner.h"
#include "tests/contract/small_store.h"

namespace rift::chaos::sim {
namespace {

class CheckedEngine final : public RealStore {
 public:
  CheckedEngine(const Tables& expected, Rng random, Recorder& marks)
      : expected_(expected), random_(random), marks_(marks), store_(random_.fork(), marks) {
    store_.options.thresholds.blob_bytes_min = 20 + random_.below(80);
    store_.options.level_bytes /= 2;
    store_.options.log_memtable_bytes = store_.options.memtable_bytes = 256 * limits::kibi;
    store_.options.thresholds.garbage_check_interval = std::chrono::seconds(1);
    MUST(store_.open());
  }

  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override {
    return checked(table, key, MUST(store_->get(table, key)));
  }
  Result<std::optional<Bytes>> reread(env::Table table, ByteView key) override {
    return checked(table, key, MUST(store_->reread(table, key)));
  }
  std::vector<env::Fetched> get_many(env::Table table, std::vector<std::string> keys) override {
    auto fetched = store_->get_many(table, std::move(keys));
    for (const env::Fetched& record : fetched) checked(table, record.key, record.value);
    return fetched;
  }
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override {
    auto page = MUST(store_->scan(table, range, keys_max, bytes_max));
    EXPECT_TRUE(page == expected_.scan(table, range, keys_max, bytes_max));
    return page;
  }
  void apply(const env::WriteBatch& batch) override {
    store_->pressure();
    MUST(store_->apply(batch));
    if (random_.chance(0.001)) store_->reclaim();
  }
  std::unique_ptr<env::Snapshot> pin() override { return store_->pin(); }
  void restart() override {
    marks_.mark("restart");
    store_.crash(contract::SmallStore::keeps_all);
    MUST(store_.open());
    for (std::size_t i = 0; i < env::table_count; ++i) MUST(scan(static_cast<env::Table>(i), {}, SIZE_MAX, SIZE_MAX));
    ASSERT_TRUE(random_.chance(0.7) || store_.reclaim());
  }

 private:
  std::optional<Bytes> checked(env::Table table, ByteView key, std::optional<Bytes> value) {
    EXPECT_TRUE(value == expected_.get(table, key));
    if (value) marks_.mark(value->size() < store_.options.thresholds.blob_bytes_min ? "small_value" : "large_value");
    return value;
  }

  const Tables& expected_;
  Rng random_;
  Recorder& marks_;
  contract::SmallStore store_;
};

TEST(RealEngine, StormsHoldOnIt) {
  const auto [first, last] = contract::engine_seeds(4);
  Recorder marks;
  for (std::uint64_t seed = first; seed <= last && !HasFailure(); ++seed) {
    SCOPED_TRACE("RIFT_ENGINE_SEEDS=" + std::to_string(seed));
    Rng random(seed);
    const storm::RunResult result =
        storm::run_seed({.seed = seed,
                         .extra = seed % 2 == 1 ? std::optional(storm::Extra::mixed) : std::nullopt,
                         .make_store = [&](const Tables& rows) {
                           return std::make_unique<CheckedEngine>(rows, random.fork(), marks);
                         }});
    EXPECT_TRUE(result.passed()) << result.failures.front();
    EXPECT_GT(result.operations, 100U);
    EXPECT_TRUE(result.marks.contains("cp.large_value_stored"));
  }
  if (HasFailure() || last - first < 3) return;
  std::vector<std::string> wanted = {"restart", "small_value", "large_value"};
  wanted.insert(wanted.end(), engine::path_names.begin(), engine::path_names.end());
  for (const std::string& mark : wanted) EXPECT_TRUE(marks.marks().contains(mark)) << mark << " was not reached";
  for (const auto& [mark, count] : marks.marks()) RecordProperty(mark, std::to_string(count));
}

}  // namespace
}  // namespace rift::chaos::sim
