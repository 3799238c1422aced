// The program `rift`. Main thread only.
#pragma once

namespace rift::cli {

// Runs the command that the arguments name. Returns the exit code.
int run(int argc, char** argv);

}  // namespace rift::cli
