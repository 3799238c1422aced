#include "redis/group.h"

#include <algorithm>

namespace rift::redis {
namespace {

// One thread serves all clients, and a group may run many times. So it ends early after these.
constexpr std::size_t group_rows_soft = 100'000;
constexpr Duration group_script_time_soft = std::chrono::milliseconds(20);
constexpr std::size_t group_reply_bytes_soft = read_bytes_max;

std::vector<Bytes> awaited_in(const Snapshot& snapshot, const Waiters& waiters) {
  std::vector<Bytes> keys;
  for (const auto& [key, item] : snapshot.items()) {
    if (waiters.wait_for(key)) keys.push_back(key);
  }
  return keys;
}

}  // namespace

bool Group::run(Draft& draft, Waiters& waiters, GroupRun& into) {
  into = {};
  Rng random(seed);
  std::size_t visited = 0;
  const auto run_job = [&](Job& job, const Bytes& ready_key) {
    JobRun result = job.run(draft, random, now, ready_key);
    visited += draft.take_visited();
    return result;
  };
  const Waiters::Serving serving{run_job, draft, into.served, served_max};
  // A BLMOVE that is served feeds another key.
  const auto serve_fed = [&] {
    for (auto keys = draft.take_fed(); !keys.empty(); keys = draft.take_fed()) {
      for (const Bytes& key : keys) {
        if (!waiters.serve_fed(key, serving)) return false;
      }
    }
    return true;
  };
  into.awaited = awaited_in(snapshot, waiters);
  if (!waiters.serve_found(into.awaited, serving) || !serve_fed()) return false;
  Duration script_time{};
  std::size_t reply_bytes = 0;
  bool has_waiter = false;  // it must be among the waiters before a later job feeds its key
  // Later jobs may leave the group while this run is suspended.
  while (into.results.size() < jobs.size()) {
    Job& job = jobs[into.results.size()];
    if (has_waiter && (!job.blocks() || job.invocations.front().command->keys == Command::Keys::two)) break;
    const JobRun& result = into.results.emplace_back(run_job(job, {}));
    if (result.was_stopped || !serve_fed()) return false;
    has_waiter = has_waiter || result.must_wait;
    script_time += script_time_max - result.effects.script_time_left;
    reply_bytes += result.encoded_bytes;
    if (job.reads &&
        (visited > group_rows_soft || reply_bytes > group_reply_bytes_soft || script_time > group_script_time_soft))
      break;
  }
  return true;
}

Prefetcher::Prefetcher(Group& group, Waiters& waiters, std::size_t& count)
    : count_(count),
      fiber_([this, &group, &waiters] { group.run(draft_, waiters, run_); }),
      draft_(group.snapshot, &fiber_) {
  ++count_;
}

Prefetcher::~Prefetcher() {
  draft_.abandon();
  if (fiber_.is_suspended()) fiber_.resume();
  --count_;
}

bool Prefetcher::find_misses() {
  ASSERT(draft_.snapshot().misses() == 0);
  fiber_.resume();
  return fiber_.is_suspended();
}

}  // namespace rift::redis
