#include "chaos/lab/scene.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
#include "base/text.h"
#include "chaos/lab/regions.h"
#include "chaos/report/words.h"

namespace rift::chaos::lab {
namespace {

// During a fault, a request counts as waiting early, so that slow motion shows who is cut off.
constexpr Duration overdue_in_fault = std::chrono::milliseconds(50);

// Otherwise no cut can delay a request, and a late response is due to a slow machine.
bool needs_other_nodes(const Scene& scene, const std::string& keyspace) {
  const auto spec = std::ranges::find(scene.keyspaces, keyspace, &topology::KeyspaceSpec::name);
  return spec->mode == Mode::cp || scene.desk.settings.levels.at(keyspace) != Levels{Level::one, Level::one};
}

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

// "31 reads were stale and 4 acknowledged writes are lost"; empty if there was no such cost.
std::string costs_of(const Totals& totals) {
  std::vector<std::string> costs;
  if (totals[Mark::stale] > 0) costs.push_back(counted(totals[Mark::stale], "read was stale", "reads were stale"));
  if (totals[Mark::lost] > 0)
    costs.push_back(counted(totals[Mark::lost], "acknowledged write is lost", "acknowledged writes are lost"));
  return report::listed(costs);
}

// Who was answered, if no running node turned a client away.
std::string everybody(const Scene& scene, const Totals& totals) {
  const bool is_any_down = totals[Mark::down] > 0 || !scene.desk.situation.stopped().empty();
  const std::string who = is_any_down ? "all clients of running nodes" : "all clients";
  return totals[Mark::waited] > 0 ? fmt::format("{} ({} slowly)", who, grouped(totals[Mark::waited])) : who;
}

std::string clients_of(const Scene& scene, const fault::Nodes& nodes) {
  return nodes == scene.desk.situation.nodes
             ? "all clients"
             : "the clients of " + listed_by_region(nodes, scene.desk.situation.geography);
}

std::uint64_t waiting_at(const Scene& scene, const std::string& keyspace, const fault::Nodes& nodes) {
  std::uint64_t requests = 0;
  for (const NodeId node : nodes) requests += scene.waiting({keyspace, node});
  return requests;
}

// Empty if no running node has an overdue request.
std::string waiting_words(const Scene& scene, const std::string& keyspace) {
  fault::Nodes running = scene.desk.situation.nodes;
  std::erase_if(running, [&](NodeId node) { return holds(scene.desk.situation.stopped(), node); });
  const std::uint64_t requests = waiting_at(scene, keyspace, running);
  return requests == 0 ? "" : " " + counted(requests, "request is", "requests are") + " waiting.";
}

// Empty unless an election is needed. It begins when a node's election timer runs out.
std::string election_words(const Scene& scene, const std::string& keyspace) {
  const fault::Nodes electors = scene.electors(keyspace);
  if (electors.empty()) return {};
  const bool has_begun = std::ranges::any_of(electors, [&](NodeId node) {
    const ReplicaRole role = scene.replica(keyspace, node)->role;
    return role == ReplicaRole::pre_candidate || role == ReplicaRole::candidate;
  });
  return fmt::format("{} a new leader among {}", has_begun ? "is electing" : "must elect",
                     listed_by_region(electors, scene.desk.situation.geography));
}

// What the keyspace does at present instead of serving: "refuses the clients of n1 (30 requests)".
std::vector<std::string> failures_now(const Scene& scene, const std::string& keyspace) {
  const Situation& situation = scene.desk.situation;
  if (std::ranges::all_of(situation.nodes, [&](NodeId node) { return holds(situation.stopped(), node); }))
    return {"serves no clients, because no node is running"};
  std::vector<std::string> failures;
  if (std::string election = election_words(scene, keyspace); !election.empty())
    failures.push_back(std::move(election));
  // The minority's clients wait before their first request fails.
  fault::Nodes stalled = needs_other_nodes(scene, keyspace) ? situation.nodes : fault::Nodes();
  std::erase_if(stalled, [&](NodeId node) {
    const std::size_t reached = situation.reached_by(node, situation.nodes).size();
    return reached == 0 || 2 * reached > situation.nodes.size() || scene.waiting({keyspace, node}) == 0;
  });
  for (const auto& [mark, verb] :
       {std::pair(Mark::refused, "refuses"), std::pair(Mark::unknown, "does not respond to")}) {
    const fault::Nodes nodes = marked(scene, keyspace, mark);
    if (nodes.empty()) continue;
    std::uint64_t requests = 0;
    for (const NodeId node : nodes) requests += scene.lanes.totals({keyspace, node})[mark];
    failures.push_back(fmt::format("{} {} ({})", verb, clients_of(scene, nodes), counted(requests, "request")));
    std::erase_if(stalled, [&](NodeId node) { return holds(nodes, node); });
  }
  if (!stalled.empty())
    failures.push_back(fmt::format("keeps {} waiting ({})", clients_of(scene, stalled),
                                   counted(waiting_at(scene, keyspace, stalled), "request")));
  return failures;
}

std::string service_now(const Scene& scene, const std::string& keyspace) {
  const Totals totals = scene.totals(keyspace);
  const std::vector<std::string> failures = failures_now(scene, keyspace);
  const std::string costs = costs_of(totals);
  if (!failures.empty())
    return fmt::format("{} {}{}.", keyspace, fmt::join(failures, ", and "), costs.empty() ? "" : "; " + costs);
  const std::uint64_t failed = totals[Mark::refused] + totals[Mark::unknown] + totals[Mark::election];
  const std::string earlier = fmt::format(" again, after {}{}", totals[Mark::election] > 0 ? "an election and " : "",
                                          counted(failed, "unserved request"));
  return fmt::format("{} serves {}{}{}.{}", keyspace, everybody(scene, totals), failed > 0 ? earlier : "",
                     costs.empty() ? "" : ", but " + costs, waiting_words(scene, keyspace));
}

std::string service_since(const Scene& scene, const topology::KeyspaceSpec& spec) {
  const std::string& keyspace = spec.name;
  const Totals totals = scene.totals(keyspace);
  std::vector<std::string> failures;
  const auto add = [&](Mark mark, const char* verb, const char* rest) {
    const std::string many = failures.empty() ? counted(totals[mark], "request") : grouped(totals[mark]);
    if (totals[mark] > 0) failures.push_back(verb + many + rest);
  };
  add(Mark::election, "failed ", " during an election");
  add(Mark::refused, "refused ", "");
  add(Mark::unknown, "left ", " with an unknown outcome");
  const std::string costs = costs_of(totals);
  const std::string service =
      keyspace + " " + (failures.empty() ? "served " + everybody(scene, totals) : report::listed(failures));
  const bool has_merged_all = spec.merge != topology::Merge::lww && scene.are_losses_known && totals[Mark::lost] == 0;
  if (!costs.empty())
    return service + (failures.empty() ? ", but " : "; ") + costs + (has_merged_all ? "; it lost nothing." : ".");
  if (!scene.are_losses_known) return service + ".";
  return service + (failures.empty() ? " and lost nothing." : ", but had no stale reads or lost writes.");
}

}  // namespace

const ReplicaStatus* Scene::replica(const std::string& keyspace, NodeId node) const {
  return replica_of(keyspace + "/0", node);
}

const ReplicaStatus* Scene::replica_of(const std::string& partition, NodeId node) const {
  const auto status = statuses.find(node);
  if (status == statuses.end()) return nullptr;
  const auto found = std::ranges::find(status->second.replicas, partition, &ReplicaStatus::name);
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

fault::Nodes Scene::electors(const std::string& keyspace) const {
  fault::Nodes found;
  for (const NodeId node : desk.situation.nodes) {
    const ReplicaStatus* its = replica(keyspace, node);
    const auto reaches_quorum = [&](NodeId from) {
      return 2 * desk.situation.reached_by(from, its->voters).size() > its->voters.size();
    };
    if (its == nullptr || its->mode != Mode::cp || !reaches_quorum(node)) continue;
    const ReplicaStatus* leaders = replica(keyspace, its->leader);
    const bool has_stepped_down = leaders != nullptr && leaders->role != ReplicaRole::leader;
    if (its->leader != NodeId() && !has_stepped_down && reaches_quorum(its->leader)) return {};
    found.push_back(node);
  }
  return found;
}

std::uint64_t Scene::waiting(const Lanes::Row& row) const {
  const bool may_hang = !desk.situation.is_whole() && needs_other_nodes(*this, row.first);
  if (!may_hang) return lanes.open_since(row, now - slow_after(desk.situation));
  const fault::Nodes& nodes = desk.situation.nodes;
  const bool is_cut_off = 2 * desk.situation.reached_by(row.second, nodes).size() <= nodes.size();
  return lanes.open_since(row, now - overdue_in_fault - (is_cut_off ? Duration() : travel_allowance(desk.situation)));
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
  if (!scene.desk.situation.is_whole() || !scene.healed) return as_sentence(scene.desk.situation);
  if (!scene.agreed_after) return "Healed. The replicas are catching up.";
  return fmt::format("All replicas converged {} after the heal.", report::in_seconds(*scene.agreed_after));
}

std::string service_in_words(const Scene& scene, const topology::KeyspaceSpec& keyspace) {
  const bool is_electing = !scene.electors(keyspace.name).empty();
  const bool is_over = scene.desk.situation.is_whole() && scene.healed && !is_electing;
  if (!is_over && !is_electing && scene.desk.settings.rate <= 0) return "The load is off.";
  const std::string text = is_over ? service_since(scene, keyspace) + waiting_words(scene, keyspace.name)
                                   : service_now(scene, keyspace.name);
  const bool may_lack_losses = scene.has_dropped_carts && keyspace.mode == Mode::ap;
  return text + (may_lack_losses ? " More writes may be lost: the fault lasted too long to track every key." : "");
}

std::string busy_in_words(const Scene& scene) {
  if (scene.load_share == 1) return {};
  return fmt::format(
      "This machine is too busy, so timeouts and elections can occur without a fault. The lab has lowered its load to "
      "{:.0f} operations per second.",
      scene.desk.settings.rate * scene.load_share);
}

}  // namespace rift::chaos::lab
