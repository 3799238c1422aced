// Puts a register or a counter into the terms of the search (search.h), and explains its result.
// Internal to chaos/check.
#pragma once

#include <span>

#include "chaos/check/objects.h"
#include "chaos/check/states.h"

namespace rift::chaos::check {

// `states` belong to `operations`. The zone test must have found nothing that is certainly wrong.
KeyFinding search_register(std::span<const Operation* const> operations, const States& states, SearchBudget& budget);

// All values that the operations show must be numbers.
KeyFinding search_counter(const ObjectKey& object);

// What a counter holds: 0 if it is absent, nothing if it is no number.
std::optional<std::int64_t> number_in(const Value& value);

}  // namespace rift::chaos::check
