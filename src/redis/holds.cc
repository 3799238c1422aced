#include "redis/holds.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "topology/catalog.h"

namespace rift::redis {
namespace {

constexpr std::size_t trials_max = 2 * limits::batch_ops_max;
// The node may just be overloaded, so a job that is refused again only pauses.
constexpr Duration trial_period = std::chrono::seconds(1);
constexpr Duration hold_pause = std::chrono::milliseconds(50);
// For a job that has waited only for an earlier one of its connection.
constexpr Duration time_after_hold = std::chrono::seconds(1);

}  // namespace

void Holds::add(Job& job, const Bytes& refusal, bool names_all_keys) {
  const Time now = store_.now().steady;
  const bool has_room = trials_.size() + job.keys.size() <= trials_max;
  if (now < job.hold.next_trial || !has_room) {
    // A partition may refuse only prepares, which no trial shows.
    const auto partition = [this](const Bytes& key) { return topology::place(keyspace_, key).id; };
    const bool spans = std::ranges::adjacent_find(job.keys, std::not_equal_to(), partition) != job.keys.end();
    job.hold.runs_alone = spans || !names_all_keys || !has_room;
    return pause(job, hold_pause, refusal);
  }
  job.hold.next_trial = now + trial_period;
  for (const Bytes& key : job.keys) {
    if (trials_.try_emplace({key, job.writes}, refusal).second) try_key({key, job.writes});
  }
}

void Holds::pause(Job& job, Duration length, const Bytes& refusal) {
  job.hold.paused_until = store_.now().steady + length;
  paused_until_ = std::max(paused_until_, job.hold.paused_until);
  why_paused_ = refusal;
}

// A writer must wait for read locks too. So does a txn with a write in the branch that never runs.
void Holds::try_key(const Use& use) {
  const auto& [key, writes] = use;
  Request request = read_request(keyspace_.name, {key}, Level::majority);
  request.partition = topology::place(keyspace_, key).id;
  if (writes) {
    request.verb = Verb::txn;
    request.operands = Operands{.else_steps = {{.verb = Verb::del, .key = key}}};
  }
  store_.send(
      std::move(request), store_.now().steady + command_budget, [this, use](const Response&) { trials_.erase(use); },
      [this, use](const Response& refusal) {
        if (refusal.outcome == Outcome::not_done) trials_.at(use) = error_of(refusal).text;
        return false;
      });
}

const Bytes* Holds::why_held(const Job& job) const {
  for (const Bytes& key : job.keys) {
    if (const auto trial = trials_.find({key, job.writes}); trial != trials_.end()) return &trial->second;
  }
  return job.hold.paused_until > store_.now().steady ? &why_paused_ : nullptr;
}

std::size_t Holds::sort(std::deque<Job>& jobs) {
  next_wake_ = Time::max();
  if (is_idle()) return jobs.size();
  const Time now = store_.now().steady;
  std::vector<Job> held;
  std::set<std::uint64_t> held_sessions;
  for (Job& job : std::exchange(jobs, {})) {
    const Bytes* why = why_held(job);
    // A job needs some time to run, or it would end with a timeout that hides the cause.
    const Time end = job.deadline - 3 * hold_pause;
    if (why != nullptr && end <= now) {
      job.finish(Reply::error(why->to_string()));
    } else if (why != nullptr) {
      next_wake_ = std::min({next_wake_, end, job.hold.paused_until > now ? job.hold.paused_until : end});
      if (job.session != 0) held_sessions.insert(job.session);
      held.push_back(std::move(job));
    } else if (held_sessions.contains(job.session)) {
      if (!std::exchange(job.hold.has_more_time, true)) job.deadline += time_after_hold;
      held.push_back(std::move(job));
    } else {
      jobs.push_back(std::move(job));
    }
  }
  std::ranges::move(held, std::back_inserter(jobs));
  return jobs.size() - held.size();
}

}  // namespace rift::redis
