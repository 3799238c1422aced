#include "chaos/lab/scene.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "chaos/report/words.h"

namespace rift::chaos::lab {
namespace {

// The nodes with this mark as the worst, in the latest second that had requests.
fault::Nodes marked(const Scene& scene, const std::string& keyspace, Mark mark) {
  fault::Nodes nodes = scene.desk.situation.nodes;
  std::erase_if(nodes, [&](NodeId node) {
    if (scene.lanes.totals({keyspace, node})[mark] == 0) return true;
    for (std::int64_t second = second_of(scene.now); second > second_of(scene.now) - 3; --second) {
      if (const auto worst = scene.lanes.worst({keyspace, node}, second)) return *worst != mark;
    }
    return true;
  });
  return nodes;
}

// "31 reads were old, 4 items are lost"; empty if there was no such cost.
std::string costs_of(const Totals& totals) {
  std::vector<std::string> costs;
  if (totals[Mark::stale] > 0) costs.push_back(counted(totals[Mark::stale], "read was stale", "reads were stale"));
  if (totals[Mark::lost] > 0)
    costs.push_back(counted(totals[Mark::lost], "acknowledged item is lost", "acknowledged items are lost"));
  return report::listed(costs);
}

// Who was answered, if no running node turned a client away.
std::string everybody(const Totals& totals) {
  const std::string who = totals[Mark::down] > 0 ? "all clients of running nodes" : "all clients";
  return totals[Mark::waited] > 0 ? fmt::format("{} ({} slowly)", who, grouped(totals[Mark::waited])) : who;
}

std::string service_now(const Scene& scene, const std::string& keyspace) {
  const Totals totals = scene.totals(keyspace);
  std::vector<std::string> failures;
  for (const auto& [mark, verb] :
       {std::pair(Mark::refused, "refuses"), std::pair(Mark::unknown, "does not respond to")}) {
    const fault::Nodes nodes = marked(scene, keyspace, mark);
    if (nodes.empty()) continue;
    std::uint64_t requests = 0;
    for (const NodeId node : nodes) requests += scene.lanes.totals({keyspace, node})[mark];
    const std::string whom =
        nodes == scene.desk.situation.nodes ? "all clients" : "the clients of " + report::listed(nodes);
    failures.push_back(fmt::format("{} {} ({})", verb, whom, counted(requests, "request")));
  }
  const std::string costs = costs_of(totals);
  if (failures.empty()) {
    const std::uint64_t failed = totals[Mark::refused] + totals[Mark::unknown];
    return fmt::format("{} serves {}{}{}.", keyspace, everybody(totals),
                       failed > 0 ? " again, after " + counted(failed, "unserved request", "unserved requests") : "",
                       costs.empty() ? "" : ", but " + costs);
  }
  return fmt::format("{} {}{}.", keyspace, report::listed(failures), costs.empty() ? "" : ", and " + costs);
}

std::string service_since(const Scene& scene, const topology::KeyspaceSpec& spec) {
  const std::string& keyspace = spec.name;
  const Totals totals = scene.totals(keyspace);
  std::vector<std::string> failures;
  if (totals[Mark::refused] > 0) failures.push_back("refused " + counted(totals[Mark::refused], "request", "requests"));
  if (totals[Mark::unknown] > 0)
    failures.push_back(fmt::format("left {} with an unknown outcome", grouped(totals[Mark::unknown])));
  const std::string costs = costs_of(totals);
  const std::string service =
      keyspace + " " + (failures.empty() ? "served " + everybody(totals) : report::listed(failures));
  const bool has_merged_all = spec.merge != topology::Merge::lww && scene.are_losses_known && totals[Mark::lost] == 0;
  if (!costs.empty())
    return service + (failures.empty() ? ", but " : "; ") + costs + (has_merged_all ? "; it lost nothing." : ".");
  if (!scene.are_losses_known) return service + ".";
  return service + (failures.empty() ? " and lost nothing." : ", but had no stale reads or lost writes.");
}

}  // namespace

const ReplicaStatus* Scene::replica(const std::string& keyspace, NodeId node) const {
  const auto status = statuses.find(node);
  if (status == statuses.end()) return nullptr;
  const auto found = std::ranges::find(status->second.replicas, keyspace + "/0", &ReplicaStatus::name);
  return found != status->second.replicas.end() ? &*found : nullptr;
}

std::optional<NodeId> Scene::leader(const std::string& keyspace) const {
  std::optional<NodeId> leads;
  for (const NodeId node : desk.situation.nodes) {
    const ReplicaStatus* its = replica(keyspace, node);
    if (its != nullptr && its->role == ReplicaRole::leader && (!leads || its->term > replica(keyspace, *leads)->term))
      leads = node;
  }
  return leads;
}

std::map<std::string, NodeId> Scene::leaders() const {
  std::map<std::string, NodeId> all;
  for (const auto& keyspace : keyspaces) {
    if (const auto node = leader(keyspace.name)) all[keyspace.name] = *node;
  }
  return all;
}

Totals Scene::totals(const std::string& keyspace) const {
  Totals sum;
  for (const NodeId node : desk.situation.nodes) {
    const Totals row = lanes.totals({keyspace, node});
    for (std::size_t i = 0; i < mark_count; ++i) sum.counts[i] += row.counts[i];
  }
  return sum;
}

bool Scene::do_copies_agree() const {
  const std::size_t nodes = desk.situation.nodes.size();
  const auto is_level = [this](const ReplicaStatus& replica) {
    if (replica.mode == Mode::ap) return replica.hints == 0 && replica.role == ReplicaRole::owner;
    const auto committed = earlier_commits.find(replica.partition);
    return replica.leader != NodeId() && (committed == earlier_commits.end() || replica.applied >= committed->second);
  };
  return desk.situation.is_whole() && statuses.size() == nodes && std::ranges::all_of(statuses, [&](const auto& entry) {
           return entry.second.reachable.size() >= nodes && std::ranges::all_of(entry.second.replicas, is_level);
         });
}

std::string state_in_words(const Scene& scene) {
  if (!scene.desk.situation.is_whole() || !scene.healed)
    return report::capitalized(in_words(scene.desk.situation)) + ".";
  if (!scene.agreed_after) return "Healed. The replicas are catching up.";
  return fmt::format("All replicas converged {} after the heal.", report::in_seconds(*scene.agreed_after));
}

std::string service_in_words(const Scene& scene, const topology::KeyspaceSpec& keyspace) {
  const bool is_over = scene.desk.situation.is_whole() && scene.healed;
  if (!is_over && scene.desk.settings.rate <= 0) return "The load is off.";
  const std::string text = is_over ? service_since(scene, keyspace) : service_now(scene, keyspace.name);
  const bool may_lack_losses = scene.has_dropped_carts && keyspace.mode == Mode::ap;
  return text + (may_lack_losses ? " More items may be lost: the fault lasted too long to track every cart." : "");
}

std::string busy_in_words(const Scene& scene) {
  if (scene.load_share == 1) return {};
  return fmt::format(
      "This machine is too busy, so timeouts and elections can occur without a fault. The lab has lowered its load to "
      "{:.0f} operations per second.",
      scene.desk.settings.rate * scene.load_share);
}

}  // namespace rift::chaos::lab
