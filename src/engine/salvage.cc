#include "engine/salvage.h"

#include <rocksdb/db.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/table_properties.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "engine/directory.h"
#include "engine/failure.h"
#include "engine/settings.h"

namespace rift::engine {
namespace {

namespace fs = std::filesystem;

constexpr const char* unfinished_name = "salvaging";
constexpr const char* finished_name = "salvaged";
constexpr const char* damaged_name = "damaged";
constexpr std::size_t gaps_max = 10'000;

Result<void> check(const rocksdb::Status& status, const std::string& what) {
  if (!status.ok()) return Failed(to_error(status, what));
  return {};
}

Result<void> check(const std::error_code& error, const std::string& path) {
  if (error) return fail(Code::io, path + ": " + error.message());
  return {};
}

bool exists(const std::string& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

Result<void> remove_folder(const std::string& path) {
  std::error_code error;
  fs::remove_all(path, error);
  return check(error, path);
}

Result<void> rename_durably(const std::string& from, const std::string& to) {
  std::error_code error;
  fs::rename(from, to, error);
  TRY(check(error, from));
  return sync_directory(fs::path(to).parent_path());
}

bool overlap(const std::vector<env::Range>& gaps, const env::Range& keys) {
  return std::ranges::any_of(gaps, [&](const env::Range& gap) {
    return (gap.last.empty() || keys.first < gap.last) && (keys.last.empty() || gap.first < keys.last);
  });
}

// The first 16 bytes of a key, as a number.
__extension__ using Position = unsigned __int128;

Position position_of(const std::string& key) {
  Position position = 0;
  for (std::size_t i = 0; i < sizeof(Position); ++i)
    position = position << 8 | (i < key.size() ? static_cast<unsigned char>(key[i]) : 0U);
  return position;
}

std::string key_at(Position position) {
  std::string key(sizeof(Position), '\0');
  for (auto byte = key.rbegin(); byte != key.rend(); ++byte, position >>= 8) *byte = static_cast<char>(position);
  return key;
}

// Writes sorted records to table files of the usual size.
class Copy {
 public:
  Copy(std::string folder, rocksdb::Options options) : folder_(std::move(folder)), options_(std::move(options)) {
    options_.env = rocksdb::Env::Default();  // so that a full disk keeps its reserve
  }
  Result<void> add(const rocksdb::Slice& key, const rocksdb::Slice& value) {
    if (!file_) {
      file_.emplace(rocksdb::EnvOptions(), options_);
      TRY(check(file_->Open(folder_ + "/" + std::to_string(++files_)),
                "cannot create the file for the data salvaged from a corrupt table"));
    }
    TRY(check(file_->Put(key, value), "cannot write the data salvaged from a corrupt table"));
    return file_->FileSize() < options_.target_file_size_base ? Result<void>() : end_file();
  }
  // Syncs the file.
  Result<void> end_file() {
    if (file_) TRY(check(file_->Finish(), "cannot write the data salvaged from a corrupt table"));
    file_.reset();
    return {};
  }

 private:
  const std::string folder_;
  rocksdb::Options options_;
  std::optional<rocksdb::SstFileWriter> file_;
  std::size_t files_ = 0;
};

// Reads a table in segments, each from the first key of one file to that of the next. An iterator
// fails as soon as the next block of any file is damaged, however distant its keys are. So it must
// not see the files that begin after its segment.
class DamagedTable {
 public:
  DamagedTable(rocksdb::DB& db, rocksdb::ColumnFamilyHandle& family, ReadWatches& watches)
      : db_(db), family_(family), watches_(watches) {
    rocksdb::TablePropertiesCollection properties;
    db.GetPropertiesOfAllTables(&family, &properties).PermitUncheckedError();  // else: wider gaps
    std::map<fs::path, FileId> ids;
    for (const auto& [path, file] : properties) ids[fs::path(path).filename()] = id_of(*file);
    db.GetLiveFilesMetaData(&files_);
    std::erase_if(files_, [&](const auto& file) { return file.column_family_name != family.GetName(); });
    for (const auto& file : files_) {
      const auto id = ids.find(fs::path(file.name).filename());
      if (id != ids.end()) first_keys_[id->second] = file.smallestkey;
    }
  }

  // Returns the gaps. A record outside of them was read with all files that may hold its key, so it
  // is the newest version.
  Result<std::vector<env::Range>> copy_to(Copy& copy) {
    std::set<std::string> ends;
    for (const auto& [id, key] : first_keys_) ends.insert(key);
    ends.erase("");
    for (const std::string& end : ends) TRY(copy_until(end, copy));
    TRY(copy_until("", copy));
    for (const auto& file : files_) {
      if (overlap(gaps_, {file.smallestkey, file.largestkey + '\0'})) damaged_files_.insert(file.db_path + file.name);
    }
    return gaps_;
  }
  // The files that could not be read, and the other table files with keys of a gap.
  const std::set<std::string>& damaged_files() const { return damaged_files_; }

 private:
  using FileId = std::pair<std::string, std::uint64_t>;
  static FileId id_of(const rocksdb::TableProperties& file) { return {file.db_session_id, file.orig_file_number}; }
  bool is_in_segment(ByteView key) const { return segment_.last.empty() || key < segment_.last; }

  std::unique_ptr<rocksdb::Iterator> seek(const std::string& key) const {
    rocksdb::ReadOptions read;
    read.table_filter = [this](const rocksdb::TableProperties& file) {
      const auto first = first_keys_.find(id_of(file));
      return first == first_keys_.end() || is_in_segment(first->second);
    };
    auto records = make_iterator(db_, read, &family_);
    records->Seek(key);
    return records;
  }

  // Returns a key just after the damage at `first` from which reads succeed, or the end of the
  // segment. RocksDB does not say which keys a block holds, so an exponential search finds it. If
  // a probe lands in a second damaged block, the keys between the two are given up. That is rarer
  // than with a plain bisection, because the probes stay close to `first`.
  std::string end_of_gap(const std::string& first) const {
    const auto is_readable = [&](Position position) {
      ReadWatch watch(watches_);
      return watch.check(*seek(key_at(position))).has_value();
    };
    Position bad = position_of(first);
    Position good = segment_.last.empty() ? ~Position{0} : position_of(segment_.last);
    if (bad >= good || !is_readable(good)) return segment_.last;
    for (Position step = 1; good - bad > 1; step *= 2) {
      step = std::min(step, (good - bad) / 2);
      const Position probe = bad + step;
      (is_readable(probe) ? good : bad) = probe;
    }
    return is_in_segment(key_at(good)) ? key_at(good) : segment_.last;
  }

  // Copies from `next_` to the end of the segment, and advances `next_`. Returns false at damage.
  Result<bool> copy_readable(Copy& copy, PageCache page_cache) {
    ReadWatch watch(watches_, page_cache);
    const auto records = seek(next_);
    for (; !watch.has_failed() && records->Valid() && is_in_segment(records->key().ToStringView()); records->Next()) {
      TRY(copy.add(records->key(), records->value()));
      next_.assign(records->key().ToStringView()).push_back('\0');
    }
    const auto read = watch.check(*records);
    if (read) return true;
    if (read.error().code != Code::corruption) return Failed(read.error());
    damaged_files_.insert(watch.files().begin(), watch.files().end());
    return false;
  }

  Result<void> copy_until(const std::string& end, Copy& copy) {
    segment_ = {.first = segment_.last, .last = end};
    for (next_ = segment_.first; gaps_.size() < gaps_max; next_ = gaps_.back().last) {
      if (TRY(copy_readable(copy, PageCache::use))) return {};
      if (TRY(copy_readable(copy, PageCache::bypass))) return {};
      gaps_.push_back({.first = next_, .last = end_of_gap(next_)});
      if (gaps_.back().last == end) return {};
    }
    return fail(Code::corruption, fmt::format("the table is corrupt in more than {} places", gaps_max));
  }

  rocksdb::DB& db_;
  rocksdb::ColumnFamilyHandle& family_;
  ReadWatches& watches_;
  std::vector<rocksdb::LiveFileMetaData> files_;
  std::map<FileId, std::string> first_keys_;
  env::Range segment_;
  std::vector<env::Range> gaps_;
  std::string next_;  // all keys before it are copied, or in a gap
  std::set<std::string> damaged_files_;
};

Result<void> set_aside(const std::set<std::string>& files, const std::string& folder) {
  if (files.empty()) return {};
  TRY(make_directories(folder));
  for (const std::string& file : files) {
    const std::string kept = folder + "/" + name_of(file);
    std::error_code error;
    if (!exists(kept)) fs::create_hard_link(file, kept, error);
    if (error) fs::copy_file(file, kept, error);  // not every file system has links
    TRY(check(error, kept));
  }
  return sync_directory(folder);
}

}  // namespace

Salvage::Salvage(const Options& options, const StoreDirectory& directory, ReadWatches& watches)
    : options_(options.salvage), directory_(directory), watches_(watches), log_(options.log) {}

void Salvage::note(const std::string& table, const std::string& why) {
  ++notes_;
  if (!options_ || !options_->reopen || table != table_name(options_->table) || is_noted_.exchange(true)) return;
  LOG_ERROR(log_, "engine.damaged", "table {}: {}; reopening the store to salvage the readable data", table,
            directory_.readable(why));
  options_->reopen();
}

std::optional<env::Table> Salvage::due() const {
  const bool is_begun = exists(path_of(unfinished_name)) || exists(path_of(finished_name));
  return options_ && (options_->is_due || is_begun) ? std::optional(options_->table) : std::nullopt;
}

// After a crash, an unfinished copy is only removed. The damage will be found again.
Result<void> Salvage::run(rocksdb::DB& db, rocksdb::ColumnFamilyHandle*& family, const RecordGaps& record_gaps) {
  const bool must_copy = options_->is_due && !exists(path_of(finished_name));
  const auto prepared = must_copy ? prepare(db, *family, record_gaps) : Result<void>();
  TRY(remove_folder(path_of(unfinished_name)));
  if (exists(path_of(finished_name))) {
    TRY(replace(db, family));
  } else if (!prepared) {
    LOG_ERROR(log_, "engine.not_salvaged",
              "table {} is still corrupt, and will not be compacted until the next start: {}", family->GetName(),
              directory_.readable(prepared.error().detail));
    options_.reset();
    return {};
  }
  return check(db.EnableAutoCompaction({family}), "cannot resume compactions");
}

// Copies even if it finds no gap: the damage may be where only a compaction reads.
Result<void> Salvage::prepare(rocksdb::DB& db, rocksdb::ColumnFamilyHandle& family, const RecordGaps& record_gaps) {
  LOG_WARN(log_, "engine.salvaging", "salvaging table {}: copying all of its readable records, which may take a while",
           family.GetName());
  const std::string folder = path_of(unfinished_name);
  TRY(remove_folder(folder));
  TRY(make_directories(folder));
  Copy copy(folder, db.GetOptions(&family));
  DamagedTable table(db, family, watches_);
  const auto gaps = TRY(table.copy_to(copy));
  for (const env::Range& only : options_->only_copies) {
    if (!overlap(gaps, only)) continue;
    return fail(Code::corruption,
                "the corruption may affect a keyspace with a single replica; export the data that you need, drop the "
                "keyspace, and restart the node");
  }
  TRY(copy.end_file());
  TRY(sync_directory(folder));
  TRY(set_aside(table.damaged_files(), path_of(damaged_name)));
  TRY(record_gaps(gaps));
  LOG_WARN(log_, "engine.salvaged", "salvaged table {}; unreadable key ranges: {}", family.GetName(), gaps.size());
  if (!table.damaged_files().empty()) {
    LOG_WARN(log_, "engine.set_aside", "the damaged files are in {}; delete them once the replicas are repaired",
             directory_.readable(path_of(damaged_name)));
  }
  return rename_durably(folder, path_of(finished_name));
}

// May be repeated, because the copy stays until the table has it.
Result<void> Salvage::replace(rocksdb::DB& db, rocksdb::ColumnFamilyHandle*& family) {
  std::vector<std::string> files;
  std::error_code error;
  for (fs::directory_iterator it(path_of(finished_name), error), end; !error && it != end; it.increment(error))
    files.push_back(it->path());
  TRY(check(error, path_of(finished_name)));

  TRY(check(db.DropColumnFamily(family), "cannot drop the corrupt table"));
  rocksdb::ColumnFamilyHandle* fresh = nullptr;
  TRY(check(db.CreateColumnFamily(db.GetOptions(family), family->GetName(), &fresh), "cannot create the table"));
  db.DestroyColumnFamilyHandle(std::exchange(family, fresh)).PermitUncheckedError();
  rocksdb::IngestExternalFileOptions unchanged;
  unchanged.write_global_seqno = false;
  if (!files.empty())
    TRY(check(db.IngestExternalFile(family, files, unchanged), "cannot load the salvaged data into the table"));
  TRY(rename_durably(path_of(finished_name), path_of(unfinished_name)));
  return remove_folder(path_of(unfinished_name));
}

}  // namespace rift::engine
