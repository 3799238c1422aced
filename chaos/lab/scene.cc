#include "chaos/lab/scene.h"

#include <algorithm>

#include <fmt/format.h>

#include "chaos/report/words.h"

namespace rift::chaos::lab {
namespace {

using report::counted;

// The nodes whose clients were turned away in the latest second that had requests.
fault::Nodes unserved(const Scene& scene, const std::string& keyspace) {
  fault::Nodes nodes = scene.desk.situation.nodes;
  std::erase_if(nodes, [&](NodeId node) {
    for (std::int64_t second = second_of(scene.now); second > second_of(scene.now) - 3; --second) {
      if (const auto mark = scene.lanes.mark({keyspace, node}, second))
        return *mark != Mark::refused && *mark != Mark::unknown;
    }
    return true;
  });
  return nodes;
}

// "31 reads were old, 4 items are lost"; empty if there was no such cost.
std::string costs_of(const Totals& totals) {
  std::vector<std::string> costs;
  if (totals[Mark::stale] > 0) costs.push_back(counted(totals[Mark::stale], "read was old", "reads were old"));
  if (totals[Mark::lost] > 0)
    costs.push_back(counted(totals[Mark::lost], "confirmed item is lost", "confirmed items are lost"));
  return report::listed(costs);
}

std::string service_now(const Scene& scene, const std::string& keyspace) {
  const Totals totals = scene.totals(keyspace);
  const fault::Nodes nodes = unserved(scene, keyspace);
  const std::string costs = costs_of(totals);
  if (nodes.empty()) return keyspace + " answers everybody" + (costs.empty() ? "" : ", but " + costs) + ".";
  const bool is_everybody = nodes.size() == scene.desk.situation.nodes.size();
  const bool refuses = totals[Mark::refused] >= totals[Mark::unknown];
  return fmt::format("{} {} {} ({} so far){}.", keyspace, refuses ? "refuses" : "does not answer",
                     is_everybody ? "all clients" : "the clients of " + report::listed(nodes),
                     report::grouped(totals[refuses ? Mark::refused : Mark::unknown]),
                     costs.empty() ? "" : ", and " + costs);
}

std::string service_since(const Scene& scene, const std::string& keyspace) {
  const Totals totals = scene.totals(keyspace);
  std::vector<std::string> failures;
  if (totals[Mark::refused] > 0) failures.push_back("refused " + counted(totals[Mark::refused], "request", "requests"));
  if (totals[Mark::unknown] > 0)
    failures.push_back(fmt::format("left {} without a clear answer", report::grouped(totals[Mark::unknown])));
  const std::string costs = costs_of(totals);
  if (failures.empty())
    return keyspace + " answered everybody" + (costs.empty() ? " and lost nothing." : ", but " + costs + ".");
  return fmt::format("{} {}{}.", keyspace, report::listed(failures),
                     costs.empty() ? ", but nothing was old or lost" : "; " + costs);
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
    if (its != nullptr && its->role == "leader" && (!leads || its->term > replica(keyspace, *leads)->term))
      leads = node;
  }
  return leads;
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
  const auto is_level = [](const ReplicaStatus& replica) {
    return replica.mode == Mode::cp ? replica.leader != NodeId() : replica.hints == 0 && replica.role == "owner";
  };
  return desk.situation.is_whole() && statuses.size() == nodes && std::ranges::all_of(statuses, [&](const auto& entry) {
           return entry.second.reachable.size() >= nodes && std::ranges::all_of(entry.second.replicas, is_level);
         });
}

std::string state_in_words(const Scene& scene) {
  if (!scene.desk.situation.is_whole() || !scene.healed)
    return report::capitalized(in_words(scene.desk.situation)) + ".";
  if (!scene.agreed_after) return "Healed. The copies are catching up.";
  return fmt::format("All copies agreed {} after the heal.", report::in_seconds(*scene.agreed_after));
}

std::string headline(const Scene& scene) {
  std::string text = state_in_words(scene);
  const bool is_over = scene.desk.situation.is_whole() && scene.healed;
  if (!is_over && scene.desk.settings.rate <= 0) return text + " No client asks anything: raise the load.";
  for (const topology::KeyspaceSpec& keyspace : scene.keyspaces)
    text += " " + (is_over ? service_since(scene, keyspace.name) : service_now(scene, keyspace.name));
  return text;
}

}  // namespace rift::chaos::lab
