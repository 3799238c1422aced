#include "admin/region_loss.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/labels.h"
#include "health/levels.h"
#include "health/quorum.h"
#include "topology/moves.h"
#include "topology/regions.h"

namespace rift::admin {
namespace {

// One keyspace without one region.
class RegionLoss {
 public:
  RegionLoss(const Survey& survey, const topology::Keyspace& keyspace, const std::string& region)
      : survey_(survey), keyspace_(keyspace), regions_left_(labelled_members(survey.catalog)) {
    regions_left_.erase(region);
    for (const auto& [name, nodes] : regions_left_) left_.insert(left_.end(), nodes.begin(), nodes.end());
    for (const NodeId node : left_) {
      Nodes reached = left_;
      std::erase_if(reached, [&](NodeId other) { return !survey.are_connected(node, other); });
      present_.emplace(topology::region_of(survey.catalog, node), std::move(reached));
      healthy_.emplace(topology::region_of(survey.catalog, node), left_);
    }
    for (const Group& group : survey.groups) {
      if (group.keyspace == keyspace.name) examine(group);
    }
  }

  std::size_t stopped_partitions() const { return stopped_; }

  std::string what_stops() const {
    if (is_system()) return "changes of members, keyspaces and users (_system)";
    if (stops_reads_ && stops_writes_) return "reads and writes of " + keyspace_.name;
    return (stops_reads_ ? "reads of " : "writes of ") + keyspace_.name;
  }

  std::string remedy(const topology::Keyspace& rebalanced) const {
    if (survives_as_placed(keyspace_))
      return is_moving_ ? "let the replicas finish moving; see rift status"
                        : "bring back the replicas that are down or cut off";
    const std::string alter = "rift keyspace alter " + keyspace_.name;
    const auto needs_all_regions = [](Level level) { return is_weaker(Level::majority, level); };
    if (needs_all_regions(keyspace_.read) || needs_all_regions(keyspace_.write))
      return fmt::format("a default level needs every region; unless that is intended: {}{}{}", alter,
                         needs_all_regions(keyspace_.read) ? " --read majority" : "",
                         needs_all_regions(keyspace_.write) ? " --write majority" : "");
    if (survives_as_placed(rebalanced)) return "rift keyspace rebalance " + keyspace_.name;
    if (!keyspace_.region_copies.empty())
      return "unless that is intended, give three regions less than half of the replicas each: " + alter +
             " --replication-factor REGION=N,...";
    if (regions_left_.size() < 2 && keyspace_.copies > 1)
      return "add a node in a third region, so that a majority survives: rift members add ADDRESS --rebalance, "
             "or rift invite and rift join --region";
    if (is_system()) return "move a vote to another region: rift members promote NODE --instead-of NODE";
    return fmt::format("keep one replica in each region: {} --replication-factor {}", alter, regions_left_.size() + 1);
  }

 private:
  using Nodes = std::vector<NodeId>;
  // For the nodes that are left: the region, and the nodes that a request from there can reach.
  using Origins = std::set<std::pair<std::string, Nodes>>;

  bool is_system() const { return keyspace_.id == topology::system_keyspace; }

  // Whether a request from some origin can meet the level in all these sets of replicas.
  bool serves(Level level, const std::vector<Nodes>& sets, const Origins& origins) const {
    return std::ranges::any_of(origins, [&](const auto& from) {
      const Nodes& usable = from.second;
      return std::ranges::all_of(sets, [&](const Nodes& replicas) {
        return std::ranges::all_of(
            health::quorums_of(survey_.catalog, replicas, level, from.first), [&](const health::Quorum& quorum) {
              return keyspace_.sloppy ? usable.size() >= quorum.needed : quorum.is_met_by(usable);
            });
      });
    });
  }

  // A moving ap partition needs each level on both sets now. A cp group needs its goal only later.
  void examine(const Group& group) {
    std::vector<Nodes> sets = replica_sets(survey_, group);
    is_moving_ = is_moving_ || sets.size() > 1;
    if (group.mode == Mode::cp) sets.resize(1);
    Origins usable;
    for (auto [region, nodes] : present_) {
      // In a sloppy quorum, any node stands in for a replica.
      std::erase_if(nodes, [&](NodeId it) { return !keyspace_.sloppy && !is_available(state_of(survey_, group, it)); });
      usable.emplace(region, std::move(nodes));
    }
    const bool reads = serves(keyspace_.read, sets, usable);
    const bool writes = serves(health::write_level_of(keyspace_), sets, usable);
    stops_reads_ = stops_reads_ || !reads;
    stops_writes_ = stops_writes_ || !writes;
    if (!reads || !writes) ++stopped_;
  }

  // Assumes that all moves have finished, and that all other nodes are healthy.
  bool survives_as_placed(const topology::Keyspace& placed) const {
    return std::ranges::all_of(placed.partitions, [&](const topology::Partition& partition) {
      Nodes replicas = final_owners(partition);
      if (placed.mode == Mode::cp && replicas.size() > placed.copies) replicas.resize(placed.copies);
      return serves(placed.read, {replicas}, healthy_) && serves(health::write_level_of(placed), {replicas}, healthy_);
    });
  }

  const Survey& survey_;
  const topology::Keyspace& keyspace_;
  std::map<std::string, Nodes> regions_left_;
  Nodes left_;  // their members
  Origins present_;
  Origins healthy_;  // if all nodes and links worked
  std::size_t stopped_ = 0;
  bool stops_reads_ = false;
  bool stops_writes_ = false;
  bool is_moving_ = false;
};

}  // namespace

std::vector<Diagnosis> diagnose_region_loss(const Survey& survey, const topology::Keyspace& rebalanced) {
  const topology::Keyspace& keyspace = *survey.catalog.find(rebalanced.name);
  // Regions share a finding if their loss stops the same, and has the same remedy.
  std::map<std::pair<std::string, std::string>, std::vector<std::string>> alike;
  for (const auto& [region, nodes] : labelled_members(survey.catalog)) {
    const RegionLoss loss(survey, keyspace, region);
    const std::size_t stopped = loss.stopped_partitions();
    const std::size_t all = keyspace.partitions.size();
    if (stopped == 0) continue;
    alike[{loss.what_stops(), loss.remedy(rebalanced)}].push_back(
        stopped == all ? region : fmt::format("{} ({} of {} partitions)", region, stopped, all));
  }
  std::vector<Diagnosis> found;
  found.reserve(alike.size());
  for (const auto& [effect, regions] : alike)
    found.push_back({.topic = {},
                     .severity = Diagnosis::Severity::warning,
                     .cause = fmt::format("losing {} would stop {}", fmt::join(regions, " or "), effect.first),
                     .remedy = effect.second});
  return found;
}

}  // namespace rift::admin
