// CpReplica: this node's copy of a partition of a cp keyspace, a member of its Raft group. It owns
// the parts that do the work, and fixes their order: the Raft core decides, the log is written,
// messages leave, entries are applied, clients are answered. A follower refuses a write and names
// the leader: forwarding is the node's job.
//
// It is deterministic: everything it reads and everything it wants done goes through the Turn, so
// it has no clock, thread or I/O of its own. The node's replica factory creates it. The shard
// loop calls it, on its thread.
#pragma once

#include <memory>
#include <string>

#include "cp/apply/idle_log.h"
#include "cp/apply/room_check.h"
#include "cp/core.h"
#include "cp/members/group_membership.h"
#include "cp/members/leadership.h"
#include "cp/read/reads.h"
#include "cp/read/remote_reads.h"
#include "cp/repair/hash_check.h"
#include "cp/repair/repair_requests.h"
#include "cp/snapshot/incoming_snapshots.h"
#include "cp/snapshot/outgoing_snapshots.h"
#include "cp/storage/recovery.h"
#include "cp/watch/watch_feed.h"
#include "cp/write/upkeep.h"
#include "cp/write/writes.h"
#include "replica/replica.h"

namespace rift::cp {

class CpReplica final : public Replica {
 public:
  using Options = cp::Options;

  // Starts from the records in the store (start.h). Those of an earlier process must be durable. A
  // replica without records has no configuration and no vote: it waits for a snapshot. Error
  // corruption: the replica must not start.
  static Result<std::unique_ptr<CpReplica>> create(Options options, Turn& turn);

  void submit(std::span<Request> requests, Turn& turn) override;
  void receive(NodeId from, env::Lane lane, const Bytes& message, Turn& turn) override;
  void durable(const Mark& mark, Turn& turn) override;
  void resume(Turn& turn) override;
  void tick(Turn& turn) override;
  std::optional<Sleep> sleep(Time now) const override;
  void wake(const Sleep& slept, Turn& turn) override;
  void observe(const topology::ViewPtr& view, Turn& turn) override;
  void cancel(std::span<const RequestId> requests, Turn& turn) override;
  ReplicaStatus status() const override;
  // The few fields by which the simulator checks Raft's invariants, every few milliseconds; cheaper
  // than status().
  struct Standing {
    PartitionId partition{};
    bool leads = false;  // as a voter that has not stopped and trusts its state
    bool has_config = false;
    Term term{};
    LogIndex commit{};
    LogIndex applied{};
    std::uint64_t state_hash = 0;
  };
  Standing standing() const;
  const raft::Raft& raft() const { return core_.raft; }  // the simulated lab shows its state

  // Called when the node stops. From then on, whenever this replica leads, it transfers
  // leadership to its most up-to-date active voter. status() counts a transfer under way as
  // pending.
  void hand_over(Turn& turn);

  // Transfers leadership to `to`. Errors: not_leader, invalid (`to` has no vote), overloaded
  // (another transfer is under way), not_ready (this replica has stopped). If `to` is this replica,
  // its wait before it hands over to the preferred leader begins again.
  Result<void> transfer(NodeId to, Turn& turn);
  // True when neither the cluster map nor the group's configuration names this replica any more,
  // so that its records may be deleted.
  bool was_removed() const { return membership_.was_removed(); }
  // On a leader: the evicted nodes (their old disks will never answer again) that the committed
  // configuration has already left out. They may then start a new replica.
  std::vector<NodeId> departed(Time now) const { return membership_.departed(now); }

  bool is_leader() const { return core_.raft.is_leader(); }
  const TxnTable& txns() const { return core_.applier.txns(); }
  const wire::AppliedRecord& applied() const { return core_.applier.applied(); }

 private:
  CpReplica(Core core, LogWriter writer, LogMeter meter, bool has_leftovers);

  // replica.cc
  template <class Verb>
  void run(Turn& turn, Verb verb);
  Result<void> settle(Round& round);
  Result<void> carry_out(raft::Effects effects, Round& round);
  void follow_change(const raft::RoleChange& change, Turn& turn);
  void expire(Turn& turn);
  Time next_duty(Time now) const;
  void request_wake(Turn& turn);
  void stop(const Error& error, Turn& turn);
  void check_invariants() const;

  // messages.cc
  Result<void> log_durable(const Mark& mark, Round& round);
  Result<void> handle(NodeId from, wire::CpMessage& message, Round& round);
  void send(raft::Effects& effects, Turn& turn);

  // applying.cc
  bool is_state_awaited() const;
  Result<void> apply_committed(Round& round);
  Result<void> compact_log(Round& round);
  void share_memory(const Turn& turn);

  // health.cc
  Result<void> judge_state(Round& round);
  void distrust(Health health, Turn& turn);
  void stop_serving(const std::string& why, Turn& turn);
  std::string why_distrusted() const;
  bool become_recovering(const Error& error, Turn& turn);
  void check_state(Turn& turn);
  void request_repair(Round& round);
  Result<void> install_snapshot(Round& round);
  void switch_state(Space target, Applier state, Round& round);
  void become_healthy(Turn& turn);

  Core core_;
  LogWriter writer_;
  LogMeter meter_;
  IdleLog idle_log_;
  RoomCheck room_check_;
  Writes writes_;
  Reads reads_;
  WatchFeed watches_;
  HashCheck hash_check_;
  RemoteReads remote_reads_;
  OutgoingSnapshots outgoing_;
  IncomingSnapshots incoming_;
  RepairRequests repair_;
  Leadership leadership_;
  Upkeep upkeep_;
  GroupMembership membership_;
  bool stopped_ = false;
  int repairs_ = 0;               // how often it has lost its records in this run
  Time wake_ = Time::max();       // requested from the Turn and not yet reached
  Time apply_due_ = Time::max();  // max: no committed entries are gathering
};

}  // namespace rift::cp
