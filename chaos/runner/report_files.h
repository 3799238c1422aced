// Writes the files of reports. chaos/report makes their contents.
#pragma once

#include <span>
#include <string>

#include "chaos/runner/run.h"

namespace rift::chaos::runner {

// Creates the folder too.
Result<void> write_report_file(const std::string& path, const std::string& text);

// Writes report.html, results.json, junit.xml and experiment.toml into the folder of `run`.
Result<void> write_report(const Run& run, const report::Story& story);
// Removes those of them that state a verdict.
void remove_verdicts(const std::string& folder);

// Writes report.html, results.json, comparison.md and comparison.svg for runs on several stores.
Result<void> write_comparison(const std::string& folder, std::span<const report::Story> stories);

}  // namespace rift::chaos::runner
