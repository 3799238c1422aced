// The part of CpQueue that fills the Snapshot of a group.
#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "redis/cp_queue.h"
#include "redis/shared.h"

namespace rift::redis {
namespace {

// Includes the run that asked for the read.
constexpr Duration prompt_read_max = 2 * script_time_max;
// Enough for a few keys that name each other, and for the descent of their trees.
constexpr std::size_t runs_before_prefetching = 8;
constexpr Duration shared_prefetching_max = std::chrono::milliseconds(100);

bool has_many_commands(const Job& job) { return !job.scripts.empty() || job.invocations.size() > untimed_commands_max; }

// True if one job has used most of its time for reads that were all answered promptly. A retry
// would end in the same way.
bool is_too_long(const Group& group, Duration taken) {
  return group.jobs.size() == 1 && !group.has_stalled && taken > command_budget / 2;
}

bool has_rows(const Item& item) { return !decode_value(item.value).is_packed; }

// Returns, for each partition, one watched key that has not even a tombstone.
std::map<PartitionId, Bytes> watched_without_record(const Group& group) {
  std::map<PartitionId, Bytes> keys;
  for (const auto& [key, item] : group.snapshot.items()) {
    if (item.version.modify_revision != Revision()) continue;
    if (std::ranges::any_of(group.jobs, [&name = key](const Job& job) { return job.watched.contains(name); }))
      keys.try_emplace(group.snapshot.partition_of(key), key);
  }
  return keys;
}

}  // namespace

// A txn of gets locks its keys, so no writer can make it begin again. It cannot return rows.
void CpQueue::read_with_locks(Group& group) {
  const bool reads_ttl = std::ranges::any_of(group.jobs, &Job::reads_ttl);
  Request request = request_for(group.jobs.front().keys.front(), group);
  for (const auto& [partition, part] : group.snapshot.parts()) {
    for (const Bytes& key : part.missing_keys)
      request.operands.ensure().then_steps.push_back({.key = key, .tells_ttl = reads_ttl});
  }
  send(std::move(request), group.jobs.front().deadline, [this, &group](const Response& response) {
    if (response.code == Code::too_large) return read(group);
    if (response.outcome != Outcome::done) return on_refusal(group, response);
    if (std::ranges::any_of(response.results->items, has_rows)) return read(group);
    for (const Item& item : response.results->items) group.snapshot.add(item);
    read_compacted_revisions(group);
  });
}

// A watched key without a record needs the compacted revision of its partition, which a txn across
// partitions does not report. That revision only grows, so a later read is safe.
void CpQueue::read_compacted_revisions(Group& group) {
  const std::map<PartitionId, Bytes> keys = watched_without_record(group);
  if (keys.empty()) return run(group);
  const auto on_read = [this, &group](PartitionId partition, Response response) {
    group.answers.emplace_back(partition, std::move(response));
    if (--group.open_reads > 0) return;
    for (const auto& [id, answer] : std::exchange(group.answers, {})) {
      if (answer.outcome != Outcome::done) return on_refusal(group, answer);
      group.snapshot.note_compacted(id, answer.results->compacted);
    }
    run(group);
  };
  for (const auto& [partition, key] : keys) {
    Request request = read_request(options_.keyspace, {key}, Level::majority);
    request.partition = partition;
    request.operands->is_bulk = true;
    ++group.open_reads;
    send(std::move(request), group.jobs.front().deadline, std::bind_front(on_read, partition));
  }
}

void CpQueue::read(Group& group) {
  const Job& first = group.jobs.front();
  if (group.snapshot.is_too_large())
    return on_refusal(group,
                      refuse({}, Code::too_large, fmt::format("a command can read at most {} bytes", read_bytes_max)));
  const Time now = store_.now().steady;
  if (group.has_read && first.deadline <= now) {
    if (group.last.served.empty() && is_too_long(group, now - group_began_))
      return finish_with(group,
                         Reply::error(first.stopped(
                             "it needs too many reads, one after another; work on fewer keys or elements at a time")));
    return put_back(group,
                    Reply::error("REFUSED nothing was changed: the command could not read all its data in time"));
  }
  // A later read gets time to end, so that the check above names the cause of a failure.
  const Time deadline = group.has_read ? std::max(first.deadline, now + prompt_read_max) : first.deadline;
  for (const auto& [partition, part] : group.snapshot.parts()) {
    if (part.missing_keys.empty() && part.missing_pages.empty()) continue;
    ++group.open_reads;
    send(read_of(part, group), deadline, [this, &group, now, id = partition](Response response) {
      group.has_stalled = group.has_stalled || store_.now().steady - now > prompt_read_max;
      group.answers.emplace_back(id, std::move(response));
      if (--group.open_reads == 0) on_reads(group);
    });
  }
  ASSERT(group.open_reads > 0);
}

Request CpQueue::read_of(const Snapshot::Part& part, const Group& group) const {
  Request request = request_for(part.key, group);
  request.verb = Verb::multi_get;
  // A write that changes nothing, such as a SETNX that fails, ends after the first read. Later
  // reads are checked against that one, so any replica that has reached it may answer them. The
  // token also makes them wait for the transactions that were open then.
  if (options_.takes_writes || options_.spans) request.level = Level::majority;
  if (part.token != 0) request.level = Level::one;
  request.token = part.token;
  if (part.token == 0) request.max_staleness = options_.max_staleness;
  Operands& operands = request.operands.emplace();
  operands.is_bulk = group.is_bulk;
  if (group.is_bulk) {
    operands.then_steps = part.next_steps();
    return request;
  }
  const bool reads_ttl = std::ranges::any_of(group.jobs, &Job::reads_ttl);
  if (reads_ttl) request.verb = Verb::txn;
  for (const Bytes& key : part.missing_keys) operands.then_steps.push_back({.key = key, .tells_ttl = reads_ttl});
  return request;
}

void CpQueue::on_reads(Group& group) {
  group.has_read = true;
  for (auto& [partition, response] : std::exchange(group.answers, {})) {
    if (response.outcome != Outcome::done) return on_refusal(group, response);
    Results& results = *response.results;
    if (!group.is_bulk) {
      if (std::ranges::any_of(results.items, has_rows))
        return finish_with(group, Reply::error("REFUSED nothing was changed: this node has not reached all members "
                                               "since its upgrade, so it cannot read large collections yet"));
      // A txn that only reads reports no revision.
      results.revision = std::max(results.revision, results.compacted);
      for (const Item& item : results.items)
        results.revision = std::max(results.revision, item.version.modify_revision);
    }
    if (!group.snapshot.take(partition, results, response.receipt.index.value())) return on_conflict(group);
  }
  group.snapshot.misses() > 0 || prefetch(group) ? read(group) : run(group);
}

// Returns true if it has found misses, and false if an ordinary run is due.
bool CpQueue::prefetch(Group& group) {
  if (group.runs < runs_before_prefetching) return false;
  if (!group.prefetcher && shared_.prefetchers < prefetchers_max && std::ranges::any_of(group.jobs, has_many_commands))
    group.prefetcher = std::make_unique<Prefetcher>(group, waiters_, shared_.prefetchers);
  const Time now = store_.now().steady;
  // A long job must not use up the time of those before it.
  if (!group.prefetcher || now - group_began_ > shared_prefetching_max) defer(group, (group.jobs.size() + 1) / 2);
  if (!group.prefetcher || group.pace.is_run_due(now)) return false;
  if (group.prefetcher->find_misses()) return true;
  defer(group, std::max<std::size_t>(group.prefetcher->jobs_done(), 1));
  group.prefetcher.reset();
  return false;
}

}  // namespace rift::redis
