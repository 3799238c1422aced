#include "engine/salvage.h"

#include <rocksdb/db.h>
#include <rocksdb/sst_file_writer.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "engine/directory.h"
#include "engine/failure.h"
#include "engine/settings.h"

namespace rift::engine {
namespace {

namespace fs = std::filesystem;

constexpr const char* note_name = "damaged";
constexpr const char* unfinished_name = "salvaging";
constexpr const char* finished_name = "salvaged";
constexpr std::size_t gaps_max = 10'000;

Result<void> check(const rocksdb::Status& status, const std::string& what) {
  if (!status.ok()) return tl::unexpected(to_error(status, what));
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
    options_.env = rocksdb::Env::Default();  // the store's own would spend its reserved space
  }
  Result<void> add(const rocksdb::Slice& key, const rocksdb::Slice& value) {
    if (!file_) {
      file_.emplace(rocksdb::EnvOptions(), options_);
      TRY(check(file_->Open(folder_ + "/" + std::to_string(++files_)), "cannot begin a copy"));
    }
    TRY(check(file_->Put(key, value), "cannot write the copy"));
    return file_->FileSize() < options_.target_file_size_base ? Result<void>() : end_file();
  }
  // Syncs the file.
  Result<void> end_file() {
    if (file_) TRY(check(file_->Finish(), "cannot write the copy"));
    file_.reset();
    return {};
  }

 private:
  const std::string folder_;
  rocksdb::Options options_;
  std::optional<rocksdb::SstFileWriter> file_;
  std::size_t files_ = 0;
};

std::unique_ptr<rocksdb::Iterator> seek(rocksdb::DB& db, rocksdb::ColumnFamilyHandle& family, const std::string& key) {
  std::unique_ptr<rocksdb::Iterator> records(db.NewIterator(rocksdb::ReadOptions(), &family));
  records->Seek(key);
  return records;
}

// Returns a key close behind the damage at `first` from which reads succeed, or "" if there is
// none. A bisection finds it, because RocksDB does not say which keys a block holds.
std::string end_of_gap(rocksdb::DB& db, rocksdb::ColumnFamilyHandle& family, const std::string& first) {
  const auto is_readable = [&](Position position) { return seek(db, family, key_at(position))->status().ok(); };
  Position bad = position_of(first);
  Position good = ~Position{0};
  if (bad == good || !is_readable(good)) return "";
  while (good - bad > 1) {
    const Position middle = bad + (good - bad) / 2;
    (is_readable(middle) ? good : bad) = middle;
  }
  return key_at(good);
}

// Returns the gaps. A record outside of them was read with all files that may hold its key, so it
// is the newest version.
Result<std::vector<env::Range>> copy_readable(rocksdb::DB& db, rocksdb::ColumnFamilyHandle& family, Copy& copy) {
  std::vector<env::Range> gaps;
  for (std::string next; gaps.size() < gaps_max; next = gaps.back().last) {
    const auto records = seek(db, family, next);
    for (; records->Valid(); records->Next()) {
      TRY(copy.add(records->key(), records->value()));
      next.assign(records->key().ToStringView()).push_back('\0');
    }
    if (!records->status().IsCorruption()) {
      TRY(check(records->status(), "cannot read the table"));
      return gaps;
    }
    gaps.push_back({.first = next, .last = end_of_gap(db, family, next)});
    if (gaps.back().last.empty()) return gaps;
  }
  return fail(Code::corruption, fmt::format("the table is damaged in more than {} places", gaps_max));
}

}  // namespace

Salvage::Salvage(const Options& options, const StoreDirectory& directory)
    : options_(options.salvage), directory_(directory), log_(options.log) {}

// The note need not be durable: without it, the damage is found again.
bool Salvage::note(const std::string& table, const std::string& why) {
  if (!options_ || table != table_name(options_->table)) return false;
  if (is_noted_) return true;
  if (!std::ofstream(path_of(note_name))) return false;
  if (is_noted_.exchange(true)) return true;
  LOG_ERROR(log_, "engine.damaged", "table {}: {}; the store is opened again to save what is readable", table,
            directory_.readable(why));
  options_->reopen();
  return true;
}

std::optional<env::Table> Salvage::due() const {
  if (!options_ || (!exists(path_of(note_name)) && !exists(path_of(finished_name)))) return std::nullopt;
  return options_->table;
}

Result<void> Salvage::run(rocksdb::DB& db, rocksdb::ColumnFamilyHandle*& family, const RecordGaps& record_gaps) {
  const auto prepared = exists(path_of(finished_name)) ? Result<void>() : prepare(db, *family, record_gaps);
  TRY(remove_folder(path_of(unfinished_name)));
  TRY(remove_folder(path_of(note_name)));
  if (exists(path_of(finished_name))) {
    TRY(replace(db, family));
  } else {
    LOG_ERROR(log_, "engine.not_salvaged", "{}; mend that and start the node again, or replace the node",
              directory_.readable(prepared.error().detail));
    options_.reset();
  }
  return check(db.EnableAutoCompaction({family}), "cannot resume compactions");
}

// Copies even if it finds no gap: the damage may be where only a compaction reads.
Result<void> Salvage::prepare(rocksdb::DB& db, rocksdb::ColumnFamilyHandle& family, const RecordGaps& record_gaps) {
  LOG_WARN(log_, "engine.salvaging", "table {} is copied; that takes as long as reading it", family.GetName());
  const std::string folder = path_of(unfinished_name);
  TRY(remove_folder(folder));
  TRY(make_directories(folder));
  Copy copy(folder, db.GetOptions(&family));
  const auto gaps = TRY(copy_readable(db, family, copy));
  TRY(copy.end_file());
  TRY(sync_directory(folder));
  TRY(record_gaps(gaps));
  LOG_WARN(log_, "engine.salvaged", "table {}: ranges of keys that were unreadable: {}", family.GetName(), gaps.size());
  return rename_durably(folder, path_of(finished_name));
}

// May be repeated, because the copy stays until the table has it.
Result<void> Salvage::replace(rocksdb::DB& db, rocksdb::ColumnFamilyHandle*& family) {
  std::vector<std::string> files;
  std::error_code error;
  for (fs::directory_iterator it(path_of(finished_name), error), end; !error && it != end; it.increment(error))
    files.push_back(it->path());
  TRY(check(error, path_of(finished_name)));

  TRY(check(db.DropColumnFamily(family), "cannot drop the damaged table"));
  rocksdb::ColumnFamilyHandle* fresh = nullptr;
  TRY(check(db.CreateColumnFamily(db.GetOptions(family), family->GetName(), &fresh), "cannot create the table"));
  db.DestroyColumnFamilyHandle(std::exchange(family, fresh)).PermitUncheckedError();
  rocksdb::IngestExternalFileOptions unchanged;
  unchanged.write_global_seqno = false;
  if (!files.empty()) TRY(check(db.IngestExternalFile(family, files, unchanged), "cannot fill the table"));
  TRY(rename_durably(path_of(finished_name), path_of(unfinished_name)));
  return remove_folder(path_of(unfinished_name));
}

}  // namespace rift::engine
