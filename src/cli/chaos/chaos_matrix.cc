// `rift chaos matrix`: runs the rows of the fault matrix one after the other, and writes one page
// over all.
#include <cstdio>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "chaos/runner/matrix.h"
#include "cli/chaos/experiment_choice.h"
#include "cli/chaos/run_progress.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

namespace runner = chaos::runner;
using chaos::check::Verdict;
using chaos::report::MatrixLine;

struct MatrixOptions {
  Words rows;                    // names or ids; empty: all
  std::string on = "processes";  // or "sim"
  std::uint64_t seed = 1;
  std::string out = "rift-matrix";
  bool is_strict = false;
};

Output matrix_row_output(std::span<const MatrixLine> lines) {
  Output output;
  for (const MatrixLine& line : lines) {
    output.line("{:<24} {:<8} {:<12} {:>4.0f} s  {}", line.experiment, line.keyspace,
                chaos::check::to_string(line.verdict), to_seconds(line.took), line.cost);
    if (line.verdict == Verdict::pass || line.verdict == Verdict::expected) continue;
    for (const std::string& reason : line.reasons) output.line("    {}", reason);
    if (!line.replay.empty()) output.line("    replay   {}", as_typed(line.replay));
  }
  return output;
}

std::string matrix_replay_line(const MatrixOptions& options) {
  return fmt::format("rift chaos matrix{}{}{} --seed {}", options.rows.empty() ? "" : " --rows ",
                     fmt::join(options.rows, ","), options.on == "sim" ? " --on sim" : "", options.seed);
}

Result<Output> run_matrix_rows(const MatrixOptions& options, const Console& console, RunProgress& progress) {
  const runner::Rows rows = TRY(runner::select_rows(chaos::experiment::matrix_rows(), options.rows));
  const runner::On on = system_named(options.on);
  runner::FaultMatrix matrix({.on = on, .seed = options.seed, .out = options.out, .is_strict = options.is_strict},
                             matrix_replay_line(options), progress);
  for (const auto* row : rows) matrix.add(*row, replay_of(row->name, on));
  const auto announce = [&](std::size_t i) {
    if (i < rows.size() && is_terminal(2)) tell("row {} of {}: {}\n", i + 1, rows.size(), rows[i]->name);
  };
  const auto print = [&](std::size_t row, std::span<const MatrixLine> lines) {
    console.print(matrix_row_output(lines));
    std::fflush(stdout);
    announce(row + 1);
  };
  announce(0);
  const Verdict verdict = TRY(matrix.run(print));
  Output output(verdict_exit({verdict}));
  output.json_text(matrix_json(matrix.page()));
  output.line("\npage     {}/index.html", options.out);
  return output;
}

Output run_matrix(const MatrixOptions& options, const Console& console) {
  RunProgress progress({.is_shown = is_terminal(2),
                        .hint = "rift chaos list",
                        .interrupted = "interrupted; the finished rows are in " + options.out + '\n'});
  return progress.conclude(run_matrix_rows(options, console, progress));
}

}  // namespace

Command chaos_matrix_command() {
  Command command({.name = "chaos matrix",
                   .position = 120,
                   .summary = "Run the matrix of built-in fault experiments",
                   .example = "rift chaos matrix --rows leader-isolated,ap-sets --out matrix"});
  auto& options = command.runs(run_matrix);
  command.add("--rows", options.rows, "Run only these rows, separated by commas (rift sim --list)").comma_separated();
  command.add("--on", options.on, "processes (all rows take about 40 minutes) or sim (minutes)")
      .one_of({"processes", "sim"})
      .shows_default();
  command.add_exact("--seed", options.seed, "Seed of every row");
  add_out_folder(command, options.out, "Directory for index.html and the report of each row");
  add_strict(command, options.is_strict);
  command.add_format();
  return command;
}

}  // namespace rift::cli
