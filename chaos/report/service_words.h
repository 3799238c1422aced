// Says in words how many requests each side served. Every statement is a count or a measured time,
// never a judgement such as "kept serving". Internal to chaos/report.
#pragma once

#include <string>
#include <vector>

#include "chaos/report/story.h"

namespace rift::chaos::report {

// `brief` leaves out what the table beside it shows. It never leaves out a violation.
enum class Detail : std::uint8_t { brief, full };

// Sentences without full stops; none if there is nothing to count.
std::vector<std::string> tell_service(const Story& story, const check::Measured& m, const Pace& pace, Detail detail);

}  // namespace rift::chaos::report
