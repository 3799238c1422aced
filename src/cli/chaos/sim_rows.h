// `rift sim --row, --rows, --list`: runs rows of the fault matrix in the simulator, each with
// several seeds, and prints a table of the worst results. It writes no files.
#pragma once

#include "cli/chaos/suite.h"
#include "cli/commands.h"

namespace rift::cli {

Rows all_rows();
// `suite` gives the seeds and the threads. `rows` must not be empty.
Result<Exit> sim_rows(Format format, const Rows& rows, Suite suite, Stop& stop);
// Prints the names and titles of all rows. Runs nothing.
Exit list_rows(Format format);

}  // namespace rift::cli
