#include "node/map/older_members.h"

#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "base/node_list.h"
#include "topology/loss.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::node {
namespace {

Result<void> check_none_is_older(const std::vector<NodeId>& older, std::string_view unsupported) {
  if (older.empty()) return {};
  return fail(Code::invalid, fmt::format("{} must be upgraded first: earlier releases do not support {}",
                                         names_of(older), unsupported));
}

Result<void> check_all_are_heard(const std::vector<NodeId>& unheard) {
  if (unheard.empty()) return {};
  return fail(Code::not_ready,
              names_of(unheard) + " must be started first: regions need the current release on every node");
}

}  // namespace

Result<topology::Catalog> readable_by_all(const topology::Catalog& current, topology::Catalog next,
                                          const Peers& peers) {
  // Without that list, a lost owner counts in every region.
  if (!peers.demands(wire::Feature::resync_reports) && !topology::names_lost_owners(current))
    topology::omit_lost_owners(next);
  const auto introduces = [&](bool (*names)(const topology::Catalog&)) { return names(next) && !names(current); };
  if (introduces(topology::names_region_copies) && !peers.demands(wire::Feature::region_copies))
    return fail(Code::not_ready, "replicas per region need the current release on all nodes; upgrade and start them");
  if (introduces(topology::names_regions)) {
    TRY(check_none_is_older(peers.lacking(wire::Feature::regions, next), "regions"));
    TRY(check_all_are_heard(peers.unheard(current)));
  }
  if (introduces(topology::names_users_or_restores))
    TRY(check_none_is_older(peers.lacking(wire::Feature::users, next), "users or restores"));
  if (introduces(topology::names_merges_or_moves)) {
    TRY(check_none_is_older(peers.lacking(wire::Feature::merges, next),
                            "merge policies other than lww, Redis databases, or moving ap partitions"));
  }
  return next;
}

}  // namespace rift::node
