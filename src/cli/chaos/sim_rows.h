// `rift sim --row, --rows`: runs rows of the experiment matrix in the simulator, each with several
// seeds, and prints a table of the results. A row is one experiment: a cluster, its faults and what
// must hold. The main thread starts it. Each run stays on one worker thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "chaos/check/row.h"
#include "chaos/experiment/built_in.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/commands.h"

namespace rift::cli {

// One run of a row.
struct SimRow {
  std::uint64_t seed = 0;
  chaos::check::Row row;
  std::uint64_t operations = 0;
  Duration simulated{};
  std::uint64_t trace_hash = 0;
};
SimRow run_sim_row(const chaos::experiment::BuiltIn& row, std::uint64_t seed,
                   std::function<void(Time, std::string_view)> narrator = {});

struct RowsOptions {
  std::vector<const chaos::experiment::BuiltIn*> rows;  // at least one
  std::uint64_t first_seed = 1;
  std::uint64_t last_seed = 1;  // not before first_seed
  bool twice = false;           // run every seed twice; another trace is a violation
  std::size_t jobs = 1;         // worker threads, at least one
  // Tests replace it.
  std::function<SimRow(const chaos::experiment::BuiltIn&, std::uint64_t seed)> run =
      [](const chaos::experiment::BuiltIn& row, std::uint64_t seed) { return run_sim_row(row, seed); };
};

std::vector<const chaos::experiment::BuiltIn*> all_rows();

Exit sim_rows(const Context& context, const RowsOptions& options);
// Prints the names and titles of all rows. Runs nothing.
Exit list_rows(Format format);

}  // namespace rift::cli
