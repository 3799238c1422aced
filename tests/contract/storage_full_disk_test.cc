// Fills a small disk at full speed. The store must refuse writes before the disk is full, still
// accept deletes, be able to start again, and free the space of what was deleted.
#include <fcntl.h>
#include <unistd.h>

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>

#include "engine/database.h"
#include "engine/open.h"
#include "engine/room.h"
#include "env/batch_room.h"
#include "tests/contract/queue_executor.h"
#include "tests/small_disk.h"

namespace rift::engine {
namespace {

constexpr std::size_t disk_mebibytes = 512;

TEST(FitToDisk, LeavesTheSizesForLargeDisksAlone) {
  const auto log = make_null_log();
  contract::QueueExecutor executor;
  const Options given{.path = "", .executor = executor, .log = *log};
  const Options large = fit_to_disk(given, std::uint64_t{100} * 1024 * limits::mebi);
  EXPECT_EQ(large.log_memtable_bytes, given.log_memtable_bytes);
  EXPECT_EQ(large.wal_bytes_max, given.wal_bytes_max);
  EXPECT_EQ(large.level_bytes, given.level_bytes);
  const Options small = fit_to_disk(given, 1024 * limits::mebi);
  EXPECT_EQ(small.log_memtable_bytes, 16 * limits::mebi);
  EXPECT_LT(small.log_memtable_bytes + 2 * small.memtable_bytes + small.wal_bytes_max, 1024 * limits::mebi / 8);
}

// A store on the small disk, with the operations of these tests. Several stores may share the disk.
class Tenant {
 public:
  Tenant(contract::QueueExecutor& executor, Log& log, std::string path)
      : executor_(executor), log_(log), path_(std::move(path)) {}

  void start(const Thresholds& thresholds = {}) {
    auto opened =
        RocksEngine::create(Options{.path = path_, .executor = executor_, .log = log_, .thresholds = thresholds});
    if (!opened) FAIL() << opened.error().detail;
    engine_ = std::move(*opened);
  }
  void close() { engine_.reset(); }
  env::Engine& engine() { return *engine_; }

  // Writes each value to the log and to the state, as a cp group does. Returns false if the store
  // has no room for it.
  bool write() {
    env::WriteBatch batch;
    const std::string value(value_bytes, 'v');  // the tables `hint` and `log` are not compressed
    batch.put(Table::hint, key(written_), Bytes(value));
    batch.put(Table::log, key(written_), Bytes(value));
    if (written_ >= 100) batch.erase(Table::log, key(written_ - 100));
    if (!is_taken(batch)) return false;
    if (++written_ % 16 == 0) sync();
    return true;
  }
  // Writes until the store reports that the disk is full.
  void fill() {
    const auto is_full = [&] { return engine_->pressure() == env::Pressure::disk_full; };
    while (!is_full()) {
      ASSERT_TRUE(eventually([&] { return is_full() || (engine_->pressure() == env::Pressure::none && write()); }))
          << "the store takes no writes, and its disk is not full";
    }
  }
  void erase(int first, int last) {
    for (int i = first; i < last; ++i) {
      env::WriteBatch batch;
      batch.erase(Table::hint, key(i));
      insist(batch);
    }
    sync();
  }
  // Replaces the values by small records, as both kinds of keyspaces do for a delete.
  void replace_by_tombstones(int first, int last) {
    for (int i = first; i < last; ++i) {
      env::WriteBatch batch;
      batch.put_tombstone(Table::hint, key(i), "deleted");
      insist(batch);
    }
    sync();
  }
  void erase_all() {
    env::WriteBatch batch;
    batch.erase_range(Table::hint, key(0), key(written_));
    batch.erase_range(Table::log, key(0), key(written_));
    insist(batch);
    sync();
  }
  // Offers the batch again until the store has room for it, as a node does.
  void insist(const env::WriteBatch& batch) {
    ASSERT_TRUE(eventually([&] { return is_taken(batch); }));
  }
  // Returns false if the store is overloaded. Any other error would end a node's process.
  bool is_taken(const env::WriteBatch& batch) {
    const auto applied = engine_->apply(batch);
    EXPECT_TRUE(applied || applied.error().code == Code::overloaded) << applied.error().detail;
    return applied.has_value();
  }
  void sync() {
    bool durable = false;
    engine_->sync([&] { durable = true; });
    ASSERT_TRUE(executor_.run_until([&] { return durable; }));
  }
  bool gets_room() {
    return eventually([&] { return engine_->pressure() != env::Pressure::disk_full; });
  }
  bool eventually(const std::function<bool()>& holds) {
    for (int i = 0; i < 3000; ++i) {
      if (holds()) return true;
      executor_.run_for(std::chrono::milliseconds(10));
    }
    return false;
  }
  std::string get(const std::string& name) {
    const auto value = MUST(engine_->get(Table::hint, name));
    return value ? value->to_string() : "(absent)";
  }
  int written() const { return written_; }
  static std::string key(int i) { return std::to_string(1'000'000 + i); }

  static constexpr std::size_t value_bytes = 100 * limits::kibi;

 private:
  using Table = env::Table;

  contract::QueueExecutor& executor_;
  Log& log_;
  const std::string path_;
  std::unique_ptr<RocksEngine> engine_;
  int written_ = 0;
};

class FullDisk : public ::testing::Test {
 protected:
  void SetUp() override {
    const std::string why_not = test::mount_small_disk(root_.string(), disk_mebibytes);
    if (!why_not.empty()) GTEST_SKIP() << why_not;
    is_mounted_ = true;
  }
  void TearDown() override {
    stores_.clear();
    if (is_mounted_) test::unmount_small_disk(root_.string());
    std::filesystem::remove_all(root_);
  }
  Tenant& add(const Thresholds& thresholds = {}) {
    auto& store = stores_.emplace_back(executor_, *log_, (root_ / std::to_string(stores_.size())).string());
    store.start(thresholds);
    return store;
  }
  std::uint64_t free_bytes() const { return std::filesystem::space(root_).available; }
  // Fills the disk up to `left` bytes, as another program would.
  void take_all_but(std::uint64_t left) {
    std::ofstream other(root_ / "other", std::ios::binary);
    const std::string block(64 * limits::kibi, 'x');
    while (free_bytes() > left && other.write(block.data(), static_cast<std::streamsize>(block.size())).flush()) {
    }
  }

  // Takes all free space in one step, before a store measures it again.
  void take_all() {
    const int other = ::open((root_ / "other").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    const off_t taken = ::lseek(other, 0, SEEK_END);
    const auto left = static_cast<off_t>(free_bytes());
    if (left > 0) (void)!::posix_fallocate(other, taken, left);  // the store may be faster
    ::close(other);
  }

  std::filesystem::path root_ = make_folder();
  contract::QueueExecutor executor_;
  std::unique_ptr<Log> log_ = std::move(*make_process_log(LogLevel::error, "engine", ""));
  std::deque<Tenant> stores_;
  bool is_mounted_ = false;

 private:
  static std::filesystem::path make_folder() {
    std::string pattern = (std::filesystem::temp_directory_path() / "rift-full-XXXXXX").string();
    return ::mkdtemp(pattern.data());
  }
};

// Replicas size their batches by batch_room(). A leader knows only whether a follower is full.
TEST_F(FullDisk, TakesTheWidestWriteUntilItIsFull) {
  Tenant& store = add();
  const env::Space empty = store.engine().space();
  const std::uint64_t reserved = empty.free_bytes - free_bytes();
  take_all_but(empty.reserve_bytes - reserved);
  const std::uint64_t room = env::batch_room({.free_bytes = empty.reserve_bytes, .reserve_bytes = empty.reserve_bytes});
  EXPECT_GT(room, limits::bulk_page_bytes_max + limits::bulk_bytes_max);
  env::WriteBatch batch;
  const Bytes page(std::string(4000, 'p'));
  for (int i = 0; batch.bytes() < room; ++i) batch.put(env::Table::hint, Tenant::key(i), page);
  store.insist(batch);
  store.erase(0, 10);
}

TEST_F(FullDisk, RefusesInTimeStartsAgainAndGivesBackWhatWasDeleted) {
  Tenant& store = add();
  store.fill();
  EXPECT_GT(store.written(), 1000) << "most of the disk is for data";
  const auto space = store.engine().space();
  EXPECT_TRUE(space.is_full());
  EXPECT_GT(space.free_bytes, disk_mebibytes * limits::mebi / 16);
  store.close();
  store.start();
  EXPECT_EQ(store.get(Tenant::key(store.written() - 1)).size(), Tenant::value_bytes);
  store.erase(0, store.written() / 2);
  EXPECT_TRUE(store.gets_room());
  store.fill();
  store.erase(0, store.written());
  EXPECT_TRUE(store.gets_room());
}

// A follower goes on writing when its disk is full, because its leader may have more room. It must
// leave free what it needs itself, so that deletes still free space.
class FullDiskBeyondItsReserve : public FullDisk {
 protected:
  // Fills the store and deletes half of it by `remove`.
  void expect_space_back(void (Tenant::*remove)(int first, int last)) {
    Tenant& store = add();
    store.fill();
    while (store.eventually([&] { return store.write(); }) && free_bytes() > 24 * limits::mebi) {
    }
    const auto before = free_bytes();
    const int half = store.written() / 2;
    (store.*remove)(0, half);
    const auto deleted = static_cast<std::uint64_t>(half) * Tenant::value_bytes;
    EXPECT_TRUE(store.eventually([&] { return free_bytes() > before + deleted * 3 / 4; }))
        << free_bytes() / limits::mebi << " MiB are free, " << before / limits::mebi << " were, and "
        << deleted / limits::mebi << " were deleted";
  }
};

TEST_F(FullDiskBeyondItsReserve, GivesBackWhatWasErased) { expect_space_back(&Tenant::erase); }
TEST_F(FullDiskBeyondItsReserve, GivesBackTheValuesOfTombstones) { expect_space_back(&Tenant::replace_by_tombstones); }

// After a start on a full disk, the store merges everything, since it does not know what was
// deleted before. That ends as soon as there is space. What was deleted meanwhile is still merged.
TEST_F(FullDisk, GivesBackWhatWasErasedRightAfterTheStart) {
  Tenant& store = add();
  while (store.written() < 300) ASSERT_TRUE(store.write());
  store.close();
  take_all_but(disk_mebibytes * limits::mebi / 32);
  store.start();
  ASSERT_EQ(store.engine().pressure(), env::Pressure::disk_full);
  const auto before = free_bytes() + std::filesystem::file_size(root_ / "other");
  store.erase(0, 300);
  std::filesystem::remove(root_ / "other");
  ASSERT_TRUE(store.gets_room());
  EXPECT_TRUE(store.eventually([&] { return free_bytes() > before + 300 * Tenant::value_bytes * 3 / 4; }))
      << free_bytes() / limits::mebi << " MiB are free, " << before / limits::mebi << " were";
}

// The reclaimer notes deletes only while the disk is full. Nothing but its search may free space
// here: the store is compacted before the deletes, and the threshold prevents a sweep after them.
TEST_F(FullDisk, GivesBackWhatWasErasedBeforeItWasFull) {
  Tenant& store = add({.garbage_bytes_min = disk_mebibytes * limits::mebi});
  while (store.written() < 300) ASSERT_TRUE(store.write());
  store.engine().reclaim();
  ASSERT_TRUE(store.eventually([&] {
    store.engine().pressure();  // a sweep advances with these calls
    return !store.engine().reclaiming().is_running;
  }));
  const auto stored = store.engine().reclaiming().stored_bytes;
  store.erase_all();  // single deletes would wait in the journal, and be noted when they leave it
  take_all_but(disk_mebibytes * limits::mebi / 32);
  const auto before = free_bytes();
  ASSERT_TRUE(store.eventually([&] { return store.engine().pressure() == env::Pressure::disk_full; }));
  EXPECT_TRUE(store.eventually([&] { return store.engine().reclaiming().stored_bytes < stored / 2; }));
  EXPECT_TRUE(store.eventually([&] { return free_bytes() > before + 300 * Tenant::value_bytes * 3 / 4; }));
}

// All stores see the same free space. None of them may fail, and each must find the room that it
// needs to start again.
TEST_F(FullDisk, IsSharedByStoresThatFillItTogether) {
  for (int i = 0; i < 3; ++i) add();
  for (int refused = 0; refused < 3000;) {  // takes a few seconds
    for (Tenant& store : stores_) refused = store.write() ? 0 : refused + 1;
    if (refused > 0) executor_.run_for(std::chrono::milliseconds(1));
  }
  for (Tenant& store : stores_) store.close();
  for (Tenant& store : stores_) ASSERT_NO_FATAL_FAILURE(store.start());
  for (Tenant& store : stores_) {
    EXPECT_EQ(store.get(Tenant::key(store.written() - 1)).size(), Tenant::value_bytes);
    store.erase_all();
  }
  for (Tenant& store : stores_) EXPECT_TRUE(store.gets_room());
}

// RocksDB 7.8 ends the process after it has failed to write an empty table.
TEST_F(FullDisk, OutlivesACompactionThatLeavesNoRow) {
  constexpr std::uint64_t everything = std::uint64_t{1} << 40;
  const Options options{.path = root_ / "0", .executor = executor_, .log = *log_, .disk_reserve_bytes = everything};
  Database store(options, MUST(StoreDirectory::take(options.path)));
  rocksdb::DBOptions hooked;
  hooked.create_if_missing = true;
  store.hooks.install(hooked);
  ASSERT_TRUE(
      open_rocksdb({hooked, store.directory->inside(), {rocksdb::ColumnFamilyDescriptor()}}, store.handles, store.db)
          .ok());
  ASSERT_TRUE(store.db->Put({}, "k", "v").ok() && store.db->Flush({}).ok());
  ASSERT_TRUE(store.db->DeleteRange({}, store.handles[0], "a", "z").ok() && store.db->Flush({}).ok());
  take_all_but(0);
  store.room.look({.unflushed = everything});
  EXPECT_TRUE(store.db->CompactRange({}, nullptr, nullptr).IsNoSpace());
  std::filesystem::remove(root_ / "other");
  EXPECT_TRUE(store.db->CompactRange({}, nullptr, nullptr).ok()) << "although all space is reserved";
}

// RocksDB 7.8 ends the process after it has failed to write to its file LOG.
TEST_F(FullDisk, MeetsNoLogFileOfRocksDb) {
  Tenant& store = add();
  ASSERT_TRUE(store.write());
  store.close();
  store.start();
  EXPECT_FALSE(std::filesystem::exists(root_ / "0" / "LOG"));
}

// Another program takes all the space that is left. Writes must wait until there is room again, and
// the store must not fail.
TEST_F(FullDisk, WaitsWhileOthersFillTheDisk) {
  Tenant& store = add();
  ASSERT_TRUE(store.write());
  take_all_but(0);
  while (store.write()) {
  }
  const int written = store.written();
  std::filesystem::remove(root_ / "other");
  ASSERT_TRUE(store.gets_room());
  ASSERT_TRUE(store.eventually([&] { return store.write(); }));
  store.sync();
  EXPECT_EQ(store.get(Tenant::key(written)).size(), Tenant::value_bytes);
}

// Another program takes each block that becomes free, also those of the store's old logs. In the
// end the store has no reserved space left and refuses everything, but it does not fail.
TEST_F(FullDisk, OutlivesAProgramThatTakesWhateverBecomesFree) {
  Tenant& store = add();
  ASSERT_TRUE(store.write());
  env::WriteBatch small;
  small.put(env::Table::meta, "time", Bytes("now"));
  ASSERT_TRUE(store.eventually([&] {
    take_all();
    return !store.is_taken(small);
  }));
  std::filesystem::remove(root_ / "other");
  ASSERT_TRUE(store.gets_room());
  store.insist(small);
  store.sync();
  EXPECT_EQ(store.get(Tenant::key(0)).size(), Tenant::value_bytes);
}

// The first small batches after a start are taken on a full disk too, but only into reserved space.
TEST_F(FullDisk, RefusesEvenTheFirstBatchIfNothingIsReserved) {
  Tenant& store = add();
  store.close();
  std::filesystem::remove(root_ / "0" / "reserved_space");
  take_all_but(900 * limits::kibi);
  ASSERT_NO_FATAL_FAILURE(store.start());
  take_all();
  env::WriteBatch small;
  small.put(env::Table::meta, "time", Bytes("now"));
  EXPECT_FALSE(store.is_taken(small));
  std::filesystem::remove(root_ / "other");
  store.insist(small);
}

TEST_F(FullDisk, HasRoomForALargeBatchOrRefusesIt) {
  Tenant& store = add();
  ASSERT_TRUE(store.write());
  env::WriteBatch large;
  for (int i = 0; i < 16; ++i) large.put(env::Table::log, Tenant::key(i), Bytes(std::string(limits::mebi, 'v')));
  take_all();
  EXPECT_FALSE(store.is_taken(large));
  std::filesystem::remove(root_ / "other");
  store.insist(large);
  store.sync();
}

class FullDiskWith : public FullDisk, public ::testing::WithParamInterface<int> {};

TEST_P(FullDiskWith, MebibytesLeftStartsAndGetsRoomByDeletes) {
  Tenant& store = add();
  while (store.written() < 1500) store.write();
  store.close();
  take_all_but(static_cast<std::uint64_t>(GetParam()) * limits::mebi);
  ASSERT_NO_FATAL_FAILURE(store.start());
  EXPECT_EQ(store.engine().pressure(), env::Pressure::disk_full);
  EXPECT_EQ(store.get(Tenant::key(store.written() - 1)).size(), Tenant::value_bytes);
  store.erase_all();
  EXPECT_TRUE(store.gets_room());
  EXPECT_TRUE(store.write());
}

INSTANTIATE_TEST_SUITE_P(Left, FullDiskWith, ::testing::Values(0, 1, 5, 20));

}  // namespace
}  // namespace rift::engine
