#include "engine/disk_thread.h"

#include <pthread.h>

namespace rift::engine {
namespace {
constexpr auto sync_record_interval = std::chrono::milliseconds(50);
constexpr auto directory_check_interval = std::chrono::seconds(1);
// Under load, a sync request often finds its batches covered by the sync that has just ended.
constexpr auto disk_test_after = std::chrono::milliseconds(100);
}  // namespace

DiskThread::DiskThread(Options options)
    : options_(std::move(options)), durable_(options_.durable.batch), recorded_(options_.durable) {
  thread_ = std::thread([this] { run(); });
}

DiskThread::~DiskThread() {
  {
    const Lock lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void DiskThread::sync(Task done) {
  {
    const Lock lock(mutex_);
    waiting_.push_back(std::move(done));
  }
  wake_.notify_one();
}

void DiskThread::manifest_changed() {
  {
    const Lock lock(mutex_);
    manifest_changed_ = true;
  }
  wake_.notify_one();
}

void DiskThread::run() {
  pthread_setname_np(pthread_self(), "rift-disk");
  for (;;) {
    Round round = next_round();
    if (!make_durable(round)) return;
    for (Task& task : round.tasks) options_.executor.post(std::move(task));
    if (!write_sync_record(round)) return;
    if (round.last) return;
  }
}

// Sleeps until a sync is requested, the sync record or the check of the directory is due, or the
// thread is to stop.
DiskThread::Round DiskThread::next_round() {
  const Lock lock(mutex_);
  const auto directory_check_due = std::chrono::steady_clock::now() + directory_check_interval;
  while (waiting_.empty() && !stopping_) {
    const bool is_recorded = !manifest_changed_ && recorded_.batch == durable_.load(std::memory_order_relaxed);
    const auto left = (is_recorded ? directory_check_due : sync_record_due_) - std::chrono::steady_clock::now();
    if (left <= std::chrono::nanoseconds(0)) break;
    wake_.wait_for(mutex_, left);
  }
  Round round{.tasks = {}, .last = stopping_, .manifest = manifest_changed_};
  round.tasks.swap(waiting_);
  return round;
}

// If a task waits for a sync, makes everything durable that was applied before this call.
// Returns false if the store has failed.
bool DiskThread::make_durable(const Round& round) {
  if (options_.failure.failed()) return false;
  const std::uint64_t target = options_.applied.load(std::memory_order_acquire);
  const bool is_awaited = !round.tasks.empty() || round.last;
  if (!is_awaited || target == durable_.load(std::memory_order_relaxed))
    return (round.tasks.empty() || test_disk()) && is_in_place();
  if (const auto synced = options_.sync_log(); !synced) {
    options_.failure.report(synced.error());
    return false;
  }
  if (!is_in_place()) return false;
  synced_at_ = std::chrono::steady_clock::now();
  syncs_.fetch_add(1, std::memory_order_relaxed);
  durable_.store(target, std::memory_order_release);
  return true;
}

// The node takes a finished sync as proof that the disk works, even if there was nothing to sync.
// Rewriting the sync record proves it, and needs no free space.
bool DiskThread::test_disk() {
  if (std::chrono::steady_clock::now() - synced_at_ < disk_test_after) return true;
  const auto written = options_.sync_record->write(recorded_);
  if (!written) options_.failure.report(written.error());
  return written.has_value();
}

// Checked after each sync, because syncing a deleted file succeeds too.
bool DiskThread::is_in_place() {
  const auto checked = options_.directory.check();
  if (checked) return true;
  options_.failure.report(checked.error());
  return false;
}

bool DiskThread::write_sync_record(const Round& round) {
  const std::uint64_t batch = durable_.load(std::memory_order_relaxed);
  const auto now = std::chrono::steady_clock::now();
  if (!round.last && (now < sync_record_due_ || (!round.manifest && batch == recorded_.batch))) return true;
  if (round.manifest) {
    const Lock lock(mutex_);
    manifest_changed_ = false;  // a later change sets it again
  }
  const auto written = record_durable(batch);
  if (!written) options_.failure.report(written.error());
  sync_record_due_ = now + sync_record_interval;
  return written.has_value();
}

Result<void> DiskThread::record_durable(std::uint64_t batch) {
  const DurableMark mark{
      .batch = batch, .manifest = TRY(mark_manifest(options_.directory.inside(), recorded_.manifest, options_.faults))};
  if (mark == recorded_) return {};
  TRY(options_.sync_record->write(mark));
  recorded_ = mark;
  return {};
}

}  // namespace rift::engine
