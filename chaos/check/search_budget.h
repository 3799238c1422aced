// Limits the search for an order (search.h). It counts steps and not time, so a history gets the
// same answer on every machine. A step compares or copies one number.
#pragma once

#include <cstdint>

namespace rift::chaos::check {

// A key may take `steps_per_operation` for each of its operations, and half of what earlier keys
// have left of the `reserve`. So the cost of a whole history is linear in its length.
struct SearchBudget {
  SearchBudget() : SearchBudget(1) {}
  explicit SearchBudget(std::uint64_t factor);  // times the default

  std::uint64_t steps_per_operation;
  std::uint64_t reserve;
  std::uint64_t bytes;  // at a time
};

}  // namespace rift::chaos::check
