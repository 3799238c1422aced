// The real engine with thresholds so low that kilobytes of data cross all of them, in a directory
// of its own. A crash leaves a copy of the files, in which the store goes on.
#pragma once

#include <cstdlib>
#include <filesystem>

#include "base/marks.h"
#include "base/rng.h"
#include "engine/disk_faults.h"
#include "engine/engine.h"
#include "tests/contract/queue_executor.h"

namespace rift::contract {

class SmallStore {
 public:
  // `marks` gets the paths that the engine has taken.
  SmallStore(Rng random, Recorder& marks) : marks_(marks) {
    const auto draw = [&](std::uint64_t low, std::uint64_t high) { return random.between(low, high); };
    options.journal_bytes = draw(4000, 30'000);
    options.log_memtable_bytes = options.memtable_bytes = 64 * limits::kibi;
    options.level_bytes = draw(4000, 20'000);
    options.block_cache_bytes = random.chance(0.5) ? limits::mebi : 8 * limits::kibi;
    options.open_files_max = random.chance(0.7) ? 150 : 20;
    options.disk_reserve_bytes = 48 * limits::mebi;
    options.faults = board.get();
    options.thresholds = {.waiting_row_bytes_max = draw(60, 160),
                          .waiting_rows_max = draw(40, 200),
                          .bypassed_rows = draw(50, 400),
                          .blob_bytes_min = draw(50, 200),
                          .block_bytes = draw(128, 1024),
                          .get_many_bytes_soft = draw(30, 600),
                          .iterator_bytes_max = draw(100, 5000),
                          .garbage_bytes_min = draw(2000, 20'000),
                          .garbage_check_interval = std::chrono::milliseconds(50)};
  }
  ~SmallStore() {
    close();
    std::filesystem::remove_all(root_);
  }
  SmallStore(const SmallStore&) = delete;
  SmallStore& operator=(const SmallStore&) = delete;

  engine::RocksEngine& operator*() { return *engine_; }
  engine::RocksEngine* operator->() { return engine_.get(); }

  Result<void> open() {
    close();
    engine_ = TRY(engine::RocksEngine::create(options));
    return {};
  }
  void close() {
    for (std::size_t i = 0; engine_ && i < engine::path_names.size(); ++i) {
      if (engine_->paths().of(static_cast<engine::Path>(i)) > 0) marks_.mark(engine::path_names[i]);
    }
    engine_.reset();
  }
  static std::uint64_t keeps_all(std::uint64_t unsynced) { return unsynced; }
  void crash(const engine::KeptBytes& kept) {
    MUST(engine_->faults()->copy_as_crashed(root_ / "crashed", kept));
    close();
    std::filesystem::remove_all(options.path);
    std::filesystem::rename(root_ / "crashed", options.path);
  }
  // Calls the engine as an idle node does, until `done()` holds. False: not within a minute.
  bool idle_until(const std::function<bool()>& done) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    while (std::chrono::steady_clock::now() < end) {
      engine_->pressure();
      if (done()) return true;
      executor.run_for(std::chrono::milliseconds(1));
    }
    return false;
  }
  bool reclaim() {
    engine_->reclaim();
    return idle_until([this] { return !engine_->reclaiming().is_running; });
  }

 private:
  // Real syncs would only cost time, because DiskFaults decides what a crash keeps.
  static std::filesystem::path make_root() {
    std::error_code missing;
    const bool has_memory = std::filesystem::space("/dev/shm", missing).available > 1024 * limits::mebi && !missing;
    std::string pattern = (has_memory ? "/dev/shm" : std::filesystem::temp_directory_path()) / "rift-small-XXXXXX";
    ASSERT(::mkdtemp(pattern.data()) != nullptr);
    return pattern;
  }
  static std::unique_ptr<env::FaultBoard> make_board(const std::string& path) {
    return MUST(env::FaultBoard::create(path));
  }

  Recorder& marks_;
  const std::filesystem::path root_ = make_root();
  const std::unique_ptr<Log> log_ = make_null_log();
  std::unique_ptr<engine::RocksEngine> engine_;

 public:
  QueueExecutor executor;
  const std::unique_ptr<env::FaultBoard> board = make_board(root_ / "faults");
  engine::Options options{
      .path = root_ / "store", .executor = executor, .log = *log_, .on_fatal = [](const Error& error) {
        ADD_FAILURE() << error.detail;
      }};
};

// The seeds of a test: RIFT_ENGINE_SEEDS, which is one number or FIRST..LAST, or else 1..`usual`.
inline std::pair<std::uint64_t, std::uint64_t> engine_seeds(std::uint64_t usual) {
  const char* given = std::getenv("RIFT_ENGINE_SEEDS");
  if (given == nullptr) return {1, usual};
  const std::string text = given;
  return {std::stoull(text), std::stoull(text.substr(text.rfind('.') + 1))};
}

}  // namespace rift::contract
