// Stores on a disk that an experiment disturbs.
#include "engine/disk_faults.h"

#include <gmock/gmock.h>
#include <rocksdb/file_system.h>

#include <mutex>

#include "base/rng.h"
#include "engine/faulty_files.h"
#include "engine/manifest.h"
#include "store.h"

namespace rift::engine {
namespace {

using env::DiskFault;
using env::FaultBoard;
using std::chrono::milliseconds;
using ::testing::HasSubstr;

class DiskFaultsTest : public Store {
 protected:
  DiskFaultsTest() { ::testing::FLAGS_gtest_death_test_style = "threadsafe"; }
  ~DiskFaultsTest() override { engine_.reset(); }  // before the board

  void open_on(const FaultBoard& board) {
    Options disturbed = options();
    disturbed.faults = &board;
    disturbed.disk_reserve_bytes = std::nullopt;
    disturbed.log_memtable_bytes = disturbed.memtable_bytes = memtable_bytes_;
    disturbed.on_fatal = [this](const Error& error) {
      const std::lock_guard lock(mutex_);
      fatal_.push_back(error);
    };
    engine_ = MUST(RocksEngine::create(disturbed));
  }
  std::vector<Error> fatal() const {
    const std::lock_guard lock(mutex_);
    return fatal_;
  }
  // Lives longer than the store that the test opens on it.
  FaultBoard& make_board() {
    board_ = MUST(FaultBoard::create((root_ / "faults").string()));
    return *board_;
  }
  // Runs tasks until `done()` holds, also if no task arrives.
  bool run_until(const std::function<bool()>& done) {
    for (int i = 0; i < 6000 && !done(); ++i) executor_.run_for(milliseconds(10));
    return done();
  }
  // Runs `life` in another process, which works in this test's directory, until it loses its power.
  void live_until_power_loss(const std::function<void()>& life) {
    EXPECT_EXIT(
        {
          life();
          executor_.run_for(std::chrono::seconds(60));
        },
        ::testing::ExitedWithCode(env::power_loss_status), "");
  }
  std::string read(const std::string& name) const {
    std::ifstream file(root_ / name, std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

  std::size_t memtable_bytes_ = 4 * limits::mebi;

 private:
  mutable std::mutex mutex_;  // the store's threads report errors
  std::vector<Error> fatal_;
  std::unique_ptr<FaultBoard> board_;
};

// Writes files as RocksDB does.
class Files {
 public:
  Files(std::string directory, const FaultBoard& board) : directory_(std::move(directory)), faults_(board, directory_) {
    files_ = make_faulty_files(rocksdb::FileSystem::Default(), faults_);
  }
  std::unique_ptr<rocksdb::FSWritableFile> create(const std::string& name) {
    std::unique_ptr<rocksdb::FSWritableFile> file;
    EXPECT_TRUE(files_->NewWritableFile(path(name), {}, &file, nullptr).ok());
    return file;
  }
  void rename(const std::string& from, const std::string& to) {
    EXPECT_TRUE(files_->RenameFile(path(from), path(to), {}, nullptr).ok());
  }
  static bool append(rocksdb::FSWritableFile& file, const std::string& text) {
    return file.Append(text, {}, nullptr).ok();
  }
  static bool sync(rocksdb::FSWritableFile& file) { return file.Sync({}, nullptr).ok(); }
  DiskFaults& faults() { return faults_; }

 private:
  std::string path(const std::string& name) const { return directory_ + "/" + name; }
  const std::string directory_;
  DiskFaults faults_;
  std::shared_ptr<rocksdb::FileSystem> files_;
};

TEST_F(DiskFaultsTest, ALossOfPowerLeavesOfEachFileWhatWasSynced) {
  std::ofstream(root_ / "older") << "from an earlier process";
  live_until_power_loss([this] {
    FaultBoard& board = make_board();
    Files files(root_.string(), board);
    const auto half = files.create("half");
    const auto never = files.create("never");
    const auto draft = files.create("draft");
    const auto failed = files.create("failed");
    for (auto* file : {half.get(), draft.get(), failed.get()}) {
      EXPECT_TRUE(Files::append(*file, "synced"));
      EXPECT_TRUE(Files::sync(*file));
    }
    files.rename("draft", "final");
    // The second sync succeeds, but the disk has lost the pages of the first one.
    EXPECT_TRUE(Files::append(*failed, ", lost"));
    board.set_disk({.do_syncs_fail = true});
    EXPECT_FALSE(Files::sync(*failed));
    board.set_disk({});
    EXPECT_TRUE(Files::sync(*failed));
    EXPECT_TRUE(Files::append(*half, ", not synced"));
    EXPECT_TRUE(Files::append(*never, "not synced"));
    if (HasFailure()) std::_Exit(1);
    board.set_power_lost(true);
    for (;;) Files::append(*half, ".");  // until the power is gone
  });
  EXPECT_EQ(read("half"), "synced");
  EXPECT_EQ(read("final"), "synced");
  EXPECT_EQ(read("failed"), "synced");
  EXPECT_EQ(read("older"), "from an earlier process");
  EXPECT_FALSE(std::filesystem::exists(root_ / "never"));
  EXPECT_FALSE(std::filesystem::exists(root_ / "draft"));
}

// The sync record will name these bytes, and a store with a shorter manifest is refused.
TEST_F(DiskFaultsTest, ALossOfPowerLeavesAManifestThatTheEngineHasSyncedForRocksDB) {
  live_until_power_loss([this] {
    FaultBoard& board = make_board();
    Files files(root_.string(), board);
    std::ofstream(root_ / "CURRENT") << "MANIFEST-000005\n";
    const auto manifest = files.create("MANIFEST-000005");
    EXPECT_TRUE(Files::append(*manifest, "the list of tables"));
    (void)MUST(mark_manifest(root_.string(), ManifestMark{}, &files.faults()));
    board.set_power_lost(true);
    executor_.run_for(std::chrono::seconds(60));
  });
  EXPECT_EQ(read("MANIFEST-000005"), "the list of tables");
}

TEST_F(DiskFaultsTest, AnIdleStoreLosesItsPowerAndExactlyWhatItHadNotSynced) {
  live_until_power_loss([this] {
    FaultBoard& board = make_board();
    open_on(board);
    put(Table::log, "a", "synced");
    sync();
    put(Table::log, "b", "not synced");
    board.set_power_lost(true);
    executor_.run_for(std::chrono::seconds(60));
  });
  open();
  EXPECT_EQ(get(Table::log, "a"), "synced");
  EXPECT_EQ(get(Table::log, "b"), "(absent)");
  EXPECT_EQ(engine_->stats().last_batch, 1U);
}

// Small memtables make the store create, sync and delete files all the time. It refuses to open if
// a durable batch is missing, because no data_loss record is configured.
TEST_F(DiskFaultsTest, NoMomentOfAPowerLossCostsADurableBatch) {
  memtable_bytes_ = 64 * limits::kibi;
  for (int round = 0; round < 4; ++round) {
    live_until_power_loss([this] {
      FaultBoard& board = make_board();
      open_on(board);
      Rng rng(static_cast<std::uint64_t>(::getpid()));
      const auto end = std::chrono::steady_clock::now() + rng.between(milliseconds(0), milliseconds(300));
      for (;;) {
        put(Table::log, std::to_string(rng.below(100)), std::string(rng.below(16 * limits::kibi), 'x'));
        if (rng.chance(0.3))
          engine_->sync([this, durable = engine_->stats().last_batch] { std::ofstream(root_ / "durable") << durable; });
        executor_.run_for(milliseconds(0));
        if (std::chrono::steady_clock::now() > end) board.set_power_lost(true);
      }
    });
    open();
    const std::string durable = read("durable");
    EXPECT_GE(engine_->stats().last_batch, durable.empty() ? 0 : std::stoull(durable)) << "round " << round;
    close();
  }
}

TEST_F(DiskFaultsTest, AFailedSyncIsFatalOnce) {
  FaultBoard& board = make_board();
  open_on(board);
  put(Table::log, "a", "1");
  board.set_disk({.do_syncs_fail = true});
  bool is_answered = false;
  engine_->sync([&] { is_answered = true; });
  ASSERT_TRUE(run_until([&] { return !fatal().empty(); }));
  board.set_disk({});
  engine_->sync([&] { is_answered = true; });
  executor_.run_for(milliseconds(100));
  EXPECT_FALSE(is_answered);
  ASSERT_EQ(fatal().size(), 1U);
  EXPECT_THAT(fatal().front().detail, HasSubstr("Input/output error"));
}

TEST_F(DiskFaultsTest, ASlowSyncTakesItsTimeUntilTheDiskIsFastAgain) {
  FaultBoard& board = make_board();
  open_on(board);
  put(Table::log, "a", "1");
  board.set_disk({.sync_delay = milliseconds(200)});
  const auto begin = std::chrono::steady_clock::now();
  sync();
  EXPECT_GE(std::chrono::steady_clock::now() - begin, milliseconds(200));
  board.set_disk({.sync_delay = std::chrono::hours(1)});
  put(Table::log, "b", "2");
  bool is_durable = false;
  engine_->sync([&] { is_durable = true; });
  executor_.run_for(milliseconds(50));
  EXPECT_FALSE(is_durable);
  board.set_disk({});
  EXPECT_TRUE(run_until([&] { return is_durable; }));
}

// As on a real full disk, the store lives on the space that it has reserved.
TEST_F(DiskFaultsTest, AFullDiskRefusesBatchesAndEndsNothing) {
  FaultBoard& board = make_board();
  open_on(board);
  put(Table::log, "before", "full");
  sync();
  board.set_disk({.is_full = true});
  ASSERT_TRUE(run_until([&] { return engine_->pressure() == env::Pressure::disk_full; }));
  std::uint64_t written = 0;
  const auto write = [&] {
    env::WriteBatch batch;
    batch.put(Table::log, std::to_string(written), Bytes(std::string(64 * limits::kibi, 'x')));
    const auto applied = engine_->apply(batch);
    if (applied) ++written;
    return applied;
  };
  Result<void> applied;
  for (int i = 0; i < 10'000 && applied; ++i) applied = write();
  ASSERT_FALSE(applied);
  EXPECT_EQ(applied.error().code, Code::overloaded);
  EXPECT_GT(written, 0U);
  sync();
  const std::uint64_t kept = written;

  close();  // a full disk must not prevent a start
  open_on(board);
  EXPECT_EQ(engine_->pressure(), env::Pressure::disk_full);
  for (std::uint64_t i = 0; i < kept; ++i) EXPECT_NE(get(Table::log, std::to_string(i)), "(absent)") << i;
  board.set_disk({});
  EXPECT_TRUE(run_until([&] { return engine_->pressure() == env::Pressure::none && write().has_value(); }));
  EXPECT_THAT(fatal(), ::testing::IsEmpty());
}

}  // namespace
}  // namespace rift::engine
