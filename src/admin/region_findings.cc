#include "admin/region_findings.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/labels.h"
#include "admin/region_loss.h"
#include "base/node_list.h"
#include "health/levels.h"
#include "health/tolerance.h"
#include "topology/moves.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::admin {
namespace {

class RegionExamination {
 public:
  explicit RegionExamination(const Survey& survey)
      : survey_(survey), map_(survey.catalog), regions_(labelled_members(map_)) {}

  std::vector<Diagnosis> run() {
    report_configurations();
    if (topology::has_regions(map_)) {
      report_silent_regions();
      report_cut_regions();
      report_keyspaces();
    } else if (topology::names_regions(map_)) {
      const std::vector<NodeId> nodes = unlabelled_members(map_);
      report(fmt::format("{} {} no region, so placement ignores regions, and regional levels mean MAJORITY",
                         names_of(nodes), nodes.size() == 1 ? "has" : "have"),
             "rift members label NODE... --region NAME");
    }
    return std::move(found_);
  }

 private:
  using Keyspace = topology::Keyspace;

  // A member needs no node.region, so only a different one is a mistake.
  void report_configurations() {
    for (const auto& [node, reply] : survey_.nodes) {
      if (!reply) continue;
      const std::string& configured = reply->status.identity.region;
      const std::string& region = topology::region_of(map_, node);
      if (configured.empty() || configured == region) continue;
      report(fmt::format("node.region of {} is {}, but the cluster map, which takes precedence, has {}",
                         to_string(node), configured, region.empty() ? "none" : region),
             fmt::format("correct its configuration, or run rift members label {} --region {}", to_string(node),
                         configured));
    }
  }

  void report_silent_regions() {
    for (const auto& [region, nodes] : regions_) {
      if (std::ranges::any_of(nodes, [&](NodeId node) { return survey_.status(node) != nullptr; })) continue;
      report("no node of " + region + " responds",
             "bring it back; if a node has only lost its disk, start it with an empty one and run rift members replace "
             "NODE; only if the region is gone for good: rift members recover --lost " +
                 names_of(nodes, ",") + "; see docs/guides/regions.md",
             Diagnosis::Severity::problem);
    }
  }

  void report_cut_regions() {
    std::vector<NodeId> responding;
    for (const auto& [node, reply] : survey_.nodes) {
      // The members refuse a node on another disk, whatever its links.
      if (reply && reply->status.identity.disk == map_.member(node)->disk) responding.push_back(node);
    }
    const auto groups = topology::by_region(map_, responding);
    for (const auto& [region, nodes] : groups) {
      bool has_link = groups.size() == 1;
      for (const NodeId inside : nodes) {
        for (const NodeId other : responding)
          has_link = has_link || (!holds(nodes, other) && survey_.are_connected(inside, other));
      }
      if (!has_link)
        report(region + " is cut off, so its nodes serve only what needs no other region",
               "restore its links; on a local cluster: rift net heal", Diagnosis::Severity::problem);
    }
  }

  void report_keyspaces() {
    bool survives = regions_.size() > 1;
    if (regions_.size() == 1)
      report(fmt::format("losing {} would stop everything: all nodes are there", regions_.begin()->first),
             "add nodes in two more regions: rift members add ADDRESS --rebalance");
    for (const auto& [name, keyspace] : map_.keyspaces) {
      const Keyspace rebalanced = rebalanced_of(keyspace);
      const auto losses = regions_.size() > 1 ? diagnose_region_loss(survey_, rebalanced) : std::vector<Diagnosis>();
      found_.insert(found_.end(), losses.begin(), losses.end());
      survives = survives && losses.empty();
      report_local_replicas(keyspace, rebalanced);
      report_spread(keyspace, rebalanced);
      report_lost_majorities(keyspace);
      if (!keyspace.leader_region.empty() && !regions_.contains(keyspace.leader_region))
        report(fmt::format("the leader region of {} is {}, which has no node", name, keyspace.leader_region),
               fmt::format("rift keyspace alter {} --leader-region none, or name another", name));
    }
    if (survives)
      report(fmt::format("at its default levels, each keyspace has the replicas to survive the loss of any one of the "
                         "{} regions",
                         regions_.size()),
             "", Diagnosis::Severity::ok);
  }

  Keyspace rebalanced_of(const Keyspace& keyspace) const {
    const auto planned = topology::alter_keyspace(
        map_,
        {.name = keyspace.name, .read = {}, .write = {}, .moves = topology::KeyspaceAlteration::Moves::rebalance});
    return planned ? *planned->find(keyspace.name) : keyspace;
  }

  void report_spread(const Keyspace& keyspace, const Keyspace& rebalanced) {
    const auto badness = [&](const topology::Partition& partition) {
      const std::vector<NodeId>& owners = final_owners(partition);
      return std::pair(topology::crowding_of(map_, keyspace.leader_region, owners),
                       topology::region_of(map_, owners.front()) != keyspace.leader_region);
    };
    std::size_t improved = 0;
    for (std::size_t i = 0; i < keyspace.partitions.size(); ++i) {
      if (badness(rebalanced.partitions[i]) < badness(keyspace.partitions[i])) ++improved;
    }
    const std::string remedy = "rift keyspace rebalance " + keyspace.name;
    if (improved == 0 || std::ranges::count(found_, remedy, &Diagnosis::remedy) > 0) return;
    report(fmt::format("{} could be placed better across the regions in {} of {} partitions", keyspace.name, improved,
                       keyspace.partitions.size()),
           remedy);
  }

  // The regions in which the partition with the fewest replicas there has `count`, after all moves.
  std::vector<std::string> regions_with(const Keyspace& keyspace, std::size_t count) const {
    std::vector<std::string> names;
    for (const auto& [region, nodes] : regions_) {
      if (!topology::may_store(map_, keyspace, nodes.front())) continue;  // on purpose
      std::size_t fewest = nodes.size();
      for (const topology::Partition& partition : keyspace.partitions)
        fewest = std::min(fewest, topology::by_region(map_, final_owners(partition))[region].size());
      if (fewest == count) names.push_back(region);
    }
    return names;
  }

  void report_local_replicas(const Keyspace& keyspace, const Keyspace& rebalanced) {
    if (!health::has_default_level(keyspace, Level::local_majority)) return;
    constexpr std::uint32_t advised = 3;
    const bool has_nodes = std::ranges::all_of(regions_, [&](const auto& it) {
      return it.second.size() >= advised || !topology::may_store(map_, keyspace, it.second.front());
    });
    const std::string rebalance = "rift keyspace rebalance " + keyspace.name;
    topology::RegionCopies shares = keyspace.region_copies;
    for (topology::RegionShare& share : shares) share.copies = share.copies == 0 ? 0 : std::max(share.copies, advised);
    const std::size_t copies = shares.empty() ? advised * regions_.size() : total_of(shares);
    const std::string alter = fmt::format("rift keyspace alter {} --replication-factor {}", keyspace.name,
                                          shares.empty() ? std::to_string(copies) : to_string(shares));
    const std::string more =
        (has_nodes ? "" : "run three nodes in each region, then ") + (keyspace.copies == copies ? rebalance : alter);
    const bool fills_all = regions_with(rebalanced, 0).empty();
    if (const auto none = regions_with(keyspace, 0); !none.empty())
      report(fmt::format("partitions of {} have no replica in {}, so LOCAL_MAJORITY fails there", keyspace.name,
                         fmt::join(none, ", ")),
             fills_all ? rebalance : more);
    if (const auto one = regions_with(keyspace, 1); !one.empty())
      report(fmt::format("partitions of {} have one replica in {}, so LOCAL_MAJORITY promises no more than ONE there",
                         keyspace.name, fmt::join(one, ", ")),
             fills_all && regions_with(rebalanced, 1).empty() ? rebalance : more);
    if (const auto two = regions_with(keyspace, 2); !two.empty())
      report(fmt::format("partitions of {} have two replicas in {}, so LOCAL_MAJORITY tolerates no failure there",
                         keyspace.name, fmt::join(two, ", ")),
             more);
  }

  void report_lost_majorities(const Keyspace& keyspace) {
    if (!health::counts_by_region(map_, keyspace)) return;
    const char* effect = health::has_default_level(keyspace, Level::each_majority) ? "EACH_MAJORITY fails everywhere"
                                                                                   : "LOCAL_MAJORITY fails there";
    for (const auto& [region, margin] : regional_margins_of(survey_, keyspace)) {
      if (margin >= 0) continue;
      report(fmt::format("{} has lost its majority in {}, so {}", keyspace.name, region, effect),
             "bring those replicas back, or use another level", Diagnosis::Severity::problem);
    }
  }

  void report(std::string cause, std::string remedy, Diagnosis::Severity severity = Diagnosis::Severity::warning) {
    found_.push_back({.topic = {}, .severity = severity, .cause = std::move(cause), .remedy = std::move(remedy)});
  }

  const Survey& survey_;
  const topology::Catalog& map_;
  std::map<std::string, std::vector<NodeId>> regions_;
  std::vector<Diagnosis> found_;
};

}  // namespace

std::vector<Diagnosis> diagnose_regions(const Survey& survey) { return RegionExamination(survey).run(); }

}  // namespace rift::admin
