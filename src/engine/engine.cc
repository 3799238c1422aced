#include "engine/engine.h"

#include <rocksdb/db.h>
#include <rocksdb/wal_filter.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>

#include "base/coding.h"
#include "engine/database.h"
#include "engine/directory.h"
#include "engine/disk_thread.h"
#include "engine/inspect.h"
#include "engine/open.h"
#include "engine/reclaimer.h"
#include "engine/settings.h"
#include "engine/sync_record.h"

namespace rift::engine {
namespace {

namespace fs = std::filesystem;

constexpr auto disk_look_interval = std::chrono::milliseconds(100);
constexpr auto search_interval = std::chrono::minutes(2);
constexpr const char* sync_record_name = "witness";
constexpr std::uint64_t disk_look_bytes = limits::mebi;
constexpr std::uint64_t idle_bytes_max = 64 * limits::kibi;  // between two looks
constexpr std::uint64_t start_bytes_max = limits::mebi;
// After a larger batch, the buffer is freed.
constexpr std::size_t scratch_bytes_max = 32 * limits::mebi;

rocksdb::Slice slice(ByteView view) { return {view.data(), view.size()}; }

std::string journal_key(std::uint64_t batch) {
  std::string key;
  put_u64(key, batch);
  return key;
}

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
  database.block_cache = std::static_pointer_cast<rocksdb::Cache>(cache);
  std::vector<rocksdb::ColumnFamilyDescriptor> families{{rocksdb::kDefaultColumnFamilyName, default_family_options()}};
  for (std::size_t i = 0; i < env::table_count; ++i) {
    const auto table = static_cast<env::Table>(i);
    families.emplace_back(table_name(table), family_options(options, table, cache));
    families.back().options.disable_auto_compactions = database.salvage.due() == table;
  }
  families.emplace_back(journal_name, journal_options(options));
  const auto opened = open_rocksdb({db_options, options.path, families}, database.handles, database.db);
  if (!opened.ok()) return Failed(to_error(opened, "store " + options.path + " cannot be opened"));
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
  if (const auto replayed = database.replay_journal(); !replayed) {
    return fail(replayed.error().code,
                "store " + options.path + ": cannot replay the journal: " + replayed.error().detail +
                    "; restore the directory from a backup, or start the node with an empty one and rebuild it with "
                    "`rift members replace`");
  }
  return {};
}

// Filling a batch cannot fail, because it only takes memory.
void filled(const rocksdb::Status& status) { ASSERT(status.ok()); }

void fill_rows(const env::WriteBatch& rows, const Database& database, rocksdb::WriteBatch& batch) {
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const auto entry = rows.at(i);
    auto* family = database.family(entry.table);
    switch (entry.kind) {
      case env::WriteBatch::Kind::put:
        filled(batch.Put(family, slice(entry.key), slice(entry.value)));
        break;
      case env::WriteBatch::Kind::erase:
        filled(batch.Delete(family, slice(entry.key)));
        break;
      case env::WriteBatch::Kind::erase_range:
        // RocksDB rejects a range that ends before it begins. Here such a range is empty.
        if (entry.key < entry.value) filled(batch.DeleteRange(family, slice(entry.key), slice(entry.value)));
        break;
    }
  }
}

void fill_batch(const Marker& marker, const Journal::Plan& plan, const Database& database, rocksdb::WriteBatch& batch) {
  filled(batch.Put(database.handles[0], marker_key, encode(marker)));
  fill_rows(plan.moved, database, batch);
  fill_rows(plan.direct, database, batch);
  if (!plan.record.empty()) filled(batch.Put(database.journal_family(), journal_key(marker.number), plan.record));
  if (plan.obsolete_before > 0)
    filled(batch.DeleteRange(database.journal_family(), journal_key(0), journal_key(plan.obsolete_before)));
}

// Writes batch `number`, which tells the node what the store has lost.
Result<void> write_losses(const std::vector<Options::DataLossRecord>& records, std::uint64_t number,
                          Database& database) {
  env::WriteBatch rows;
  for (const auto& record : records) rows.put(record.table, record.key, record.value);
  rocksdb::WriteBatch batch;
  // Move no waiting rows: a salvage is about to replace their table.
  fill_batch({.number = number, .durable = number - 1},
             database.journal.plan(rows, {.number = number, .drains = true, .spare_bytes_max = 0}), database, batch);
  rocksdb::WriteOptions synced;
  synced.sync = true;
  const auto status = database.db->Write(synced, &batch);
  if (!status.ok()) return Failed(to_error(status, "cannot record that the store has lost writes"));
  database.journal.commit(rows);
  return {};
}

// Returns the number of the last batch, which was `last` before.
Result<std::uint64_t> salvage_if_due(const Options& options, Database& database, std::uint64_t last) {
  const auto table = database.salvage.due();
  if (!table) return last;
  const auto record_gaps = [&](const std::vector<env::Range>& gaps) -> Result<void> {
    std::vector<Options::DataLossRecord> records;
    records.reserve(gaps.size());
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
        reclaimer_(*database_, options.log),
        disk_(DiskThread::Options{.sync_log = [db = database_->db.get()]() -> Result<void> {
                                    const auto status = db->SyncWAL();
                                    if (!status.ok())
                                      return Failed(to_error(status, "cannot sync the write-ahead log"));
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
  ~Impl() {
    drain();
    database_->hooks.attach(nullptr);
  }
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
  Sweeper& sweeper() { return reclaimer_.sweeper(); }
  std::unique_ptr<env::Snapshot> pin() { return pin_view(database_); }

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
    sweeper().note(batch);
    // Deletes must reach the tables, or they would free nothing.
    TRY(write(batch, plan(batch, space_.is_full() || sweeper().awaits_drain())));
    batch_bytes_.fetch_add(batch.bytes(), std::memory_order_relaxed);
    batches_.fetch_add(1, std::memory_order_relaxed);
    return {};
  }

  void sync(Task done) {
    syncs_requested_.fetch_add(1, std::memory_order_relaxed);
    disk_.sync(std::move(done));
  }

  env::Pressure pressure() {
    look_at_disk();
    // One step for each call, so that requests go on meanwhile.
    if (sweeper().awaits_drain() && !drain_some()) reclaimer_.start_sweep();
    if (space_.is_full()) {
      drain();
      return env::Pressure::disk_full;
    }
    return database_->hooks.is_stalled(*database_->db) ? env::Pressure::stalled : env::Pressure::none;
  }

  env::Space space() const { return space_; }

  Stats stats() const {
    return Stats{.batches = batches_.load(std::memory_order_relaxed),
                 .batch_bytes = batch_bytes_.load(std::memory_order_relaxed),
                 .syncs = disk_.syncs(),
                 .syncs_requested = syncs_requested_.load(std::memory_order_relaxed),
                 .last_batch = applied_.load(std::memory_order_relaxed),
                 .durable_batch = disk_.durable(),
                 .corrupt_reads = database_->salvage.notes()};
  }

 private:
  std::uint64_t next_number() const { return applied_.load(std::memory_order_relaxed) + 1; }

  const Journal::Plan& plan(const env::WriteBatch& batch, bool drains) {
    const std::uint64_t spare = bytes_left_ - std::min<std::uint64_t>(bytes_left_, batch.bytes());
    return database_->journal.plan(batch, {.number = next_number(), .drains = drains, .spare_bytes_max = spare});
  }

  Result<void> write(const env::WriteBatch& batch, const Journal::Plan& planned) {
    if (scratch_.GetDataSize() > scratch_bytes_max) scratch_ = rocksdb::WriteBatch();
    scratch_.Clear();
    fill_batch({.number = next_number(), .durable = disk_.durable()}, planned, *database_, scratch_);
    rocksdb::WriteOptions unsynced;
    // On a full disk a stall may never end, and it would block the shard's thread.
    unsynced.no_slowdown = space_.is_full() || batch.empty();
    const auto status = database_->db->Write(unsynced, &scratch_);
    // RocksDB would stall, or a flush has just failed. Nothing was written.
    if (status.IsIncomplete() || (status.IsNoSpace() && database_->hooks.is_suspended())) return refuse();
    if (!status.ok()) {
      Error error = to_error(status, "a write to the store failed");
      database_->failure.report(error);
      return Failed(std::move(error));
    }
    applied_.store(next_number(), std::memory_order_release);
    bytes_since_look_ += planned.bytes();
    bytes_left_ -= std::min<std::uint64_t>(bytes_left_, planned.bytes());
    if (space_.is_full()) {
      reclaimer_.note(planned.moved);
      reclaimer_.note(planned.direct);
    }
    if (planned.obsolete_before > 0) database_->paths.count(Path::checkpoint);
    if (database_->journal.is_bypassed()) database_->paths.count(Path::bypass);
    database_->journal.commit(batch);
    return {};
  }

  // Moves the waiting rows into the tables, as far as the disk takes them.
  void drain() {
    while (drain_some()) continue;
  }

  // Returns false if no row waits, or the disk takes no more.
  bool drain_some() {
    if (database_->journal.is_empty() || database_->failure.failed() || database_->hooks.is_suspended()) return false;
    look_at_disk();
    const env::WriteBatch nothing;
    const Journal::Plan& planned = plan(nothing, /*drains=*/true);
    return bytes_left_ > 0 && !planned.empty() && write(nothing, planned);
  }

  // Updates the free space at intervals, and earlier if much is written. `coming` is the size of
  // the next batch.
  void look_at_disk(std::uint64_t coming = 0) {
    const auto now = std::chrono::steady_clock::now();
    if (now < disk_look_due_ && bytes_since_look_ + coming < disk_look_bytes) return;
    disk_look_due_ = now + disk_look_interval;
    const bool is_idle = std::exchange(bytes_since_look_, 0) + coming < idle_bytes_max;
    Room& room = database_->room;
    bytes_left_ = room.look({.unflushed = database_->unflushed_bytes(), .coming = coming, .is_idle = is_idle});
    const bool was_full = space_.is_full();
    space_ = env::Space{.free_bytes = room.free(), .reserve_bytes = room.reserve()};
    if (was_full && !space_.is_full()) reclaimer_.end_search();
    // What was deleted before the disk was full may still take space.
    if (space_.is_full() && now >= search_due_) {
      search_due_ = now + search_interval;
      reclaimer_.search();
    }
  }

  // The only error that is not fatal: the shard loop keeps the batch and applies it later.
  static Result<void> refuse() { return fail(Code::overloaded, "the disk has no space for the write-ahead log"); }

  std::shared_ptr<Database> database_;
  rocksdb::WriteBatch scratch_;         // the current batch in RocksDB's form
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
  return impl_->database().get(table, key);
}

Result<std::optional<Bytes>> RocksEngine::reread(env::Table table, ByteView key) {
  return impl_->database().reread(table, key);
}

std::vector<env::Fetched> RocksEngine::get_many(env::Table table, std::vector<std::string> keys) {
  return impl_->database().get_many(table, std::move(keys));
}

Result<std::vector<env::KeyValue>> RocksEngine::scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                                     std::size_t bytes_max) {
  return impl_->database().scan(table, range, keys_max, bytes_max);
}

Result<void> RocksEngine::apply(const env::WriteBatch& batch) { return impl_->apply(batch); }
void RocksEngine::sync(Task done) { impl_->sync(std::move(done)); }
env::Pressure RocksEngine::pressure() { return impl_->pressure(); }
env::Space RocksEngine::space() { return impl_->space(); }
std::unique_ptr<env::Snapshot> RocksEngine::pin() { return impl_->pin(); }
Stats RocksEngine::stats() const { return impl_->stats(); }
const Paths& RocksEngine::paths() const { return impl_->database().paths; }
DiskFaults* RocksEngine::faults() { return impl_->database().faults.get(); }
void RocksEngine::reclaim() { impl_->sweeper().force(); }

env::Reclaiming RocksEngine::reclaiming() {
  env::Reclaiming state = impl_->sweeper().forced();
  state.stored_bytes = data_file_bytes(impl_->database().directory->inside());
  return state;
}

}  // namespace rift::engine
