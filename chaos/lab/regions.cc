#include "chaos/lab/regions.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "chaos/experiment/file.h"
#include "chaos/report/words.h"

namespace rift::chaos::lab {

// The lessons on regions have the same figures.
fault::Geography lab_world(std::uint32_t nodes) {
  using std::chrono::milliseconds;
  fault::Geography world{.regions = {{"virginia", {}}, {"frankfurt", {}}, {"sydney", {}}}};
  world.round_trips[{"virginia", "frankfurt"}] = milliseconds(90);
  world.round_trips[{"virginia", "sydney"}] = milliseconds(200);
  world.round_trips[{"frankfurt", "sydney"}] = milliseconds(280);
  for (std::uint32_t i = 0; i < nodes; ++i) world.regions[i * 3 / nodes].nodes.emplace_back(i + 1);
  return world;
}

Result<experiment::Experiment> default_cluster(std::uint32_t nodes, const fault::Geography& geography) {
  if (nodes > lab_nodes_max) return fail(Code::invalid, fmt::format("the lab shows at most {} nodes", lab_nodes_max));
  experiment::Experiment file = TRY(experiment::parse_experiment(fmt::format("nodes = {}", nodes), "the lab"));
  file.geography = geography;
  if (!geography.empty()) file.keyspaces.front().leader_region = geography.regions.front().name;
  return file;
}

std::string region_tables(const fault::Geography& geography) {
  std::string regions;
  std::string trips;
  for (auto one = geography.regions.begin(); one != geography.regions.end(); ++one) {
    regions += fmt::format("\n[[region]]\nname = \"{}\"\nnodes = \"{}\"\n", one->name, names_of(one->nodes, ", "));
    for (auto other = std::next(one); other != geography.regions.end(); ++other)
      trips += fmt::format("{}.{} = \"{}ms\"\n", one->name, other->name,
                           to_milliseconds(geography.round_trip(one->name, other->name)));
  }
  return regions + (trips.empty() ? "" : "\n[round_trip]\n" + trips);
}

bool are_alike(const fault::Geography& a, const fault::Geography& b) {
  return a.regions.size() == b.regions.size() && std::ranges::all_of(a.regions, [&](const fault::Region& one) {
           const auto is_as_far = [&](const fault::Region& to) {
             return a.round_trip(one.name, to.name) == b.round_trip(one.name, to.name);
           };
           return in_region(one.nodes, one.name, b) == one.nodes && std::ranges::all_of(a.regions, is_as_far);
         });
}

fault::Nodes in_region(fault::Nodes nodes, const std::string& region, const fault::Geography& geography) {
  std::erase_if(nodes, [&](NodeId node) { return geography.region_of(node) != region; });
  return nodes;
}

std::string listed_by_region(fault::Nodes nodes, const fault::Geography& geography) {
  std::vector<std::string> words;
  for (const fault::Region& region : geography.regions) {
    if (!std::ranges::all_of(region.nodes, [&](NodeId node) { return holds(nodes, node); })) continue;
    words.push_back(region.name);
    std::erase_if(nodes, [&](NodeId node) { return holds(region.nodes, node); });
  }
  for (const NodeId node : nodes) words.push_back(node == NodeId() ? "the clients" : to_string(node));
  return report::listed(words);
}

}  // namespace rift::chaos::lab
