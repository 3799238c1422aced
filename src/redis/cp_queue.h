// Runs the jobs for one partition of a cp keyspace in groups, in the order of each connection.
// It reads the keys of the group at one revision, runs the jobs on a Draft, and commits the
// changes in one txn, if none of those keys has changed. Otherwise it begins again.
//
// So every job is atomic and linearizable, and the replicas need to know nothing of Redis. Clients
// of one node never conflict, however hot a key is: they share a txn.
//
// Plain writes read nothing, so several groups of them may be under way. A txn may be repeated or
// overtaken, so two such groups never hold jobs of the same connection.
//
// Jobs with keys in several partitions share a queue that spans the keyspace. To the other queues
// it is like another node: they share no state, and its writes wake their waiters through watches.
#pragma once

#include <deque>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "redis/contests.h"
#include "redis/group.h"
#include "redis/holds.h"

namespace rift::redis {

struct Shared;

class CpQueue {
 public:
  struct Options {
    std::string keyspace;
    PartitionId partition;  // with `spans`, the first of the keyspace
    bool spans = false;
    Level level = Level::unspecified;
    // Jobs that only read have a queue of their own, so that they do not wait for the disk.
    bool takes_writes = false;
    Duration max_staleness{};  // only without takes_writes
    friend auto operator<=>(const Options&, const Options&) = default;
  };
  // The keyspace must be in Shared::catalog.
  CpQueue(Options options, Shared& shared);

  void add(Job job);
  // Begins the groups that may begin.
  void advance();
  Time next_wake() const;
  Waiters& waiters() { return waiters_; }
  // Only an idle queue may be destroyed before its StoreCalls.
  bool is_idle() const {
    return !is_resting_ && open_.empty() && waiting_.empty() && waiters_.is_idle() && holds_.is_idle();
  }
  void check_invariants() const;

 private:
  std::vector<Job> take_group();
  std::vector<Job> take_plain_group();
  void begin(std::vector<Job> jobs);
  Request request_for(const Bytes& key, const Group& group) const;
  void send(Request request, Time deadline, StoreCalls::Done done);
  bool may_be_of_one_key(const Response& refusal) const;
  void run(Group& group);
  void commit(Group& group, Operands txn);
  void on_txn(Group& group, OpId* op, const Response& response);
  void defer(Group& group, std::size_t kept);
  bool set_losers_aside(Group& group, const Reply& refusal);
  // These destroy the group.
  void on_conflict(Group& group);
  void on_refusal(Group& group, const Response& response);
  void hold(Group& group, const Reply& refusal);
  void finish(Group& group, Revision revision);
  void finish_with(Group& group, const Reply& reply);
  void put_back(Group& group, const Reply& to_the_late);
  Group close(Group& group);
  void end_turn();

  // cp_queue_turns.cc
  Time free_at(std::uint64_t ticket) const;
  bool must_yield();
  Time next_wake_while_yielding() const;
  bool has_lost_its_time(const Group& group, const Response& response) const;
  void claim(Duration duration);
  void rest_if_due();

  // cp_queue_reads.cc
  void read_with_locks(Group& group);
  void read_compacted_revisions(Group& group);
  void read(Group& group);
  Request read_of(const Snapshot::Part& part, const Group& group) const;
  void on_reads(Group& group);
  bool prefetch(Group& group);

  const Options options_;
  StoreCalls& store_;
  Shared& shared_;
  const std::shared_ptr<const topology::Keyspace> keyspace_;  // only for placing keys
  Waiters waiters_;
  Holds holds_{*keyspace_, store_};
  Contests contests_;
  std::deque<Job> waiting_;
  std::size_t ready_ = 0;                  // of waiting_, by the last Holds::sort()
  std::list<Group> open_;                  // under way, oldest first
  std::set<std::uint64_t> open_sessions_;  // of their jobs
  bool may_overlap_ = false;               // they are plain, and none has failed
  bool is_resting_ = false;
  // After a group was refused because of one job, its jobs run one by one. So many are left.
  std::size_t run_alone_ = 0;
  bool serves_few_ = false;         // the next group serves one waiter at most
  std::vector<Bytes> likely_keys_;  // those of the last run, if it has to be repeated
  int conflicts_ = 0;               // in a row
  struct Claimed {
    std::uint64_t ticket = 0;  // see Claims; 0: none
    std::set<PartitionId> partitions;
    Duration duration = Duration::zero();
    Time renew_at = Time::max();
  } claimed_;
  // Of the last txn with this home; zero before the first one, and after its window has expired.
  std::map<PartitionId, OpId> ops_;
  // The latest run of txns with compares that had no pause between them.
  struct Streak {
    Time began{};
    Time ended{};
    int txns = 0;
  } streak_;
  Time group_began_{};
  Time competed_until_{};  // when the queue last began a group after it had yielded or lost
};

}  // namespace rift::redis
