// One partition of an ap keyspace on one node. On an owner it coordinates clients' requests,
// answers the other owners, and keeps hints until every owner holds every write. On any other
// member it is a fallback replica: it keeps the copies that it is given until all owners have
// them. An atomic keyspace has no fallback replicas. There is no leader. When the partition moves,
// the replica changes its role in place.
//
// The work is done by the parts (Writes, LowWater, WriteQueries, Reads, HintDelivery, Resync,
// Answers, AntiEntropy, Sweeper, Mender, Staleness). This class passes to them each call that
// admission.h lets in. Made by node's replica factory; called by the shard loop.
#pragma once

#include <memory>
#include <optional>

#include "ap/answers.h"
#include "ap/hints/hint_delivery.h"
#include "ap/purge/sweeper.h"
#include "ap/read/reads.h"
#include "ap/repair/anti_entropy.h"
#include "ap/repair/mender.h"
#include "ap/repair/resync.h"
#include "ap/write/low_water.h"
#include "ap/write/write_queries.h"
#include "ap/write/writes.h"
#include "replica/replica.h"

namespace rift::ap {

class ApReplica final : public Replica {
 public:
  // Call between Turn::begin() and Turn::end() for this partition. Fails if this node may not hold
  // the partition by `view`, or if a record cannot be read.
  static Result<std::unique_ptr<ApReplica>> create(const Options& options, const topology::ViewPtr& view, Turn& turn);

  void submit(std::span<Request> requests, Turn& turn) override;
  void receive(NodeId from, env::Lane lane, const Bytes& message, Turn& turn) override;
  void durable(const Mark& mark, Turn& turn) override;
  void tick(Turn& turn) override;
  void observe(const topology::ViewPtr& view, Turn& turn) override;
  void cancel(std::span<const RequestId> requests, Turn& turn) override;
  ReplicaStatus status() const override;

  // Call before a clean stop. Adds a hint for every missing acknowledgement and writes the
  // low-water stamp. The node may set its clean-stop mark in a later Turn, once status().pending is
  // 0: requests that came after this call have no hints yet. Without that mark the next start
  // counts as unclean.
  void drain(Turn& turn);
  // The operator accepts that the keys which are missing from the gaps are absent.
  void accept_gaps(Turn& turn) { core_.records.damage().close_all_gaps(turn); }
  // True on the first of the next owners once all of them have the data: its node ends the move.
  bool may_finish_move() const;
  // Set on the first owner, once all owners have resynced after a loss that the map still counts.
  std::optional<topology::Resynced> resynced() const;
  // Whether this owner counts toward no read of other regions, or not even toward those of its own.
  bool is_behind() const { return core_.placement.owner() && (stopped_ || core_.catching_up()); }
  bool is_behind_in_region() const { return is_behind() && (stopped_ || !core_.has_region_data()); }
  std::uint32_t placement() const { return core_.placement.number(); }
  void check_invariants() const;

 private:
  explicit ApReplica(const Options& options);
  Result<void> open(Turn& turn);
  Result<void> submit_one(const Request& request, Turn& turn);
  Result<void> submit_write(const Request& request, Turn& turn);
  Result<void> submit_gathered(Turn& turn);
  Result<void> follow_view(const topology::ViewPtr& view, Turn& turn);
  // `bytes`: the size of the message.
  Result<void> handle(NodeId from, const wire::ApMessage& message, std::size_t bytes, Turn& turn);
  Result<void> on_versions_answer(NodeId from, const wire::VersionsReply& reply, Turn& turn);
  Result<void> on_stores(NodeId from, std::span<const wire::Store> stores, Turn& turn);
  Result<void> on_durable(const Mark& mark, Turn& turn);
  Result<void> on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn);
  void hint_everything(Turn& turn);
  Result<void> let_go(Turn& turn);
  Result<void> run_deadlines(Turn& turn);
  // Ends every call of the shard loop: marks the round, writes the low-water stamp, and asks for
  // the next wake-up. An error stops the replica.
  void finish(Result<void> result, Turn& turn);
  void report_damage(ReplicaStatus& status) const;
  void report_repair(ReplicaStatus& status) const;
  void mark_round(Turn& turn);
  void arm(Turn& turn);

  Core core_;
  HintBook hints_;
  Writes writes_;
  LowWater low_water_;
  WriteQueries queries_;
  Staleness staleness_;
  Reads reads_;
  HintDelivery delivery_;
  Resync resync_;
  Answers answers_;
  AntiEntropy anti_entropy_;
  Sweeper sweeper_;
  Mender mender_;
  Time armed_ = Time::max();            // the next tick that was asked for
  std::optional<std::string> stopped_;  // the reason, if the replica has stopped
};

}  // namespace rift::ap
