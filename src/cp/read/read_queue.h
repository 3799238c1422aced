// ReadQueue: the reads that wait until the applied state may serve them. Those that arrive together
// form a batch: on the leader they share one ReadIndex round of the core (a read round), on a
// follower one query to the leader. Reads owns it, sends the queries and answers the clients, on
// the shard's thread.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "kv/request.h"
#include "raft/effects.h"

namespace rift::cp {

struct PendingRead {
  RequestId id{};
  Verb verb = Verb::get;  // get, multi_get or scan
  Bytes key{};
  Boxed<Operands> operands{};
  Level level = Level::unspecified;
  Time deadline{};
  std::optional<Duration> staleness_bound{};  // with max_staleness: as proved when it arrived
  // These concern the write intents on its keys (read_intents.cc).
  LogIndex awaits_up_to{};
  std::optional<Uuid> blocker{};  // the last one that it has waited for
  bool is_overtaken = false;      // another one came while it waited
  bool passes_intent = false;     // so the staleness of its answer is unknown
};

// A query without an answer is repeated after the minimum, then each time after twice as long, up
// to the maximum.
constexpr Duration query_patience_min = std::chrono::milliseconds(150);
constexpr Duration query_patience_max = std::chrono::milliseconds(1200);

// Reads that wait for the same read round or query, or (level ONE) only for `index`.
struct ReadBatch {
  std::vector<PendingRead> reads{};
  raft::ReadRound read_round{};  // on the leader; elsewhere its number is 0
  std::uint64_t call_id = 0;     // on a follower: of the open query; 0: none is open
  NodeId queried{};              // only this node's answer counts
  Time sent_at{};                // when the query was last sent
  Duration patience = query_patience_min;
  bool needs_all = false;  // level ALL: every voter must have confirmed the read round
  bool is_local = false;   // level ONE: `index` is known from the start
  // The reads may be served once this index is applied. Nothing: not known yet.
  std::optional<LogIndex> index{};
};

class ReadQueue {
 public:
  void add(ReadBatch batch);

  // A quorum has confirmed a read round; `from` has answered a query.
  void confirm(raft::ReadRound read_round, LogIndex index);
  void answer(NodeId from, std::uint64_t call_id, LogIndex index);

  // Removes and returns the batches whose index is known and applied. Those of level ALL must
  // also have a read round that every voter has confirmed.
  std::vector<ReadBatch> take_servable(LogIndex applied, raft::ReadRound echoed_by_all);
  // Returns what was not served of take_servable() to the front.
  void put_back(std::vector<ReadBatch> batches);
  // On a leader that was deposed: removes and returns the reads whose read round can no longer be
  // confirmed, by a quorum or (level ALL) by every voter.
  std::vector<PendingRead> take_unconfirmed();
  // On a follower: removes and returns the reads whose query is open. None is of level ALL:
  // followers refuse those.
  std::vector<PendingRead> take_queried();
  // Returns the call ids of the queries to send to `leader` again, and notes them as sent. They
  // keep their ids: an answer to the first copy is valid however late it arrives, and with new ids
  // a link slower than the patience would never get an answer.
  std::vector<std::uint64_t> repeat_queries(NodeId leader, Time now);
  std::vector<ReadBatch> take_expired(Time now);  // of each batch, only the expired reads
  std::vector<PendingRead> take_all_level();      // those of level ALL
  std::vector<PendingRead> take_all();
  void cancel(std::span<const RequestId> ids);  // `ids` must be ascending

  const std::deque<ReadBatch>& batches() const { return batches_; }
  bool waits_for_all() const { return waiting_for_all_ > 0; }
  std::size_t waiting() const { return waiting_; }  // number of reads, with those of level ONE
  std::size_t waiting_local() const { return waiting_local_; }
  Time next_deadline() const { return next_deadline_; }
  Time next_repeat() const;  // max: no query is open
  void check_invariants() const;

 private:
  template <class Predicate>
  std::vector<PendingRead> take_if(Predicate predicate);
  void count(const ReadBatch& batch);
  void forget(const ReadBatch& batch);

  std::deque<ReadBatch> batches_;
  std::size_t waiting_ = 0;
  std::size_t waiting_local_ = 0;
  std::size_t waiting_for_all_ = 0;   // number of batches, not of reads
  Time next_deadline_ = Time::max();  // no later than the earliest deadline
};

}  // namespace rift::cp
