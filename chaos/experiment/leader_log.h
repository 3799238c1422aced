// LeaderLog: who led when, from the observations of a run. Pure; the driver (run.cc) feeds it.
#pragma once

#include "chaos/experiment/run.h"

namespace rift::chaos::experiment {

class LeaderLog {
 public:
  std::vector<Leader> observe(Time at, const Observation& seen);  // returns the new leaders

  const Observation& latest() const { return latest_; }
  const std::vector<Leader>& leaders() const { return leaders_; }
  const std::vector<LeaderClaim>& claims() const { return claims_; }

 private:
  Observation latest_;
  std::vector<Leader> leaders_;
  std::vector<LeaderClaim> claims_;
  std::map<std::pair<std::string, NodeId>, std::size_t> last_claim_;  // an index of claims_
};

}  // namespace rift::chaos::experiment
