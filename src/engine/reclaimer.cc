#include "engine/reclaimer.h"

#include <pthread.h>
#include <rocksdb/db.h>

#include <algorithm>
#include <chrono>

#include "engine/blobs.h"

namespace rift::engine {
namespace {

// Wait this long, so that one merge serves many deletes.
constexpr auto gathering_time = std::chrono::milliseconds(500);
constexpr auto retry_time = std::chrono::seconds(10);  // after a merge that found no space
constexpr auto blob_check_interval = std::chrono::seconds(10);

bool is_empty(const auto& spans) {
  return std::none_of(spans.begin(), spans.end(), [](const auto& span) { return span.has_value(); });
}

}  // namespace

Reclaimer::Reclaimer(rocksdb::DB& db, std::vector<rocksdb::ColumnFamilyHandle*> handles, const Room& room, Log& log,
                     std::function<bool()> is_suspended)
    : db_(db),
      handles_(std::move(handles)),
      room_(room),
      log_(log),
      is_suspended_(std::move(is_suspended)),
      pause_(gathering_time) {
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
    unknown_.fill(Span{});
    has_work_ = true;
  }
  wake_.notify_one();
}

void Reclaimer::end_search() {
  const Lock lock(mutex_);
  unknown_ = Spans{};
  if (is_searching_) is_merge_cancelled_ = true;
}

void Reclaimer::widen(env::Table table, ByteView first, ByteView last) {
  auto& span = noted_[static_cast<std::size_t>(table)];
  if (!span) {
    span = Span{.first = std::string(first), .last = std::string(last)};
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
    }
    collect_blobs();
  }
}

// Returns false when the thread is to stop.
bool Reclaimer::await_work() {
  const Lock lock(mutex_);
  if (!has_work_ && !stopping_) wake_.wait_for(mutex_, blob_check_interval);
  is_merge_cancelled_ = stopping_;
  return !stopping_;
}

void Reclaimer::collect_blobs() {
  for (auto* family : handles_) {
    std::uint64_t files = 0;
    db_.GetIntProperty(family, rocksdb::DB::Properties::kNumBlobFiles, &files);
    // A table that could not be salvaged must not be compacted.
    if (files == 0 || db_.GetOptions(family).disable_auto_compactions) continue;
    while (files-- > 0 && !is_suspended_() && collect_blobs(family)) {
      const Lock lock(mutex_);
      if (has_work_) break;
    }
  }
}

// Copies the live values out of the oldest files. Returns false if that is not due, or has failed.
bool Reclaimer::collect_blobs(rocksdb::ColumnFamilyHandle* family) {
  rocksdb::ColumnFamilyMetaData stored;
  db_.GetColumnFamilyMetaData(family, &stored);
  std::ranges::sort(stored.blob_files, {}, &rocksdb::BlobMetaData::blob_file_number);
  std::vector<BlobFile> files;
  files.reserve(stored.blob_files.size());
  for (const auto& file : stored.blob_files)
    files.push_back(
        {.live_bytes = file.total_blob_bytes - file.garbage_blob_bytes, .garbage_bytes = file.garbage_blob_bytes});
  const std::uint64_t free = room_.free();
  const std::size_t count = blob_files_to_collect(files, {.table_bytes = stored.size,
                                                          .free_bytes = free - std::min(free, room_.flush_reserve()),
                                                          .is_disk_full = free < room_.reserve()});
  if (count == 0) return false;
  rocksdb::CompactRangeOptions options;
  options.canceled = &is_merge_cancelled_;
  options.allow_write_stall = true;
  options.exclusive_manual_compaction = false;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  options.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
  options.blob_garbage_collection_age_cutoff =
      std::min(1.0, (static_cast<double>(count) + 0.5) / static_cast<double>(files.size()));
  const auto collected = db_.CompactRange(options, family, nullptr, nullptr);
  if (!collected.ok() && !is_merge_cancelled_) {
    LOG_WARN(log_, "engine.not_reclaimed", "cannot reclaim the disk space of obsolete large values: {}",
             collected.IsNoSpace() ? "not enough free space for a compaction" : collected.ToString());
  }
  return collected.ok();
}

// Returns the ranges to merge next, if there are any.
std::optional<Reclaimer::Spans> Reclaimer::next() {
  const Lock lock(mutex_);
  if (!has_work_) return std::nullopt;
  const auto begin = std::chrono::steady_clock::now() + pause_;
  for (auto now = std::chrono::steady_clock::now(); now < begin && !stopping_; now = std::chrono::steady_clock::now())
    wake_.wait_for(mutex_, begin - now);
  if (stopping_) return std::nullopt;
  is_merge_cancelled_ = false;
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
  if (is_suspended_()) return false;
  // Flush even if writers stall meanwhile. Waiting for a better moment could take forever on a
  // full disk, and would delay the shutdown.
  rocksdb::FlushOptions flush;
  flush.allow_write_stall = true;
  // Flush all families: a log file can be deleted only when none of them needs it.
  auto failed = db_.Flush(flush, handles_);
  rocksdb::CompactRangeOptions options;
  options.canceled = &is_merge_cancelled_;
  options.allow_write_stall = true;
  // The journal has few live records, or none.
  if (failed.ok()) db_.CompactRange(options, handles_.back(), nullptr, nullptr).PermitUncheckedError();
  for (std::size_t table = 0; failed.ok() && table < spans.size(); ++table) {
    if (!spans[table]) continue;
    const rocksdb::Slice first(spans[table]->first);
    const rocksdb::Slice last(spans[table]->last);
    const auto merged = db_.CompactRange(options, handles_[table + 1], &first, last.empty() ? nullptr : &last);
    if (merged.ok()) {
      spans[table].reset();
    } else if (!merged.IsNoSpace()) {
      failed = merged;
    }
  }
  if ((failed.ok() && is_empty(spans)) || is_merge_cancelled_) return true;
  LOG_WARN(log_, "engine.not_reclaimed", "cannot reclaim the disk space of deleted data: {}",
           failed.ok() ? "not enough free space for a compaction" : failed.ToString());
  return false;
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
