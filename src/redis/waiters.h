// The blocked commands of one CpQueue, in the order in which they began to wait. They run as a part
// of every group that reads or feeds one of their keys, so no later command overtakes them. For
// writes through other nodes, each key has a watch, which asks for such a group: a probe.
#pragma once

#include <map>
#include <set>

#include "redis/job.h"
#include "redis/store_calls.h"

namespace rift::redis {

class Waiters {
 public:
  using Served = std::map<std::uint64_t, JobRun>;  // by the number of the waiter
  // `watch` names keyspace and partition.
  Waiters(Request watch, StoreCalls& store) : watch_(std::move(watch)), store_(store) {}

  // The job has found nothing at `revision`.
  void add(Job job, Effects effects, Revision revision);
  bool wait_for(const Bytes& key) const { return keys_.contains(key); }
  struct Serving {
    std::function<JobRun(Job&, const Bytes& ready_key)> run;
    Draft& draft;
    Served& served;
    std::size_t most = 0;
  };
  // These run waiters, and add those that got something to `served`. They return false as
  // JobRun::was_stopped says. The first is for a key that a job of this group has fed. The second
  // is for keys as they were read: other nodes have fed them in an unknown order.
  bool serve_fed(const Bytes& key, const Serving& serving);
  bool serve_found(std::span<const Bytes> keys, const Serving& serving);
  void finish(Served served);
  // All waiters of the key have seen its state at this revision.
  void note_checked(const Bytes& key, Revision revision);
  // Ends the wait of this session as soon as possible.
  void hurry(std::uint64_t session);

  // Call it only while no group is under way. Answers the waiters whose time is up, and returns
  // the probes that are due.
  std::vector<Job> advance();
  Time next_wake() const { return by_end_.empty() ? Time::max() : by_end_.begin()->first; }
  std::size_t size() const { return all_.size(); }
  bool is_idle() const { return keys_.empty(); }
  void check_invariants() const;

 private:
  struct Waiter {
    Job job;
    Time end;
  };
  // It stays a little longer than its waiters, because workers come back.
  struct Key {
    std::set<std::uint64_t> waiters{};
    Revision checked{};
    Revision changed{};
    Time used_at{};
    bool is_watched = false;  // or pausing after a failed watch
    bool has_gap = false;     // a change may have gone unnoticed
    bool has_probe = false;
  };
  bool serve(std::uint64_t number, const Bytes& key, const Serving& serving);
  Job take(std::uint64_t number);
  Job probe_of(const Bytes& key);
  void watch(const Bytes& key);
  bool on_watch(const Bytes& key, const Response& response);

  const Request watch_;
  StoreCalls& store_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, Waiter> all_;
  std::map<std::uint64_t, std::uint64_t> by_session_;
  std::set<std::pair<Time, std::uint64_t>> by_end_;
  std::map<Bytes, Key> keys_;
  std::set<Bytes> stirred_;  // advance() must look at these keys
};

}  // namespace rift::redis
