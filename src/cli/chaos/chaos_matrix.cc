#include "cli/chaos/chaos_matrix.h"

#include <sys/utsname.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <thread>

#include <fmt/core.h>

#include "base/nearest.h"
#include "chaos/experiment/built_in.h"
#include "chaos/report/matrix_page.h"
#include "cli/chaos/chaos_run.h"
#include "cli/chaos/experiment_run.h"
#include "cli/chaos/verdict_exit.h"
#include "cli/common/progress.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

using chaos::check::Verdict;
using chaos::experiment::BuiltIn;
using chaos::report::MatrixLine;

// Whether a setting shows its price depends on chance. So these rows get more than one seed.
constexpr std::uint64_t seeds_to_show = 3;

// T1 has two keyspaces, so it is no row of `rift sim --rows`.
bool is_in_matrix(std::string_view name) { return chaos::experiment::is_row(name) || name == "T1"; }

Result<std::vector<const BuiltIn*>> find_rows(const std::vector<std::string>& wanted) {
  std::vector<const BuiltIn*> rows;
  std::vector<std::string> names;
  for (const BuiltIn& one : chaos::experiment::built_ins()) {
    if (!is_in_matrix(one.name)) continue;
    names.push_back(one.name);
    if (wanted.empty()) rows.push_back(&one);
  }
  for (const std::string& name : wanted) {
    auto found = chaos::experiment::find_built_ins(name);
    std::erase_if(found, [](const BuiltIn* one) { return !is_in_matrix(one->name); });
    if (found.empty())
      return rift::fail(Code::invalid,
                        fmt::format("there is no row '{}'; did you mean '{}'?", name, nearest(name, names)));
    for (const BuiltIn* one : found) {
      if (std::find(rows.begin(), rows.end(), one) == rows.end()) rows.push_back(one);
    }
  }
  return rows;
}

std::string machine() {
  utsname system{};
  ::uname(&system);
  return fmt::format("{} cores, {} {}", std::thread::hardware_concurrency(), system.sysname, system.release);
}

void print_line(const MatrixLine& line) {
  write_out("{:<14} {:<8} {:<12} {:>4.0f} s  {}\n", line.row, line.keyspace, chaos::check::to_string(line.verdict),
            to_seconds(line.took), line.cost);
  const bool is_good = line.verdict == Verdict::pass || line.verdict == Verdict::expected;
  if (is_good) return;
  for (const std::string& reason : line.reasons) write_out("    {}\n", reason);
  if (!line.replay.empty()) write_out("    replay   {}\n", as_typed(line.replay));
}

class MatrixRun {
 public:
  MatrixRun(const Context& context, const MatrixOptions& options) : context_(context), options_(options) {
    std::string rows;
    for (const std::string& row : options.rows) rows += (rows.empty() ? " --rows " : ",") + row;
    matrix_ = {.on = options.on,
               .seed = options.seed,
               .machine = machine(),
               .command = fmt::format("rift chaos matrix{}{} --seed {}", rows, options.on == "sim" ? " --on sim" : "",
                                      options.seed)};
  }

  Result<Exit> run(Stop& stop) {
    const std::vector<const BuiltIn*> rows = TRY(find_rows(options_.rows));
    for (std::size_t i = 0; i < rows.size(); ++i) {
      if (is_terminal(2)) tell("row {} of {}: {}  {}\n", i + 1, rows.size(), rows[i]->name, parse(*rows[i]).title);
      TRY(run(*rows[i], stop));
      TRY(write());  // after every row, so that an interrupted run leaves what it has
    }
    if (context_.format == Format::json) write_out("{}", chaos::report::matrix_json(matrix_));
    if (context_.format == Format::text) write_out("\npage     {}/index.html\n", options_.out);
    std::vector<Verdict> verdicts;
    for (const MatrixLine& line : matrix_.lines) verdicts.push_back(line.verdict);
    return verdict_exit(verdicts);
  }

 private:
  Result<void> run(const BuiltIn& row, Stop& stop) {
    const auto experiment = parse(row);
    const bool is_chance = std::any_of(experiment.demands.begin(), experiment.demands.end(),
                                       [](const auto& one) { return chaos::check::wants_a_violation(one.second); });
    std::vector<MatrixLine> lines;
    for (std::uint64_t i = 0; i < (is_chance ? seeds_to_show : 1); ++i) {
      lines = TRY(run(row, experiment, options_.seed + i, stop));
      // Another seed may show what this one did not, but it excuses nothing.
      const auto has = [&lines](Verdict verdict) {
        return std::any_of(lines.begin(), lines.end(), [&](const MatrixLine& line) { return line.verdict == verdict; });
      };
      if (!has(Verdict::not_shown) || has(Verdict::fail) || has(Verdict::error)) break;
    }
    for (MatrixLine& line : lines) add(std::move(line));
    return {};
  }

  Result<std::vector<MatrixLine>> run(const BuiltIn& row, const chaos::experiment::Experiment& experiment,
                                      std::uint64_t seed, Stop& stop) {
    const ExperimentRun wanted{.experiment = experiment,
                               .on = options_.on == "sim" ? On::sim : On::processes,
                               .seed = seed,
                               .replay = replay_line(row.name, options_.on, seed),
                               .out = options_.out + "/" + row.name,
                               .shows_progress = is_terminal(2)};
    const auto start = std::chrono::steady_clock::now();
    const auto ran = cli::run(wanted, stop);
    const Duration took = std::chrono::steady_clock::now() - start;
    if (!ran && stop.is_asked()) return tl::unexpected(ran.error());
    MatrixLine line{.row = row.name,
                    .title = experiment.title,
                    .took = took,
                    .replay = wanted.replay,
                    .report = row.name + "/report.html"};
    if (!ran) {  // the cluster did not start: the other rows may still run
      line.reasons = {ran.error().detail};
      line.report.clear();
      return std::vector{line};
    }
    std::vector<MatrixLine> lines;
    for (const auto& judged : ran->story.results.rows) {
      line.keyspace = judged.keyspace;
      line.mode = judged.mode;
      line.verdict = judged.verdict;
      line.reasons = judged.reasons;
      line.proof = chaos::report::proof_of(ran->story.struck);
      line.cost = chaos::report::cost_of(judged);
      lines.push_back(line);
    }
    return lines;
  }

  void add(MatrixLine line) {
    if (context_.format == Format::text) print_line(line);
    std::fflush(stdout);
    matrix_.lines.push_back(std::move(line));
  }

  Result<void> write() const {
    std::error_code ignored;  // writing tells
    std::filesystem::create_directories(options_.out, ignored);
    std::ofstream page(options_.out + "/index.html", std::ios::trunc);
    std::ofstream values(options_.out + "/matrix.json", std::ios::trunc);
    page << chaos::report::matrix_html(matrix_);
    values << chaos::report::matrix_json(matrix_);
    if (!page.flush() || !values.flush()) return rift::fail(Code::io, "cannot write to " + options_.out);
    return {};
  }

  const Context& context_;
  const MatrixOptions& options_;
  chaos::report::Matrix matrix_;
};

}  // namespace

Exit run_matrix(const Context& context, const MatrixOptions& options) {
  StopSignal::block();  // end in order, so that no node and no folder stays behind
  Stop stop;
  const auto exit = MatrixRun(context, options).run(stop);
  if (exit) return *exit;
  if (stop.number() == 0) return show_error(context.format, exit.error(), "rift chaos list"), Exit::usage;
  say(stderr, "interrupted; the finished rows are in " + options.out + "\n");
  StopSignal::die_of(stop.number());
}

}  // namespace rift::cli
