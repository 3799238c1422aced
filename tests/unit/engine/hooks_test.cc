#include "engine/hooks.h"

#include <rocksdb/db.h>
#include <rocksdb/options.h>

#include "engine/open.h"
#include "engine/settings.h"
#include "sync_fault.h"
#include "tests/unit/engine/store.h"

namespace rift::engine {
namespace {

class StalledStore : public Store {
 protected:
  ~StalledStore() override {
    let_all_through();
    engine_.reset();
  }
  // Makes a store with so many tables in the first level that RocksDB slows writers down.
  void make() {
    open();
    put(Table::log, "k", "v");
    close();
    const Options given = options();
    const auto cache = make_block_cache(given);
    std::vector<rocksdb::ColumnFamilyDescriptor> families{
        {rocksdb::kDefaultColumnFamilyName, default_family_options()}};
    for (std::size_t i = 0; i < env::table_count; ++i) {
      families.emplace_back(table_name(static_cast<Table>(i)), family_options(given, static_cast<Table>(i), cache));
      families.back().options.disable_auto_compactions = true;
    }
    families.emplace_back(journal_name, journal_options(given));
    std::vector<rocksdb::ColumnFamilyHandle*> handles;
    std::unique_ptr<rocksdb::DB> db;
    ASSERT_TRUE(open_rocksdb({database_options(given), given.path, families}, handles, db).ok());
    auto* log = handles.at(1 + static_cast<std::size_t>(Table::log));
    for (int i = 0; i < 45; ++i) {
      // Two keys, because RocksDB could move a table with one key to the next level without
      // rewriting it.
      for (const char* key : {"first", "last"})
        ASSERT_TRUE(db->Put(rocksdb::WriteOptions(), log, key, std::to_string(i)).ok());
      ASSERT_TRUE(db->Flush(rocksdb::FlushOptions(), handles).ok());
    }
    for (auto* handle : handles) db->DestroyColumnFamilyHandle(handle);
    ASSERT_TRUE(db->Close().ok());
  }
};

TEST_F(StalledStore, IsNoticedAtTheOpenAndWhenItIsOver) {
  ASSERT_NO_FATAL_FAILURE(make());
  hold_syncs(".sst");  // keeps the compaction from finishing
  open();
  EXPECT_EQ(engine_->pressure(), env::Pressure::stalled);
  let_all_through();
  for (int i = 0; i < 1000 && engine_->pressure() != env::Pressure::none; ++i)
    executor_.run_for(std::chrono::milliseconds(10));
  EXPECT_EQ(engine_->pressure(), env::Pressure::none);
}

// The write that begins a stall reports it only when it returns. A flush may have ended the stall
// and reported that before.
TEST_F(StalledStore, IsNotStalledForEverIfTheEndIsReportedFirst) {
  Options small = options();
  small.memtable_bytes = 64 * limits::kibi;
  engine_ = MUST(RocksEngine::create(small));
  const std::string memtable(small.memtable_bytes * 2, 'v');
  for (int round = 0; round < 20; ++round) {
    hold_syncs(".sst");
    for (int i = 0; i < 7; ++i) put(Table::hint, "k", memtable);
    let_all_through();
    put(Table::hint, "k", std::string(4 * limits::mebi, 'v'));  // waits until the stall is over
    for (int i = 0; i < 1000 && engine_->pressure() != env::Pressure::none; ++i)
      executor_.run_for(std::chrono::milliseconds(10));
    ASSERT_EQ(engine_->pressure(), env::Pressure::none) << "round " << round;
    close();
    engine_ = MUST(RocksEngine::create(small));
  }
}

}  // namespace
}  // namespace rift::engine
