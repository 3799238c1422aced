// The exit code of a verb that judged several runs.
#pragma once

#include <vector>

#include "chaos/check/verdict.h"
#include "cli/command/output.h"

namespace rift::cli {

// `violation` for FAIL, else `usage` for ERROR or no verdict at all, else `not_done` for
// INCONCLUSIVE or NOT SHOWN (the run exists to show a violation, and none occurred).
Exit verdict_exit(const std::vector<chaos::check::Verdict>& verdicts);

}  // namespace rift::cli
