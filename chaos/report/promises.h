// What a keyspace promises about its answers, and what the run has shown of it.
// Internal to chaos/report.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "chaos/report/costs.h"

namespace rift::chaos::report {

enum class Guarantee : std::uint8_t { linearizable, no_reads_back, own_writes, eventual, durable };
constexpr std::array guarantees = {Guarantee::linearizable, Guarantee::no_reads_back, Guarantee::own_writes,
                                   Guarantee::eventual, Guarantee::durable};
std::string_view name_of(Guarantee guarantee);     // "linearizable"
std::string_view meaning_of(Guarantee guarantee);  // one sentence

enum class Seen : std::uint8_t { held, broken, not_shown };
std::string_view to_string(Seen seen);  // "held", "broken", "not shown"

struct Promise {
  bool is_made = false;
  Seen seen = Seen::not_shown;
  std::string why{};  // such as "1,212 of 4,000 reads"
};
using Promises = std::array<Promise, guarantees.size()>;  // in the order of `guarantees`

Promises judge_promises(const check::Row& row, const Costs& costs, const experiment::Experiment& experiment);

}  // namespace rift::chaos::report
