// Prints the results of `rift bench`, as text or JSON. Main thread only.
#pragma once

#include "bench/bench.h"
#include "bench/failure.h"
#include "cli/common/output.h"

namespace rift::cli {

void show_bench(Format format, const bench::BenchOptions& options, const bench::BenchResult& result);

// Returns `violation` if the store broke a promise, and `usage` if it was only too slow.
Exit show_failure_bench(Format format, const bench::FailureOptions& options, const bench::FailureReport& report);

}  // namespace rift::cli
