// The latencies of a run (chaos/check/latency.h) as a table, for the terminal and the page.
#pragma once

#include <string>

#include "chaos/report/story.h"

namespace rift::chaos::report {

std::string in_milliseconds(Duration latency);  // rounds up, so that no latency shows as 0
std::string level_label(Level level);           // "LOCAL_MAJORITY"

// Empty if no request was sent.
std::string latency_table(const Story& story);  // at most 78 columns wide

}  // namespace rift::chaos::report
