// Short names for the nodes of a test.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <vector>

#include "base/ids.h"

namespace rift {

inline constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5};

inline std::vector<NodeId> nodes(std::initializer_list<std::uint32_t> numbers) {
  std::vector<NodeId> result;
  for (const std::uint32_t number : numbers) result.emplace_back(number);
  return result;
}

}  // namespace rift
