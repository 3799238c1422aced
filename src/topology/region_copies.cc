#include "topology/region_copies.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/limits.h"
#include "topology/owners.h"
#include "topology/regions.h"

namespace rift::topology {

Result<RegionCopies> parse_region_copies(std::string_view text) {
  RegionCopies shares;
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::string_view entry = text.substr(begin, text.find(',', begin) - begin);
    const std::size_t sign = entry.find('=');
    const std::string_view number = sign == std::string_view::npos ? "" : entry.substr(sign + 1);
    RegionShare share{.region = std::string(entry.substr(0, sign))};
    const char* const number_end = number.data() + number.size();
    const auto [end, error] = std::from_chars(number.data(), number_end, share.copies);
    if (error != std::errc() || end != number_end)
      return fail(Code::invalid, "give one number, such as 3, or one for each region, such as us=3,eu=3,asia=0");
    shares.push_back(std::move(share));
    begin += entry.size() + 1;
  }
  return shares;
}

std::string to_string(const RegionCopies& shares) {
  std::string text;
  for (const auto& [region, copies] : shares) text += fmt::format("{}{}={}", text.empty() ? "" : ",", region, copies);
  return text;
}

std::uint32_t total_of(const RegionCopies& shares) {
  std::uint32_t total = 0;
  for (const RegionShare& share : shares) total += share.copies;
  return total;
}

std::uint32_t copies_in(const RegionCopies& shares, std::string_view region) {
  const auto found = std::ranges::find(shares, region, &RegionShare::region);
  return found == shares.end() ? 0 : found->copies;
}

Result<void> check_region_copies(const RegionCopies& shares) {
  if (shares.size() > limits::members_max)
    return fail(Code::invalid, fmt::format("a keyspace can name at most {} regions", limits::members_max));
  for (const RegionShare& share : shares) {
    TRY(check_region_name(share.region));
    if (std::ranges::count(shares, share.region, &RegionShare::region) > 1)
      return fail(Code::invalid, "the replication factor names the region " + share.region + " twice");
  }
  const auto is_too_many = [](const RegionShare& share) { return share.copies > limits::members_max; };
  if (std::ranges::any_of(shares, is_too_many) || total_of(shares) == 0 || total_of(shares) > limits::members_max)
    return fail(Code::invalid, fmt::format("all regions together need 1 to {} replicas", limits::members_max));
  return {};
}

Result<void> check_regions_can_hold(const Catalog& catalog, const RegionCopies& shares) {
  if (!has_regions(catalog))
    return fail(Code::invalid, "replicas per region need a region for every node; set them with `rift members label`");
  auto members = by_region(catalog, active_members(catalog));
  for (const auto& [region, copies] : shares) {
    if (const std::size_t nodes = members[region].size(); nodes < copies) {
      return fail(Code::invalid, fmt::format("{} needs more nodes in {}, which has {}; see `rift members list`",
                                             to_string(shares), region, nodes));
    }
  }
  return {};
}

Result<void> check_leader_has_share(const Keyspace& keyspace) {
  const RegionCopies& shares = keyspace.region_copies;
  if (shares.empty() || keyspace.leader_region.empty() || copies_in(shares, keyspace.leader_region) > 0) return {};
  return fail(Code::invalid, fmt::format("{} leaves no replica in the leader region {}; choose another with "
                                         "--leader-region",
                                         to_string(shares), keyspace.leader_region));
}

RegionCopies reduced_to_members(const Catalog& catalog, RegionCopies shares) {
  auto members = by_region(catalog, active_members(catalog));
  for (auto& [region, copies] : shares) copies = std::min(copies, static_cast<std::uint32_t>(members[region].size()));
  return shares;
}

std::string advise_region_copies(const Catalog& catalog, const RegionCopies& shares) {
  const RegionCopies possible = reduced_to_members(catalog, shares);
  return total_of(possible) > 0 ? to_string(possible) : "REGION=N,...";
}

bool names_region_copies(const Catalog& catalog) {
  return std::ranges::any_of(catalog.keyspaces, [](const auto& named) { return !named.second.region_copies.empty(); });
}

bool may_store(const Catalog& catalog, const Keyspace& keyspace, NodeId node) {
  return keyspace.region_copies.empty() || copies_in(keyspace.region_copies, region_of(catalog, node)) > 0;
}

std::ptrdiff_t room_beside(const Catalog& catalog, const Keyspace& keyspace, const std::vector<NodeId>& owners,
                           NodeId node) {
  const std::string& region = region_of(catalog, node);
  const auto is_there = [&](NodeId owner) { return is_active(catalog, owner) && region_of(catalog, owner) == region; };
  return std::ptrdiff_t{copies_in(keyspace.region_copies, region)} - std::ranges::count_if(owners, is_there);
}

}  // namespace rift::topology
