#include "redis/cp_queue.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "redis/limits.h"

namespace rift::redis {
namespace {

constexpr std::size_t group_jobs_max = 512;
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
  while (!is_busy_ && !waiting_.empty()) {
    take_group();
    is_busy_ = !group_.empty();
    group_began_ = store_.now().steady;
    if (is_busy_) read();
  }
}

void CpQueue::take_group() {
  const std::size_t operations_max = options_.takes_writes ? limits::txn_operations_max : limits::batch_ops_max;
  const std::size_t jobs_max = run_alone_ > 0 ? 1 : group_jobs_max;
  Footprint footprint;
  for (std::size_t bytes = 0; !waiting_.empty() && group_.size() < jobs_max; waiting_.pop_front()) {
    Job& job = waiting_.front();
    footprint.add(job);
    bytes += job.bytes;
    const bool fits = footprint.operations() <= operations_max;
    if (!group_.empty() && (!fits || bytes > group_bytes_soft)) return;
    if (fits) {
      group_.push_back(std::move(job));
      continue;
    }
    job.finish(Reply::error(
        fmt::format("ERR too many keys in one request: the limit is {} for reading, {} for MSET, and {} otherwise",
                    limits::batch_ops_max, limits::txn_operations_max, limits::txn_operations_max / 2)));
    footprint = {};
    bytes = 0;
  }
}

void CpQueue::read() {
  std::set<Bytes> keys;
  for (const Job& job : group_) {
    if (job.reads) keys.insert(job.keys.begin(), job.keys.end());
  }
  if (keys.empty()) return run({});
  // A write that changes nothing, such as a SETNX that fails, ends after this read.
  const Level level = options_.takes_writes ? Level::majority : options_.level;
  Request request = read_request(options_.keyspace, {keys.begin(), keys.end()}, level);
  request.partition = options_.partition;
  // Log time is exact only in an entry of the log.
  if (std::any_of(group_.begin(), group_.end(), [](const Job& job) { return job.reads_ttl; })) {
    request.verb = Verb::txn;
    for (Step& step : request.operands->then_steps) step.tells_ttl = true;
  }
  store_.send(std::move(request), group_.front().deadline, [this](const Response& response) {
    response.outcome == Outcome::done ? run(response.results->items) : on_refusal(response);
  });
}

void CpQueue::run(const std::vector<Item>& items) {
  Draft draft;
  for (const Item& item : items) draft.load(item);
  replies_.clear();
  for (const Job& job : group_) replies_.push_back(job.run(draft, random_, store_.now().wall));
  const auto& entries = draft.entries();
  if (std::none_of(entries.begin(), entries.end(), [](const auto& it) { return it.second.is_changed; }))
    return finish();
  const Time deadline = std::max(group_.front().deadline, store_.now().steady + txn_budget_min);
  store_.send(txn_of(draft, items), deadline,
              [this, has_compares = !items.empty()](const Response& response) { on_txn(response, has_compares); });
}

Request CpQueue::txn_of(const Draft& draft, const std::vector<Item>& items) {
  Request request;
  Operands& txn = request.operands.emplace();
  for (const Item& item : items) {
    const std::uint64_t revision = item.version.modify_revision.value();
    Condition unchanged{.kind = Condition::Kind::version, .version = revision, .value = {}};
    if (!item.found) {
      const bool is_watched =
          std::ranges::any_of(group_, [&](const Job& job) { return job.watched.contains(item.key); });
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
  op_.floor = ++op_.sequence;  // so an earlier txn in doubt cannot take effect after this one
  request.keyspace = options_.keyspace;
  request.partition = options_.partition;
  request.verb = Verb::txn;
  request.level = options_.level;
  request.key = txn.then_steps.front().key;
  request.op = op_;
  return request;
}

void CpQueue::on_txn(const Response& response, bool has_compares) {
  if (response.code == Code::dedup_expired) op_ = {};
  if (response.outcome != Outcome::done) return on_refusal(response);
  op_.first = false;
  if (!response.results->succeeded)
    return put_back(
        Reply::error("REFUSED nothing was changed: the command repeatedly conflicted with writes to the same keys "
                     "through other nodes"));
  if (is_weaker(response.receipt.reached, response.receipt.asked)) {
    for (std::string& reply : replies_)
      reply = encode(Reply::error("UNKNOWN a majority has the write, but not all replicas have acknowledged it"),
                     Protocol::resp2);
  }
  finish();
  if (has_compares) rest_if_due();
}

void CpQueue::on_refusal(const Response& response) {
  const bool is_of_one_job =
      response.code == Code::too_large || response.code == Code::condition_failed || response.code == Code::disk_full;
  const bool is_final = is_of_one_job || response.code == Code::invalid || response.code == Code::unknown_keyspace ||
                        response.code == Code::level_unreachable;
  if (response.outcome == Outcome::not_done && is_of_one_job && group_.size() > 1) {
    run_alone_ = group_.size();
  } else if (response.outcome == Outcome::unknown || is_final) {
    replies_.assign(group_.size(), encode(error_of(response), Protocol::resp2));
    return finish();
  } else if (response.code != Code::dedup_expired) {
    group_.front().deadline = {};  // its time is used up, so put_back() refuses it
  }
  put_back(error_of(response));
}

void CpQueue::finish() {
  for (std::size_t i = 0; i < group_.size(); ++i) group_[i].done(std::move(replies_[i]));
  if (run_alone_ > 0) --run_alone_;
  group_.clear();
  is_busy_ = false;
}

// Nothing was changed. The jobs that still have time get another try.
void CpQueue::put_back(const Reply& to_the_late) {
  waiting_.insert(waiting_.begin(), std::make_move_iterator(group_.begin()), std::make_move_iterator(group_.end()));
  group_.clear();
  is_busy_ = false;
  for (; !waiting_.empty() && waiting_.front().deadline <= store_.now().steady; waiting_.pop_front())
    waiting_.front().finish(to_the_late);
}

void CpQueue::rest_if_due() {
  const Time now = store_.now().steady;
  const bool has_gap = group_began_ - streak_.ended > rest_txns * (now - group_began_);
  if (has_gap || streak_.txns == 0) streak_ = {.began = group_began_};
  streak_.ended = now;
  if (++streak_.txns < streak_max) return;
  is_busy_ = true;
  store_.call_at(now + (now - streak_.began) / streak_max * rest_txns, [this] { is_busy_ = false; });
  streak_ = {};
}

}  // namespace rift::redis
