#include "chaos/storm/availability/residency.h"

#include <algorithm>

#include <fmt/format.h>

#include "wire/keys.h"

namespace rift::chaos::storm {
namespace {

constexpr Duration clean_up_limit = std::chrono::seconds(30);

// It reads the disk itself, so it also finds what no replica would report.
bool stores_anything(sim::SimDisk& disk, const topology::Keyspace& keyspace) {
  const auto has_row = [&](env::Table table, const env::Range& range) {
    return !MUST(disk.scan(table, range, 1, SIZE_MAX)).empty();
  };
  return std::ranges::any_of(keyspace.partitions, [&](const topology::Partition& partition) {
    const env::Range all = wire::partition_range(partition.id);
    return has_row(env::Table::log, all) || has_row(env::Table::state_cp, all) ||
           has_row(env::Table::state_ap, wire::ap_data_range(partition.id, Generation(1)));
  });
}

}  // namespace

topology::RegionCopies draw_shares(const std::map<std::string, std::uint32_t>& sizes, const std::string& home,
                                   Rng& random) {
  const auto any_region = [&] {
    return std::next(sizes.begin(), static_cast<std::ptrdiff_t>(random.below(sizes.size())))->first;
  };
  const std::string kept = sizes.contains(home) ? home : any_region();
  topology::RegionCopies shares;
  for (const auto& [region, nodes] : sizes) {
    const std::uint32_t most = std::min(nodes, 3U);
    const std::uint32_t some = random.chance(0.7) ? most : static_cast<std::uint32_t>(random.between(1, most));
    shares.push_back({.region = region, .copies = region != kept && random.chance(0.5) ? 0 : some});
  }
  return shares;
}

void place_by_region(std::vector<topology::KeyspaceSpec>& keyspaces, const sim::Cluster::Options& cluster,
                     Rng& random) {
  std::map<std::string, std::uint32_t> sizes;
  for (std::uint32_t n = 1; n <= cluster.nodes; ++n) ++sizes[cluster.network.geography.region_of(NodeId(n))];
  for (topology::KeyspaceSpec& spec : keyspaces) {
    spec.copies = 0;
    spec.region_copies = draw_shares(sizes, spec.leader_region, random);
  }
}

Result<void> Residency::check(const topology::Catalog& map) {
  for (const auto& [name, keyspace] : map.keyspaces) {
    if (keyspace.region_copies.empty()) continue;
    for (const auto& [region, copies] : keyspace.region_copies) {
      if (copies > 0) allowed_.emplace(name, region);
    }
    for (const auto& [id, member] : map.members) {
      if (!allowed_.contains({name, member.region}) && stores_anything(cluster_.node(id).disk(), keyspace))
        return fail(Code::invalid, fmt::format("{} stores data of {}, which is to stay out of {}", to_string(id), name,
                                               member.region));
    }
  }
  return {};
}

Result<void> Residency::check_at_rest(const topology::Catalog& map) {
  allowed_.clear();
  const Time end = cluster_.world().now() + clean_up_limit;
  while (!check(map) && cluster_.world().now() < end) cluster_.world().run_for(std::chrono::seconds(1));
  return check(map);
}

}  // namespace rift::chaos::storm
