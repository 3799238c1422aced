// Runs the jobs for one partition of a cp keyspace in groups, in the order of each connection.
// It reads the keys of the group at one revision, runs the jobs on a Draft, and commits the
// changes in one txn, if none of those keys has changed. Otherwise it begins again.
//
// So every job is atomic and linearizable, and the replicas need to know nothing of Redis. Clients
// of one node never conflict, however hot a key is: they share a txn.
//
// Plain writes read nothing, so several groups of them may be under way. A txn may be repeated or
// overtaken, so two such groups never hold jobs of the same connection.
#pragma once

#include <deque>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "redis/job.h"
#include "redis/store_calls.h"

namespace rift::redis {

class CpQueue {
 public:
  struct Options {
    std::string keyspace;
    PartitionId partition;
    Level level = Level::unspecified;
    // Jobs that only read have a queue of their own, so that they do not wait for the disk.
    bool takes_writes = false;
    friend auto operator<=>(const Options&, const Options&) = default;
  };
  CpQueue(Options options, StoreCalls& store, Rng& random)
      : options_(std::move(options)), store_(store), random_(random) {}

  void add(Job job) { waiting_.push_back(std::move(job)); }
  // Begins the groups that may begin.
  void advance();
  // Only an idle queue may be destroyed before its StoreCalls.
  bool is_idle() const { return !is_resting_ && open_.empty() && waiting_.empty(); }

 private:
  struct Group {
    std::vector<Job> jobs{};
    std::vector<std::string> replies{};  // until its txn has succeeded
    std::uint64_t sequence = 0;          // of its txn
  };

  std::vector<Job> take_group();
  std::vector<Job> take_plain_group();
  void begin(std::vector<Job> jobs);
  void run(Group& group, const std::vector<Item>& items);
  Request txn_of(Group& group, const Draft& draft, const std::vector<Item>& items);
  void on_txn(Group& group, const Response& response, bool has_compares);
  void on_refusal(Group& group, const Response& response);
  // These three destroy the group.
  void finish(Group& group);
  void put_back(Group& group, const Reply& to_the_late);
  Group close(Group& group);
  void rest_if_due();

  const Options options_;
  StoreCalls& store_;
  Rng& random_;
  std::deque<Job> waiting_;
  std::list<Group> open_;                  // under way, oldest first
  std::set<std::uint64_t> open_sessions_;  // of their jobs
  bool may_overlap_ = false;               // they are plain, and none has failed
  bool is_resting_ = false;
  // After a group was refused because of one job, its jobs run one by one. So many are left.
  std::size_t run_alone_ = 0;
  OpId op_;  // of the last txn; zero before the first one, and after its dedup window has expired
  // The latest run of txns with compares that had no pause between them.
  struct Streak {
    Time began{};
    Time ended{};
    int txns = 0;
  } streak_;
  Time group_began_{};
};

}  // namespace rift::redis
