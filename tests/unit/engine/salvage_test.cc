// A table with a damaged block: the next start keeps every readable record, names the keys that it
// loses, and uncovers no older version.
#include <gmock/gmock.h>

#include <algorithm>

#include <fmt/format.h>

#include "tests/unit/engine/store.h"

namespace rift::engine {
namespace {

namespace fs = std::filesystem;

class Salvaged : public Store {
 protected:
  static constexpr int keys = 2000;
  static std::string key(int i) { return fmt::format("k{:05}", i); }
  static std::string value(const std::string& age, int i) { return fmt::format("{} {:0200}", age, i); }

  // Leaves an old version of each key in one file, and a new one or a delete in another.
  void SetUp() override {
    reopen();
    for (int i = 0; i < keys; ++i) put(Table::state_ap, key(i), value("old", i));
    put(Table::log, "other", "table");
    reopen();
    for (int i = 0; i < keys; ++i) {
      env::WriteBatch batch;
      i % 2 == 0 ? batch.put(Table::state_ap, key(i), Bytes(value("new", i))) : batch.erase(Table::state_ap, key(i));
      MUST(engine_->apply(batch));
    }
    reopen();
    close();
  }
  void salvage(std::vector<env::Range> only_copies = {}) { reopen(true, std::move(only_copies)); }
  void reopen(bool is_due = false, std::vector<env::Range> only_copies = {}) {
    close();
    Options salvaging = options();
    salvaging.salvage = {.table = Table::state_ap,
                         .gap_prefix = "gap/",
                         .reopen = [this] { executor_.post([this] { ++reopens_; }); },
                         .is_due = is_due,
                         .only_copies = std::move(only_copies)};
    engine_ = MUST(RocksEngine::create(salvaging));
  }
  void damage_newer_file(const std::vector<int>& percents) {
    const fs::path file = newest_file_of("state_ap");
    for (const int percent : percents) flip_byte(file, fs::file_size(file) * static_cast<unsigned>(percent) / 100);
  }
  Result<std::vector<env::KeyValue>> all(Table table) { return engine_->scan(table, {}, keys, std::size_t{1} << 30); }

  // Returns how many living keys are lost.
  int expect_newest_or_in_a_gap() {
    const auto gaps = MUST(all(Table::meta));
    int lost = 0;
    for (int i = 0; i < keys; ++i) {
      const bool is_in_gap = std::any_of(gaps.begin(), gaps.end(), [&](const env::KeyValue& gap) {
        return gap.key <= "gap/" + key(i) && (gap.value.empty() || key(i) < gap.value.view());
      });
      lost += is_in_gap && i % 2 == 0 ? 1 : 0;
      EXPECT_EQ(get(Table::state_ap, key(i)), is_in_gap || i % 2 == 1 ? "(absent)" : value("new", i)) << i;
    }
    EXPECT_EQ(get(Table::log, "other"), "table");
    return lost;
  }

  int reopens_ = 0;
};

TEST_F(Salvaged, T37KeepsWhatIsReadableAndUncoversNoOlderVersion) {
  damage_newer_file({0, 20, 50});
  reopen();
  EXPECT_EQ(all(Table::state_ap).error().code, Code::corruption);
  EXPECT_EQ(all(Table::state_ap).error().code, Code::corruption);
  executor_.run_for({});
  EXPECT_EQ(reopens_, 1);
  salvage();
  EXPECT_THAT(expect_newest_or_in_a_gap(), testing::AllOf(testing::Gt(0), testing::Lt(100))) << "three blocks";
  put(Table::state_ap, "later", "write");
  reopen();
  EXPECT_EQ(get(Table::state_ap, "later"), "write");
  executor_.run_for({});
  EXPECT_EQ(reopens_, 1);
}

TEST_F(Salvaged, AnErasedRangeHidesNoDamage) {
  reopen();
  env::WriteBatch batch;
  batch.erase_range(Table::state_ap, "a", "z");
  for (int i = 0; i < keys; i += 2) batch.put(Table::state_ap, key(i), Bytes(value("new", i)));
  MUST(engine_->apply(batch));
  reopen();
  close();
  const fs::path damaged = newest_file_of("state_ap").filename();
  damage_newer_file({0});
  reopen();
  EXPECT_FALSE(all(Table::state_ap));
  EXPECT_FALSE(engine_->pin()->scan(Table::state_ap, {}, keys, SIZE_MAX));
  salvage();
  EXPECT_GT(expect_newest_or_in_a_gap(), 0);
  EXPECT_TRUE(fs::exists(root_ / "db/damaged" / damaged));
}

TEST_F(Salvaged, ARereadSeesTheDiskAndNotTheCache) {
  reopen();
  ASSERT_TRUE(engine_->get(Table::state_ap, key(0)));
  damage_newer_file({0});
  EXPECT_TRUE(engine_->get(Table::state_ap, key(0)));
  EXPECT_FALSE(engine_->reread(Table::state_ap, key(0)));
}

TEST_F(Salvaged, ACompactionThatMeetsTheDamageDoesNotEndTheProcess) {
  damage_newer_file({30});
  // Each start makes a file, and four of them start a compaction.
  for (int i = 0; i < 3; ++i) {
    reopen();
    put(Table::state_ap, key(0), value("new", 0));
  }
  ASSERT_TRUE(executor_.run_until([&] { return reopens_ > 0; }));
  put(Table::log, "after", "the failed compaction");
  salvage();
  EXPECT_GT(expect_newest_or_in_a_gap(), 0);
  EXPECT_EQ(get(Table::log, "after"), "the failed compaction");
}

TEST_F(Salvaged, TheFirstBlockOfAFileTakesNoKeysBeforeIt) {
  reopen();
  for (int i = 0; i < 100; ++i) put(Table::state_ap, "z" + key(i), value("late", i));
  reopen();
  close();
  damage_newer_file({0});
  salvage({{.first = "k", .last = "l"}});
  EXPECT_EQ(expect_newest_or_in_a_gap(), 0);
  EXPECT_EQ(get(Table::state_ap, "z" + key(0)), "(absent)");
  EXPECT_EQ(get(Table::state_ap, "z" + key(99)), value("late", 99));
}

TEST_F(Salvaged, NothingIsDroppedIfAnOnlyCopyWouldLoseKeys) {
  damage_newer_file({30});
  salvage({{.first = key(500), .last = key(1000)}});
  EXPECT_THAT(MUST(all(Table::meta)), testing::IsEmpty());
  EXPECT_EQ(all(Table::state_ap).error().code, Code::corruption);
  EXPECT_EQ(get(Table::state_ap, key(0)), value("new", 0));
  executor_.run_for({});
  EXPECT_EQ(reopens_, 0) << "another start would not help";
}

TEST_F(Salvaged, AnUnfinishedCopyIsRemoved) {
  fs::create_directory(root_ / "db/salvaging");
  std::ofstream(root_ / "db/salvaging/7") << "half a file";
  reopen();
  EXPECT_EQ(expect_newest_or_in_a_gap(), 0);
  EXPECT_FALSE(fs::exists(root_ / "db/salvaging"));
}

// Here the finished copy has no file: nothing was readable.
TEST_F(Salvaged, AFinishedCopyReplacesTheTableAfterACrash) {
  fs::create_directory(root_ / "db/salvaged");
  reopen();
  EXPECT_THAT(MUST(all(Table::state_ap)), testing::IsEmpty());
  EXPECT_FALSE(fs::exists(root_ / "db/salvaged"));
}

}  // namespace
}  // namespace rift::engine
