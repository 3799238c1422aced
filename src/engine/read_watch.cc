#include "engine/read_watch.h"

#include <fmt/format.h>
#include <rocksdb/db.h>
#include <rocksdb/file_system.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/limits.h"
#include "engine/failure.h"

namespace rift::engine {
namespace {

constexpr int rocksdb_release = ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR;
static_assert(rocksdb_release <= 800 || rocksdb_release >= 807,
              "compactions of RocksDB 8.1 to 8.6 can lose data after a read error; use another release");
constexpr bool iterators_lose_errors = rocksdb_release < 807;
// The kernel drops only whole pages from its cache, and a page may be this large.
constexpr std::uint64_t cached_page_bytes_max = 2 * limits::mebi;

// The next two functions know table format 5 with XXH3 checksums, which settings.cc selects.
// A block ends with its compression type and a little-endian checksum.
bool is_sound_block(ByteView bytes) {
  constexpr std::size_t trailer_bytes = 5;
  constexpr std::uint32_t type_factor = 0x6b9083d9;
  if (bytes.size() < trailer_bytes) return false;
  const std::size_t size = bytes.size() - trailer_bytes;
  std::uint32_t stored = 0;
  for (std::size_t i = bytes.size() - 1; i > size; --i) stored = stored << 8 | static_cast<std::uint8_t>(bytes[i]);
  const auto hash = static_cast<std::uint32_t>(xxh3_64(bytes.substr(0, size)));
  return stored == (hash ^ static_cast<std::uint8_t>(bytes[size]) * type_factor);
}

// A footer has no checksum. Damage to the two positions in it shows at the next read.
bool is_sound_footer(ByteView bytes) {
  constexpr std::size_t footer_bytes = 53;
  constexpr ByteView format_and_magic("\x05\0\0\0\xf7\xcf\xf4\x85\xb7\x41\xe2\x88", 12);
  return bytes.size() == footer_bytes && bytes.front() == rocksdb::kXXH3 && bytes.ends_with(format_and_magic);
}

}  // namespace

class ReadWatches::File final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  File(std::unique_ptr<rocksdb::FSRandomAccessFile> file, std::string path, ReadWatches& watches)
      : FSRandomAccessFileOwnerWrapper(std::move(file)), path_(std::move(path)), watches_(watches) {}

  rocksdb::IOStatus Read(std::uint64_t offset, std::size_t size, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch, rocksdb::IODebugContext* context) const override {
    ReadWatch* const watch = watches_.current();
    if (watch != nullptr && watch->page_cache_ == PageCache::bypass) {
      const std::uint64_t first_page = offset - offset % cached_page_bytes_max;
      target()->InvalidateCache(first_page, size + 2 * cached_page_bytes_max).PermitUncheckedError();
      watch->files_.insert(path_);
    }
    auto status = target()->Read(offset, size, options, result, scratch, context);
    if (!iterators_lose_errors || watch == nullptr || watch->has_failed()) return status;
    if (!status.ok()) {
      watch->failure_ = to_error(status, "a read failed");
    } else if (!is_sound(result->ToStringView())) {
      watch->failure_ = Error{Code::corruption, fmt::format("block checksum mismatch in {} offset {}", path_, offset)};
    }
    return status;
  }

 private:
  // Iterators do report the errors of blob files.
  bool is_sound(ByteView bytes) const {
    return !path_.ends_with(".sst") || is_sound_block(bytes) || is_sound_footer(bytes);
  }

  const std::string path_;
  ReadWatches& watches_;
};

class ReadWatches::Files final : public rocksdb::FileSystemWrapper {
 public:
  Files(const std::shared_ptr<rocksdb::FileSystem>& files, ReadWatches& watches)
      : FileSystemWrapper(files), watches_(watches) {}
  const char* Name() const override { return "rift.watched_files"; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* context) override {
    auto status = FileSystemWrapper::NewRandomAccessFile(path, options, file, context);
    if (status.ok()) {
      *file = std::make_unique<File>(std::move(*file), path, watches_);
    } else if (ReadWatch* const watch = watches_.current(); watch != nullptr && !watch->has_failed()) {
      watch->failure_ = to_error(status, "a file cannot be opened");
    }
    return status;
  }

 private:
  ReadWatches& watches_;
};

std::shared_ptr<rocksdb::FileSystem> ReadWatches::wrap(const std::shared_ptr<rocksdb::FileSystem>& files) {
  return std::make_shared<Files>(files, *this);
}

ReadWatch* ReadWatches::current() {
  const Lock lock(mutex_);
  const auto found = by_thread_.find(std::this_thread::get_id());
  return found == by_thread_.end() ? nullptr : found->second;
}

ReadWatch::ReadWatch(ReadWatches& watches, PageCache page_cache) : watches_(watches), page_cache_(page_cache) {
  const Lock lock(watches_.mutex_);
  const bool is_only_one = watches_.by_thread_.emplace(std::this_thread::get_id(), this).second;
  ASSERT(is_only_one);
}

ReadWatch::~ReadWatch() {
  const Lock lock(watches_.mutex_);
  watches_.by_thread_.erase(std::this_thread::get_id());
}

Result<void> ReadWatch::check(const rocksdb::Iterator& records) const {
  if (failure_) return Failed(*failure_);
  if (!records.status().ok()) return Failed(to_error(records.status(), "a read failed"));
  return {};
}

// If a file of level 0 cannot be opened, older releases give it the deleted ranges of the file
// before it, and free those twice. So a probe that reads no rows and no ranges opens the files
// first, and keeps them open for the real iterator.
std::unique_ptr<rocksdb::Iterator> make_iterator(rocksdb::DB& db, const rocksdb::ReadOptions& read,
                                                 rocksdb::ColumnFamilyHandle* family) {
#if ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR < 909
  rocksdb::ReadOptions nothing;
  nothing.ignore_range_deletions = true;
  nothing.table_filter = [](const rocksdb::TableProperties&) { return false; };
  const std::unique_ptr<rocksdb::Iterator> probe(db.NewIterator(nothing, family));
  probe->Seek("\xff\xff\xff\xff\xff\xff\xff\xff");
  if (!probe->status().ok()) return std::unique_ptr<rocksdb::Iterator>(rocksdb::NewErrorIterator(probe->status()));
#endif
  return std::unique_ptr<rocksdb::Iterator>(db.NewIterator(read, family));
}

}  // namespace rift::engine
