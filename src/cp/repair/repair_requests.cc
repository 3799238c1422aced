#include "cp/repair/repair_requests.h"

#include <algorithm>

#include "base/node_list.h"
#include "cp/repair/state_checks.h"

namespace rift::cp {
namespace {

constexpr Duration repair_ask_interval = std::chrono::milliseconds(500);

}  // namespace

std::vector<NodeId> owners_of(PartitionId id, const topology::Catalog& catalog) {
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (partition.id == id) return partition.owners;
    }
  }
  return {};
}

void RepairRequests::begin(Turn& turn) {
  request_id_ = turn.random().next() | 1;  // 0 would mean that there is no request
  next_ask_ = turn.now().steady;
}

bool RepairRequests::ask_due(Time now) {
  if (core_.health == Health::good || now < next_ask_) return false;
  next_ask_ = now + repair_ask_interval;
  return true;
}

// Only the leader answers, and it may be a node that neither this log nor the map names any more.
// So every member is asked.
void RepairRequests::ask(Round& round) {
  const bool is_recovering = core_.health == Health::recovering;
  const wire::SnapshotRequest request{.term = core_.raft.term(),
                                      .request_id = request_id_,
                                      .at_least = is_recovering ? LogIndex(0) : core_.applier.index(),
                                      .amnesiac = is_recovering};
  std::vector<NodeId> asked = helpers();
  if (core_.view && core_.view->catalog) {
    for (const auto& [node, member] : core_.view->catalog->members) {
      if (node != core_.options.self && !holds(asked, node)) asked.push_back(node);
    }
  }
  for (const NodeId node : asked) core_.send(node, env::Lane::data, request, round.turn);
}

bool RepairRequests::wants(const wire::SnapshotOffer& offer) const {
  switch (core_.health) {
    case Health::good:
      return offer.meta.index > core_.raft.commit();
    case Health::quarantined:
      return offer.meta.index >= core_.applier.index();
    case Health::recovering:
      return offer.request_id == request_id_;
  }
  return false;
}

bool RepairRequests::has_enough_helpers() const {
  return others_can_decide(core_.raft.config(), helpers(), core_.options.self);
}

// The nodes that could send this replica a new state. The configuration in its log may be lost or
// old, and so may the cluster map, so this takes the nodes of both, and those that it knew before
// it lost its log.
std::vector<NodeId> RepairRequests::helpers() const {
  std::vector<NodeId> nodes = known_before_;
  if (core_.raft.config() != nullptr) {
    const auto voters = core_.raft.config()->all_voters();
    nodes.insert(nodes.end(), voters.begin(), voters.end());
  }
  if (core_.view && core_.view->catalog) {
    const auto owners = owners_of(core_.options.partition, *core_.view->catalog);
    nodes.insert(nodes.end(), owners.begin(), owners.end());
  }
  std::sort(nodes.begin(), nodes.end());
  nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
  std::erase(nodes, core_.options.self);
  return nodes;
}

// For a recovering peer the leader appends a barrier entry. The peer has been silent since before
// that entry existed, so the others commit it without the peer.
//
// A learner needs a state that includes the entry that added it, whatever it requests itself: an
// older state would bring back configurations in which it had a vote. It may have sent the same
// request before it was removed and added again.
Result<std::optional<SnapshotSender::Want>> RepairRequests::on_request(NodeId from,
                                                                       const wire::SnapshotRequest& request,
                                                                       Round& round) {
  using Want = SnapshotSender::Want;
  if (!core_.raft.is_leader() || core_.raft.is_transferring() || core_.health != Health::good ||
      request.request_id == 0)
    return std::optional<Want>();
  const auto peers = core_.raft.peers();
  const auto peer = std::find_if(peers.begin(), peers.end(), [&](const auto& it) { return it.node == from; });
  if (peer == peers.end()) return std::optional<Want>();
  if (request.at_least > core_.raft.last_index())
    return fail(Code::invalid, "a snapshot request asks for an index past the end of this replica's Raft log");
  const LogIndex added = peer->voter ? LogIndex(0) : peer->added;
  if (!request.amnesiac) {
    return std::optional(
        Want{.peer = from, .request_id = request.request_id, .at_least = std::max(request.at_least, added)});
  }
  Barrier& barrier = barriers_[from];
  if (barrier.request_id != request.request_id) {
    const LogIndex index = next(core_.raft.last_index());
    TRY(core_.propose_internal(verify_command({}), round));             // no effect when applied
    if (core_.raft.last_index() < index) return std::optional<Want>();  // the log is full
    barrier = Barrier{.request_id = request.request_id, .index = index};
    MARK(round.turn.recorder(), "cp.repair_barrier");
  }
  return std::optional(
      Want{.peer = from, .request_id = request.request_id, .at_least = std::max(barrier.index, added)});
}

}  // namespace rift::cp
