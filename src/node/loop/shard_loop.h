// The shard loop makes all Turns and carries them out, for cp and ap, in the server and in the
// simulator. It owns the replicas of the node. One round handles everything that arrived while the
// last one ran. If the node has several shards, they run the replicas of a round side by side
// (parallel_round.h); all else happens on the loop's own thread.
//
// The loop keeps the order that a Turn promises: send_now and reply_now leave before the store
// gets the batch, reply_when_stored once the store has it, and the _when_durable forms once this
// batch and all earlier ones are on disk.
//
// Used by Node, on the shard's thread. Requests, messages, views and jobs are only queued; a posted
// round handles them later. host() and remove() take effect at once.
//
// Invariant, between rounds: no work is forgotten. A replica with waiting requests or messages is
// listed as active, and a round is posted while there is an active replica or a job.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "node/env.h"
#include "node/loop/commit_gate.h"
#include "node/loop/inbox.h"
#include "node/loop/outbox.h"
#include "node/loop/pending_batch.h"
#include "node/loop/record_cache.h"
#include "node/loop/replica_work.h"
#include "node/loop/sleepers.h"
#include "node/loop/sync_queue.h"
#include "node/loop/timers.h"
#include "replica/replica.h"

namespace rift::node {

// What the loop reports to its owner.
class LoopEvents {
 public:
  virtual ~LoopEvents() = default;
  // A round begins. A view that is passed to observe() now reaches the replicas in this round.
  virtual void on_round(const Now& now) = 0;
  virtual void on_reply(Response response, bool last) = 0;  // not `last`: more answers follow
  // The round has written the operations of `batch` from `first` on. Later Turns read them, but the
  // store may not have them yet.
  virtual void on_applied(const env::WriteBatch& batch, std::size_t first) = 0;
  // The replica has failed and gets no more Turns. The owner must answer its open requests.
  virtual void on_stopped(PartitionId partition, const std::string& reason) = 0;
  virtual void on_flush() = 0;  // the collected frames and replies may leave
  // See Turn::note(). The notes of a round come before its replies.
  virtual bool takes_notes() const { return false; }
  virtual void on_note(const Note&) {}
  virtual void check_invariants() const {}  // after a round, with Options::check_invariants
};

struct LoopCounters {
  std::uint64_t rounds = 0;
  std::uint64_t parallel_rounds = 0;  // whose replicas were offered to several shards
  std::uint64_t syncs = 0;
  std::uint64_t batches = 0;
  std::uint64_t store_keys = 0;
  std::uint64_t requests = 0;
  std::uint64_t messages = 0;
  std::uint64_t messages_dropped = 0;
  std::uint64_t slow_rounds = 0;
  std::uint64_t stopped_replicas = 0;
  std::uint64_t hosted_replicas = 0;  // so far, whether they still run or not
};

class ShardLoop {
 public:
  using Job = std::function<void(Turn&)>;
  enum class Listing : std::uint8_t { all, awake };

  ShardLoop(Env& env, const Options& options, LoopEvents& events);

  // Runs `job` in the next round, before the replicas. The node itself reads, writes and starts
  // replicas in this way.
  void run(Job job);
  // Runs `task` once everything written so far is durable. If a job calls this, that includes all
  // writes of its round. Between rounds, it includes the writes of jobs that are queued already.
  void when_durable(Task task);
  void call_at(Time at, Task task);  // cannot be cancelled

  // The partition must not be hosted yet. `generation` is that of the replica's group, which quorum
  // recovery changes (replica_factory.h). The replica's messages carry it.
  void host(PartitionId partition, std::unique_ptr<Replica> replica, std::uint64_t generation = 0);
  // Drops the replica and its inbox. The caller must answer its open requests.
  void remove(PartitionId partition);
  bool hosts(PartitionId partition) const { return hosted_.contains(partition); }
  bool runs(PartitionId partition) const;  // hosted and not stopped
  bool is_awake(PartitionId partition) const { return !sleepers_.contains(partition) && runs(partition); }
  std::uint64_t generation(PartitionId partition) const;
  // Null if the partition is not hosted. A stopped replica is returned too: its status() no longer
  // changes.
  const Replica* replica(PartitionId partition) const;
  // Calls `verb` for each replica that has not stopped, between begin() and end() of `turn`. For
  // use inside a job.
  void for_each(Turn& turn, const std::function<void(Replica&, Turn&)>& verb);
  // Leaves out idle fallback replicas: a node has one for almost every ap partition of others.
  std::vector<ReplicaStatus> statuses(Listing listing = Listing::all) const;
  // Shows each replica that has not stopped to `look`.
  void visit(const std::function<void(const Replica&)>& look) const;

  // The partition of the request must be hosted. Returns false if the inbox is full: nothing was
  // taken.
  bool submit(Request request);
  // The partition must be hosted, and the message of its generation(). If the inbox is full, the
  // message is dropped: its sender repeats what matters.
  void receive(PartitionId partition, NodeId from, env::Lane lane, Bytes message);
  // Handles the message at once if a sleeping replica expects it. Otherwise returns false.
  bool receive_asleep(NodeId from, const wire::FramePart& part, Time now);
  std::size_t sleepers() const { return sleepers_.size(); }
  void cancel(PartitionId partition, RequestId request);
  void observe(topology::ViewPtr view);
  void schedule_round();
  std::size_t inbox_requests() const { return inboxes_.requests.items; }
  std::size_t timers() const { return timers_.tasks(); }  // set by call_at and not yet run

  Outbox& outbox() { return outbox_; }
  // Shows everything applied so far, except what a full disk keeps waiting. Only between rounds.
  env::Reader& reader();
  Rng& random() { return random_; }
  // How long the disk has ended no sync, while one is awaited.
  Duration sync_wait() const { return syncs_.held() > 0 ? now().steady - sync_progress_ : Duration(); }
  Now now() const { return env_.clock.now(); }
  const LoopCounters& counters() const { return counters_; }
  const RecordCache& cache() const { return cache_; }
  void check_invariants() const;

 private:
  struct InboxLoads {
    InboxLoad messages{.items_max = inbox_messages_max};
    InboxLoad requests{.items_max = limits::shard_inbox_requests_max};
  };
  struct Hosted {
    explicit Hosted(InboxLoads& loads) : messages(loads.messages), requests(loads.requests) {}
    std::unique_ptr<Replica> replica;
    Sender sender;  // of its messages
    Inbox<PeerMessage> messages;
    Inbox<Request> requests;
    std::vector<RequestId> cancels;
    topology::ViewPtr new_view;    // not yet passed to the replica
    std::unique_ptr<Sleep> slept;  // has ended, but the replica does not know yet
    // The newest batch with writes of this replica. The one being filled is syncs_.stored() + 1.
    std::uint64_t written_in = 0;
    bool due = false;      // for a tick
    bool resumes = false;  // the commit gate has opened
    bool listed = false;   // in active_
    bool stopped = false;
  };

  void activate(PartitionId partition, Hosted& hosted);
  void round();
  void mark_due(Time now);
  void put_to_sleep(std::span<const ReplicaWork> works, const Turn::Inputs& inputs);
  void tick_sleepers(Time now);
  std::vector<ReplicaWork> take_works(std::vector<PartitionId> active);
  ReplicaWork take_work(PartitionId partition, Hosted& hosted);
  bool run_on_shards(std::span<ReplicaWork> works, const Turn::Inputs& inputs);
  void run_here(ReplicaWork& work, Turn& turn);
  void finish(ReplicaWork& work);
  void refuse_writes(std::vector<Request>& requests);
  void release_independent_answers(const Hosted& hosted, std::size_t first);
  void drop_cancelled(Hosted& hosted, std::vector<RequestId>& cancels);
  void carry_out(Time copies_due);
  bool store();  // false: the store has failed, or has no room now
  void keep_waiting_output();
  void refuse_waiting_reads(std::vector<Reply>& replies);
  Response no_room(RequestId request) const;
  void drop_excess_messages();
  void note_senders();
  void send(Outgoing& message, Time due = Time::min());
  void queue_release();
  void on_synced(std::uint64_t batches);
  void release(Release ready);
  void return_mark(const Outgoing& marked);
  void arm_timer();
  void stop_failed_replicas();

  Env& env_;
  Options options_;
  LoopEvents& events_;
  Rng random_;
  RecordCache cache_;
  Outbox outbox_;
  TransferSlots transfer_slots_;

  InboxLoads inboxes_;  // those in hosted_
  std::map<PartitionId, Hosted> hosted_;
  std::vector<PartitionId> active_;  // have something to do in the next round
  Timers timers_;
  Sleepers sleepers_;
  CommitGate gate_;
  std::vector<Job> jobs_;
  SyncQueue syncs_;
  Time sync_progress_{};  // when a sync last ended, or began while none was open
  topology::ViewPtr view_;
  TurnOutput output_;     // kept from round to round, while the store refuses the batch
  PendingBatch pending_;  // decides about output_.batch
  struct {
    bool is_posted = false;
    bool is_running = false;
  } round_;
  LoopCounters counters_;
};

}  // namespace rift::node
