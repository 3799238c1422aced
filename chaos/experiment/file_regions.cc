// The size of the cluster, the tables [[region]], and [round_trip].
#include "base/node_name.h"
#include "chaos/experiment/regions.h"
#include "chaos/experiment/table.h"

namespace rift::chaos::experiment {
namespace {

Result<fault::Nodes> read_region_nodes(Table& table, const fault::Geography& geography) {
  constexpr const char* form = R"(a region needs its nodes, as in nodes = "n1, n2", or their number: nodes = 2)";
  const Node* node = table.find("nodes");
  if (node == nullptr) return table.wrong(form);
  if (std::holds_alternative<double>(node->value)) {
    std::uint32_t count = 0;
    TRY(table.number("nodes", count, 1, nodes_max));
    return unplaced_nodes(geography, count);
  }
  if (!node->is_text()) return table.wrong(*node, form);
  fault::Nodes nodes;
  for (const std::string_view name : split_list(std::get<std::string>(node->value), ',')) {
    const auto id = parse_node_name(name);
    if (!id) return table.wrong(*node, form);
    if (std::ranges::count(nodes, *id) > 0) return table.wrong(*node, to_string(*id) + " is named twice");
    if (id->value() > nodes_max) return table.wrong(*node, fmt::format("an experiment has only n1 to n{}", nodes_max));
    nodes.push_back(*id);
  }
  return nodes;
}

Result<void> read_region(Table& table, fault::Geography& geography) {
  fault::Region region;
  if (!table.has("name")) return table.wrong("a region needs a name");
  TRY(table.text("name", region.name));
  region.nodes = TRY(read_region_nodes(table, geography));
  if (const auto added = add_region(geography, std::move(region)); !added) return table.wrong(added.error().detail);
  if (count_nodes(geography) > nodes_max)
    return table.wrong(fmt::format("the regions have more than {} nodes", nodes_max));
  return {};
}

Result<void> read_round_trips(Table& table, const Node& node, fault::Geography& geography) {
  constexpr const char* form = R"([round_trip] needs a line such as us.eu = "90ms" for each pair of regions)";
  if (geography.empty()) return table.wrong(node, "[round_trip] needs regions; add a [[region]] for each");
  if (!node.is_table()) return table.wrong(node, form);
  for (const Member& from : std::get<Node::Members>(node.value)) {
    if (!from.node.is_table()) return table.wrong(from.node, form);
    for (const Member& to : std::get<Node::Members>(from.node.value)) {
      if (!to.node.is_text())
        return table.wrong(to.node, R"(a round trip needs a unit and quotes, such as us.eu = "90ms")");
      Duration time{};
      TRY(Table(from.node, table.file()).duration(to.key, time));
      if (const auto added = add_round_trip(geography, {from.key, to.key}, time); !added)
        return table.wrong(to.node, added.error().detail);
    }
  }
  return {};
}

Result<void> read_geography(Table& table, fault::Geography& geography) {
  for (const std::string key : {"region", "round_trip"}) {
    if (const Node* plural = table.find(key + "s"))
      return table.wrong(*plural, fmt::format("unknown key '{0}s'; did you mean '{0}'?", key));
  }
  TRY(for_each_table(table, "region", [&](Table& part) { return read_region(part, geography); }));
  const Node* round_trips = table.find("round_trip");
  if (round_trips != nullptr) TRY(read_round_trips(table, *round_trips, geography));
  const std::vector<RegionPair> missing = pairs_without_round_trip(geography);
  if (missing.empty()) return {};
  return table.wrong(
      round_trips != nullptr ? *round_trips : *table.find("region"),
      fmt::format(R"(the round trip between {0} and {1} is missing; add {0}.{1} = "90ms" to [round_trip])",
                  missing.front().first, missing.front().second));
}

}  // namespace

Result<void> read_cluster(Table& table, Experiment& experiment) {
  TRY(read_geography(table, experiment.geography));
  const std::uint32_t placed = count_nodes(experiment.geography);
  TRY(table.number("nodes", experiment.nodes, 1, nodes_max));
  TRY(table.number("spares", experiment.spares, 0, placed > 0 ? placed - 1 : nodes_max - experiment.nodes));
  if (placed == 0) return {};
  if (!table.has("nodes")) experiment.nodes = placed - experiment.spares;
  if (experiment.founders() != placed)
    return table.wrong(*table.find("nodes"),
                       fmt::format("the regions have {}, but the cluster has {}; remove this 'nodes'",
                                   counted(placed, "node"), experiment.founders()));
  const NodeId gap = unplaced_nodes(experiment.geography, 1).front();
  if (gap.value() > placed) return {};
  return table.wrong(*table.find("region"),
                     fmt::format("{} is in no region; number the nodes from n1 to n{}", to_string(gap), placed));
}

}  // namespace rift::chaos::experiment
