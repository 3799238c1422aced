#include "node/loop/shard_loop.h"

#include <algorithm>
#include <iterator>
#include <span>

#include "base/assert.h"
#include "base/limits.h"
#include "node/loop/parallel_round.h"

namespace rift::node {
namespace {

constexpr Duration slow_round = std::chrono::milliseconds(100);
// Twice the most that the replicas of one shard apply in a round (cp/apply/applying.cc).
constexpr std::uint64_t free_bytes_per_shard_min = 3 * limits::bulk_page_bytes_max;

}  // namespace

ShardLoop::ShardLoop(Env& env, const Options& options, LoopEvents& events)
    : env_(env),
      options_(options),
      events_(events),
      random_(env.seed),
      cache_(env.storage, options.cache_bytes_max),
      outbox_(env.network),
      transfer_slots_{.store = &env.storage},
      pending_(env_, output_.batch) {}

void ShardLoop::schedule_round() {
  if (round_.is_posted || pending_.has_failed()) return;
  round_.is_posted = true;
  env_.executor.post([this] { round(); });
}

void ShardLoop::activate(PartitionId partition, Hosted& hosted) {
  if (!hosted.listed) {
    hosted.listed = true;
    active_.push_back(partition);
    if (auto sleep = sleepers_.take(partition)) hosted.slept = std::make_unique<Sleep>(std::move(*sleep));
  }
  schedule_round();
}

void ShardLoop::run(Job job) {
  jobs_.push_back(std::move(job));
  schedule_round();
}

void ShardLoop::when_durable(Task task) {
  syncs_.add(std::move(task));
  schedule_round();
}

void ShardLoop::call_at(Time at, Task task) {
  timers_.call(at, std::move(task));
  arm_timer();
}

void ShardLoop::host(PartitionId partition, std::unique_ptr<Replica> replica, std::uint64_t generation) {
  ASSERT(!hosts(partition));
  Hosted& hosted = hosted_.try_emplace(partition, inboxes_).first->second;
  hosted.sender = {.incarnation = ++counters_.hosted_replicas, .generation = generation};
  hosted.replica = std::move(replica);
  hosted.new_view = view_;
  hosted.due = true;  // the first tick sets its timers
  transfer_slots_.replicas = hosted_.size();
  activate(partition, hosted);
}

void ShardLoop::remove(PartitionId partition) {
  const auto it = hosted_.find(partition);
  if (it == hosted_.end()) return;
  note_senders();
  timers_.forget(partition);
  sleepers_.forget(partition);
  hosted_.erase(it);
  transfer_slots_.replicas = std::max<std::size_t>(hosted_.size(), 1);  // replicas divide by it
}

bool ShardLoop::runs(PartitionId partition) const {
  const auto it = hosted_.find(partition);
  return it != hosted_.end() && !it->second.stopped;
}

std::uint64_t ShardLoop::generation(PartitionId partition) const {
  const auto it = hosted_.find(partition);
  return it == hosted_.end() ? 0 : it->second.sender.generation;
}

const Replica* ShardLoop::replica(PartitionId partition) const {
  const auto it = hosted_.find(partition);
  return it == hosted_.end() ? nullptr : it->second.replica.get();
}

void ShardLoop::for_each(Turn& turn, const std::function<void(Replica&, Turn&)>& verb) {
  for (auto& [partition, hosted] : hosted_) {
    if (hosted.stopped) continue;
    const std::size_t operations = output_.batch.size();
    turn.begin(partition);
    if (const auto sleep = sleepers_.take(partition)) hosted.replica->wake(*sleep, turn);
    if (const auto slept = std::move(hosted.slept)) hosted.replica->wake(*slept, turn);
    verb(*hosted.replica, turn);
    turn.end();
    if (output_.batch.size() > operations) hosted.written_in = syncs_.stored() + 1;
  }
}

void ShardLoop::visit(const std::function<void(const Replica&)>& look) const {
  for (const auto& [partition, hosted] : hosted_) {
    if (!hosted.stopped) look(*hosted.replica);
  }
}

std::vector<ReplicaStatus> ShardLoop::statuses(Listing listing) const {
  std::vector<ReplicaStatus> result;
  for (const auto& [partition, hosted] : hosted_) {
    if (listing == Listing::awake && sleepers_.contains(partition)) continue;
    ReplicaStatus status = hosted.replica->status();
    const bool is_idle_fallback = status.role == ReplicaRole::fallback && status.hints == 0 && status.pending == 0;
    if (is_idle_fallback && !hosted.stopped) continue;
    result.push_back(std::move(status));
    if (hosted.stopped) result.back().role = ReplicaRole::stopped;
  }
  return result;
}

bool ShardLoop::submit(Request request) {
  if (inboxes_.requests.is_full()) {
    MARK(env_.recorder, "node.inbox_full");
    return false;
  }
  const PartitionId partition = request.partition;
  Hosted& hosted = hosted_.at(partition);
  gate_.on_request();
  hosted.requests.add(std::move(request));
  activate(partition, hosted);
  return true;
}

void ShardLoop::receive(PartitionId partition, NodeId from, env::Lane lane, Bytes message) {
  if (inboxes_.messages.is_full()) {
    MARK(env_.recorder, "node.inbox_messages_full");
    ++counters_.messages_dropped;
    return;
  }
  Hosted& hosted = hosted_.at(partition);
  hosted.messages.add(PeerMessage{.from = from, .lane = lane, .message = std::move(message)});
  activate(partition, hosted);
}

void ShardLoop::cancel(PartitionId partition, RequestId request) {
  const auto it = hosted_.find(partition);
  if (it == hosted_.end()) return;
  it->second.cancels.push_back(request);
  activate(partition, it->second);
}

void ShardLoop::observe(topology::ViewPtr view) {
  view_ = std::move(view);
  for (auto& [partition, hosted] : hosted_) {
    hosted.new_view = view_;
    activate(partition, hosted);
  }
}

void ShardLoop::mark_due(Time now) {
  tick_sleepers(now);
  while (const auto partition = timers_.take_wake(now)) {
    Hosted& hosted = hosted_.at(*partition);
    hosted.due = true;
    activate(*partition, hosted);
  }
  for (const PartitionId partition : gate_.take_waiters(now)) {
    const auto it = hosted_.find(partition);
    if (it == hosted_.end()) continue;
    it->second.resumes = true;
    activate(partition, it->second);
  }
  while (auto task = timers_.take_task(now)) (*task)();
}

// One round: everything that waits goes into one output. The Turns get a new reading of the clock,
// because on_round() and the tasks of mark_due() take time.
void ShardLoop::round() {
  if (pending_.has_failed()) return;
  const Now begun = env_.clock.now();
  events_.on_round(begun);
  mark_due(begun.steady);
  round_.is_running = true;
  round_.is_posted = false;  // what mark_due() has activated is in this round
  const auto jobs = std::exchange(jobs_, {});
  auto active = std::exchange(active_, {});
  const Now now = env_.clock.now();
  const Turn::Inputs inputs{.now = now,
                            .reader = cache_,
                            .pressure = pending_.begin_round(),
                            .space = env_.storage.space(),
                            .random = random_,
                            .log = env_.log,
                            .recorder = env_.recorder,
                            .places = &transfer_slots_,
                            .takes_notes = events_.takes_notes(),
                            .waves = &gate_.waves()};
  Turn turn(inputs, output_);
  ++counters_.rounds;
  for (const Job& job : jobs) {
    turn.begin(PartitionId());
    job(turn);
    turn.end();
  }
  const std::uint64_t earlier_requests = counters_.requests;
  auto works = take_works(std::move(active));
  if (!run_on_shards(works, inputs)) {
    for (ReplicaWork& work : works) run_here(work, turn);
  }
  gate_.update(std::exchange(output_.gate, {}), now.steady);
  if (gate_.due() <= now.steady) schedule_round();
  stop_failed_replicas();
  carry_out(pacing::copies_due(now.steady, counters_.requests - earlier_requests));
  events_.on_flush();
  put_to_sleep(works, inputs);
  round_.is_running = false;
  if (env_.clock.now().steady - now.steady > slow_round) {
    ++counters_.slow_rounds;
    LOG_WARN(env_.log, "node.slow_round", "one iteration of the event loop took {:.0f} ms",
             to_milliseconds(env_.clock.now().steady - now.steady));
  }
  // While the store refuses the batch, tasks wait for the next attempt, at pending_.due().
  if (!jobs_.empty() || !active_.empty() || (syncs_.has_tasks() && !pending_.is_refused())) schedule_round();
  arm_timer();
  if (options_.check_invariants && !pending_.has_failed()) check_invariants();
}

void ShardLoop::refuse_writes(std::vector<Request>& requests) {
  std::erase_if(requests, [&](const Request& request) {
    if (!is_write(request.verb)) return false;
    output_.reply_now.push_back(Reply{no_room(request.id), true});
    return true;
  });
}

// While the store refuses the batch, only answers that may depend on it have to wait. The others
// leave now.
void ShardLoop::release_independent_answers(const Hosted& hosted, std::size_t first) {
  if (!pending_.is_refused() || hosted.written_in > syncs_.stored()) return;
  auto& waiting = output_.reply_when_stored;
  const auto begin = waiting.begin() + static_cast<std::ptrdiff_t>(first);
  std::move(begin, waiting.end(), std::back_inserter(output_.reply_now));
  waiting.erase(begin, waiting.end());
}

// Drops cancelled requests that are still in the inbox. The replica handles cancellations before
// new requests, so it would keep such a request for ever.
void ShardLoop::drop_cancelled(Hosted& hosted, std::vector<RequestId>& cancels) {
  std::sort(cancels.begin(), cancels.end());
  hosted.requests.drop_if([&](const Request& request) {
    if (!std::binary_search(cancels.begin(), cancels.end(), request.id)) return false;
    MARK(env_.recorder, "node.cancelled_in_inbox");
    return true;
  });
}

// Takes out what the replicas have to do, once for each. A partition may be listed twice after a
// job has replaced its replica.
std::vector<ReplicaWork> ShardLoop::take_works(std::vector<PartitionId> active) {
  std::sort(active.begin(), active.end());
  active.erase(std::unique(active.begin(), active.end()), active.end());
  std::vector<ReplicaWork> works;
  works.reserve(active.size());
  for (const PartitionId partition : active) {
    const auto it = hosted_.find(partition);
    if (it == hosted_.end()) continue;
    ReplicaWork work = take_work(partition, it->second);
    if (!it->second.stopped) {
      works.push_back(std::move(work));
      continue;
    }
    for (const Request& request : work.requests) {
      output_.reply_now.push_back(
          Reply{refuse(request.id, Code::not_ready, "this replica has stopped after a store error"), true});
    }
  }
  return works;
}

ReplicaWork ShardLoop::take_work(PartitionId partition, Hosted& hosted) {
  hosted.listed = false;
  if (!hosted.cancels.empty()) drop_cancelled(hosted, hosted.cancels);
  ReplicaWork work{.partition = partition,
                   .replica = hosted.replica.get(),
                   .slept = std::move(hosted.slept),
                   .view = std::exchange(hosted.new_view, nullptr),
                   .messages = hosted.messages.take(),
                   .cancels = std::exchange(hosted.cancels, {}),
                   .requests = hosted.requests.take(),
                   .is_due = std::exchange(hosted.due, false),
                   .resumes = std::exchange(hosted.resumes, false)};
  if (!hosted.messages.empty() || !hosted.requests.empty()) activate(partition, hosted);
  counters_.requests += work.requests.size();
  counters_.messages += work.messages.size();
  if (work.requests.size() > 1) MARK(env_.recorder, "node.round_with_several_requests");
  return work;
}

// Returns false if the replicas have to run here. That is so on a disk that is full or nearly so:
// each replica must see what the others have added, or the batch may never fit.
bool ShardLoop::run_on_shards(std::span<ReplicaWork> works, const Turn::Inputs& inputs) {
  if (works.size() < 2) return false;
  if (env_.shards == nullptr || env_.shards->count() == 1 || inputs.pressure == env::Pressure::disk_full) return false;
  const std::uint64_t wanted = inputs.space.reserve_bytes + env_.shards->count() * free_bytes_per_shard_min;
  if (inputs.space != env::Space{} && inputs.space.free_bytes < wanted) return false;
  ParallelRound round{
      .shards = *env_.shards, .inputs = inputs, .output = output_, .cache = cache_, .pending = pending_};
  round.run(works);
  ++counters_.parallel_rounds;
  for (ReplicaWork& work : works) finish(work);
  return true;
}

void ShardLoop::run_here(ReplicaWork& work, Turn& turn) {
  if (!pending_.has_room_for_requests()) refuse_writes(work.requests);
  const std::size_t answers = output_.reply_when_stored.size();
  work.run(turn, {.output = output_, .pending = pending_});
  finish(work);
  release_independent_answers(hosted_.at(work.partition), answers);
}

void ShardLoop::finish(ReplicaWork& work) {
  Hosted& hosted = hosted_.at(work.partition);
  counters_.messages_dropped += work.messages_dropped;
  if (work.has_written) hosted.written_in = syncs_.stored() + 1;
  if (work.requests_left == 0) return;
  MARK(env_.recorder, "node.answers_fill_a_round");
  counters_.requests -= work.requests_left;
  hosted.requests.put_back(std::span(work.requests).last(work.requests_left));
  activate(work.partition, hosted);
}

void ShardLoop::arm_timer() {
  const auto at = timers_.arm(
      std::min({pending_.due(), sleepers_.due(), outbox_.due(), round_.is_posted ? Time::max() : gate_.due()}));
  if (!at) return;
  env_.executor.arm(*at, [this] {
    timers_.fired();
    schedule_round();
  });
}

void ShardLoop::check_invariants() const {
  ASSERT(round_.is_posted || (active_.empty() && jobs_.empty()));
  for (const auto& [partition, hosted] : hosted_) {
    ASSERT(hosted.written_in <= syncs_.stored() + 1);
    ASSERT(!hosted.listed || std::ranges::count(active_, partition) > 0);
    ASSERT(hosted.listed || hosted.stopped || (hosted.messages.empty() && hosted.requests.empty()));
  }
  syncs_.check_invariants();
  timers_.check_invariants();
  cache_.check_invariants();
  events_.check_invariants();
}

}  // namespace rift::node
