#include "cli/chaos/run_output.h"

#include <cstdlib>

#include "base/printable.h"
#include "chaos/report/comparison.h"
#include "chaos/report/control.h"
#include "chaos/runner/suite.h"
#include "cli/common/progress.h"

namespace rift::cli {
namespace {

chaos::report::TableOptions table_options() { return {.colour = is_terminal(1) && std::getenv("NO_COLOR") == nullptr}; }

// The table with the verdicts may have left the screen, so the last lines repeat the bad ones.
void repeat_bad_verdicts(Output& output, const chaos::report::Story& story) {
  using chaos::check::Verdict;
  const std::string store = story.is_of_other_store() ? " on " + printable(story.store()) : "";
  const auto repeat = [&](Verdict verdict, std::string_view subject) {
    if (verdict != Verdict::pass && verdict != Verdict::expected)
      output.line("verdict  {} for {}{}; the reasons are above", to_string(verdict), printable(subject), store);
  };
  for (const chaos::check::Row& row : story.results.rows) repeat(row.verdict, row.keyspace);
  if (const auto& application = story.results.application) repeat(application->verdict, "the application");
}

}  // namespace

Output report_output(const chaos::runner::Report& report, const std::string& folder) {
  const chaos::report::Story& story = report.story;
  Output output;
  output.json_text(results_json(story));
  output.line("{}", chaos::report::table(story, table_options()));
  output.line("{}", summarize(story).text());
  output.line("{}", control_text(story));
  repeat_bad_verdicts(output, story);
  output.line("replay   {}", as_typed(story.results.replay));
  output.line("report   {}/report.html", folder);
  if (report.kept.empty()) return output;
  output.note("the cluster's data and the nodes' logs are kept in {}", shell_word(report.kept));
  output.note("next     rift cluster up --dir {0} && rift conflicts --dir {0}", shell_word(report.kept));
  return output;
}

Output comparison_output(std::span<const chaos::runner::Report> reports, const std::string& folder) {
  const auto stories = stories_of(reports);
  Output output;
  output.json_text(chaos::report::comparison_json(stories));
  output.line("{}", chaos::report::comparison_table(stories, table_options()));
  for (const chaos::report::Story& story : stories) repeat_bad_verdicts(output, story);
  output.line("replay   {}", as_typed(stories.front().results.replay));
  output.line("report   {}/report.html", folder);
  return output;
}

}  // namespace rift::cli
