#include "engine/database.h"

#include <fmt/format.h>
#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/wal_filter.h>

#if __has_include(<rocksdb/advanced_cache.h>)
#include <rocksdb/advanced_cache.h>
#endif

#include <algorithm>
#include <span>

#include "engine/blobs.h"
#include "engine/settings.h"

namespace rift::engine {
namespace {

constexpr std::size_t multi_get_keys_max = 32;  // RocksDB works in groups of this size anyway

std::optional<Bytes> value_of(const WriteBack::Row& row) {
  return row.is_erased ? std::nullopt : std::optional(row.value);
}

// Calls `read`, and calls it again past the page cache before a table counts as damaged.
template <class Read>
auto read_twice(const Database& database, env::Table table, const Read& read) {
  auto result = read(PageCache::use);
  if (!result && result.error().code == Code::corruption) result = read(PageCache::bypass);
  if (result) return result;
  Error& error = result.error();
  if (error.code == Code::corruption) database.salvage.note(table_name(table), error.detail);
  error.detail = fmt::format("table {}: {}", table_name(table), database.directory->readable(error.detail));
  return result;
}

// One table of RocksDB, as it is or as a snapshot sees it.
struct StoredTable {
  const Database& database;
  rocksdb::ReadOptions read{};
  env::Table table;

  Result<std::optional<Bytes>> get(ByteView key) const {
    return read_twice(database, table, [&](PageCache page_cache) { return get_once(key, page_cache); });
  }
  // RocksDB cannot read past its block cache, so this empties the cache. Damage is rare enough.
  Result<std::optional<Bytes>> reread(ByteView key) const {
    database.block_cache->EraseUnRefEntries();
    return read_twice(database, table, [&](PageCache) { return get_once(key, PageCache::bypass); });
  }
  Result<std::optional<Bytes>> get_once(ByteView key, PageCache page_cache) const {
    std::optional<ReadWatch> watch;
    if (page_cache == PageCache::bypass) watch.emplace(database.watches, page_cache);
    std::string value;
    const auto status = database.db->Get(read, database.family(table), key, &value);
    if (status.IsNotFound()) return std::optional<Bytes>();
    if (!status.ok()) return Failed(to_error(status, "cannot read a record"));
    return std::optional<Bytes>(Bytes(std::move(value)));
  }
};

// A table with blob files is read key by key, because MultiGet mishandles them. In RocksDB 7.8, it
// fails an assertion if a file's header is damaged. Before 9.2, it returns blob references as
// values if a read error or value_size_soft_limit ends it early.
bool has_blob_files(const Database& database, env::Table table) {
  std::uint64_t files = 0;
  return !database.db->GetIntProperty(database.family(table), rocksdb::DB::Properties::kNumBlobFiles, &files) ||
         files > 0;
}

// These two return all of the sorted `keys`, or none.
std::vector<env::Fetched> get_each(const Database& database, env::Table table, std::span<std::string> keys) {
  std::vector<env::Fetched> fetched;
  fetched.reserve(keys.size());
  for (std::string& key : keys) {
    auto value = StoredTable{.database = database, .table = table}.get_once(key, PageCache::use);
    if (!value) return {};
    fetched.push_back({.key = std::move(key), .value = std::move(*value)});
  }
  return fetched;
}

std::vector<env::Fetched> multi_get(const Database& database, env::Table table, std::span<std::string> keys) {
  const std::vector<rocksdb::Slice> wanted(keys.begin(), keys.end());
  std::vector<rocksdb::PinnableSlice> values(keys.size());
  std::vector<rocksdb::Status> statuses(keys.size());
  const rocksdb::ReadOptions read;
  database.db->MultiGet(read, database.family(table), keys.size(), wanted.data(), values.data(), statuses.data(),
                        /*sorted_input=*/true);
  std::vector<env::Fetched> fetched;
  fetched.reserve(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (!statuses[i].ok() && !statuses[i].IsNotFound()) return {};
    fetched.push_back({.key = std::move(keys[i]),
                       .value = statuses[i].ok() ? std::optional(Bytes(values[i].ToString())) : std::nullopt});
  }
  return fetched;
}

// Reads a range piece by piece, and merges the waiting rows into it. A new iterator for each piece
// would look into every level of the store, which takes long on a busy disk, and could not read
// ahead.
class Cursor {
 public:
  Cursor(StoredTable source, const WriteBack::Rows& waiting, env::Range range)
      : source_(std::move(source)), waiting_(waiting), rest_(std::move(range)), upper_(rest_.last) {
    if (!rest_.last.empty()) source_.read.iterate_upper_bound = &upper_;
  }

  // Whether the piece begins where the last one ended.
  bool continues(env::Table table, const env::Range& range) const {
    return table == source_.table && range.first == rest_.first && range.last == rest_.last &&
           taken_ < source_.database.thresholds.iterator_bytes_max;
  }

  Result<std::vector<env::KeyValue>> take(std::size_t keys_max, std::size_t bytes_max) {
    return read_twice(source_.database, source_.table, [&](PageCache page_cache) {
      auto piece = take_once(ReadWatch(source_.database.watches, page_cache), keys_max, bytes_max);
      if (!piece) stored_.reset();
      return piece;
    });
  }

 private:
  Result<std::vector<env::KeyValue>> take_once(const ReadWatch& watch, std::size_t keys_max, std::size_t bytes_max) {
    if (!stored_) seek();
    std::vector<env::KeyValue> piece;
    std::size_t bytes = 0;
    while (piece.size() < keys_max && bytes <= bytes_max && !watch.has_failed()) {
      auto record = next();
      if (!record) break;
      bytes += record->key.size() + record->value.size();
      piece.push_back(std::move(*record));
    }
    TRY(watch.check(*stored_));
    taken_ += bytes;
    if (!piece.empty()) rest_.first = piece.back().key + '\0';
    return piece;
  }

  void seek() {
    row_ = waiting_.lower_bound(rest_.first);
    is_stored_taken_ = false;
    stored_ = make_iterator(*source_.database.db, source_.read, source_.database.family(source_.table));
    stored_->Seek(rest_.first);
  }

  std::optional<env::KeyValue> next() {
    while (true) {
      // Step as late as possible: each step reads a value, which may be large.
      if (std::exchange(is_stored_taken_, false)) stored_->Next();
      const bool has_row = row_ != waiting_.end() && (rest_.last.empty() || row_->first < rest_.last);
      if (!has_row && !stored_->Valid()) return std::nullopt;
      const int order = !has_row ? -1 : stored_->Valid() ? stored_->key().compare(row_->first) : 1;
      is_stored_taken_ = order <= 0;
      if (order < 0)
        return env::KeyValue{.key = stored_->key().ToString(), .value = Bytes(stored_->value().ToString())};
      const auto& [key, row] = *row_++;
      if (!row.is_erased) return env::KeyValue{.key = key, .value = row.value};
    }
  }

  StoredTable source_;
  const WriteBack::Rows& waiting_;
  env::Range rest_;
  rocksdb::Slice upper_;  // the iterator keeps a pointer to it
  WriteBack::Rows::const_iterator row_;
  std::unique_ptr<rocksdb::Iterator> stored_;
  bool is_stored_taken_ = false;
  std::size_t taken_ = 0;  // bytes
};

bool holds_no_key(const env::Range& range) { return !range.last.empty() && range.last <= range.first; }

class PinnedView final : public env::Snapshot {
 public:
  explicit PinnedView(std::shared_ptr<const Database> database) : database_(std::move(database)) {
    read_.snapshot = database_->db->GetSnapshot();
    read_.fill_cache = false;
    for (std::size_t i = 0; i < env::table_count; ++i)
      waiting_[i] = database_->journal.waiting(static_cast<env::Table>(i)).rows();
  }
  ~PinnedView() override {
    cursor_.reset();
    database_->db->ReleaseSnapshot(read_.snapshot);
  }
  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override {
    if (const auto row = waiting(table).find(key); row != waiting(table).end()) return value_of(row->second);
    return stored(table).get(key);
  }
  Result<std::optional<Bytes>> reread(env::Table table, ByteView key) override {
    return waiting(table).contains(key) ? get(table, key) : stored(table).reread(key);
  }
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override {
    if (holds_no_key(range)) return std::vector<env::KeyValue>();
    if (!cursor_ || !cursor_->continues(table, range)) cursor_.emplace(stored(table), waiting(table), range);
    return cursor_->take(keys_max, bytes_max);
  }
  std::uint64_t about_bytes(env::Table table, const env::Range& range) override {
    std::uint64_t bytes = database_->about_row_bytes(table, range);
    for (auto row = waiting(table).lower_bound(range.first); row != waiting(table).end() && row->first < range.last;
         ++row)
      bytes += row->first.size() + row->second.value.size();
    return bytes + BlobSizes(*database_->db, database_->family(table)).within(range);
  }

 private:
  StoredTable stored(env::Table table) const { return {.database = *database_, .read = read_, .table = table}; }
  const WriteBack::Rows& waiting(env::Table table) const { return waiting_[static_cast<std::size_t>(table)]; }

  std::shared_ptr<const Database> database_;
  rocksdb::ReadOptions read_;
  std::array<WriteBack::Rows, env::table_count> waiting_;
  std::optional<Cursor> cursor_;
};

}  // namespace

Database::Database(const Options& options, std::unique_ptr<StoreDirectory> taken)
    : thresholds(options.thresholds),
      directory(std::move(taken)),
      faults(options.faults ? std::make_unique<DiskFaults>(*options.faults, directory->inside()) : nullptr),
      room(directory->inside(), options, faults.get()),
      failure(options.log, *directory, faults.get(), options.on_fatal),
      salvage(options, *directory, watches),
      hooks({.directory = *directory,
             .room = room,
             .failure = failure,
             .salvage = salvage,
             .watches = watches,
             .paths = paths,
             .log = options.log,
             .faults = faults.get()}),
      journal(options.journal_bytes, thresholds),
      is_read_once(options.is_read_once) {}

Database::~Database() {
  if (!db) return;
  hooks.end();
  for (auto* handle : handles) db->DestroyColumnFamilyHandle(handle);
  db->Close().PermitUncheckedError();
}

Result<std::optional<Bytes>> Database::get(env::Table table, ByteView key) {
  if (const WriteBack::Row* row = journal.waiting(table).find(key)) return value_of(*row);
  return StoredTable{.database = *this, .table = table}.get(key);
}

Result<std::optional<Bytes>> Database::reread(env::Table table, ByteView key) {
  if (const WriteBack::Row* row = journal.waiting(table).find(key)) return value_of(*row);
  return StoredTable{.database = *this, .table = table}.reread(key);
}

std::vector<env::Fetched> Database::get_many(env::Table table, std::vector<std::string> keys) {
  std::erase_if(keys, [&](const std::string& key) { return journal.waiting(table).find(key) != nullptr; });
  // RocksDB before 9.0 can answer wrongly if a key is repeated.
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  std::vector<env::Fetched> fetched;
  fetched.reserve(keys.size());
  std::size_t bytes = 0;
  const auto read_group = !keys.empty() && has_blob_files(*this, table) ? get_each : multi_get;
  for (std::span rest(keys); !rest.empty() && bytes <= thresholds.get_many_bytes_soft;) {
    const auto group = rest.first(std::min(rest.size(), multi_get_keys_max));
    rest = rest.subspan(group.size());
    for (env::Fetched& record : read_group(*this, table, group)) {
      bytes += record.value ? record.value->size() : 0;
      fetched.push_back(std::move(record));
    }
  }
  if (!fetched.empty()) paths.count(Path::prefetch);
  return fetched;
}

Result<std::vector<env::KeyValue>> Database::scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                                  std::size_t bytes_max) {
  if (holds_no_key(range)) return std::vector<env::KeyValue>();
  rocksdb::ReadOptions read;
  read.fill_cache = is_read_once == nullptr || !is_read_once(table, range.first);
  return Cursor({.database = *this, .read = read, .table = table}, journal.waiting(table).rows(), range)
      .take(keys_max, bytes_max);
}

Result<void> Database::replay_journal() {
  ReadWatch watch(watches);
  const auto records = make_iterator(*db, rocksdb::ReadOptions(), journal_family());
  for (records->SeekToFirst(); records->Valid(); records->Next()) TRY(journal.replay(records->value().ToStringView()));
  return watch.check(*records);
}

std::uint64_t Database::about_row_bytes(env::Table table, const env::Range& range) const {
  rocksdb::SizeApproximationOptions roughly;
  roughly.include_memtables = true;
  roughly.files_size_error_margin = 0.1;
  const rocksdb::Range wanted(range.first, range.last);
  std::uint64_t bytes = 0;
  db->GetApproximateSizes(roughly, family(table), &wanted, 1, &bytes).PermitUncheckedError();
  return bytes;
}

std::uint64_t Database::unflushed_bytes() const {
  std::uint64_t bytes = 0;
  db->GetAggregatedIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes);
  return bytes;
}

std::unique_ptr<env::Snapshot> pin_view(std::shared_ptr<const Database> database) {
  return std::make_unique<PinnedView>(std::move(database));
}

}  // namespace rift::engine
