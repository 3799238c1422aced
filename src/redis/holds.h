// Keeps the jobs whose keys are unavailable from holding up the rest of a CpQueue. A transaction
// across partitions may have locked such a key, or its partition may have no quorum.
//
// The refusal of a group does not say which key is the cause. So each key gets a trial request of
// its own, and until that has ended, the jobs with this key stay out of all groups.
#pragma once

#include <deque>
#include <map>

#include "redis/job.h"
#include "redis/store_calls.h"

namespace rift::redis {

class Holds {
 public:
  Holds(const topology::Keyspace& keyspace, StoreCalls& store) : keyspace_(keyspace), store_(store) {}

  // The job's group was refused. `names_all_keys`: its run uses no key beyond Job::keys.
  void add(Job& job, const Bytes& refusal, bool names_all_keys);
  void pause(Job& job, Duration length, const Bytes& refusal);
  // Moves the jobs that may run to the front, and returns their number. Each connection's jobs keep
  // their order. Refuses the held jobs whose time is up.
  std::size_t sort(std::deque<Job>& jobs);
  Time next_wake() const { return next_wake_; }  // as of the last sort()
  bool is_idle() const { return trials_.empty() && paused_until_ <= store_.now().steady; }

 private:
  using Use = std::pair<Bytes, bool>;  // a key, and whether the job writes
  void try_key(const Use& use);
  const Bytes* why_held(const Job& job) const;

  const topology::Keyspace& keyspace_;
  StoreCalls& store_;
  std::map<Use, Bytes> trials_;  // under way, each with the latest refusal
  Time paused_until_{};
  Bytes why_paused_;
  Time next_wake_ = Time::max();
};

}  // namespace rift::redis
