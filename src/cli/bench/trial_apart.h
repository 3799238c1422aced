// Runs a trial of `rift bench` in its own process. If the trial is interrupted, neither its nodes
// nor their folder stay behind. Main thread only, before any other thread starts.
#pragma once

#include <functional>
#include <string>

#include "cli/common/output.h"

namespace rift::cli {

// `trial` gets an empty folder and deletes or keeps it when it ends. After Ctrl-C, SIGTERM or the
// end of the terminal, this function deletes it. Returns the result of `trial` in both processes.
// The caller must exit with it: the parent process learns it from the exit code of the other one.
Exit run_in_own_process(Format format, const std::function<Exit(const std::string& folder)>& trial);

}  // namespace rift::cli
