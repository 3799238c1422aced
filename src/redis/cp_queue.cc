#include "redis/cp_queue.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "redis/limits.h"

namespace rift::redis {
namespace {

constexpr std::size_t group_jobs_max = 512;
constexpr std::size_t open_groups_max = 8;
constexpr std::size_t group_bytes_soft = 256 * limits::kibi;
// A txn that runs out of time is unknown for its whole group. So it gets this long, even if the
// oldest job has less left.
constexpr Duration txn_budget_min = std::chrono::milliseconds(1500);
// The node next to the leader would win every conflict over a hot key. So after this many txns in
// a row, a queue rests for the time of a few, and other nodes get their turn.
constexpr int streak_max = 24;
constexpr int rest_txns = 3;

// The operations that a txn needs at most: a compare for each key read, a step for each written.
struct Footprint {
  std::set<ByteView> read;
  std::set<ByteView> written;
  void add(const Job& job) {
    if (job.reads) read.insert(job.keys.begin(), job.keys.end());
    for (const Invocation& invocation : job.invocations) {
      if ((invocation.flags & Command::writes) != 0) written.insert(invocation.keys.begin(), invocation.keys.end());
    }
  }
  std::size_t operations() const { return read.size() + written.size(); }
};

}  // namespace

void CpQueue::advance() {
  while (!is_resting_ && open_.empty() && !waiting_.empty()) {
    std::vector<Job> jobs = take_group();
    may_overlap_ = run_alone_ == 0 && std::ranges::none_of(jobs, &Job::reads);
    group_began_ = store_.now().steady;
    if (!jobs.empty()) begin(std::move(jobs));
  }
  // A client may send in parallel only after its first operation was answered. The replicas
  // remember each txn since the oldest open one, so that distance is limited.
  while (may_overlap_ && !op_.first && !open_.empty() && op_.sequence + 1 - open_.front().sequence < open_groups_max) {
    std::vector<Job> jobs = take_plain_group();
    if (jobs.empty()) return;
    begin(std::move(jobs));
  }
}

// Returns a full group or none, because a smaller one gains more by waiting. No job overtakes one
// that reads, which would otherwise starve.
std::vector<Job> CpQueue::take_plain_group() {
  const auto is_free = [this](const Job& job) { return !open_sessions_.contains(job.session); };
  std::size_t keys = 0;
  std::size_t bytes = 0;
  auto end = waiting_.begin();
  for (std::size_t seen = 0; keys < limits::txn_operations_max; ++end, ++seen) {
    if (end == waiting_.end() || end->reads || seen == group_jobs_max) return {};
    if (!is_free(*end)) continue;
    keys += end->keys.size();
    bytes += end->bytes;
    if (keys > limits::txn_operations_max || bytes > group_bytes_soft) break;
  }
  std::vector<Job> jobs;
  auto kept = waiting_.begin();
  for (auto job = waiting_.begin(); job != end; ++job) {
    is_free(*job) ? jobs.push_back(std::move(*job)) : std::iter_swap(kept++, job);
  }
  waiting_.erase(kept, end);
  return jobs;
}

std::vector<Job> CpQueue::take_group() {
  std::vector<Job> jobs;
  const std::size_t operations_max = options_.takes_writes ? limits::txn_operations_max : limits::batch_ops_max;
  const std::size_t jobs_max = run_alone_ > 0 ? 1 : group_jobs_max;
  Footprint footprint;
  for (std::size_t bytes = 0; !waiting_.empty() && jobs.size() < jobs_max; waiting_.pop_front()) {
    Job& job = waiting_.front();
    footprint.add(job);
    bytes += job.bytes;
    const bool fits = footprint.operations() <= operations_max;
    if (!jobs.empty() && (!fits || bytes > group_bytes_soft)) break;
    if (fits) {
      jobs.push_back(std::move(job));
      continue;
    }
    job.finish(Reply::error(
        fmt::format("ERR too many keys in one request: the limit is {} for reading, {} for MSET, and {} otherwise",
                    limits::batch_ops_max, limits::txn_operations_max, limits::txn_operations_max / 2)));
    footprint = {};
    bytes = 0;
  }
  return jobs;
}

void CpQueue::begin(std::vector<Job> jobs) {
  Group& group = open_.emplace_back(Group{.jobs = std::move(jobs)});
  std::set<Bytes> keys;
  for (const Job& job : group.jobs) {
    open_sessions_.insert(job.session);
    if (job.reads) keys.insert(job.keys.begin(), job.keys.end());
  }
  if (keys.empty()) return run(group, {});
  // A write that changes nothing, such as a SETNX that fails, ends after this read.
  const Level level = options_.takes_writes ? Level::majority : options_.level;
  Request request = read_request(options_.keyspace, {keys.begin(), keys.end()}, level);
  request.partition = options_.partition;
  // Log time is exact only in an entry of the log.
  if (std::any_of(group.jobs.begin(), group.jobs.end(), [](const Job& job) { return job.reads_ttl; })) {
    request.verb = Verb::txn;
    for (Step& step : request.operands->then_steps) step.tells_ttl = true;
  }
  store_.send(std::move(request), group.jobs.front().deadline, [this, &group](const Response& response) {
    response.outcome == Outcome::done ? run(group, response.results->items) : on_refusal(group, response);
  });
}

void CpQueue::run(Group& group, const std::vector<Item>& items) {
  Draft draft;
  for (const Item& item : items) draft.load(item);
  for (const Job& job : group.jobs) group.replies.push_back(job.run(draft, random_, store_.now().wall));
  const auto& entries = draft.entries();
  if (std::none_of(entries.begin(), entries.end(), [](const auto& it) { return it.second.is_changed; }))
    return finish(group);
  const Time deadline = std::max(group.jobs.front().deadline, store_.now().steady + txn_budget_min);
  store_.send(txn_of(group, draft, items), deadline,
              [this, &group, has_compares = !items.empty()](const Response& response) {
                on_txn(group, response, has_compares);
              });
}

Request CpQueue::txn_of(Group& group, const Draft& draft, const std::vector<Item>& items) {
  Request request;
  Operands& txn = request.operands.emplace();
  for (const Item& item : items) {
    const std::uint64_t revision = item.version.modify_revision.value();
    Condition unchanged{.kind = Condition::Kind::version, .version = revision, .value = {}};
    if (!item.found) {
      const bool is_watched =
          std::ranges::any_of(group.jobs, [&](const Job& job) { return job.watched.contains(item.key); });
      unchanged = {.kind = Condition::Kind::absent, .version = is_watched ? revision + 1 : 0, .value = {}};
    }
    txn.compares.push_back({.key = item.key, .condition = unchanged});
  }
  for (const auto& [key, entry] : draft.entries()) {
    if (!entry.is_changed) continue;
    // To delete an absent key changes nothing, but a WATCH must notice that this one came and went.
    if (!entry.value && !entry.was_found) txn.then_steps.push_back({.verb = Verb::put, .key = key});
    Step& step = txn.then_steps.emplace_back(Step{.verb = entry.value ? Verb::put : Verb::del, .key = key});
    if (!entry.value) continue;
    step.value = encode_value(*entry.value);
    step.keeps_ttl = entry.keeps_ttl;
    if (!entry.keeps_ttl) step.ttl = entry.ttl;
  }
  if (op_.client.is_zero()) op_ = {.client = random_.uuid(), .first = true};
  group.sequence = ++op_.sequence;
  // After a txn in doubt, the next one runs alone, so its floor shuts that one out.
  op_.floor = open_.front().sequence;
  request.keyspace = options_.keyspace;
  request.partition = options_.partition;
  request.verb = Verb::txn;
  request.level = options_.level;
  request.key = txn.then_steps.front().key;
  request.op = op_;
  return request;
}

void CpQueue::on_txn(Group& group, const Response& response, bool has_compares) {
  if (response.code == Code::dedup_expired) op_ = {};
  if (response.outcome != Outcome::done) return on_refusal(group, response);
  op_.first = false;
  if (!response.results->succeeded)
    return put_back(
        group,
        Reply::error("REFUSED nothing was changed: the command repeatedly conflicted with writes to the same keys "
                     "through other nodes"));
  if (is_weaker(response.receipt.reached, response.receipt.asked)) {
    for (std::string& reply : group.replies)
      reply = encode(Reply::error("UNKNOWN a majority has the write, but not all replicas have acknowledged it"),
                     Protocol::resp2);
  }
  finish(group);
  if (has_compares) rest_if_due();
}

void CpQueue::on_refusal(Group& group, const Response& response) {
  may_overlap_ = false;
  const bool is_of_one_job =
      response.code == Code::too_large || response.code == Code::condition_failed || response.code == Code::disk_full;
  const bool is_final = is_of_one_job || response.code == Code::invalid || response.code == Code::unknown_keyspace ||
                        response.code == Code::level_unreachable;
  if (response.outcome == Outcome::not_done && is_of_one_job && group.jobs.size() > 1) {
    run_alone_ = group.jobs.size();
  } else if (response.outcome == Outcome::unknown || is_final) {
    group.replies.assign(group.jobs.size(), encode(error_of(response), Protocol::resp2));
    return finish(group);
  } else if (response.code != Code::dedup_expired) {
    group.jobs.front().deadline = {};  // its time is used up, so put_back() refuses it
  }
  put_back(group, error_of(response));
}

CpQueue::Group CpQueue::close(Group& group) {
  Group closed = std::exchange(group, {});
  open_.remove_if([&](const Group& each) { return &each == &group; });
  for (const Job& job : closed.jobs) open_sessions_.erase(job.session);
  return closed;
}

void CpQueue::finish(Group& group) {
  Group closed = close(group);
  for (std::size_t i = 0; i < closed.jobs.size(); ++i) closed.jobs[i].done(std::move(closed.replies[i]));
  if (run_alone_ > 0) --run_alone_;
}

// Nothing was changed. The jobs that still have time get another try.
void CpQueue::put_back(Group& group, const Reply& to_the_late) {
  std::vector<Job> jobs = close(group).jobs;
  waiting_.insert(waiting_.begin(), std::make_move_iterator(jobs.begin()), std::make_move_iterator(jobs.end()));
  for (; !waiting_.empty() && waiting_.front().deadline <= store_.now().steady; waiting_.pop_front())
    waiting_.front().finish(to_the_late);
}

void CpQueue::rest_if_due() {
  const Time now = store_.now().steady;
  const bool has_gap = group_began_ - streak_.ended > rest_txns * (now - group_began_);
  if (has_gap || streak_.txns == 0) streak_ = {.began = group_began_};
  streak_.ended = now;
  if (++streak_.txns < streak_max) return;
  is_resting_ = true;
  store_.call_at(now + (now - streak_.began) / streak_max * rest_txns, [this] { is_resting_ = false; });
  streak_ = {};
}

}  // namespace rift::redis
