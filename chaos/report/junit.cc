#include "chaos/report/junit.h"

#include <algorithm>

#include "chaos/report/application.h"
#include "chaos/report/layout.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

// What the verdict is to a program that knows only passed, failed, error and skipped.
std::string_view element_of(const TestCase& test) {
  switch (test.verdict) {
    case check::Verdict::pass:
    case check::Verdict::expected:
      return "";
    case check::Verdict::fail:
      return "failure";
    case check::Verdict::error:
      return "error";
    case check::Verdict::not_shown:
    case check::Verdict::inconclusive:
    case check::Verdict::skipped:
      return test.is_strict ? "failure" : "skipped";
  }
  return "error";
}

Html xml_of(const TestCase& test) {
  Html text = markup("  <testcase classname='{}' name='{}' time='{:.3f}'>\n", test.experiment, test.name,
                     to_seconds(test.length));
  const std::string_view element = element_of(test);
  const Html output = excerpt_lines(test.output, table::whole);
  if (!element.empty()) {
    Html why;
    for (const std::string& reason : test.reasons) why += markup("{}\n", reason);
    why += output;  // many viewers show nothing else
    text += markup("    <{} message='{}'>{}</{}>\n", element, to_string(test.verdict), why, element);
  }
  if (!output.empty()) text += markup("    <system-out>{}</system-out>\n", output);
  return text + "  </testcase>\n";
}

}  // namespace

std::vector<TestCase> test_cases(const Story& story) {
  std::vector<TestCase> cases;
  for (const check::Row& row : story.results.rows) {
    cases.push_back({.experiment = story.name,
                     .name = row.keyspace,
                     .verdict = row.verdict,
                     .reasons = row.reasons,
                     .length = story.timeline.end.time_since_epoch()});
  }
  if (const auto& application = story.results.application) {
    cases.push_back({.experiment = story.name,
                     .name = "application",
                     .verdict = application->verdict,
                     .reasons = application->reasons,
                     .length = story.timeline.end.time_since_epoch(),
                     .output = transcript_of(*application)});
  }
  if (!story.control) return cases;
  for (TestCase& test : test_cases(*story.control)) {
    if (test.verdict != check::Verdict::fail && test.verdict != check::Verdict::error) continue;
    test.name = test.name.empty() ? "control run" : test.name + " without faults";
    test.is_of_control = true;
    cases.push_back(std::move(test));
  }
  return cases;
}

std::string junit(const std::string& title, std::span<const TestCase> cases) {
  const auto count = [&](std::string_view element) { return std::ranges::count(cases, element, element_of); };
  Html text = markup(
      "<?xml version='1.0' encoding='UTF-8'?>\n<testsuite name='{}' tests='{}' failures='{}' errors='{}' "
      "skipped='{}'>\n",
      title, cases.size(), count("failure"), count("error"), count("skipped"));
  for (const TestCase& test : cases) text += xml_of(test);
  return (text + "</testsuite>\n").str();
}

}  // namespace rift::chaos::report
