#include "cli/chaos/chaos_matrix.h"

#include <sys/utsname.h>

#include <thread>

#include <fmt/core.h>

#include "chaos/report/matrix_page.h"
#include "cli/chaos/chaos_run.h"
#include "cli/chaos/suite.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

using chaos::check::Verdict;
using chaos::experiment::BuiltIn;
using chaos::report::MatrixLine;

constexpr std::uint64_t seeds_to_show = 3;

std::string machine() {
  utsname system{};
  ::uname(&system);
  return fmt::format("{} cores, {} {}", std::thread::hardware_concurrency(), system.sysname, system.release);
}

void print_line(const MatrixLine& line) {
  write_out("{:<24} {:<8} {:<12} {:>4.0f} s  {}\n", line.experiment, line.keyspace,
            chaos::check::to_string(line.verdict), to_seconds(line.took), line.cost);
  const bool is_good = line.verdict == Verdict::pass || line.verdict == Verdict::expected;
  if (is_good) return;
  for (const std::string& reason : line.reasons) write_out("    {}\n", reason);
  if (!line.replay.empty()) write_out("    replay   {}\n", as_typed(line.replay));
}

std::vector<MatrixLine> lines_of(const BuiltIn& row, const ExperimentRan& ran) {
  std::vector<MatrixLine> lines;
  for (const auto& judged : ran.story.results.rows) {
    const bool has_started = !judged.keyspace.empty();
    lines.push_back({.row = id_of(row),
                     .experiment = row.name,
                     .title = parse(row).title,
                     .keyspace = judged.keyspace,
                     .mode = judged.mode,
                     .verdict = judged.verdict,
                     .reasons = judged.reasons,
                     .proof = chaos::report::proof_of(ran.story.injected),
                     .cost = chaos::report::cost_of(judged),
                     .took = ran.took,
                     .replay = ran.story.results.replay,
                     .report = has_started ? id_of(row) + "/report.html" : ""});
  }
  return lines;
}

Series series_of(const BuiltIn& row, const MatrixOptions& options) {
  chaos::experiment::Experiment experiment = parse(row);
  experiment.name = id_of(row);
  return {.plans = {{.experiment = std::move(experiment)}},
          .on = options.on == "sim" ? On::sim : On::processes,
          .out = options.out + "/" + id_of(row),
          .name = row.name,
          .replay = [&](std::uint64_t seed) { return replay_line(row.name, options.on, seed); }};
}

Result<Exit> run_rows(Format format, const MatrixOptions& options, Stop& stop) {
  const Rows rows = TRY(select_rows(chaos::experiment::matrix_rows(), options.rows));
  std::string command = "rift chaos matrix";
  for (const std::string& row : options.rows) command += (&row == &options.rows.front() ? " --rows " : ",") + row;
  command += fmt::format("{} --seed {}", options.on == "sim" ? " --on sim" : "", options.seed);
  chaos::report::Matrix matrix{.on = options.on, .seed = options.seed, .machine = machine(), .command = command};
  Suite suite{.title = "Fault matrix",
              .first_seed = options.seed,
              .attempts = seeds_to_show,
              .settings = {.strict = options.strict, .shows_progress = is_terminal(2)},
              .junit = options.out + "/junit.xml"};
  for (const BuiltIn* row : rows) suite.series.push_back(series_of(*row, options));
  const auto announce = [&](std::size_t i) {
    if (i < rows.size() && is_terminal(2)) tell("row {} of {}: {}\n", i + 1, rows.size(), rows[i]->name);
  };
  // The files are written after every row, so that an interrupted run leaves what it has.
  suite.on_result = [&](SeedResult& result) -> Result<void> {
    for (MatrixLine& line : lines_of(*rows[result.series], result.runs.front())) {
      if (format == Format::text) print_line(line);
      matrix.lines.push_back(std::move(line));
    }
    std::fflush(stdout);
    announce(result.series + 1);
    TRY(write_report_file(options.out + "/index.html", chaos::report::matrix_html(matrix)));
    return write_report_file(options.out + "/matrix.json", chaos::report::matrix_json(matrix));
  };
  announce(0);
  const SuiteResult result = TRY(run_suite(suite, stop));
  if (format == Format::json) write_out("{}", chaos::report::matrix_json(matrix));
  if (format == Format::text) write_out("\npage     {}/index.html\n", options.out);
  return result.exit;
}

}  // namespace

Exit run_matrix(const Context& context, const MatrixOptions& options) {
  return run_until_stopped(
      context.format, [&](Stop& stop) { return run_rows(context.format, options, stop); },
      {.hint = "rift chaos list", .interrupted = "interrupted; the finished rows are in " + options.out});
}

}  // namespace rift::cli
