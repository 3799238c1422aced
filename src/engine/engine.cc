#include "engine/engine.h"

#include <rocksdb/db.h>
#include <rocksdb/wal_filter.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <numeric>

#include "engine/disk_faults.h"
#include "engine/disk_thread.h"
#include "engine/failure.h"
#include "engine/hooks.h"
#include "engine/inspect.h"
#include "engine/open.h"
#include "engine/reclaimer.h"
#include "engine/room.h"
#include "engine/salvage.h"
#include "engine/settings.h"
#include "engine/store_directory.h"
#include "engine/sync_record.h"

namespace rift::engine {
namespace {

namespace fs = std::filesystem;

constexpr auto disk_look_interval = std::chrono::milliseconds(100);
constexpr auto search_interval = std::chrono::minutes(2);
constexpr const char* sync_record_name = "witness";
constexpr std::uint64_t disk_look_bytes = limits::mebi;
constexpr std::uint64_t start_bytes_max = limits::mebi;
// After a larger batch, the buffer is freed.
constexpr std::size_t scratch_bytes_max = 8 * limits::mebi;

rocksdb::Slice slice(ByteView view) { return {view.data(), view.size()}; }

// The open database. Snapshots share its ownership.
struct Database {
  Database(const Options& options, std::unique_ptr<StoreDirectory> taken)
      : directory(std::move(taken)),
        faults(options.faults ? std::make_unique<DiskFaults>(*options.faults, directory->inside()) : nullptr),
        room(directory->inside(), options, faults.get()),
        failure(options.log, *directory, faults.get(), options.on_fatal),
        salvage(options, *directory),
        hooks({.directory = *directory,
               .room = room,
               .failure = failure,
               .salvage = salvage,
               .log = options.log,
               .faults = faults.get()}) {}
  ~Database() {
    if (!db) return;
    hooks.end();
    for (auto* handle : handles) db->DestroyColumnFamilyHandle(handle);
    db->Close().PermitUncheckedError();
  }
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  rocksdb::ColumnFamilyHandle* family(env::Table table) const { return handles[1 + static_cast<std::size_t>(table)]; }

  Result<std::optional<Bytes>> get(const rocksdb::ReadOptions& read, env::Table table, ByteView key) const {
    std::string value;
    const auto status = db->Get(read, family(table), slice(key), &value);
    if (status.IsNotFound()) return std::optional<Bytes>();
    if (!status.ok()) return tl::unexpected(error(status, "cannot read a record of table ", table));
    return std::optional<Bytes>(Bytes(std::move(value)));
  }

  Result<std::vector<env::KeyValue>> scan(rocksdb::ReadOptions read, env::Table table, const env::Range& range,
                                          std::size_t keys_max, std::size_t bytes_max) const {
    if (keys_max == 0 || (!range.last.empty() && range.last <= range.first)) return std::vector<env::KeyValue>();
    const rocksdb::Slice upper(range.last);
    if (!range.last.empty()) read.iterate_upper_bound = &upper;
    const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(read, family(table)));
    it->Seek(range.first);
    return take(*it, table, keys_max, bytes_max);
  }
  // Reads from where the iterator stands, and leaves it at the first record that was not taken.
  Result<std::vector<env::KeyValue>> take(rocksdb::Iterator& it, env::Table table, std::size_t keys_max,
                                          std::size_t bytes_max) const {
    std::vector<env::KeyValue> out;
    std::size_t bytes = 0;
    for (; it.Valid() && out.size() < keys_max && bytes <= bytes_max; it.Next()) {
      bytes += it.key().size() + it.value().size();
      out.push_back(env::KeyValue{.key = it.key().ToString(), .value = Bytes(it.value().ToString())});
    }
    if (!it.status().ok()) return tl::unexpected(error(it.status(), "cannot scan table ", table));
    return out;
  }
  Error error(const rocksdb::Status& status, const std::string& what, env::Table table) const {
    if (status.IsCorruption()) salvage.note(table_name(table), status.ToString());
    const Error converted = to_error(status, what + table_name(table));
    return {converted.code, directory->readable(converted.detail)};
  }

  // Keep the order: each member is destroyed before those that it uses.
  std::unique_ptr<StoreDirectory> directory;
  std::unique_ptr<DiskFaults> faults;  // null, except in experiments
  Room room;
  Failure failure;
  mutable Salvage salvage;  // reads report damage to it
  Hooks hooks;
  std::unique_ptr<rocksdb::WalFilter> replay_filter;  // RocksDB keeps a pointer to it
  std::unique_ptr<rocksdb::DB> db;
  // The default family, then the tables by number.
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
};

// Reads a large range piece by piece with one iterator. A new one would look into every level of
// the store for each piece, which takes long on a busy disk, and could not read ahead.
class Cursor {
 public:
  // Whether the piece begins where the last one ended.
  bool continues(env::Table table, const env::Range& range) const {
    return iterator_ && table == table_ && range.last == last_ && taken_ < taken_max && range.first > taken_to_ &&
           (!iterator_->Valid() || slice(range.first).compare(iterator_->key()) <= 0);
  }
  void begin(const Database& database, rocksdb::ReadOptions read, env::Table table, const env::Range& range) {
    table_ = table;
    last_ = range.last;
    upper_ = last_;
    read.iterate_upper_bound = last_.empty() ? nullptr : &upper_;
    read.readahead_size = limits::mebi;
    iterator_.reset(database.db->NewIterator(read, database.family(table)));
    iterator_->Seek(range.first);
    taken_to_ = range.first;
    taken_ = 0;
  }
  void end() { iterator_.reset(); }
  Result<std::vector<env::KeyValue>> take(const Database& database, std::size_t keys_max, std::size_t bytes_max) {
    auto piece = TRY(database.take(*iterator_, table_, keys_max, bytes_max));
    for (const env::KeyValue& record : piece) taken_ += record.key.size() + record.value.size();
    if (!piece.empty()) taken_to_ = piece.back().key;
    return piece;
  }

 private:
  // An iterator keeps the files that it reads from being deleted. Renew it after this many bytes.
  static constexpr std::size_t taken_max = 64 * limits::mebi;

  std::unique_ptr<rocksdb::Iterator> iterator_;
  env::Table table_{};
  std::string last_;
  rocksdb::Slice upper_;   // of last_; the iterator keeps a pointer to it
  std::string taken_to_;   // the last key that was taken, or where the iterator began
  std::size_t taken_ = 0;  // bytes, by this iterator
};

class PinnedView final : public env::Snapshot {
 public:
  explicit PinnedView(std::shared_ptr<const Database> database) : database_(std::move(database)) {
    read_.snapshot = database_->db->GetSnapshot();
  }
  ~PinnedView() override {
    cursor_.end();
    database_->db->ReleaseSnapshot(read_.snapshot);
  }
  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override {
    return database_->get(read_, table, key);
  }
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override {
    if (keys_max == 0 || (!range.last.empty() && range.last <= range.first)) return std::vector<env::KeyValue>();
    if (!cursor_.continues(table, range)) cursor_.begin(*database_, read_, table, range);
    return cursor_.take(*database_, keys_max, bytes_max);
  }
  // `range` must have an end: here, RocksDB takes an empty `last` for the first key.
  std::uint64_t about_bytes(env::Table table, const env::Range& range) override {
    rocksdb::SizeApproximationOptions roughly;
    roughly.include_memtables = true;
    roughly.files_size_error_margin = 0.1;
    const rocksdb::Range wanted(range.first, range.last);
    std::uint64_t bytes = 0;
    const auto status = database_->db->GetApproximateSizes(roughly, database_->family(table), &wanted, 1, &bytes);
    return status.ok() ? bytes : 0;
  }

 private:
  std::shared_ptr<const Database> database_;
  rocksdb::ReadOptions read_;
  Cursor cursor_;
};

bool has_tables(const std::string& path) {
  std::error_code error;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    if (it->path().extension() == ".sst") return true;
  }
  return false;
}

// Checks the store before it is opened. Returns the last batch to keep, and which durable batches
// are missing.
Result<Findings> examine(const Options& options, const StoreDirectory& directory, const std::string& sync_record_path) {
  const auto recorded = TRY(SyncRecord::read(sync_record_path));
  std::error_code ignored;
  if (fs::exists(options.path + "/CURRENT", ignored)) {
    if (!recorded) {
      return fail(Code::corruption,
                  "store " + options.path +
                      ": the file 'witness', which records the last disk sync, is missing, so the node cannot check "
                      "for lost writes; restore the directory from a "
                      "backup, or start the node with an empty one and rebuild it with `rift members replace`");
    }
    if (const auto checked = check_manifest(options.path, recorded->manifest); !checked) {
      return fail(Code::corruption,
                  "store " + options.path + ": " + checked.error().detail +
                      "; nothing was changed; restore the directory " +
                      "from a backup, or start the node with an empty one and rebuild it with `rift members replace`");
    }
    const Findings found = TRY(inspect(options, recorded->batch));
    if (!found.lost.empty()) {
      LOG_ERROR(options.log, "engine.amnesia",
                "store {}: {}; the log is truncated there, and the node must recover the lost writes from its peers",
                directory.path(), directory.readable(found.lost));
    } else if (found.dropped > 0) {
      LOG_WARN(options.log, "engine.torn_tail",
               "store {}: discarded {} batches after a torn write; none of them was durable", directory.path(),
               found.dropped);
    }
    return found;
  }
  // A crash during the creation of the store may leave files, but no durable data.
  if (recorded.value_or(DurableMark{}).batch > 0 || has_tables(options.path)) {
    return fail(Code::corruption,
                "store " + options.path +
                    ": the file CURRENT is missing, but data was stored here; restore the directory from a backup, or "
                    "start the node with an empty one and rebuild it with `rift members replace`");
  }
  return Findings{};
}

Result<void> open_database(const Options& options, Database& database, std::uint64_t last_valid) {
  database.replay_filter = make_stop_filter(last_valid);
  rocksdb::DBOptions db_options = database_options(options);
  db_options.wal_filter = database.replay_filter.get();
  database.hooks.install(db_options);
  const auto cache = make_block_cache(options);
  std::vector<rocksdb::ColumnFamilyDescriptor> families{{rocksdb::kDefaultColumnFamilyName, default_family_options()}};
  for (std::size_t i = 0; i < env::table_count; ++i) {
    const auto table = static_cast<env::Table>(i);
    families.emplace_back(table_name(table), family_options(options, table, cache));
    families.back().options.disable_auto_compactions = database.salvage.due() == table;
  }
  const auto opened = open_rocksdb({db_options, options.path, families}, database.handles, database.db);
  if (!opened.ok()) return tl::unexpected(to_error(opened, "store " + options.path + " cannot be opened"));
  rocksdb::DB* const raw = database.db.get();

  std::string stored;
  const auto read = raw->Get(rocksdb::ReadOptions(), raw->DefaultColumnFamily(), marker_key, &stored);
  const auto marker = read.ok() ? decode_marker(stored) : Marker{};
  if ((!read.ok() && !read.IsNotFound()) || !marker || marker->number != last_valid) {
    return fail(Code::corruption, "store " + options.path +
                                      " did not recover to the last valid batch in its write-ahead log (" +
                                      read.ToString() +
                                      "); restore the directory from a backup, or start the node with an empty one and "
                                      "rebuild it with `rift members replace`");
  }
  return {};
}

// Writes batch `number`, which tells the node what the store has lost.
Result<void> write_losses(const std::vector<Options::DataLossRecord>& records, std::uint64_t number,
                          const Database& database) {
  rocksdb::WriteBatch batch;
  rocksdb::Status status =
      batch.Put(database.handles[0], marker_key, encode(Marker{.number = number, .durable = number - 1}));
  for (const auto& record : records) {
    if (status.ok()) status = batch.Put(database.family(record.table), slice(record.key), slice(record.value));
  }
  rocksdb::WriteOptions synced;
  synced.sync = true;
  if (status.ok()) status = database.db->Write(synced, &batch);
  if (!status.ok()) return tl::unexpected(to_error(status, "cannot record that the store has lost writes"));
  return {};
}

// Returns the number of the last batch, which was `last` before.
Result<std::uint64_t> salvage_if_due(const Options& options, Database& database, std::uint64_t last) {
  const auto table = database.salvage.due();
  if (!table) return last;
  const auto record_gaps = [&](const std::vector<env::Range>& gaps) -> Result<void> {
    std::vector<Options::DataLossRecord> records;
    for (const env::Range& gap : gaps)
      records.push_back({.key = options.salvage->gap_prefix + gap.first, .value = Bytes(gap.last)});
    TRY(write_losses(records, last + 1, database));
    ++last;
    return {};
  };
  TRY(database.salvage.run(*database.db, database.handles[1 + static_cast<std::size_t>(*table)], record_gaps));
  return last;
}

}  // namespace

class RocksEngine::Impl {
 public:
  Impl(const Options& options, std::shared_ptr<Database> database, std::unique_ptr<SyncRecord> sync_record,
       const DurableMark& durable)
      : database_(std::move(database)),
        applied_(durable.batch),
        reclaimer_(*database_->db, database_->handles, options.log, [this] { return database_->hooks.is_suspended(); }),
        disk_(DiskThread::Options{.sync_log = [db = database_->db.get()]() -> Result<void> {
                                    const auto status = db->SyncWAL();
                                    if (!status.ok())
                                      return tl::unexpected(to_error(status, "cannot sync the write-ahead log"));
                                    return {};
                                  },
                                  .applied = applied_,
                                  .durable = durable,
                                  .directory = *database_->directory,
                                  .sync_record = std::move(sync_record),
                                  .executor = options.executor,
                                  .failure = database_->failure,
                                  .faults = database_->faults.get()}) {
    database_->hooks.attach(&disk_);
    look_at_disk();
  }
  ~Impl() { database_->hooks.attach(nullptr); }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  static Result<std::unique_ptr<Impl>> open(const Options& options, const std::shared_ptr<Database>& database) {
    const std::string sync_record_path = options.path + "/" + sync_record_name;
    const Findings found = TRY(examine(options, *database->directory, sync_record_path));
    std::uint64_t last = found.last_valid;
    auto sync_record = TRY(SyncRecord::open(sync_record_path, database->faults.get()));
    TRY(database->directory->rely_on(sync_record_name));
    // Opening the database drops the log, which may name a later durable batch than the sync record
    // does. Record that batch first, or a crash during this start could hide its loss.
    DurableMark known = TRY(SyncRecord::read(sync_record_path)).value();
    known.batch = found.durable;
    TRY(sync_record->write(known));
    TRY(open_database(options, *database, last));
    // inspect() has refused a store with losses if options.data_loss is empty. Record the loss
    // before the sync record accepts the shorter store: a crash in between must not hide it.
    if (!found.lost.empty()) TRY(write_losses({*options.data_loss}, ++last, *database));
    last = TRY(salvage_if_due(options, *database, last));
    database->hooks.begin(*database->db, database->handles);
    // Opening the database has written all replayed batches to tables, so they are durable.
    const DurableMark durable{.batch = last,
                              .manifest = TRY(mark_manifest(options.path, ManifestMark{}, database->faults.get()))};
    TRY(sync_record->write(durable));
    return std::make_unique<Impl>(options, database, std::move(sync_record), durable);
  }

  Database& database() { return *database_; }
  std::unique_ptr<env::Snapshot> pin() { return std::make_unique<PinnedView>(database_); }

  Result<void> apply(const env::WriteBatch& batch) {
    if (database_->failure.failed()) return fail(Code::io, "the store is unusable after an earlier failure");
    if (batch.empty()) return {};
    look_at_disk(batch.bytes());
    // A node that starts on a full disk must write a few small records before it can accept
    // deletes.
    const bool is_start = batch_bytes_.load(std::memory_order_relaxed) + batch.bytes() <= start_bytes_max;
    const bool fits = batch.bytes() <= bytes_left_ || (is_start && database_->room.has_space_for_log(batch.bytes()));
    if (!fits || database_->hooks.is_suspended()) {
      reclaimer_.note(batch);  // a flush may be enough to free space
      return refuse();
    }
    const std::uint64_t number = applied_.load(std::memory_order_relaxed) + 1;
    fill(batch, number);
    rocksdb::WriteOptions unsynced;
    // On a full disk a stall may never end, and it would block the shard's thread.
    unsynced.no_slowdown = space_.is_full();
    const auto status = database_->db->Write(unsynced, &scratch_);
    // RocksDB would stall, or a flush has just failed. Nothing was written.
    if (status.IsIncomplete() || (status.IsNoSpace() && database_->hooks.is_suspended())) return refuse();
    if (!status.ok()) {
      Error error = to_error(status, "a write to the store failed");
      database_->failure.report(error);
      return tl::unexpected(std::move(error));
    }
    applied_.store(number, std::memory_order_release);
    batch_bytes_.fetch_add(batch.bytes(), std::memory_order_relaxed);
    bytes_since_look_ += batch.bytes();
    bytes_left_ -= std::min<std::uint64_t>(bytes_left_, batch.bytes());
    if (space_.is_full()) reclaimer_.note(batch);
    batches_.fetch_add(1, std::memory_order_relaxed);
    return {};
  }

  void sync(Task done) {
    syncs_requested_.fetch_add(1, std::memory_order_relaxed);
    disk_.sync(std::move(done));
  }

  env::Pressure pressure() {
    look_at_disk();
    if (space_.is_full()) return env::Pressure::disk_full;
    return database_->hooks.is_stalled(*database_->db) ? env::Pressure::stalled : env::Pressure::none;
  }

  env::Space space() const { return space_; }

  Stats stats() const {
    return Stats{.batches = batches_.load(std::memory_order_relaxed),
                 .batch_bytes = batch_bytes_.load(std::memory_order_relaxed),
                 .syncs = disk_.syncs(),
                 .syncs_requested = syncs_requested_.load(std::memory_order_relaxed),
                 .last_batch = applied_.load(std::memory_order_relaxed),
                 .durable_batch = disk_.durable()};
  }

 private:
  void fill(const env::WriteBatch& batch, std::uint64_t number) {
    if (scratch_.GetDataSize() > scratch_bytes_max) scratch_ = rocksdb::WriteBatch();
    scratch_.Clear();
    // This cannot fail, because it only fills memory.
    auto check = [](const rocksdb::Status& status) { ASSERT(status.ok()); };
    check(
        scratch_.Put(database_->handles[0], marker_key, encode(Marker{.number = number, .durable = disk_.durable()})));
    order_operations(batch);
    for (std::size_t at = 0; at < order_.size(); ++at) {
      const auto entry = batch.at(order_[at]);
      if (at + 1 < order_.size() && is_replaced(entry, batch.at(order_[at + 1]))) continue;
      auto* family = database_->family(entry.table);
      switch (entry.kind) {
        case env::WriteBatch::Kind::put:
          check(scratch_.Put(family, slice(entry.key), slice(entry.value)));
          break;
        case env::WriteBatch::Kind::erase:
          check(scratch_.Delete(family, slice(entry.key)));
          break;
        case env::WriteBatch::Kind::erase_range:
          // RocksDB rejects a range that ends before it begins. Here such a range is empty.
          if (entry.key < entry.value) check(scratch_.DeleteRange(family, slice(entry.key), slice(entry.value)));
          break;
      }
    }
  }

  // Sorts the operations by key, because a memtable inserts adjacent keys faster. A batch with
  // ranges keeps its order.
  void order_operations(const env::WriteBatch& batch) {
    order_.resize(batch.size());
    std::iota(order_.begin(), order_.end(), std::size_t{0});
    for (std::size_t i = 0; i < batch.size(); ++i) {
      if (batch.at(i).kind == env::WriteBatch::Kind::erase_range) return;
    }
    std::stable_sort(order_.begin(), order_.end(), [&](std::size_t a, std::size_t b) {
      const auto x = batch.at(a);
      const auto y = batch.at(b);
      return x.table != y.table ? x.table < y.table : x.key < y.key;
    });
  }

  // A batch is atomic, so only the last change of a key is visible.
  static bool is_replaced(const env::WriteBatch::Entry& entry, const env::WriteBatch::Entry& next) {
    constexpr auto range = env::WriteBatch::Kind::erase_range;
    return entry.kind != range && next.kind != range && entry.table == next.table && entry.key == next.key;
  }

  // Updates the free space at intervals, and earlier if much is written. `coming` is the size of
  // the next batch.
  void look_at_disk(std::uint64_t coming = 0) {
    const auto now = std::chrono::steady_clock::now();
    if (now < disk_look_due_ && bytes_since_look_ + coming < disk_look_bytes) return;
    disk_look_due_ = now + disk_look_interval;
    bytes_since_look_ = 0;
    Room& room = database_->room;
    bytes_left_ = room.look({.unflushed = unflushed_bytes(), .coming = coming});
    const bool was_full = space_.is_full();
    space_ = env::Space{.free_bytes = room.free(), .reserve_bytes = room.reserve()};
    if (was_full && !space_.is_full()) reclaimer_.end_search();
    // What was deleted before the disk was full may still take space.
    if (space_.is_full() && now >= search_due_) {
      search_due_ = now + search_interval;
      reclaimer_.search();
    }
  }

  std::uint64_t unflushed_bytes() const {
    std::uint64_t bytes = 0;
    database_->db->GetAggregatedIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes);
    return bytes;
  }

  // The only error that is not fatal: the shard loop keeps the batch and applies it later.
  static Result<void> refuse() { return fail(Code::overloaded, "the disk has no space for the write-ahead log"); }

  std::shared_ptr<Database> database_;
  rocksdb::WriteBatch scratch_;         // the current batch in RocksDB's form
  std::vector<std::size_t> order_;      // the order in which fill() writes the current batch
  std::atomic<std::uint64_t> applied_;  // written by the shard's thread, read by the disk thread
  std::atomic<std::uint64_t> batches_{0};
  std::atomic<std::uint64_t> batch_bytes_{0};
  std::atomic<std::uint64_t> syncs_requested_{0};
  env::Space space_;
  std::uint64_t bytes_left_ = 0;  // how much can be written until the next look
  std::chrono::steady_clock::time_point disk_look_due_{};
  std::chrono::steady_clock::time_point search_due_{};
  std::uint64_t bytes_since_look_ = 0;
  Reclaimer reclaimer_;
  DiskThread disk_;  // last member, so that it stops before what it uses is destroyed
};

RocksEngine::RocksEngine(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
RocksEngine::~RocksEngine() = default;

Result<std::unique_ptr<RocksEngine>> RocksEngine::create(const Options& asked) {
  auto directory = TRY(StoreDirectory::take(asked.path));
  Options options = fit_to_disk(asked, disk_capacity(asked.path));
  // A path that leads to the opened directory even if somebody moves it. readable() turns it back
  // into the configured path, for messages.
  options.path = directory->inside();
  const auto database = std::make_shared<Database>(options, std::move(directory));
  auto impl = Impl::open(options, database);
  if (!impl) return fail(impl.error().code, database->directory->readable(impl.error().detail));
  LOG_INFO(options.log, "engine.open", "opened store {} at write batch {}", asked.path, (*impl)->stats().last_batch);
  return std::unique_ptr<RocksEngine>(new RocksEngine(std::move(*impl)));
}

Result<std::optional<Bytes>> RocksEngine::get(env::Table table, ByteView key) {
  return impl_->database().get(rocksdb::ReadOptions(), table, key);
}

Result<std::vector<env::KeyValue>> RocksEngine::scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                                     std::size_t bytes_max) {
  return impl_->database().scan(rocksdb::ReadOptions(), table, range, keys_max, bytes_max);
}

Result<void> RocksEngine::apply(const env::WriteBatch& batch) { return impl_->apply(batch); }
void RocksEngine::sync(Task done) { impl_->sync(std::move(done)); }
env::Pressure RocksEngine::pressure() { return impl_->pressure(); }
env::Space RocksEngine::space() { return impl_->space(); }
std::unique_ptr<env::Snapshot> RocksEngine::pin() { return impl_->pin(); }
Stats RocksEngine::stats() const { return impl_->stats(); }

}  // namespace rift::engine
