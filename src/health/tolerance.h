// How many more failures a keyspace tolerates, by the rule of quorum.h.
#pragma once

#include "health/survey.h"

namespace rift::health {

// The failures that each level survives in the keyspace's weakest partition. Negative: the level is
// not served there now.
struct Margins {
  std::ptrdiff_t one = 0;
  std::ptrdiff_t majority = 0;
  std::ptrdiff_t all = 0;
};
Margins margins_of(const Survey& survey, const topology::Keyspace& keyspace);
// The same for a majority within each region that has replicas. For ap keyspaces with regions.
std::map<std::string, std::ptrdiff_t> regional_margins_of(const Survey& survey, const topology::Keyspace& keyspace);

// Returns text such as "bank: 3 of 3 replicas available; tolerates 1 more failure". It describes
// the weakest partitions, and tells how many these are. If the network is divided, the leader's
// side counts, or else the side with the most replicas.
std::string what_can_fail(const Survey& survey, const topology::Keyspace& keyspace);

}  // namespace rift::health
