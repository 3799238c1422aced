#include "engine/reclaimer.h"

#include <pthread.h>

#include <algorithm>
#include <chrono>

namespace rift::engine {
namespace {

// Wait this long, so that one merge serves many deletes.
constexpr auto gathering_time = std::chrono::milliseconds(500);
constexpr auto retry_time = std::chrono::seconds(10);  // after a merge that found no space

bool is_empty(const auto& spans) {
  return std::none_of(spans.begin(), spans.end(), [](const auto& span) { return span.has_value(); });
}

}  // namespace

Reclaimer::Reclaimer(Database& database, Log& log) : database_(database), log_(log), pause_(gathering_time) {
  thread_ = std::thread([this] { run(); });
}

Reclaimer::~Reclaimer() {
  {
    const Lock lock(mutex_);
    stopping_ = true;
    is_merge_cancelled_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void Reclaimer::note(const env::WriteBatch& batch) {
  {
    const Lock lock(mutex_);
    has_work_ = true;
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const auto entry = batch.at(i);
      if (entry.kind == env::WriteBatch::Kind::put && !entry.is_tombstone) continue;
      const bool is_range = entry.kind == env::WriteBatch::Kind::erase_range;
      if (!is_range || entry.key < entry.value) widen(entry.table, entry.key, is_range ? entry.value : entry.key);
    }
  }
  wake_.notify_one();
}

void Reclaimer::search() {
  {
    const Lock lock(mutex_);
    unknown_.fill(KeySpan{});
    has_work_ = true;
  }
  wake_.notify_one();
}

void Reclaimer::end_search() {
  const Lock lock(mutex_);
  unknown_ = Spans{};
  if (is_merging_ && is_searching_) is_merge_cancelled_ = true;
}

void Reclaimer::start_sweep() {
  sweeper_.drained();
  const Lock lock(mutex_);
  wake_.notify_one();
}

void Reclaimer::widen(env::Table table, ByteView first, ByteView last) {
  auto& span = noted_[static_cast<std::size_t>(table)];
  if (!span) {
    span = KeySpan{.first = std::string(first), .last = std::string(last)};
    return;
  }
  if (first < span->first) span->first = first;
  if (last.empty() || (!span->last.empty() && last > span->last)) span->last = last;
}

void Reclaimer::run() {
  pthread_setname_np(pthread_self(), "rift-reclaim");
  while (await_work()) {
    if (auto spans = next()) {
      const bool is_done = merge(*spans);
      if (!is_done) retry(*spans);
      pause_ = is_done ? std::chrono::milliseconds(gathering_time) : retry_time;
      const Lock lock(mutex_);
      is_merging_ = false;
      if (stopping_) return;
      is_merge_cancelled_ = false;
    }
    sweeper_.step();
    if (!sweeper_.has_steps()) collect_blobs();
  }
}

// Returns false when the thread is to stop.
bool Reclaimer::await_work() {
  const Lock lock(mutex_);
  if (!has_work_ && !sweeper_.has_steps() && !stopping_)
    wake_.wait_for(mutex_, database_.thresholds.garbage_check_interval);
  return !stopping_;
}

void Reclaimer::collect_blobs() {
  for (std::size_t i = 0; i < env::table_count; ++i) {
    const auto table = static_cast<env::Table>(i);
    for (std::uint64_t files = compactor_.blob_files(table); files > 0 && !is_damaged_[i]; --files) {
      const auto collected = compactor_.collect_blobs(table, BlobEffort::routine);
      if (!collected) warn(collected.error());
      is_damaged_[i] = !collected && collected.error().code == Code::corruption;
      const Lock lock(mutex_);
      if (collected.value_or(0) == 0 || has_work_) break;
    }
  }
}

void Reclaimer::warn(const Error& error) {
  if (is_merge_cancelled_) return;
  LOG_WARN(log_, "engine.not_reclaimed", "cannot reclaim the disk space of deleted data: {}",
           database_.directory->readable(error.detail));
}

// Returns the ranges to merge next, if there are any.
std::optional<Reclaimer::Spans> Reclaimer::next() {
  const Lock lock(mutex_);
  if (!has_work_) return std::nullopt;
  const auto begin = std::chrono::steady_clock::now() + pause_;
  for (auto now = std::chrono::steady_clock::now(); now < begin && !stopping_; now = std::chrono::steady_clock::now())
    wake_.wait_for(mutex_, begin - now);
  if (stopping_) return std::nullopt;
  is_merging_ = true;
  // They take turns: either may have to wait for space that the other one frees.
  is_searching_ = is_empty(noted_) || (!is_searching_ && !is_empty(unknown_));
  if (!is_searching_) {
    has_work_ = !is_empty(unknown_);
    return std::exchange(noted_, Spans{});
  }
  Spans table;  // one at a time: a merge of a large table may take hours
  for (std::size_t i = 0; is_empty(table) && i < table.size(); ++i) table[i].swap(unknown_[i]);
  has_work_ = !is_empty(noted_) || !is_empty(unknown_);
  return table;
}

// Flushes the memtables, then merges `spans` and removes from it each one that is done. Returns
// false if the rest must be retried.
bool Reclaimer::merge(Spans& spans) {
  if (database_.hooks.is_suspended()) return false;
  if (const auto flushed = compactor_.flush(); !flushed) {
    warn(flushed.error());
    return is_merge_cancelled_;
  }
  for (std::size_t table = 0; table < spans.size() && !is_merge_cancelled_; ++table) {
    if (!spans[table]) continue;
    const auto merged = compactor_.compact(static_cast<env::Table>(table), *spans[table], Compactor::LastLevel::keep);
    if (!merged) warn(merged.error());
    if (merged || merged.error().code == Code::corruption) spans[table].reset();
  }
  return is_empty(spans) || is_merge_cancelled_;
}

// Keeps what could not be merged for the next attempt. A search is not continued: there will be
// another one.
void Reclaimer::retry(const Spans& spans) {
  const Lock lock(mutex_);
  if (is_merge_cancelled_) return;
  has_work_ = true;
  for (std::size_t table = 0; !is_searching_ && table < spans.size(); ++table) {
    if (spans[table]) widen(static_cast<env::Table>(table), spans[table]->first, spans[table]->last);
  }
}

}  // namespace rift::engine
