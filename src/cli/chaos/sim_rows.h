// `rift sim --row, --rows, --list`: runs rows of the fault matrix in the simulator, each with
// several seeds, and prints a table of the worst results. It writes no files.
#pragma once

#include "chaos/runner/matrix.h"
#include "cli/command/console.h"

namespace rift::cli {

// `suite` gives the seeds and the threads, and has no experiments yet. `rows` must not be empty.
Result<Output> sim_rows(const chaos::runner::Rows& rows, chaos::runner::Suite& suite, const Console& console);
// The names and titles of all rows. Runs nothing.
Output list_rows();

}  // namespace rift::cli
