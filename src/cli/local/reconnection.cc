#include "cli/local/reconnection.h"

#include <set>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "admin/members.h"
#include "cli/command/json.h"
#include "cli/common/await_until.h"
#include "cli/common/fresh_view.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

using CutLinks = std::set<std::pair<std::string, std::string>>;

Result<std::vector<std::string>> running_endpoints(const ClusterChoice& cluster) {
  const Json status = Json::parse(TRY(ask_supervisor(cluster.folder(), {.verb = "status"})));
  std::vector<std::string> endpoints;
  for (const Json& node : status["nodes"].elements()) {
    if (node["state"].text() == "running") endpoints.push_back(node["listen"].text());
  }
  return endpoints;
}

// Has both directions of each link, because a ping needs both.
Result<CutLinks> links_still_cut(const ClusterChoice& cluster) {
  const Json shown = Json::parse(TRY(ask_supervisor(cluster.folder(), {.verb = "show"})));
  CutLinks links;
  for (const Json& link : shown["links"].elements()) {
    if (!link["cut"].is_true()) continue;
    links.emplace(link["from"].text(), link["to"].text());
    links.emplace(link["to"].text(), link["from"].text());
  }
  return links;
}

// The others refuse a node that was given up as lost, or that runs on another disk.
std::vector<NodeId> running_members(const admin::Survey& survey) {
  std::vector<NodeId> nodes;
  for (const auto& [node, member] : survey.catalog.members) {
    const NodeStatus* status = survey.status(node);
    if (status == nullptr || member.state == topology::MemberState::lost) continue;
    if (status->identity.disk == member.disk) nodes.push_back(node);
  }
  return nodes;
}

std::vector<NodePair> unconnected_pairs(const admin::Survey& survey, const CutLinks& cut) {
  const std::vector<NodeId> nodes = running_members(survey);
  std::vector<NodePair> pairs;
  for (const NodeId first : nodes) {
    for (const NodeId second : nodes) {
      if (first >= second || cut.contains({to_string(first), to_string(second)})) continue;
      if (!survey.are_connected(first, second)) pairs.push_back({first, second});
    }
  }
  return pairs;
}

}  // namespace

Result<std::vector<NodePair>> await_reconnection(const ClusterChoice& cluster) {
  using Pairs = std::vector<NodePair>;
  const auto deadline = std::chrono::steady_clock::now() + reconnection_limit;
  const CutLinks cut = TRY(links_still_cut(cluster));
  const std::vector<std::string> endpoints = TRY(running_endpoints(cluster));
  if (endpoints.empty()) return Pairs();
  const admin::Members members(await_fresh_view(endpoints));
  const auto ask = [&]() -> Result<Pairs> { return unconnected_pairs(TRY(members.survey()), cut); };
  const auto progress = [](const Pairs& pairs) {
    return fmt::format("waiting until {} and {} reach each other", to_string(pairs.front().first),
                       to_string(pairs.front().second));
  };
  return await_until(
      deadline, ask, [](const Pairs& pairs) { return pairs.empty(); }, progress);
}

void set_unconnected(Json& document, const std::vector<NodePair>& pairs) {
  const auto to_json = [](const NodePair& pair) {
    return Json::array().push(to_string(pair.first)).push(to_string(pair.second));
  };
  if (!pairs.empty()) document.set("unconnected", Json::array_of(pairs, to_json));
}

void note_unconnected(Output& output, const std::vector<NodePair>& pairs, const ClusterChoice& cluster) {
  if (pairs.empty()) return;
  const std::string others = pairs.size() == 1 ? "" : fmt::format(" (one of {} such pairs)", pairs.size());
  output.note("after {} s, {} and {} do not reach each other{}; look for a long delay or a loss in: rift net show{}",
              reconnection_limit.count(), to_string(pairs.front().first), to_string(pairs.front().second), others,
              cluster.flag());
}

}  // namespace rift::cli
