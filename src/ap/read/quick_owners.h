// Chooses the owners that a read asks first: those whose answers have completed an earlier read
// that asked all. So the choice follows the fastest owners without measuring them. Part of Reads.
#pragma once

#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace rift::ap {

class QuickOwners {
 public:
  // A read that is still open after this time asks the other owners too.
  static constexpr Duration patience = std::chrono::milliseconds(2);
  // After this many reads, one asks all owners, to find out whether another has become faster.
  static constexpr std::size_t reads_per_race = 32;

  // Returns the owners for the next read, which needs `count` of them. Empty: it asks all.
  std::vector<NodeId> choose(std::size_t count) {
    if (owners_.size() != count || ++reads_ % reads_per_race == 0) return {};
    return owners_;
  }
  void set(std::vector<NodeId> owners) { owners_ = std::move(owners); }

 private:
  std::vector<NodeId> owners_;
  std::size_t reads_ = 0;
};

}  // namespace rift::ap
