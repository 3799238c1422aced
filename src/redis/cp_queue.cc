#include "redis/cp_queue.h"

#include <algorithm>
#include <set>

#include "redis/commit.h"
#include "redis/limits.h"
#include "redis/shared.h"

namespace rift::redis {
namespace {

constexpr std::size_t group_jobs_max = 512;
constexpr std::size_t open_groups_max = 8;
constexpr std::size_t group_bytes_soft = 256 * limits::kibi;
// A txn that runs out of time is unknown for its whole group. So it gets this long, even if the
// oldest job has less left.
constexpr Duration txn_budget_min = std::chrono::milliseconds(1500);
constexpr int conflicts_before_claim = 2;
constexpr Duration claim_per_conflict = std::chrono::milliseconds(50);
// A claim should outlast the attempts that are under way, and then that of its own node.
constexpr int claimed_attempts = 4;
// While other jobs come, one that keeps losing waits for this many times its last attempt.
constexpr int loser_pause_attempts = 9;
constexpr Duration loser_pause_max = std::chrono::seconds(1);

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

// Names no key or partition: a command also waits for the conflicts and claims of other commands.
Reply conflict_refusal() {
  return Reply::error(
      "REFUSED nothing was changed: the command ran out of time while it competed with writes through other nodes");
}

Request request_to(const CpQueue::Options& options) {
  Request request;
  request.keyspace = options.keyspace;
  request.partition = options.partition;
  return request;
}

bool uses_several_partitions(Draft& draft) {
  const auto partition = [&](const auto& entry) { return draft.snapshot().partition_of(entry.first); };
  return std::ranges::adjacent_find(draft.entries(), std::not_equal_to(), partition) != draft.entries().end();
}

}  // namespace

CpQueue::CpQueue(Options options, Shared& shared)
    : options_(std::move(options)),
      store_(shared.store),
      shared_(shared),
      keyspace_(shared.catalog, &shared.catalog->keyspaces.at(options_.keyspace)),
      waiters_(request_to(options_), store_) {}

void CpQueue::add(Job job) {
  job.hold.keeps_losing = contests_.has_contested_key(job, store_.now().steady);
  const bool is_alone = waiting_.empty() && open_.empty();
  if (!job.hold.keeps_losing && !is_alone) contests_.note_other_job(store_.now().steady);
  waiting_.push_back(std::move(job));
}

Time CpQueue::next_wake() const {
  if (!open_.empty()) return Time::max();
  if (waiting_.empty() || is_resting_) return waiters_.next_wake();
  return std::min({waiters_.next_wake(), holds_.next_wake(), ready_ > 0 ? next_wake_while_yielding() : Time::max()});
}

void CpQueue::advance() {
  while (open_.empty()) {
    for (Job& probe : waiters_.advance()) add(std::move(probe));
    ready_ = holds_.sort(waiting_);
    if (is_resting_ || ready_ == 0) return;
    // The turns of several nodes outlast a claim, and the queue must not lose its place meanwhile.
    if (store_.now().steady >= claimed_.renew_at) claim(claimed_.duration);
    if (must_yield()) return;
    std::vector<Job> jobs = take_group();
    may_overlap_ = !options_.spans && holds_.is_idle() && run_alone_ == 0 && std::ranges::none_of(jobs, &Job::reads);
    group_began_ = store_.now().steady;
    if (conflicts_ > 0 || claimed_.ticket != 0) competed_until_ = group_began_;
    begin(std::move(jobs));
  }
  // A client may send in parallel only after its first operation was answered. The replicas
  // remember each txn since the oldest open one, so that distance is limited.
  const OpId& op = ops_[options_.partition];
  while (may_overlap_ && !op.first && !open_.empty() && op.sequence + 1 - open_.front().sequence < open_groups_max) {
    if (waiting_.empty() || waiters_.size() > 0 || must_yield()) return;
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
  const std::size_t jobs_max =
      run_alone_ > 0 || waiting_.front().hold.runs_alone ? 1 : std::min(ready_, group_jobs_max);
  Footprint footprint;
  for (std::size_t bytes = 0; !waiting_.empty() && jobs.size() < jobs_max; waiting_.pop_front()) {
    Job& job = waiting_.front();
    if (!jobs.empty() && job.hold.keeps_losing != jobs.front().hold.keeps_losing) break;
    footprint.add(job);
    bytes += job.bytes - job.source_bytes;
    if (!jobs.empty() && (job.hold.runs_alone || footprint.operations() > operations_max || bytes > group_bytes_soft))
      break;
    jobs.push_back(std::move(job));
  }
  return jobs;
}

void CpQueue::begin(std::vector<Job> jobs) {
  Group& group = open_.emplace_back(
      Group{.jobs = std::move(jobs),
            .snapshot = {shared_.pages, options_.partition, options_.spans ? keyspace_.get() : nullptr},
            .seed = shared_.random.next(),
            .now = store_.now().wall,
            .is_bulk = shared_.has_bulk || options_.spans});
  if (serves_few_) group.served_max = group.jobs.front().invocations.empty() ? 1 : 0;
  for (const Job& job : group.jobs) {
    open_sessions_.insert(job.session);
    for (const Bytes& key : job.reads ? job.keys : std::span<const Bytes>()) group.snapshot.find(key);
  }
  if (group.snapshot.misses() == 0) return run(group);
  if (options_.spans && conflicts_ == 0 && group.snapshot.misses() <= limits::batch_ops_max &&
      std::ranges::none_of(group.jobs, &Job::writes))
    return read_with_locks(group);
  for (const Bytes& key : likely_keys_) group.snapshot.find(key);
  read(group);
}

Request CpQueue::request_for(const Bytes& key, const Group& group) const {
  Request request = request_to(options_);
  request.partition = group.snapshot.partition_of(key);
  request.verb = Verb::txn;
  request.level = options_.level;
  request.key = key;
  return request;
}

void CpQueue::send(Request request, Time deadline, StoreCalls::Done done) {
  store_.send(std::move(request), deadline, std::move(done),
              [this](const Response& refusal) { return may_be_of_one_key(refusal); });
}

bool CpQueue::may_be_of_one_key(const Response& refusal) const {
  const Code code = refusal.code;
  if (code == Code::overloaded) return keyspace_->partitions.size() > 1;
  return options_.spans && (code == Code::no_leader || code == Code::timeout || code == Code::unreachable);
}

void CpQueue::run(Group& group) {
  Draft draft(group.snapshot);
  const bool has_ended = group.run(draft, waiters_, group.last);
  ++group.runs;
  const bool has_misses = group.snapshot.misses() > 0;
  defer(group, std::max<std::size_t>(group.last.results.size(), 1));
  if (!has_misses) group.prefetcher.reset();
  if (!has_ended && !has_misses) return run(group);
  if (has_misses) {
    // Nothing can be added to a read whose locks are gone.
    if (!group.has_read && !group.snapshot.items().empty()) return on_conflict(group);
    group.pace.note_run(store_.now().steady, std::ssize(draft.entries()));
    if (group.is_bulk) likely_keys_.clear();
    for (const auto& [key, entry] : draft.entries()) likely_keys_.push_back(key);
    return group.is_bulk ? read(group) : on_conflict(group);
  }
  // The partitions were read at different moments. Only a txn shows that the values fit together.
  const bool needs_check = options_.spans && group.has_read && uses_several_partitions(draft);
  if (!needs_check && std::ranges::none_of(draft.entries(), [](const auto& it) { return it.second.is_changed; }))
    return finish(group, group.snapshot.revision().value_or(Revision()));
  auto txn = group.is_bulk ? bulk_txn_of(draft) : plain_txn_of(draft, group.jobs);
  txn ? commit(group, std::move(*txn)) : on_refusal(group, refuse({}, txn.error().code, txn.error().detail));
}

void CpQueue::commit(Group& group, Operands txn) {
  ASSERT(group.snapshot.misses() == 0);
  ASSERT(std::ranges::none_of(group.last.results, &JobRun::was_stopped));
  const auto write = std::ranges::find_if(txn.then_steps, [](const Step& step) { return step.verb != Verb::get; });
  const bool writes = write != txn.then_steps.end();
  ASSERT(writes ? options_.takes_writes : options_.spans);
  // A home partition that writes saves a step of the two-phase commit.
  Request request = request_for(writes ? write->key : txn.then_steps.front().key, group);
  request.operands = std::move(txn);
  OpId* op = writes ? &ops_[request.partition] : nullptr;
  if (writes) {
    if (op->client.is_zero()) *op = {.client = shared_.random.uuid(), .first = true};
    group.sequence = ++op->sequence;
    // After a txn in doubt, the next one runs alone, so its floor shuts that one out. A txn across
    // partitions that is in doubt holds its locks instead.
    op->floor = open_.front().sequence;
    request.op = *op;
  }
  const Time deadline = std::max(group.jobs.front().deadline, store_.now().steady + txn_budget_min);
  send(std::move(request), deadline, [this, &group, op](const Response& response) { on_txn(group, op, response); });
}

// `op` is null if the txn only checks.
void CpQueue::on_txn(Group& group, OpId* op, const Response& response) {
  if (op != nullptr && response.code == Code::dedup_expired) *op = {};
  if (response.outcome != Outcome::done) return on_refusal(group, response);
  if (op != nullptr) op->first = false;
  if (!response.results->succeeded) return on_conflict(group);
  if (op != nullptr && is_weaker(response.receipt.reached, response.receipt.asked))
    return finish_with(group,
                       Reply::error("UNKNOWN a majority has the write, but not all replicas have acknowledged it"));
  if (!group.is_bulk && group.snapshot.revision()) rest_if_due();
  finish(group, response.results->revision);
}

void CpQueue::on_conflict(Group& group) {
  if (group.prefetcher) {
    for (const auto& [key, entry] : group.prefetcher->draft().entries()) likely_keys_.push_back(key);
  }
  const Reply refusal = conflict_refusal();
  if (conflicts_ >= conflicts_before_claim) contests_.note_loss_despite_claim(group.snapshot, store_.now().steady);
  if (set_losers_aside(group, refusal)) return put_back(group, refusal);
  // Few slow attempts fit into a command's time, so each of them counts twice.
  const Duration attempt = store_.now().steady - group_began_;
  if (group.is_bulk) conflicts_ += attempt > claim_per_conflict ? 2 : 1;
  if (group.is_bulk && conflicts_ >= conflicts_before_claim) {
    for (const auto& [partition, part] : group.snapshot.parts()) claimed_.partitions.insert(partition);
    claim(std::max(conflicts_ * claim_per_conflict, claimed_attempts * attempt));
  }
  put_back(group, refusal);
}

// Returns true if the group has jobs for which claims are of no use. That verdict may be wrong, so
// the queue checks it before the time of such a job is over.
bool CpQueue::set_losers_aside(Group& group, const Reply& refusal) {
  const Time now = store_.now().steady;
  const Duration pause = std::min(loser_pause_attempts * (now - group_began_), loser_pause_max);
  const Job& oldest = group.jobs.front();
  if (oldest.hold.keeps_losing && oldest.deadline - now < txn_budget_min && contests_.take_recheck(now)) {
    conflicts_ = std::max(conflicts_, conflicts_before_claim);
    return false;
  }
  for (Job& job : group.jobs) {
    job.hold.keeps_losing = contests_.has_contested_key(job, now);
    if (job.hold.keeps_losing && contests_.had_other_job_since(now - command_budget))
      holds_.pause(job, pause, refusal.text);
  }
  if (std::ranges::none_of(group.jobs, [](const Job& job) { return job.hold.keeps_losing; })) return false;
  if (std::exchange(conflicts_, 0) >= conflicts_before_claim) claim(Duration::zero());
  return true;
}

void CpQueue::on_refusal(Group& group, const Response& response) {
  may_overlap_ = false;
  likely_keys_.clear();
  const Reply refusal = has_lost_its_time(group, response) ? conflict_refusal() : error_of(response);
  if (response.outcome == Outcome::not_done && may_be_of_one_key(response)) return hold(group, refusal);
  const bool is_of_one_job = response.code == Code::too_large || response.code == Code::condition_failed ||
                             response.code == Code::disk_full || response.code == Code::invalid ||
                             (options_.spans && response.code == Code::level_unreachable);
  const bool is_final =
      is_of_one_job || response.code == Code::unknown_keyspace || response.code == Code::level_unreachable;
  const bool may_split = response.outcome == Outcome::not_done && is_of_one_job;
  if (may_split && group.jobs.size() > 1) {
    run_alone_ = group.jobs.size();
  } else if (may_split && !group.last.served.empty() && !serves_few_) {
    run_alone_ = std::max<std::size_t>(run_alone_, 1);
    serves_few_ = true;
  } else if (response.outcome == Outcome::unknown || is_final) {
    return finish_with(group, refusal);
  } else if (response.code != Code::dedup_expired) {
    group.jobs.front().deadline = {};  // its time is used up, so put_back() refuses it
  }
  put_back(group, refusal);
}

// A script chooses keys as it runs, and a waiter brings its own.
void CpQueue::hold(Group& group, const Reply& refusal) {
  const auto has_waiters = [this](const Bytes& key) { return waiters_.wait_for(key); };
  for (Job& job : group.jobs)
    holds_.add(job, refusal.text, job.scripts.empty() && std::ranges::none_of(job.keys, has_waiters));
  end_turn();
  put_back(group, refusal);
}

Group CpQueue::close(Group& group) {
  group.prefetcher.reset();
  Group closed = std::exchange(group, {});
  open_.remove_if([&](const Group& each) { return &each == &group; });
  for (const Job& job : closed.jobs) open_sessions_.erase(job.session);
  return closed;
}

// The keys that the group has read were still unchanged at `revision`.
void CpQueue::finish(Group& group, Revision revision) {
  Group closed = close(group);
  ASSERT(closed.last.results.size() == closed.jobs.size());
  if (closed.last.served.size() < closed.served_max) {
    for (const Bytes& key : closed.last.awaited) waiters_.note_checked(key, revision);
  }
  waiters_.finish(std::move(closed.last.served));
  if (conflicts_ >= conflicts_before_claim) contests_.note_win_with_claim(closed.snapshot);
  for (std::size_t i = 0; i < closed.jobs.size(); ++i) {
    JobRun& result = closed.last.results[i];
    result.must_wait ? waiters_.add(std::move(closed.jobs[i]), std::move(result.effects), revision)
                     : closed.jobs[i].finish(std::move(result));
  }
  if (run_alone_ > 0) --run_alone_;
  end_turn();
}

void CpQueue::finish_with(Group& group, const Reply& reply) {
  const JobRun result{.reply = EncodedReply(encode(reply, Protocol::resp2))};
  group.last.results.assign(group.jobs.size(), result);
  for (auto& [number, served] : group.last.served) served = result;
  group.last.awaited.clear();
  finish(group, Revision());
}

// Moves the jobs after the first `kept` to the front of the queue.
void CpQueue::defer(Group& group, std::size_t kept) {
  if (group.prefetcher && group.prefetcher->jobs_done() >= kept) group.prefetcher.reset();
  for (std::vector<Job>& jobs = group.jobs; jobs.size() > kept; jobs.pop_back()) {
    may_overlap_ = false;
    open_sessions_.erase(jobs.back().session);
    waiting_.push_front(std::move(jobs.back()));
  }
}

// Nothing was changed. The jobs that still have time get another try.
void CpQueue::put_back(Group& group, const Reply& to_the_late) {
  defer(group, 0);
  close(group);
  for (; !waiting_.empty() && waiting_.front().deadline <= store_.now().steady; waiting_.pop_front()) {
    waiting_.front().finish(to_the_late);
    end_turn();
  }
}

void CpQueue::end_turn() {
  if (std::exchange(conflicts_, 0) >= conflicts_before_claim) claim(Duration::zero());
  claimed_ = {};
  contests_.end_turn();
  serves_few_ = false;
  likely_keys_.clear();
}

void CpQueue::check_invariants() const {
  ASSERT(open_.size() <= open_groups_max);
  std::map<std::uint64_t, const Group*> by_session;
  for (const Group& group : open_) {
    ASSERT(!group.jobs.empty());
    for (const Job& job : group.jobs) {
      ASSERT(options_.takes_writes || !job.writes);
      ASSERT(open_.size() == 1 || !job.reads);
      const auto known = by_session.try_emplace(job.session, &group).first;
      ASSERT(known->second == &group);  // else its commands could overtake each other
    }
  }
  for (const std::uint64_t session : open_sessions_) ASSERT(by_session.contains(session));
  waiters_.check_invariants();
}

}  // namespace rift::redis
