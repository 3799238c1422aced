// The cluster map after a loss that an operator has accepted (`rift members recover
// --accept-loss`). Members whose disks are gone for good lose their ownership. Each cp group that
// has lost its majority starts again from one survivor (quorum recovery). Writes that only the
// lost members had acknowledged are lost. Pure; called by node.
#pragma once

#include <span>

#include "topology/catalog.h"

namespace rift::topology {

// If `_system` itself is recovered from a survivor, the lost members may have had a newer map.
// These are the epochs, ids and eras to skip, because that map may have used them. There are 2^48
// epochs (verify.h) and 2^32 ids.
constexpr std::uint64_t lost_epochs_stride = std::uint64_t{1} << 32;
constexpr std::uint32_t lost_ids_stride = std::uint32_t{1} << 20;
// One for each time that a keyspace was dropped and created again.
constexpr std::uint32_t lost_eras_stride = std::uint32_t{1} << 10;

struct AcceptedLoss {
  // The epoch of the map on which the decision is based. Any other map is left alone.
  MapEpoch epoch;
  std::vector<NodeId> lost;  // members that will never return with their old disks
  // For each cp group that has lost its majority: the node that holds the most of its log, among
  // those that answered. It need not be an owner, and may be leaving.
  std::map<PartitionId, NodeId> survivors;
  friend bool operator==(const AcceptedLoss&, const AcceptedLoss&) = default;
};

// Returns the next catalog. The lost members stay in it as `lost` until forget_member(). A survivor
// becomes the first owner of its partition, and an active member if it was leaving. A partition
// that has lost all its owners and has no survivor stays as it is. If its group goes on with other
// nodes, alter_keyspace() gives it new owners; if not, it serves nothing, and its keyspace can be
// dropped. Code::invalid: the epoch is another one, an unknown member is named, a survivor is lost
// or evicted, no owner of `_system` would be left, or the epochs or ids are used up.
Result<Catalog> accept_loss(const Catalog& catalog, const AcceptedLoss& loss);

// The former owners of an ap partition that may have acknowledged writes which the others have not
// exchanged yet, the earliest first. Reads count them as owners that do not answer.
std::vector<LostOwner> lost_owners_of(const Keyspace& keyspace, const Partition& partition);
// Those that count in the quorum of `region`. One without a known region counts in each.
std::size_t count_lost_in(std::span<const LostOwner> lost, std::string_view region);

// Reports that each of the partition's `copies` owners has fetched what all the others held.
struct Resynced {
  PartitionId partition{};
  std::uint32_t placement = 0;
  std::uint32_t copies = 0;
  friend bool operator==(const Resynced&, const Resynced&) = default;
};
// Records that these losses are over. Skips a partition that has changed since. Returns the same
// catalog if there is nothing to change.
Catalog end_losses(const Catalog& catalog, const std::vector<Resynced>& reports);

// Whether the map has the fields for these. Members of earlier releases refuse such a map.
bool names_lost_owners(const Catalog& catalog);
void omit_lost_owners(Catalog& catalog);

}  // namespace rift::topology
