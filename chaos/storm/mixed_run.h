// A mixed run (`rift sim --with mixed`): years of an ap cluster in some seconds. Keyspaces of all
// merge policies are written and deleted from (merge_load.h) under the everyday storm, while
// partitions move and disks fail (mover.h). Owners compare, purge and scrub many times a second. At
// the end all copies must be equal, all tombstones gone, nothing lost silently, and nothing back
// from the dead.
#pragma once

#include "chaos/storm/runner.h"

namespace rift::chaos::storm {

RunResult run_mixed(const RunOptions& options);

}  // namespace rift::chaos::storm
