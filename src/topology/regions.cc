#include "topology/regions.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "topology/owners.h"

namespace rift::topology {
namespace {

// Swaps voters, the first `count` owners, with learners while that spreads them better.
std::vector<NodeId> with_spread_voters(const Catalog& catalog, std::vector<NodeId> owners, std::size_t count) {
  const auto crowding = [&] {
    return crowding_of(catalog, {}, {owners.begin(), owners.begin() + static_cast<std::ptrdiff_t>(count)});
  };
  Crowding least = crowding();
  for (bool has_improved = true; std::exchange(has_improved, false);) {
    for (std::size_t voter = count - 1; voter > 0; --voter) {
      for (std::size_t learner = count; learner < owners.size(); ++learner) {
        std::swap(owners[voter], owners[learner]);
        if (const Crowding now = crowding(); now < least) {
          least = now;
          has_improved = true;
        } else {
          std::swap(owners[voter], owners[learner]);
        }
      }
    }
  }
  return owners;
}

bool survives_any_region(const Catalog& catalog, std::vector<NodeId> owners, std::uint32_t voters) {
  owners.resize(voters);
  return std::ranges::all_of(by_region(catalog, owners),
                             [&](const auto& region) { return voters - region.second.size() >= majority(voters); });
}

}  // namespace

Result<void> check_region_name(std::string_view name) {
  const auto is_letter = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto is_allowed = [&](char c) { return is_letter(c) || (c >= '0' && c <= '9') || c == '-' || c == '_'; };
  if (name == "none") return fail(Code::invalid, "'none' cannot be the name of a region");
  if (!name.empty() && name.size() <= region_name_bytes_max && is_letter(name.front()) &&
      std::ranges::all_of(name, is_allowed))
    return {};
  return fail(Code::invalid, fmt::format("a region name must have 1 to {} lowercase letters, digits, '-' or '_', and "
                                         "start with a letter, as in eu-west-1",
                                         region_name_bytes_max));
}

bool has_regions(const Catalog& catalog) {
  return !catalog.members.empty() && std::ranges::all_of(catalog.members, [](const auto& entry) {
    return !entry.second.region.empty() || entry.second.state == MemberState::lost;
  });
}

bool names_regions(const Catalog& catalog) {
  return std::ranges::any_of(catalog.members, [](const auto& entry) { return !entry.second.region.empty(); }) ||
         std::ranges::any_of(catalog.keyspaces, [](const auto& entry) {
           const Keyspace& keyspace = entry.second;
           return !keyspace.leader_region.empty() || is_regional(keyspace.read) || is_regional(keyspace.write);
         });
}

const std::string& region_of(const Catalog& catalog, NodeId node) {
  static const std::string none;
  const Member* member = catalog.member(node);
  return member != nullptr ? member->region : none;
}

std::map<std::string, std::vector<NodeId>> by_region(const Catalog& catalog, const std::vector<NodeId>& nodes) {
  const bool is_labelled = has_regions(catalog);
  std::map<std::string, std::vector<NodeId>> groups;
  for (const NodeId node : nodes) groups[is_labelled ? region_of(catalog, node) : std::string()].push_back(node);
  return groups;
}

Crowding crowding_of(const Catalog& catalog, std::string_view leader_region, const std::vector<NodeId>& nodes) {
  if (!has_regions(catalog)) return {};
  Crowding crowding;
  std::map<std::string_view, std::size_t> counts;
  for (const NodeId node : nodes) {
    if (!is_active(catalog, node)) continue;
    const std::string& region = region_of(catalog, node);
    crowding.pairs += counts[region]++;
    if (region != leader_region) ++crowding.outside_leader_region;
  }
  crowding.lacks_leader_region = !leader_region.empty() && !counts.contains(leader_region);
  return crowding;
}

void put_leader_first(const Catalog& catalog, std::string_view leader_region, std::vector<NodeId>& owners) {
  if (leader_region.empty() || !has_regions(catalog)) return;
  const auto leader =
      std::ranges::find_if(owners, [&](NodeId node) { return region_of(catalog, node) == leader_region; });
  if (leader != owners.end()) std::iter_swap(owners.begin(), leader);
}

// With regions of 3, 1 and 1 members, five voters would not survive the loss of the first.
void spread_system_voters(Catalog& catalog) {
  if (!has_regions(catalog)) return;
  constexpr std::uint32_t few = 3;
  Keyspace& system = catalog.keyspaces.at(std::string(system_keyspace_name));
  std::vector<NodeId>& owners = system.partitions.front().owners;
  system.copies = std::min(static_cast<std::uint32_t>(owners.size()), system_voters_max);
  std::vector<NodeId> spread = with_spread_voters(catalog, owners, system.copies);
  if (!survives_any_region(catalog, spread, system.copies) && by_region(catalog, owners).size() >= few) {
    system.copies = few;
    spread = with_spread_voters(catalog, owners, few);
  }
  owners = std::move(spread);
}

Result<void> check_leader_region(const Catalog& catalog, const Keyspace& keyspace) {
  if (keyspace.leader_region.empty()) return {};
  TRY(check_region_name(keyspace.leader_region));
  if (keyspace.mode == Mode::ap)
    return fail(Code::invalid, keyspace.name + " is an ap keyspace, which has no leaders and so no leader region");
  if (!has_regions(catalog))
    return fail(Code::invalid, "a leader region needs a region for every node; set them with `rift members label`");
  std::vector<std::string> names;
  for (const auto& [name, nodes] : by_region(catalog, active_members(catalog))) names.push_back(name);
  if (std::ranges::count(names, keyspace.leader_region) > 0) return {};
  return fail(Code::invalid, fmt::format("no node is in the region {}; the regions are {}", keyspace.leader_region,
                                         fmt::join(names, ", ")));
}

Result<void> check_regional_level(const Keyspace& keyspace, Level level) {
  if (!is_regional(level)) return {};
  const auto refusal = [&](std::string_view kind, std::string_view advice) {
    return fail(Code::invalid,
                fmt::format("{} is {}, so it has no level {}; {}", keyspace.name, kind, to_string(level), advice));
  };
  if (keyspace.mode == Mode::cp)
    return refusal("a cp keyspace", "use MAJORITY, or read with a maximum staleness to stay in the region");
  if (keyspace.sloppy) return refusal("a keyspace with sloppy quorums", "use MAJORITY");
  if (keyspace.atomic && level == Level::local_majority) return refusal("linearizable (--atomic)", "use MAJORITY");
  return {};
}

}  // namespace rift::topology
