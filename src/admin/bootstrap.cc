#include "admin/bootstrap.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <random>
#include <set>
#include <thread>

#include <fmt/core.h>

#include "base/address.h"
#include "topology/move.h"

namespace rift::admin {
namespace {

// Other processes cannot wake this one, so poll them.
constexpr auto founding_poll_period = std::chrono::milliseconds(50);

Uuid random_uuid() {
  std::random_device device;
  const auto word = [&device] { return std::uint64_t{device()} << 32U | device(); };
  return {.high = word(), .low = word()};
}

Result<ClusterId> common_cluster(const std::vector<IdentityReply>& nodes) {
  std::set<NodeId> ids;
  ClusterId known;
  for (const IdentityReply& node : nodes) {
    if (!ids.insert(node.identity.node).second) {
      return rift::fail(Code::invalid, fmt::format("two nodes have the ID {}", to_string(node.identity.node)));
    }
    if (node.identity.cluster.is_zero()) continue;
    if (!known.is_zero() && known != node.identity.cluster) {
      return rift::fail(Code::invalid, fmt::format("{} belongs to another cluster, {}", to_string(node.identity.node),
                                                   to_string(node.identity.cluster)));
    }
    known = node.identity.cluster;
  }
  return known;
}

topology::Member member_of(const IdentityReply& node) {
  return {.node = node.identity.node,
          .client_address = node.client_address,
          .peer_address = node.peer_address,
          .disk = node.identity.disk,
          .region = node.identity.region};
}

// Returns why an unfounded node must not be founded into the cluster of `map`; nothing if it is one
// of the founders.
std::optional<std::string> why_stranger(const IdentityReply& node, const topology::Catalog& map) {
  const std::string name = to_string(node.identity.node);
  const topology::Member* known = map.member(node.identity.node);
  if (known == nullptr) {
    return fmt::format("{} is not a member of the existing cluster {}; add it with `rift members add {}`", name,
                       to_string(map.cluster), node.client_address);
  }
  if (known->disk != node.identity.disk) {
    return fmt::format(
        "{0} is a member of cluster {1}, but its data directory is empty; if its old data is lost, readmit it with "
        "`rift members replace {0}`",
        name, to_string(map.cluster));
  }
  return std::nullopt;
}

// Returns why a founded node does not take part any more; nothing if it is a member.
std::optional<std::string> why_removed(const IdentityReply& node, const std::optional<topology::Catalog>& map) {
  if (!map || node.identity.cluster.is_zero()) return std::nullopt;
  const topology::Member* member = map->member(node.identity.node);
  if (member != nullptr && member->state == topology::MemberState::active) return std::nullopt;
  if (member != nullptr && member->state == topology::MemberState::leaving)
    return fmt::format(
        "{0} is still leaving, and may hold the only copy of some data: keep its data directory, and finish with `rift "
        "members remove {0}`",
        to_string(node.identity.node));
  return fmt::format(
      "{0} was removed from the cluster; to add it again, start it with an empty data directory and run `rift members "
      "add {1}`",
      to_string(node.identity.node), node.client_address);
}

template <class T>
Result<T> at(const std::string& endpoint, Result<T> result) {
  if (result) return result;
  return rift::fail(result.error().code, endpoint + ": " + result.error().detail);
}

// Returns the newest map of the founded nodes, of which there must be one. A node that has just
// started needs a moment to have a map.
Result<topology::Catalog> newest_map(const std::vector<std::string>& endpoints, std::vector<AdminClient>& clients,
                                     const std::vector<IdentityReply>& nodes, Duration limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  std::optional<topology::Catalog> newest;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (nodes[i].identity.cluster.is_zero()) continue;
    auto map = clients[i].catalog();
    while (!map && map.error().code == Code::not_ready && std::chrono::steady_clock::now() < deadline) {
      std::this_thread::sleep_for(founding_poll_period);
      map = clients[i].catalog();
    }
    if (!map) return at(endpoints[i], std::move(map));
    if (!newest || map->epoch > newest->epoch) newest = std::move(*map);
  }
  return *newest;
}

// Returns the map with the addresses that the members report; nothing if it already has them. The
// members need it if all have moved at once: then no majority can write this change.
std::optional<topology::Catalog> with_reported_addresses(topology::Catalog map,
                                                         const std::vector<IdentityReply>& nodes) {
  const MapEpoch epoch = map.epoch;
  for (const IdentityReply& node : nodes) {
    const auto moved = topology::move_member(map, member_of(node));
    if (moved) map = *moved;
  }
  if (map.epoch == epoch) return std::nullopt;
  map.epoch = MapEpoch(epoch.value() + 1);
  return map;
}

// What the founding nodes have answered, and what is left to do.
struct Asked {
  std::vector<AdminClient> clients;
  std::vector<IdentityReply> nodes;
  Founding plan;
  std::optional<topology::Catalog> map;  // the newest map of a founded node
  // The map with the current addresses, if `map` has others.
  std::optional<topology::Catalog> moved;
};

Result<Asked> ask(const std::vector<std::string>& endpoints, const FoundOptions& options) {
  if (endpoints.empty()) return rift::fail(Code::invalid, "no initial members were specified");
  for (const std::string& endpoint : endpoints) TRY(check_endpoint(endpoint));
  Asked asked;
  for (const std::string& endpoint : endpoints) {
    asked.clients.emplace_back(endpoint);
    TRY(at(endpoint, asked.clients.back().wait_until_reachable(options.limit)));
    asked.nodes.push_back(TRY(at(endpoint, asked.clients.back().identity())));
  }
  const auto is_founded = [](const IdentityReply& node) { return !node.identity.cluster.is_zero(); };
  const auto founded = std::count_if(asked.nodes.begin(), asked.nodes.end(), is_founded);
  const bool is_part_founded = founded > 0 && static_cast<std::size_t>(founded) < endpoints.size();
  if (founded > 0) asked.map = TRY(newest_map(endpoints, asked.clients, asked.nodes, options.limit));
  if (options.allow_teaching && asked.map && !asked.map->allow_teaching) {
    return rift::fail(
        Code::invalid,
        "the cluster was bootstrapped without --allow-teaching, which cannot be enabled later; create a new cluster");
  }
  asked.plan = TRY(plan_founding(asked.nodes, is_part_founded ? asked.map : std::nullopt, random_uuid()));
  if (asked.map && !is_part_founded) asked.moved = with_reported_addresses(*asked.map, asked.nodes);
  return asked;
}

Result<void> carry_out(const std::vector<std::string>& endpoints, Asked& asked, bool allow_teaching) {
  // All founders must get the same value.
  if (asked.map) allow_teaching = asked.map->allow_teaching;
  for (const std::size_t i : asked.plan.to_found)
    TRY(at(endpoints[i], asked.clients[i].found(asked.plan.cluster, asked.plan.members, allow_teaching)));
  for (const std::size_t i : asked.plan.to_join) TRY(at(endpoints[i], asked.clients[i].join(*asked.map)));
  if (!asked.moved) return {};
  for (std::size_t i = 0; i < endpoints.size(); ++i) {
    if (!why_removed(asked.nodes[i], asked.moved)) TRY(at(endpoints[i], asked.clients[i].join(*asked.moved)));
  }
  return {};
}

std::optional<std::string> why_not_ready(const NodeStatus& status) {
  return status.ready ? std::nullopt : std::optional(status.not_ready_because);
}

std::optional<std::string> why_not_serving(const NodeStatus& status, std::size_t nodes) {
  if (!status.ready) return status.not_ready_because;
  if (status.reachable.size() < nodes) return fmt::format("it reaches {} of {} nodes", status.reachable.size(), nodes);
  const auto map = std::ranges::find(status.replicas, topology::system_partition, &ReplicaStatus::partition);
  if (map == status.replicas.end() || map->leader == NodeId()) return "it knows no leader of the cluster map";
  if (map->applied == LogIndex()) return "it has not applied the cluster map yet";
  return std::nullopt;
}

Result<void> wait_for_each(const std::vector<std::string>& endpoints, Duration limit,
                           const std::function<std::optional<std::string>(const NodeStatus&)>& why_not) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  for (const std::string& endpoint : endpoints) {
    AdminClient client(endpoint);
    while (true) {
      const auto status = client.status();
      const auto why = status ? why_not(status->status) : status.error().detail;
      if (!why) break;
      if (std::chrono::steady_clock::now() >= deadline)
        return rift::fail(Code::not_ready, fmt::format("{} is not ready: {}", endpoint, *why));
      std::this_thread::sleep_for(founding_poll_period);
    }
  }
  return {};
}

}  // namespace

Result<Founding> plan_founding(const std::vector<IdentityReply>& nodes, const std::optional<topology::Catalog>& map,
                               ClusterId fresh) {
  const ClusterId known = TRY(common_cluster(nodes));
  Founding plan;
  plan.cluster = known.is_zero() ? fresh : known;
  if (known.is_zero()) {
    for (const IdentityReply& node : nodes) plan.members.push_back(member_of(node));
    std::sort(plan.members.begin(), plan.members.end(), [](const auto& a, const auto& b) { return a.node < b.node; });
  } else if (map) {
    for (const auto& [node, member] : map->members) plan.members.push_back(member);
  }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (!nodes[i].identity.cluster.is_zero()) continue;
    const auto why = map ? why_stranger(nodes[i], *map) : std::nullopt;
    if (why) {
      plan.strangers.push_back(*why);
      plan.strange.push_back(i);
    } else if (map && map->epoch > MapEpoch(1)) {
      // The first map is the first entry of `_system`, and may not exist any more. So the node
      // joins with the current map.
      plan.to_join.push_back(i);
    } else {
      plan.to_found.push_back(i);
    }
  }
  return plan;
}

Result<ClusterId> found_cluster(const std::vector<std::string>& endpoints, const FoundOptions& options) {
  Asked asked = TRY(ask(endpoints, options));
  if (!asked.plan.strangers.empty()) return rift::fail(Code::invalid, asked.plan.strangers.front());
  TRY(carry_out(endpoints, asked, options.allow_teaching));
  return asked.plan.cluster;
}

Result<Founded> found_or_resume(const std::vector<std::string>& endpoints, const FoundOptions& options) {
  Asked asked = TRY(ask(endpoints, options));
  TRY(carry_out(endpoints, asked, options.allow_teaching));
  Founded founded{.cluster = asked.plan.cluster, .endpoints = {}, .left_out = asked.plan.strangers};
  for (std::size_t i = 0; i < endpoints.size(); ++i) {
    if (std::count(asked.plan.strange.begin(), asked.plan.strange.end(), i) > 0) continue;
    if (const auto why = why_removed(asked.nodes[i], asked.map)) {
      founded.left_out.push_back(*why);
    } else {
      founded.endpoints.push_back(endpoints[i]);
    }
  }
  return founded;
}

Result<void> wait_until_ready(const std::vector<std::string>& endpoints, Duration limit) {
  return wait_for_each(endpoints, limit, why_not_ready);
}

Result<void> wait_until_serving(const std::vector<std::string>& endpoints, std::size_t nodes, Duration limit) {
  return wait_for_each(endpoints, limit, [nodes](const NodeStatus& status) { return why_not_serving(status, nodes); });
}

std::vector<NodeId> wait_until_connected(const std::vector<std::string>& endpoints, Duration limit) {
  std::vector<AdminClient> clients(endpoints.begin(), endpoints.end());
  auto deadline = std::chrono::steady_clock::now() + limit;
  std::size_t most_connections = 0;
  while (true) {
    std::map<NodeId, std::size_t> reached_by;
    std::size_t connections = 0;
    for (AdminClient& client : clients) {
      const auto status = client.status();
      if (!status) continue;
      reached_by.try_emplace(status->status.identity.node);
      for (const NodeId node : status->status.reachable) ++reached_by[node];
      connections += std::min(status->status.reachable.size(), endpoints.size());
    }
    if (connections == endpoints.size() * endpoints.size()) return {};
    if (connections > most_connections) deadline = std::chrono::steady_clock::now() + limit;
    most_connections = std::max(most_connections, connections);
    if (std::chrono::steady_clock::now() >= deadline) {
      std::vector<NodeId> alone;
      for (const auto& [node, count] : reached_by) {
        if (count <= endpoints.size() / 2) alone.push_back(node);
      }
      return alone;
    }
    std::this_thread::sleep_for(founding_poll_period);
  }
}

}  // namespace rift::admin
