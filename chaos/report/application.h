// The verdict on the user's application. Internal to chaos/report.
#pragma once

#include <string>

#include "chaos/report/story.h"

namespace rift::chaos::report {

// Empty if the run has no such verdict.
std::string application_text(const Story& story, const TableOptions& options);  // whole lines

// The command and the end of the output, as printable lines that begin with four spaces.
std::string transcript_of(const check::ApplicationVerdict& application);

}  // namespace rift::chaos::report
