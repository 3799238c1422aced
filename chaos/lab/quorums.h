// Which replicas a consistency level counts, and how many of them it needs. Pure functions.
#pragma once

#include "chaos/lab/why.h"

namespace rift::chaos::lab {

struct Quorum {
  std::string region{};  // empty: the level ignores regions
  fault::Nodes owners{};
  std::size_t needed = 1;

  std::size_t count_among(const fault::Nodes& nodes) const;
};

// A request needs all of these, and there is at least one.
std::vector<Quorum> quorums_of(const Ended& ended, const Circumstances& around);
// "2 of 3 replicas in sydney responded. This write at LOCAL_MAJORITY needs 2."
std::string arithmetic_of(const Ended& ended, const std::vector<Quorum>& quorums, const fault::Nodes& answering);

}  // namespace rift::chaos::lab
