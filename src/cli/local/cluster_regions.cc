#include "cli/local/cluster_regions.h"

#include <algorithm>

#include <fmt/core.h>

#include "chaos/live/local_cluster.h"
#include "client/admin.h"

namespace rift::cli {

Result<chaos::fault::Geography> wanted_geography(chaos::experiment::RegionOptions options, const std::string& dir) {
  if (options.regions.empty()) return chaos::fault::Geography();
  auto for_new_cluster = chaos::experiment::parse_regions(options);
  const auto plan = cluster::read_plan(dir);
  if (!plan) return for_new_cluster;
  options.nodes = static_cast<std::uint32_t>(plan->nodes.size());
  auto geography = chaos::experiment::parse_regions(options);
  if (geography || !for_new_cluster) return geography;
  return fail(Code::invalid,
              fmt::format("these regions do not fit the number of nodes in {}; omit --regions, or start a new "
                          "cluster with another --name",
                          dir));
}

Result<void> create_regional_keyspaces(const std::string& endpoint, const chaos::fault::Geography& geography) {
  std::uint32_t three_in_each = 0;
  for (const auto& region : geography.regions)
    three_in_each += std::min(static_cast<std::uint32_t>(region.nodes.size()), 3U);
  AdminClient admin(endpoint, std::chrono::seconds(20));
  TRY(admin.create_keyspace({.name = "bank",
                             .mode = Mode::cp,
                             .copies = std::min(three_in_each, 3U),
                             .redis_db = 0,
                             .leader_region = geography.regions.front().name}));
  TRY(admin.create_keyspace({.name = "carts",
                             .mode = Mode::ap,
                             .copies = three_in_each,
                             .read = Level::local_majority,
                             .write = Level::local_majority,
                             .redis_db = 1}));
  return {};
}

std::string geography_text(const std::string& dir) {
  const auto geography = chaos::live::geography_of(cluster::read_plan(dir).value_or(cluster::Plan()));
  if (geography.empty()) return {};
  std::string regions = fmt::format("regions  {}\n", chaos::experiment::describe_regions(geography));
  if (geography.regions.size() == 1) return regions;
  return regions + fmt::format("         round trips: {}\n", chaos::experiment::describe_round_trips(geography));
}

}  // namespace rift::cli
