#include "cli/local/reconnection.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "admin/members.h"
#include "base/node_list.h"
#include "cli/command/json.h"
#include "cli/common/await_until.h"
#include "cli/common/fresh_view.h"
#include "cli/local/supervise.h"
#include "client/admin.h"

namespace rift::cli {
namespace {

// No survey begins after this time, but one that has begun runs to its end.
constexpr auto reconnection_limit = std::chrono::seconds(10);
constexpr auto map_answer_limit = std::chrono::seconds(1);

using CutLinks = std::set<std::pair<std::string, std::string>>;

struct RunningNodes {
  std::set<std::string> names;
  std::vector<std::string> endpoints;
};

Result<RunningNodes> running_nodes(const ClusterChoice& cluster) {
  const Json status = Json::parse(TRY(ask_supervisor(cluster.folder(), {.verb = "status"})));
  RunningNodes running;
  for (const Json& node : status["nodes"].elements()) {
    if (node["state"].text() != "running") continue;
    running.names.insert(node["node"].text());
    running.endpoints.push_back(node["listen"].text());
  }
  return running;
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

// The others refuse a node that was given up as lost, or that runs on another disk. A silent node
// counts if its process runs: it may only be slow.
std::vector<NodeId> running_members(const admin::Survey& survey, const RunningNodes& running) {
  std::vector<NodeId> nodes;
  for (const auto& [node, member] : survey.catalog.members) {
    if (member.state == topology::MemberState::lost) continue;
    const NodeStatus* status = survey.status(node);
    if (status == nullptr ? running.names.contains(to_string(node)) : status->identity.disk == member.disk)
      nodes.push_back(node);
  }
  return nodes;
}

std::vector<NodePair> unconnected_pairs(const admin::Survey& survey, const RunningNodes& running, const CutLinks& cut) {
  const std::vector<NodeId> nodes = running_members(survey, running);
  std::vector<NodePair> pairs;
  for (const NodeId first : nodes) {
    for (const NodeId second : nodes) {
      if (first >= second || cut.contains({to_string(first), to_string(second)})) continue;
      if (survey.are_connected(first, second)) continue;
      std::vector<NodeId> silent{first, second};
      std::erase_if(silent, [&](NodeId node) { return survey.status(node) != nullptr; });
      pairs.push_back({first, second, std::move(silent)});
    }
  }
  return pairs;
}

// Nodes on new disks have no cluster map. If only those run, there is no member to wait for.
bool are_all_new(const RunningNodes& running) {
  return std::ranges::all_of(running.endpoints, [](const std::string& endpoint) {
    const auto map = admin::Members({endpoint}).catalog();
    return !map && map.error().code == Code::not_ready;
  });
}

std::vector<NodeId> silent_ones_of(const std::vector<NodePair>& pairs) {
  std::set<NodeId> silent;
  for (const NodePair& pair : pairs) silent.insert(pair.silent.begin(), pair.silent.end());
  return {silent.begin(), silent.end()};
}

}  // namespace

Unconnected await_reconnection(const ClusterChoice& cluster) {
  using Pairs = std::vector<NodePair>;
  const auto deadline = std::chrono::steady_clock::now() + reconnection_limit;
  const CutLinks cut = TRY(links_still_cut(cluster));
  const admin::Members members(await_fresh_view(TRY(running_nodes(cluster)).endpoints));
  const auto ask = [&]() -> Unconnected {
    const RunningNodes running = TRY(running_nodes(cluster));  // a node may stop while we wait
    if (running.names.empty()) return Pairs();
    const auto survey = members.survey();
    if (survey) return unconnected_pairs(*survey, running, cut);
    if (survey.error().code == Code::not_ready && are_all_new(running)) return Pairs();
    return Failed(survey.error());
  };
  const auto progress = [](const Pairs& pairs) {
    return fmt::format("waiting until {} and {} reach each other", to_string(pairs.front().first),
                       to_string(pairs.front().second));
  };
  return await_until(
      deadline, ask, [](const Pairs& found) { return found.empty(); }, progress);
}

Result<std::set<std::string>> member_names(const ClusterChoice& cluster) {
  std::optional<topology::Catalog> newest;
  for (const RunningNodes running = TRY(running_nodes(cluster)); const std::string& endpoint : running.endpoints) {
    AdminClient node(endpoint, map_answer_limit);
    if (!node.healthy().value_or(false)) continue;  // the map of a removed node is outdated
    auto map = node.catalog();
    if (map && (!newest || newest->epoch < map->epoch)) newest = std::move(*map);
  }
  if (!newest) return rift::fail(Code::not_ready, "no running node is ready");
  std::set<std::string> names;
  for (const auto& [node, member] : newest->members) names.insert(to_string(node));
  return names;
}

std::string reconnection_help() {
  return fmt::format(
      "Then waits until the running members reach each other over the links that are\n"
      "not cut. After about {} s, it gives up and names those that do not.\n"
      "Nodes that do not answer make that time longer.",
      reconnection_limit.count());
}

void set_unconnected(Json& document, const Unconnected& pairs) {
  const auto to_json = [](const NodePair& pair) {
    return Json::array().push(to_string(pair.first)).push(to_string(pair.second));
  };
  if (!pairs) document.set("reconnection_unknown", pairs.error().detail);
  if (pairs && !pairs->empty()) document.set("unconnected", Json::array_of(*pairs, to_json));
}

void note_unconnected(Output& output, const Unconnected& pairs, const ClusterChoice& cluster) {
  if (!pairs) output.warn("cannot tell whether the nodes reach each other: {}", pairs.error().detail);
  if (!pairs || pairs->empty()) return;
  if (const auto silent = silent_ones_of(*pairs); !silent.empty()) {
    output.note("after {} s, {} {}; to find out why: rift doctor{}", reconnection_limit.count(), names_of(silent),
                silent.size() == 1 ? "is running but does not answer" : "are running but do not answer",
                cluster.flag());
    return;
  }
  const NodePair& pair = pairs->front();
  const std::string others = pairs->size() == 1 ? "" : fmt::format(" (one of {} such pairs)", pairs->size());
  output.note("after {} s, {} and {} do not reach each other{}; look for a long delay or a loss in: rift net show{}",
              reconnection_limit.count(), to_string(pair.first), to_string(pair.second), others, cluster.flag());
}

}  // namespace rift::cli
