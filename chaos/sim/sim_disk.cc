#include "chaos/sim/sim_disk.h"

#include "base/assert.h"

namespace rift::chaos::sim {
namespace {

std::size_t bytes_of(const std::vector<env::KeyValue>& rows) {
  std::size_t bytes = 0;
  for (const env::KeyValue& row : rows) bytes += row.key.size() + row.value.size();
  return bytes;
}

class Pinned final : public env::Snapshot {
 public:
  explicit Pinned(Tables tables) : tables_(std::move(tables)) {}
  Result<std::optional<Bytes>> get(env::Table table, ByteView key) override { return tables_.get(table, key); }
  Result<std::vector<env::KeyValue>> scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                          std::size_t bytes_max) override {
    return tables_.scan(table, range, keys_max, bytes_max);
  }
  std::uint64_t about_bytes(env::Table table, const env::Range& range) override {
    return bytes_of(tables_.scan(table, range, SIZE_MAX, SIZE_MAX));
  }

 private:
  Tables tables_;
};

}  // namespace

SimDisk::SimDisk(World& world, Options options, Fuse* fuse) : world_(world), options_(std::move(options)), fuse_(fuse) {
  if (options_.make_store) store_ = options_.make_store(live_);
}

void SimDisk::attach(env::Executor& executor) {
  executor_ = &executor;
  refuses_ = has_refused_ = false;
  ++life_;
  syncs_ = {};
}

void SimDisk::crash(Crash kind) {
  ++life_;
  executor_ = nullptr;
  syncs_ = {};
  if (store_) store_->restart();
  if (kind == Crash::kill) return;
  ASSERT(options_.can_lose_power);
  const std::size_t kept = world_.random().below(unsynced_.size() + 1);
  for (std::size_t i = 0; i < kept; ++i) make_durable(unsynced_[i]);
  batches_durable_ += kept;
  if (kept < unsynced_.size()) MARK(&world_.recorder(), "sim.power_loss_took_batches");
  unsynced_.clear();
  if (store_) undo_in_store();
  live_ = durable_;
  tombstones_.forget_existing(live_);
}

// The real store may have flushed batches that the power loss takes. So their changes are undone.
void SimDisk::undo_in_store() {
  env::WriteBatch undo;
  for (std::size_t i = 0; i < env::table_count; ++i) {
    const auto table = static_cast<env::Table>(i);
    for (const auto& [key, value] : live_.of(table)) {
      if (!durable_.get(table, key)) undo.erase(table, key);
    }
    for (const auto& [key, value] : durable_.of(table)) {
      if (live_.get(table, key) != value) undo.put(table, key, value);
    }
  }
  store_->apply(undo);
}

void SimDisk::rot(env::Table table, const std::string& key) {
  for (Tables* tables : {&live_, &durable_}) {
    const auto held = tables->get(table, key);
    if (!held) continue;
    std::string bytes = held->to_string();
    bytes.back() = static_cast<char>(bytes.back() ^ 1);
    env::WriteBatch batch;
    batch.put(table, key, std::move(bytes));
    tables->apply(batch);
    if (store_ && tables == &live_) store_->apply(batch);
  }
}

void SimDisk::wipe() {
  ASSERT(executor_ == nullptr);
  live_ = {};
  durable_ = {};
  unsynced_.clear();
  tombstones_ = {};
  lineage_.lose_disk();
  if (store_) store_ = options_.make_store(live_);
}

void SimDisk::garble(env::Table table, ByteView key, Bytes& value, Read read) const {
  if (garbles_ && garbles_(table, key, value, read)) value = Bytes(std::string(value.size(), '?'));
}

Result<std::optional<Bytes>> SimDisk::get(env::Table table, ByteView key) {
  auto value = store_ ? TRY(store_->get(table, key)) : live_.get(table, key);
  if (value) garble(table, key, *value, Read::get);
  return value;
}

Result<std::optional<Bytes>> SimDisk::reread(env::Table table, ByteView key) {
  auto value = store_ ? TRY(store_->reread(table, key)) : live_.get(table, key);
  if (value) garble(table, key, *value, Read::reread);
  return value;
}

std::vector<env::Fetched> SimDisk::get_many(env::Table table, std::vector<std::string> keys) {
  if (!store_) return Reader::get_many(table, std::move(keys));
  auto fetched = store_->get_many(table, std::move(keys));
  for (env::Fetched& record : fetched) {
    if (record.value) garble(table, record.key, *record.value, Read::get);
  }
  return fetched;
}

Result<std::vector<env::KeyValue>> SimDisk::scan(env::Table table, const env::Range& range, std::size_t keys_max,
                                                 std::size_t bytes_max) {
  auto page =
      store_ ? TRY(store_->scan(table, range, keys_max, bytes_max)) : live_.scan(table, range, keys_max, bytes_max);
  for (env::KeyValue& row : page) garble(table, row.key, row.value, Read::scan);
  if (!on_tombstones_) return page;
  const bool is_cut_off = !page.empty() && (page.size() >= keys_max || bytes_of(page) > bytes_max);
  const std::size_t rows = tombstones_.count(table, range.first, is_cut_off ? page.back().key : range.last);
  if (rows > 0) on_tombstones_(table, rows);
  return page;
}

Result<void> SimDisk::apply(const env::WriteBatch& batch) {
  if (options_.keeps_lineage) lineage_.note_written(options_.node, batch, live_.of(env::Table::state_ap));
  // The node is dead and will not see the result.
  if (fuse_ != nullptr && !fuse_->step()) return {};
  has_refused_ = refuses_ && !batch.empty();
  if (has_refused_) return fail(Code::overloaded, "the disk has no space for the write-ahead log");
  live_.apply(batch);
  if (store_) store_->apply(batch);
  if (options_.keeps_tombstones) tombstones_.note(batch);
  unsynced_.push_back(batch);
  return {};
}

void SimDisk::make_durable(const env::WriteBatch& batch) {
  if (options_.can_lose_power) durable_.apply(batch);
  if (options_.keeps_lineage) lineage_.note_durable(batch);
}

void SimDisk::sync(Task done) {
  if (fuse_ != nullptr && !fuse_->step()) return;
  ASSERT(executor_ != nullptr);
  syncs_.waiting.push_back(std::move(done));
  if (syncs_.waiting.size() > 1) MARK(&world_.recorder(), "sim.syncs_shared");
  if (syncs_.running.empty()) start_sync();
}

void SimDisk::start_sync() {
  syncs_.running = std::exchange(syncs_.waiting, {});
  const Duration takes = world_.random().between(options_.sync_min, options_.sync_max) + stall_;
  world_.after(takes,
               [this, life = life_, batches = batches_durable_ + unsynced_.size()] { finish_sync(life, batches); });
}

// `batches` counts from the first batch of the disk. An earlier sync may have made some durable
// already.
void SimDisk::make_durable_up_to(std::uint64_t batches) {
  for (; batches_durable_ < batches && !unsynced_.empty(); ++batches_durable_) {
    make_durable(unsynced_.front());
    unsynced_.pop_front();
  }
}

void SimDisk::finish_sync(std::uint64_t life, std::uint64_t batches) {
  if (life != life_) return;
  if (write_back_ == Duration(0)) {
    make_durable_up_to(batches);
  } else {
    world_.after(write_back_, [this, life, batches] {
      if (life == life_) make_durable_up_to(batches);
    });
  }
  for (Task& task : syncs_.running) executor_->post(std::move(task));
  syncs_.running.clear();
  if (!syncs_.waiting.empty()) start_sync();
}

std::unique_ptr<env::Snapshot> SimDisk::pin() { return store_ ? store_->pin() : std::make_unique<Pinned>(live_); }

}  // namespace rift::chaos::sim
