// Asks the other owners for versions that this owner may lack. Part of ApReplica. There are three
// reasons:
//
// - After an unclean stop, this node may lack writes that others have acknowledged. It stamped
//   them and sent the copies, but its own disk never took them, so no hint names it. It asks each
//   owner for a bulk hint above its last low-water stamp (Writes::low_water()), until each has
//   written that hint to disk. Its earlier writes are safe: its disk took them before that stamp.
// - A recovering disk (Options), or one with a damaged record, has lost writes that it had
//   acknowledged itself. This owner asks for everything, and is catching up until every other owner
//   has delivered all it holds or has lost its ownership.
// - When owners were given up for lost (topology/loss.h), their hints are lost too. Each remaining
//   owner asks for everything. Until it has that, its reads at MAJORITY must hear as many owners as
//   before the loss, or all that remain. Once all have it, the map forgets the loss.
//
// The disk holds what it takes to repeat a request, so requests outlive further stops.
#pragma once

#include <map>
#include <set>

#include "ap/hints/hint_book.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class Resync {
 public:
  Resync(Core& core, HintBook& book) : core_(core), book_(book) {}

  // Call at the start, on an owner only. Resumes the requests of earlier runs, and adds new ones
  // after an unclean stop or on a recovering disk.
  Result<void> open(causal::Hlc low_water, Turn& turn);
  void observe(Turn& turn);  // call when ownership or reachability may have changed
  void recover(Turn& turn);  // call when this copy has lost records
  void tick(Turn& turn);
  Time next() const;
  // The owners that have yet to write the bulk hint. Until then, only this replica knows that it
  // may lack their writes.
  const std::set<NodeId>& silent() const { return silent_; }
  // The owners that have yet to deliver what they hold. While there are any, this copy is
  // catching up.
  const std::set<NodeId>& awaited() const { return awaited_; }
  // The same after an accepted loss of owners; this copy counts meanwhile.
  const std::set<NodeId>& awaited_after_loss() const { return awaited_after_loss_; }

  void on_resync(NodeId from, const wire::Resync& request, Turn& turn);
  void on_ack(NodeId from, const wire::ResyncAck& ack, Turn& turn);
  void on_done(NodeId from, const wire::ResyncDone& done, Turn& turn);
  // Sends ResyncDone to owners that have received everything they asked for. Call whenever hints
  // may have been delivered.
  void tell_done(Turn& turn);

 private:
  // The latest request of another owner.
  struct PeerRequest {
    std::uint64_t call_id = 0;
    std::uint64_t generation = 0;  // of the bulk hint in the hint book
    std::optional<wire::ResyncDone> done{};
  };
  bool can_ask() const;
  std::set<NodeId> other_owners() const;
  void follow_move(Turn& turn);
  void acknowledged(NodeId from, Turn& turn);
  void end_request(Turn& turn);
  void save_awaited(Turn& turn);
  void follow_region();
  void follow_loss(Turn& turn);
  void end_loss(Turn& turn);

  Core& core_;
  HintBook& book_;
  causal::Hlc since_;  // the request is for all versions above it
  std::uint64_t call_id_ = 0;
  std::set<NodeId> silent_;   // have not written the bulk hint yet
  std::set<NodeId> awaited_;  // have not delivered everything yet
  std::set<NodeId> awaited_after_loss_;
  std::size_t copies_seen_ = 0;  // number of owners when they were last asked
  std::uint32_t placement_seen_ = 0;
  Time due_{};
  Duration pause_{};
  std::map<NodeId, PeerRequest> peer_requests_;  // a repeated request adds no bulk hint
};

}  // namespace rift::ap
