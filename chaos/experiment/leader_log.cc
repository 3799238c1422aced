#include "chaos/experiment/leader_log.h"

#include <algorithm>

namespace rift::chaos::experiment {

std::vector<Leader> LeaderLog::observe(Time at, const Observation& seen) {
  std::vector<Leader> elected;
  for (const auto& [keyspace, group] : seen.groups) {
    const Observation::Group& before = latest_.groups[keyspace];
    if (group.leader && group.leader != before.leader) elected.push_back({at, keyspace, *group.leader});
    for (const NodeId node : group.claimants) {
      std::size_t& claim = last_claim_[{keyspace, node}];
      if (std::ranges::count(before.claimants, node) == 0) {
        claim = claims_.size();
        claims_.push_back({.keyspace = keyspace, .node = node, .from = at});
      }
      claims_[claim].to = at;
    }
  }
  latest_ = seen;
  leaders_.insert(leaders_.end(), elected.begin(), elected.end());
  return elected;
}

}  // namespace rift::chaos::experiment
