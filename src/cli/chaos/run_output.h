// Turns the runner's reports into Output.
#pragma once

#include <span>
#include <string>

#include "chaos/runner/run.h"
#include "cli/command/output.h"

namespace rift::cli {

// The table of verdicts, what it cost in words, and where the report is. In JSON, results.json.
Output report_output(const chaos::runner::Report& report, const std::string& folder);
// The same for the runs of one experiment on several stores.
Output comparison_output(std::span<const chaos::runner::Report> reports, const std::string& folder);

}  // namespace rift::cli
