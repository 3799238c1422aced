#include "chaos/runner/matrix.h"

#include <sys/utsname.h>

#include <algorithm>
#include <thread>
#include <utility>

#include <fmt/core.h>

#include "base/nearest.h"
#include "chaos/runner/report_files.h"

namespace rift::chaos::runner {
namespace {

using experiment::BuiltIn;

constexpr std::uint64_t seeds_to_show = 3;

std::string this_machine() {
  utsname system{};
  ::uname(&system);
  return fmt::format("{} cores, {} {}", std::thread::hardware_concurrency(), system.sysname, system.release);
}

std::vector<report::MatrixLine> lines_of(const BuiltIn& row, const Report& made) {
  std::vector<report::MatrixLine> lines;
  for (const auto& judged : made.story.results.rows) {
    const bool has_started = !judged.keyspace.empty();
    lines.push_back({.row = id_of(row),
                     .experiment = row.name,
                     .title = parse(row).title,
                     .keyspace = judged.keyspace,
                     .mode = judged.mode,
                     .verdict = judged.verdict,
                     .reasons = judged.reasons,
                     .proof = report::proof_of(made.story.injected),
                     .cost = report::cost_of(judged, made.story.costs_of(judged)),
                     .took = made.took,
                     .replay = made.story.results.replay,
                     .report = has_started ? id_of(row) + "/report.html" : ""});
  }
  return lines;
}

}  // namespace

Rows rows_with_one_keyspace() {
  Rows rows = experiment::matrix_rows();
  std::erase_if(rows, [](const BuiltIn* row) { return !is_row(*row); });
  return rows;
}

Result<Rows> select_rows(const Rows& rows, const std::vector<std::string>& names) {
  Rows selected;
  for (const std::string& name : names) {
    Rows found = experiment::find_built_ins(name);
    std::erase_if(found, [&](const auto* one) { return std::ranges::count(rows, one) == 0; });
    if (found.empty())
      return rift::fail(Code::invalid, fmt::format("there is no row '{}'; did you mean '{}'?", name,
                                                   nearest(name, experiment::names_of(rows))));
    std::erase_if(found, [&](const auto* one) { return std::ranges::count(selected, one) > 0; });
    selected.insert(selected.end(), found.begin(), found.end());
  }
  return names.empty() ? rows : selected;
}

FaultMatrix::FaultMatrix(Run common, const std::string& command, Listener& listener)
    : common_(std::move(common)),
      suite_({.title = "Fault matrix",
              .first_seed = common_.seed,
              .attempts = seeds_to_show,
              .junit = common_.out + "/junit.xml"},
             listener),
      page_{.on = std::string(to_string(common_.on)),
            .seed = common_.seed,
            .machine = this_machine(),
            .command = command} {}

void FaultMatrix::add(const BuiltIn& row, Replay replay) {
  Run one = common_;
  one.plan.experiment = parse(row);
  one.plan.experiment.name = id_of(row);
  one.out += "/" + id_of(row);
  one.replay = std::move(replay);
  suite_.add({std::move(one)}, row.name);
  rows_.push_back(&row);
}

Result<check::Verdict> FaultMatrix::run(const OnRow& on_row) {
  // The files are written after every row, so that an interrupted run leaves what it has.
  return suite_.run([&](std::size_t row, std::span<const Report> reports, const std::string&) -> Result<void> {
    const auto lines = lines_of(*rows_[row], reports.front());
    on_row(row, lines);
    page_.lines.insert(page_.lines.end(), lines.begin(), lines.end());
    TRY(write_report_file(common_.out + "/index.html", report::matrix_html(page_)));
    return write_report_file(common_.out + "/matrix.json", report::matrix_json(page_));
  });
}

}  // namespace rift::chaos::runner
