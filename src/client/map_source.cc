#include "client/map_source.h"

#include <algorithm>

namespace rift::client {
namespace {

// After this time another node is asked.
constexpr Duration deadline_min = std::chrono::milliseconds(700);
constexpr Duration deadline_max = std::chrono::milliseconds(2800);

}  // namespace

MapSource::MapSource(std::vector<std::string> endpoints, const std::string& pin)
    : endpoints_(pin.empty() ? std::move(endpoints) : std::vector{pin}),
      is_pinned_(!pin.empty()),
      deadline_(deadline_min) {}

MapSource::Question MapSource::next(const topology::Catalog* own) {
  const std::vector<std::string> known = addresses(own);
  asked_ = known[next_++ % known.size()];
  return {.address = asked_, .deadline = deadline_};
}

Result<topology::Catalog> MapSource::check(Result<topology::Catalog> map, const topology::Catalog* own, Time now) {
  if (map && map->members.empty()) map = fail(Code::not_ready, "the cluster is not bootstrapped yet");
  map = reject_other_cluster(std::move(map), own, now);
  if (map) {
    deadline_ = deadline_min;
    failures_ = 0;
    // Every address has failed with this deadline.
  } else if (++failures_ % addresses(own).size() == 0) {
    deadline_ = std::min(2 * deadline_, deadline_max);
  }
  return map;
}

Result<topology::Catalog> MapSource::check_expelled(topology::Catalog map) {
  if (is_pinned_) return map;
  outdated_ = std::move(map);
  return fail(Code::not_ready, "the cluster has expelled this node");
}

// Rejects the map of another cluster, whose node may have taken over an address of this one.
// Accepts it only if this cluster is gone.
Result<topology::Catalog> MapSource::reject_other_cluster(Result<topology::Catalog> map, const topology::Catalog* own,
                                                          Time now) {
  if (map && (own == nullptr || own->cluster == map->cluster)) {
    home_.hear();
    return map;
  }
  // Do not count a timeout before the longest deadline was tried: the node may be far away.
  if (map || map.error().code != Code::timeout || deadline_ == deadline_max) home_.miss(asked_, now);
  if (!map || home_.is_gone(addresses(own), now)) return map;
  return fail(Code::not_ready, "the node at this address belongs to another cluster");
}

std::vector<std::string> MapSource::addresses(const topology::Catalog* own) const {
  std::vector<std::string> known = endpoints_;
  if (own == nullptr && outdated_) own = &*outdated_;
  if (is_pinned_ || own == nullptr) return known;
  for (const auto& [node, member] : own->members) {
    const bool is_known = std::find(known.begin(), known.end(), member.client_address) != known.end();
    if (!member.client_address.empty() && !is_known) known.push_back(member.client_address);
  }
  return known;
}

}  // namespace rift::client
