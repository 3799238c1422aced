#include "admin/labels.h"

#include <fmt/format.h>

#include "base/node_list.h"
#include "topology/regions.h"

namespace rift::admin {

// Nodes have reported their protocol version since the release that added regions.
Result<void> check_knows_regions(const NodeStatus& status) {
  if (status.counters.contains(NodeCounter::protocol)) return {};
  return rift::fail(Code::invalid, to_string(status.identity.node) +
                                       " runs an earlier release, which does not support regions; upgrade it first");
}

Result<topology::Catalog> label_members(const Members& members, const std::vector<NodeId>& nodes,
                                        const std::string& region) {
  const Survey survey = TRY(members.survey_of_links());
  topology::Catalog map = survey.catalog;
  // A mistake in the last name must not leave the command half done.
  for (const NodeId node : nodes) TRY(topology::label_member(map, node, region));
  for (const NodeId node : nodes) {
    map = TRY(topology::label_member(map, node, region));
    TRY(check_keeps_service(survey, map));
  }
  if (!topology::names_regions(survey.catalog)) {
    for (const auto& [node, reply] : survey.nodes) {
      if (reply) TRY(check_knows_regions(reply->status));
    }
  }
  std::vector<NodeId> done;
  for (const NodeId node : nodes) {
    auto changed = members.change({.kind = topology::MemberChange::Kind::label, .node = node, .region = region});
    if (!changed && done.empty()) return changed;
    if (!changed)
      return rift::fail(Code::timeout,
                        fmt::format("the region was changed for {}, but {} failed: {}; repeat the command",
                                    names_of(done), to_string(node), changed.error().detail));
    map = std::move(*changed);
    done.push_back(node);
  }
  return map;
}

std::map<std::string, std::vector<NodeId>> labelled_members(const topology::Catalog& map) {
  std::map<std::string, std::vector<NodeId>> regions;
  for (const auto& [node, member] : map.members) {
    if (!member.region.empty() && member.state != topology::MemberState::lost) regions[member.region].push_back(node);
  }
  return regions;
}

std::vector<NodeId> unlabelled_members(const topology::Catalog& map) {
  std::vector<NodeId> nodes;
  for (const auto& [node, member] : map.members) {
    if (member.region.empty() && member.state != topology::MemberState::lost) nodes.push_back(node);
  }
  return nodes;
}

}  // namespace rift::admin
