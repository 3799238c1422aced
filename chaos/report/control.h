// Compares a run with its control run (Story::control), so that the faults are blamed only for what
// does not happen without them. Each result is empty if the story has no control run. No I/O.
#pragma once

#include <string>
#include <vector>

#include "chaos/report/story.h"

namespace rift::chaos::report {

// One paragraph for each keyspace and for the application. Fit for a terminal.
std::vector<std::string> tell_control(const Story& story);
// The figures of both runs side by side, with those paragraphs.
std::string control_text(const Story& story);  // whole lines

}  // namespace rift::chaos::report
