#include "cp/read/read_queue.h"

#include <algorithm>
#include "base/assert.h"

namespace rift::cp {

void ReadQueue::add(ReadBatch batch) {
  if (batch.reads.empty()) return;
  count(batch);
  batches_.push_back(std::move(batch));
}

void ReadQueue::put_back(std::vector<ReadBatch> batches) {
  for (auto batch = batches.rbegin(); batch != batches.rend(); ++batch) {
    if (batch->reads.empty()) continue;
    count(*batch);
    batches_.push_front(std::move(*batch));
  }
}

void ReadQueue::count(const ReadBatch& batch) {
  for (const PendingRead& read : batch.reads) next_deadline_ = std::min(next_deadline_, read.deadline);
  waiting_ += batch.reads.size();
  if (batch.is_local) waiting_local_ += batch.reads.size();
  if (batch.needs_all) ++waiting_for_all_;
}

void ReadQueue::forget(const ReadBatch& batch) {
  waiting_ -= batch.reads.size();
  if (batch.is_local) waiting_local_ -= batch.reads.size();
  if (batch.needs_all) --waiting_for_all_;
}

void ReadQueue::confirm(raft::ReadRound read_round, LogIndex index) {
  for (ReadBatch& batch : batches_) {
    if (batch.read_round == read_round && !batch.index) batch.index = index;
  }
}

void ReadQueue::answer(NodeId from, std::uint64_t call_id, LogIndex index) {
  for (ReadBatch& batch : batches_) {
    if (batch.call_id != call_id || call_id == 0 || batch.queried != from) continue;
    batch.call_id = 0;
    batch.index = index;
  }
}

std::vector<ReadBatch> ReadQueue::take_servable(LogIndex applied, raft::ReadRound echoed_by_all) {
  std::vector<ReadBatch> servable;
  std::erase_if(batches_, [&](ReadBatch& batch) {
    if (!batch.index || *batch.index > applied) return false;
    if (batch.needs_all && (batch.read_round.term != echoed_by_all.term || batch.read_round > echoed_by_all))
      return false;
    forget(batch);
    servable.push_back(std::move(batch));
    return true;
  });
  if (batches_.empty()) next_deadline_ = Time::max();
  return servable;
}

template <class Predicate>
std::vector<PendingRead> ReadQueue::take_if(Predicate predicate) {
  std::vector<PendingRead> taken;
  std::erase_if(batches_, [&](ReadBatch& batch) {
    if (!predicate(batch)) return false;
    forget(batch);
    std::move(batch.reads.begin(), batch.reads.end(), std::back_inserter(taken));
    return true;
  });
  if (batches_.empty()) next_deadline_ = Time::max();
  return taken;
}

std::vector<PendingRead> ReadQueue::take_unconfirmed() {
  return take_if(
      [](const ReadBatch& batch) { return batch.read_round.number != 0 && (!batch.index || batch.needs_all); });
}

std::vector<PendingRead> ReadQueue::take_queried() {
  return take_if([](const ReadBatch& batch) { return batch.call_id != 0; });
}

std::vector<std::uint64_t> ReadQueue::repeat_queries(NodeId leader, Time now) {
  std::vector<std::uint64_t> call_ids;
  for (ReadBatch& batch : batches_) {
    if (batch.call_id == 0 || batch.queried != leader || batch.sent_at + batch.patience > now) continue;
    batch.sent_at = now;
    batch.patience = std::min(2 * batch.patience, query_patience_max);
    call_ids.push_back(batch.call_id);
  }
  return call_ids;
}

std::vector<PendingRead> ReadQueue::take_all_level() {
  return take_if([](const ReadBatch& batch) { return batch.needs_all; });
}

std::vector<PendingRead> ReadQueue::take_all() {
  return take_if([](const ReadBatch&) { return true; });
}

std::vector<ReadBatch> ReadQueue::take_expired(Time now) {
  std::vector<ReadBatch> expired;
  if (now < next_deadline_) return expired;
  next_deadline_ = Time::max();
  for (ReadBatch& batch : batches_) {
    ReadBatch late{
        .read_round = batch.read_round, .needs_all = batch.needs_all, .is_local = batch.is_local, .index = batch.index};
    std::erase_if(batch.reads, [&](PendingRead& read) {
      if (read.deadline > now) {
        next_deadline_ = std::min(next_deadline_, read.deadline);
        return false;
      }
      late.reads.push_back(std::move(read));
      --waiting_;
      if (batch.is_local) --waiting_local_;
      return true;
    });
    if (!late.reads.empty()) expired.push_back(std::move(late));
  }
  take_if([](const ReadBatch& batch) { return batch.reads.empty(); });
  return expired;
}

void ReadQueue::cancel(std::span<const RequestId> ids) {
  const auto is_cancelled = [&](const PendingRead& read) {
    return std::binary_search(ids.begin(), ids.end(), read.id);
  };
  for (ReadBatch& batch : batches_) {
    const std::size_t cancelled = std::erase_if(batch.reads, is_cancelled);
    waiting_ -= cancelled;
    if (batch.is_local) waiting_local_ -= cancelled;
  }
  take_if([](const ReadBatch& batch) { return batch.reads.empty(); });
}

Time ReadQueue::next_repeat() const {
  Time next = Time::max();
  for (const ReadBatch& batch : batches_) {
    if (batch.call_id != 0) next = std::min(next, batch.sent_at + batch.patience);
  }
  return next;
}

void ReadQueue::check_invariants() const {
  std::size_t reads = 0;
  std::size_t local_reads = 0;
  for (const ReadBatch& batch : batches_) {
    ASSERT(!batch.reads.empty());
    ASSERT(batch.index || batch.call_id != 0 || batch.read_round.number != 0);
    ASSERT(!batch.is_local || batch.index);
    ASSERT(batch.call_id == 0 || !batch.index);
    ASSERT(batch.call_id == 0 || !batch.needs_all);
    for (const PendingRead& read : batch.reads) ASSERT(next_deadline_ <= read.deadline);
    reads += batch.reads.size();
    if (batch.is_local) local_reads += batch.reads.size();
  }
  ASSERT(waiting_ == reads);
  ASSERT(waiting_local_ == local_reads);
  ASSERT(std::cmp_equal(waiting_for_all_, std::ranges::count(batches_, true, &ReadBatch::needs_all)));
}

}  // namespace rift::cp
