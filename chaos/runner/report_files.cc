#include "chaos/runner/report_files.h"

#include <filesystem>
#include <fstream>
#include <vector>

#include <fmt/core.h>

#include "chaos/report/comparison.h"
#include "chaos/report/junit.h"

namespace rift::chaos::runner {

Result<void> write_report_file(const std::string& path, const std::string& text) {
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::path(path).parent_path();
  std::filesystem::create_directories(folder, error);
  if (error) return rift::fail(Code::io, fmt::format("cannot create {}: {}", folder.string(), error.message()));
  std::ofstream file(path, std::ios::trunc);
  file << text;
  if (!file.flush()) return rift::fail(Code::io, "cannot write " + path);
  return {};
}

Result<void> write_report(const Run& run, const report::Story& story) {
  TRY(write_report_file(run.out + "/results.json", report::results_json(story)));
  std::vector<report::TestCase> cases = report::test_cases(story);
  for (report::TestCase& one : cases) one.is_strict = run.is_strict;
  TRY(write_report_file(run.out + "/junit.xml", report::junit(story.title, cases)));
  TRY(write_report_file(run.out + "/report.html", report::html(story)));
  return write_report_file(run.out + "/experiment.toml", run.plan.experiment.source);
}

void remove_verdicts(const std::string& folder) {
  std::error_code ignored;
  for (const char* name : {"/results.json", "/junit.xml", "/report.html"})
    std::filesystem::remove(folder + name, ignored);
}

Result<void> write_comparison(const std::string& folder, std::span<const report::Story> stories) {
  TRY(write_report_file(folder + "/results.json", report::comparison_json(stories)));
  TRY(write_report_file(folder + "/report.html", report::comparison_html(stories)));
  TRY(write_report_file(folder + "/comparison.md", report::comparison_markdown(stories)));
  return write_report_file(folder + "/comparison.svg", report::comparison_svg(stories));
}

}  // namespace rift::chaos::runner
