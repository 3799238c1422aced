// Finds values at the end of a run that no write can have produced: nobody wrote them, or the
// client was told that the write was not done. No mode allows this. Reads that returned such values
// during the run are called phantoms (staleness.h). Pure function, called after a run.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/check/history.h"

namespace rift::chaos::check {

struct ForeignValue {
  std::string key;
  std::string value;
  // Index of the write of this value that was reported as not done; nullopt if nobody wrote it.
  std::optional<std::uint64_t> refused{};
  friend bool operator==(const ForeignValue&, const ForeignValue&) = default;
};

// Returns the values ordered by key.
std::vector<ForeignValue> find_foreign_values(std::span<const Operation> operations, std::string_view keyspace,
                                              const FinalState& final_state);
// The same for a keyspace that merges: the elements of its sets.
std::vector<ForeignValue> find_foreign_elements(std::span<const Operation> operations, std::string_view keyspace,
                                                const FinalState& final_state);

}  // namespace rift::chaos::check
