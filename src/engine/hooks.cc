#include "engine/hooks.h"

#include <fmt/format.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/listener.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <set>
#include <string>

#include "base/mutex.h"
#include "engine/directory.h"
#include "engine/faulty_files.h"

namespace rift::engine {
namespace {

constexpr std::string_view log_suffix = ".log";

std::uint64_t level_bytes(const std::map<std::string, std::string>& statistics, int level) {
  const auto found = statistics.find(fmt::format("compaction.L{}.SizeBytes", level));
  return found == statistics.end() ? 0 : static_cast<std::uint64_t>(std::strtod(found->second.c_str(), nullptr));
}

// Returns the most that one compaction may write before it deletes its inputs. RocksDB merges all
// of level 0 into level 1, but only a part of each lower level.
std::uint64_t largest_compaction(rocksdb::DB& db, const std::vector<rocksdb::ColumnFamilyHandle*>& handles) {
  std::uint64_t largest = 0;
  for (auto* handle : handles) {
    // Cheaper than a list of all files, which would take long in a large store.
    std::map<std::string, std::string> statistics;
    if (!db.GetMapProperty(handle, rocksdb::DB::Properties::kCFStats, &statistics)) continue;
    const std::uint64_t part_max = db.GetOptions(handle).max_compaction_bytes;
    for (int level = 0; level < db.NumberLevels(handle); ++level) {
      const std::uint64_t both = level_bytes(statistics, level) + level_bytes(statistics, level + 1);
      largest = std::max(largest, level == 0 ? both : std::min(both, part_max));
    }
  }
  return largest;
}

bool has_stall(rocksdb::DB& db) {
  std::uint64_t is_stopped = 0;
  std::uint64_t delayed_rate = 0;  // 0: writes are not delayed
  db.GetIntProperty(rocksdb::DB::Properties::kIsWriteStopped, &is_stopped);
  db.GetIntProperty(rocksdb::DB::Properties::kActualDelayedWriteRate, &delayed_rate);
  return is_stopped != 0 || delayed_rate != 0;
}

// A file that the store writes: a log, a flushed table or a small file. It allocates disk space
// before each write, so that the write cannot fail for lack of space: a failed write to the log
// would end the process. If the disk is full, it takes space from the ballast.
class Output final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  Output(std::unique_ptr<rocksdb::FSWritableFile> file, Room& room, Room::Writer writer)
      : FSWritableFileOwnerWrapper(std::move(file)), room_(room), writer_(writer) {}
  void SetPreallocationBlockSize(std::size_t size) override {
    FSWritableFileOwnerWrapper::SetPreallocationBlockSize(std::min(size, preallocation_max));
  }
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* context) override {
    allocate(data.size(), options, context);
    return FSWritableFileOwnerWrapper::Append(data, options, context);
  }
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo& verification,
                           rocksdb::IODebugContext* context) override {
    allocate(data.size(), options, context);
    return FSWritableFileOwnerWrapper::Append(data, options, verification, context);
  }
  // Nobody reads the log. Its synced pages would only push tables out of the page cache.
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options, rocksdb::IODebugContext* context) override {
    const std::uint64_t whole_steps = written_ / Room::log_step * Room::log_step;
    auto status = FSWritableFileOwnerWrapper::Sync(options, context);
    if (status.ok() && writer_ == Room::Writer::log && uncached_.exchange(whole_steps) < whole_steps)
      InvalidateCache(0, whole_steps).PermitUncheckedError();
    return status;
  }

 private:
  // Handles only a lack of space. The write itself reports any other error.
  void allocate(std::uint64_t size, const rocksdb::IOOptions& options, rocksdb::IODebugContext* context) {
    written_ += size;
    if (written_ <= allocated_) return;
    const std::uint64_t step = writer_ == Room::Writer::log ? Room::log_step : 1;
    const std::uint64_t end = (written_ + step - 1) / step * step;
    while (Allocate(allocated_, end - allocated_, options, context).IsNoSpace()) {
      if (!room_.make_way(end - allocated_, writer_)) return;
    }
    allocated_ = end;
  }

  // By default, a log would allocate 140 MiB at once.
  static constexpr std::size_t preallocation_max = 4 * limits::mebi;
  Room& room_;
  const Room::Writer writer_;
  std::atomic<std::uint64_t> written_ = 0;  // another thread syncs the log
  std::atomic<std::uint64_t> uncached_ = 0;
  std::uint64_t allocated_ = 0;
};

// A table that a compaction writes. The compaction fails before it takes the space that the log
// and the next flush need. RocksDB retries it later.
class CompactionOutput final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  // RocksDB 7.8 fails an assertion if it can create a table without rows, but cannot write it. So
  // this much is allocated with the file, and never refused.
  static constexpr std::uint64_t empty_table_bytes_max = 4 * limits::kibi;

  CompactionOutput(std::unique_ptr<rocksdb::FSWritableFile> file, const Room& room)
      : FSWritableFileOwnerWrapper(std::move(file)), room_(room) {}
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* context) override {
    return refuses(data.size()) ? refusal() : FSWritableFileOwnerWrapper::Append(data, options, context);
  }
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo& verification,
                           rocksdb::IODebugContext* context) override {
    return refuses(data.size()) ? refusal() : FSWritableFileOwnerWrapper::Append(data, options, verification, context);
  }

 private:
  bool refuses(std::uint64_t size) {
    offered_ += size;
    return offered_ > empty_table_bytes_max && room_.free() < room_.flush_reserve();
  }
  static rocksdb::IOStatus refusal() {
    return rocksdb::IOStatus::NoSpace("the remaining space is reserved for the write-ahead log");
  }
  const Room& room_;
  std::uint64_t offered_ = 0;
};

// Passes RocksDB's warnings on to the node's log. RocksDB 7.8 must not write its own file LOG: if
// one line finds the disk full, the next one fails an assertion and ends the process.
class Warnings final : public rocksdb::Logger {
 public:
  explicit Warnings(const Hooks::Parts& parts) : Logger(rocksdb::WARN_LEVEL), parts_(parts) {}
  void LogHeader(const char*, va_list) override {}  // the options, at every start
  using Logger::Logv;
  __attribute__((format(printf, 2, 0))) void Logv(const char* format, va_list arguments) override {
    std::array<char, line_bytes_max> line{};
    std::vsnprintf(line.data(), line.size(), format, arguments);
    LOG_WARN(parts_.log, "engine.rocksdb", "{}", parts_.directory.readable(line.data()));
  }

 private:
  static constexpr std::size_t line_bytes_max = 512;
  const Hooks::Parts parts_;
};

std::shared_ptr<rocksdb::FileSystem> make_disk(DiskFaults* faults) {
  auto disk = rocksdb::FileSystem::Default();
  return faults != nullptr ? make_faulty_files(disk, *faults) : disk;
}

}  // namespace

class Hooks::Listener final : public rocksdb::EventListener {
 public:
  explicit Listener(Parts parts) : parts_(parts) {}

  // A lack of space does not end the process if RocksDB can recover without losing durable data:
  // it retries a compaction, and after a failed flush it waits for space. A failed write or sync
  // of the log is always fatal.
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* status) override {
    using Reason = rocksdb::BackgroundErrorReason;
    // Closing the store cancelled a flush. Its batches are in the log.
    if (status->IsShutdownInProgress()) return;
    // The failed compaction has changed no file. Go on until the store is opened for a salvage.
    if (status->IsCorruption() && reason == Reason::kCompaction && (parts_.salvage.is_noted() || is_reclaiming_)) {
      *status = rocksdb::Status::OK();
      return;
    }
    if (status->IsNoSpace() && reason == Reason::kCompaction) {
      if (!is_shortage_logged_.exchange(true))
        LOG_WARN(parts_.log, "engine.no_room", "{}", why(*status, "a compaction is waiting for disk space"));
      *status = rocksdb::Status::OK();  // otherwise the next flush would fail with this error too
      return;
    }
    // RocksDB reports a table that a flush could not write as kFlushNoWAL, although there is a log.
    // kFlush means that the flush could not sync the log.
    const bool is_log = reason == Reason::kWriteCallback || reason == Reason::kMemTable || reason == Reason::kFlush;
    // While RocksDB is suspended, it fails every write with the old error.
    if (status->IsNoSpace() && (!is_log || (reason == Reason::kWriteCallback && is_suspended()))) {
      if (!is_suspended_.exchange(true))
        LOG_ERROR(parts_.log, "engine.suspended", "{}",
                  why(*status, "the store rejects writes until disk space is freed"));
      return;
    }
    parts_.failure.report(to_error(*status, "a background flush or compaction failed"));
  }
  // Comes before OnBackgroundError(), which does not name the table.
  void OnSubcompactionCompleted(const rocksdb::SubcompactionJobInfo& info) override {
    if (info.status.IsCorruption()) parts_.salvage.note(info.cf_name, info.status.ToString());
  }
  void OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) override {
    if (!info.new_bg_error.ok() || !is_suspended_.exchange(false)) return;
    LOG_INFO(parts_.log, "engine.resumed", "disk space is available again; the store accepts writes");
  }
  // Each thread reports its own changes after it has released RocksDB's lock, so the end of a stall
  // may be reported before its beginning. A report only says that the state must be read again.
  void OnStallConditionsChanged(const rocksdb::WriteStallInfo&) override { has_stall_changed_ = true; }
  void OnTableFileCreationStarted(const rocksdb::TableFileCreationBriefInfo& info) override {
    if (info.reason != rocksdb::TableFileCreationReason::kCompaction) return;
    const Lock lock(outputs_mutex_);
    compaction_outputs_.insert(info.file_path);
  }
  void OnBlobFileCreationStarted(const rocksdb::BlobFileCreationBriefInfo& info) override {
    if (info.reason != rocksdb::BlobFileCreationReason::kCompaction) return;
    const Lock lock(outputs_mutex_);
    compaction_outputs_.insert(info.file_path);
  }
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo&) override {
    parts_.paths.count(Path::flush);
    tables_changed(*db);
  }
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo& info) override {
    if (info.status.ok()) is_shortage_logged_ = false;
    if (info.status.ok() && info.output_level >= 2) parts_.paths.count(Path::second_level);
    tables_changed(*db);
  }

  void begin(rocksdb::DB& db, const std::vector<rocksdb::ColumnFamilyHandle*>& handles) {
    {
      const Lock lock(mutex_);
      handles_ = handles;
    }
    tables_changed(db);
  }
  void end() {
    const Lock lock(mutex_);
    handles_.clear();
  }
  void attach(DiskThread* disk) {
    const Lock lock(mutex_);
    disk_ = disk;
  }
  // Called once for each new file, before it is created.
  bool is_compaction_output(const std::string& path) {
    const Lock lock(outputs_mutex_);
    return compaction_outputs_.erase(path) > 0;
  }
  bool take_stall_change() { return has_stall_changed_ && has_stall_changed_.exchange(false); }
  bool is_suspended() const { return is_suspended_.load(std::memory_order_acquire); }
  void set_reclaiming(bool is_reclaiming) { is_reclaiming_ = is_reclaiming; }
  const Parts& parts() const { return parts_; }

 private:
  std::string why(const rocksdb::Status& status, const std::string& what) const {
    return parts_.directory.readable(to_error(status, what).detail);
  }
  void tables_changed(rocksdb::DB& db) {
    const Lock lock(mutex_);
    if (disk_ != nullptr) disk_->manifest_changed();
    parts_.room.set_largest_compaction(largest_compaction(db, handles_));
  }

  const Parts parts_;
  std::atomic<bool> has_stall_changed_{true};  // a stall at the start is not reported
  std::atomic<bool> is_suspended_{false};
  std::atomic<bool> is_reclaiming_{false};
  // Since the last successful compaction.
  std::atomic<bool> is_shortage_logged_{false};
  Mutex mutex_;  // RocksDB's threads may call while the engine starts or stops
  DiskThread* disk_ GUARDED_BY(mutex_) = nullptr;
  std::vector<rocksdb::ColumnFamilyHandle*> handles_ GUARDED_BY(mutex_);
  // Never held during a call to RocksDB, which may create files under its own lock.
  Mutex outputs_mutex_;
  std::set<std::string> compaction_outputs_ GUARDED_BY(outputs_mutex_);
};

// The file system that RocksDB uses. Accounts for the space of new files and tracks the log
// files.
class Hooks::Files final : public rocksdb::FileSystemWrapper {
 public:
  explicit Files(std::shared_ptr<Listener> listener)
      : FileSystemWrapper(make_disk(listener->parts().faults)), listener_(std::move(listener)) {}
  const char* Name() const override { return "rift.files"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* context) override {
    const bool is_compaction_output = listener_->is_compaction_output(path);
    auto status = FileSystemWrapper::NewWritableFile(path, options, file, context);
    if (!status.ok()) return status;
    const bool is_log = path.ends_with(log_suffix);
    Room& room = listener_->parts().room;
    if (is_compaction_output) {
      auto allocated = (*file)->Allocate(0, CompactionOutput::empty_table_bytes_max, options.io_options, context);
      if (allocated.IsNoSpace()) return allocated;
      *file = std::make_unique<CompactionOutput>(std::move(*file), room);
    } else {
      *file = std::make_unique<Output>(std::move(*file), room, is_log ? Room::Writer::log : Room::Writer::other);
    }
    if (!is_log) return status;
    const auto relied_on = listener_->parts().directory.rely_on(name_of(path));
    return relied_on ? status : rocksdb::IOStatus::IOError(relied_on.error().detail);
  }
  // RocksDB asks this after a flush failed for lack of space, to decide whether to resume. The
  // result includes the reserved space, which is kept for that flush.
  rocksdb::IOStatus GetFreeSpace(const std::string& path, const rocksdb::IOOptions& options, std::uint64_t* bytes,
                                 rocksdb::IODebugContext* context) override {
    auto status = FileSystemWrapper::GetFreeSpace(path, options, bytes, context);
    if (status.ok()) *bytes = listener_->parts().room.free();
    return status;
  }
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* context) override {
    if (path.ends_with(log_suffix)) listener_->parts().directory.drop(name_of(path));
    return FileSystemWrapper::DeleteFile(path, options, context);
  }

 private:
  const std::shared_ptr<Listener> listener_;
};

Hooks::Hooks(Parts parts)
    : listener_(std::make_shared<Listener>(parts)),
      env_(rocksdb::NewCompositeEnv(parts.watches.wrap(std::make_shared<Files>(listener_)))) {}
Hooks::~Hooks() = default;

void Hooks::install(rocksdb::DBOptions& options) {
  options.listeners.push_back(listener_);
  options.env = env_.get();
  options.info_log = std::make_shared<Warnings>(listener_->parts());
}
void Hooks::begin(rocksdb::DB& db, const std::vector<rocksdb::ColumnFamilyHandle*>& handles) {
  listener_->begin(db, handles);
}
void Hooks::end() { listener_->end(); }
void Hooks::attach(DiskThread* disk) { listener_->attach(disk); }
bool Hooks::is_stalled(rocksdb::DB& db) {
  // While stalled, always ask: a stop that is not a table's ends without a report.
  if (listener_->take_stall_change() || is_stalled_) is_stalled_ = has_stall(db);
  return is_stalled_;
}
bool Hooks::is_suspended() const { return listener_->is_suspended(); }
void Hooks::set_reclaiming(bool is_reclaiming) { listener_->set_reclaiming(is_reclaiming); }

}  // namespace rift::engine
