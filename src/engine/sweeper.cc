#include "engine/sweeper.h"

#include <algorithm>
#include <fstream>
#include <sstream>

namespace rift::engine {
namespace {

constexpr const char* garbage_file = "/garbage";
// Under a load of writes, RocksDB's own compactions remove most garbage. So a sweep waits until
// the garbage exceeds what the store writes in this many check intervals.
constexpr std::uint64_t intervals_of_writes = 16;
// After a sweep, the sweeper rests this many times as long, but at most this many intervals.
constexpr int rest_factor = 4;
// The write-ahead log keeps deleted rows until a flush, and RocksDB estimates their size badly. So
// a quarter of the memtables counts as garbage.
constexpr std::uint64_t unflushed_per_garbage = 4;

}  // namespace

Sweeper::Sweeper(Database& database, Compactor& compactor, Log& log)
    : database_(database),
      compactor_(compactor),
      log_(log),
      next_look_(last_look_ + database.thresholds.garbage_check_interval) {
  std::ostringstream saved;
  saved << std::ifstream(database_.directory->inside() + garbage_file, std::ios::binary).rdbuf();
  garbage_ = Garbage::decode(saved.str()).value_or(Garbage());
  is_postponed_ = !garbage_.spans().empty();
}

Sweeper::~Sweeper() {
  for (const GarbageSpan& span : sweep_.spans) garbage_.add(span);
  if (has_new_garbage_ && !database_.failure.failed()) save(garbage_);
}

void Sweeper::save(const Garbage& garbage) const {
  std::ofstream(database_.directory->inside() + garbage_file, std::ios::binary) << garbage.encode();
}

void Sweeper::note(const env::WriteBatch& batch) {
  written_bytes_.fetch_add(batch.bytes(), std::memory_order_relaxed);
  const auto value_bytes = [this](env::Table table, ByteView key) -> std::uint64_t {
    const auto value = database_.get(table, key);
    return value && *value ? (*value)->size() : 0;
  };
  const Lock lock(mutex_);
  if (garbage_.note(batch, value_bytes)) has_new_garbage_ = true;
}

void Sweeper::force() {
  const Lock lock(mutex_);
  is_force_asked_ = forced_.is_running = true;
  if (phase_ == Phase::idle) phase_ = Phase::draining;
}

env::Reclaiming Sweeper::forced() {
  const Lock lock(mutex_);
  return forced_;
}

void Sweeper::drained() {
  const Lock lock(mutex_);
  ASSERT(phase_ == Phase::draining);
  sweep_ = {.is_forced = std::exchange(is_force_asked_, false), .began = Clock::now()};
  if (sweep_.is_forced) {
    for (const auto& [id, span] : garbage_.spans()) chosen_.push_back(id);
  }
  sweep_.spans = garbage_.take(std::exchange(chosen_, {}));
  sweep_.is_held_up = compactor_.has_snapshots();
  sweep_.steps.emplace_back([this] { return flush_and_plan(); });
  phase_ = Phase::compacting;
}

void Sweeper::step() {
  if (phase_ == Phase::idle && Clock::now() >= next_look_) look();
  if (!has_steps()) return;
  if (sweep_.steps.empty()) return finish();
  const Step next = std::move(sweep_.steps.front());
  sweep_.steps.pop_front();
  // Go on after a failure: the other tables may be sound, or need less space.
  if (const auto done = next(); !done) sweep_.failure = done.error();
}

void Sweeper::look() {
  const Thresholds& thresholds = database_.thresholds;
  const auto now = Clock::now();
  const auto intervals = (now - std::exchange(last_look_, now)) / thresholds.garbage_check_interval;
  next_look_ = now + thresholds.garbage_check_interval;
  const std::uint64_t written = written_bytes_.exchange(0) / static_cast<std::uint64_t>(std::max<long>(intervals, 1));
  const std::uint64_t enough = std::max(thresholds.garbage_bytes_min, intervals_of_writes * written);
  Garbage garbage;
  bool is_new = false;
  {
    const Lock lock(mutex_);
    is_new = std::exchange(has_new_garbage_, false);
    if (!is_new && !is_postponed_) return;
    garbage = garbage_;
  }
  if (is_new) save(garbage);
  Garbage::Choice choice = compactor_.choose(garbage);
  const std::uint64_t bytes = std::max(choice.bytes, database_.unflushed_bytes() / unflushed_per_garbage);
  is_postponed_ = bytes >= thresholds.garbage_bytes_min;
  const bool is_due = bytes >= enough || choice.dropped_bytes >= std::max(thresholds.garbage_bytes_min, written);
  if (!is_due || compactor_.has_snapshots()) return;
  const Lock lock(mutex_);
  if (phase_ != Phase::idle) return;
  chosen_ = std::move(choice.ids);
  phase_ = Phase::draining;
}

Result<void> Sweeper::flush_and_plan() {
  TRY(compactor_.flush());
  for (std::size_t i = 0; i < env::table_count; ++i) {
    const auto table = static_cast<env::Table>(i);
    std::vector<KeySpan> spans(sweep_.is_forced ? 1 : 0);
    for (const GarbageSpan& span : sweep_.spans) {
      if (span.table == table) spans.push_back({.first = span.keys.first, .last = span.keys.last});
    }
    if (spans.empty()) continue;
    for (const KeySpan& piece : compactor_.plan(table, std::move(spans))) {
      sweep_.steps.emplace_back(
          [this, table, piece] { return compactor_.compact(table, piece, Compactor::LastLevel::rewrite); });
    }
    sweep_.steps.emplace_back([this, table] { return collect_blobs(table, compactor_.blob_files(table)); });
  }
  return {};
}

// One round takes only as many files as the free space allows.
Result<void> Sweeper::collect_blobs(env::Table table, std::uint64_t files_left) {
  if (files_left == 0) return {};
  const std::size_t files =
      TRY(compactor_.collect_blobs(table, sweep_.is_forced ? BlobEffort::forced : BlobEffort::sweep));
  if (files > 0 && files < files_left)
    sweep_.steps.emplace_back([this, table, left = files_left - files] { return collect_blobs(table, left); });
  return {};
}

void Sweeper::finish() {
  Sweep done = std::exchange(sweep_, {});
  const auto now = Clock::now();
  const Clock::duration interval = database_.thresholds.garbage_check_interval;
  next_look_ = now + rest_factor * (done.failure ? interval : std::min(now - done.began, interval));
  next_look_ = std::max(next_look_, last_look_ + interval);
  std::string why = done.is_held_up ? "a backup or a transfer to another node still reads the old data" : "";
  if (done.failure) {
    why = database_.directory->readable(done.failure->detail);
    const LogLevel level = done.failure->code == Code::corruption ? LogLevel::error : LogLevel::warn;
    log_event(log_, level, "engine.not_reclaimed", "cannot reclaim the disk space of deleted data: {}", why);
  }
  if (why.empty()) database_.paths.count(Path::sweep);
  // Another attempt would meet the same damage.
  if (why.empty() || (done.failure && done.failure->code == Code::corruption)) done.spans.clear();
  const Lock lock(mutex_);
  for (const GarbageSpan& span : done.spans) garbage_.add(span);
  has_new_garbage_ = true;
  if (done.is_forced) forced_ = {.is_running = is_force_asked_, .failure = why, .finished = forced_.finished + 1};
  phase_ = is_force_asked_ ? Phase::draining : Phase::idle;
}

}  // namespace rift::engine
