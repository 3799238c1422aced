// The faults with their proofs, and the experiment itself.
#include <fmt/core.h>

#include "chaos/report/fault_words.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t source_bytes_max = 50'000;

}  // namespace

std::string faults_html(const Story& story) {
  if (story.injected.empty()) return "";
  std::string rows;
  for (std::size_t i = 0; i < std::min(story.injected.size(), rows_max); ++i) {
    const experiment::InjectedFault& one = story.injected[i];
    const std::string length = length_of(one, story.timeline.end);
    rows += was_injected(one) ? row_html({moment(one.begin), escaped(capitalized(tell(one, story.geography))),
                                          length.empty() ? "instant" : length, escaped(proof_of(one))})
                              : row_html({moment(one.begin), fmt::format("<code>{}</code>", escaped(one.text)),
                                          "SKIPPED", escaped(one.skipped)});
  }
  const std::string content = table_html("Faults", {"at", "fault", "duration", "measured effect"}, rows) +
                              more_html(rows_max, story.injected.size());
  return story.results.rows.empty() ? section_html("Injected faults", content)
                                    : folded_html("Injected faults", content);
}

std::string source_html(const Story& story) {
  const check::Results& results = story.results;
  std::string content;
  if (!results.replay.empty())
    content += fmt::format("<p>Run it again (seed {}):</p><pre tabindex='0'>{}</pre>", results.seed,
                           escaped(results.replay, 2000));
  if (!story.source.empty())
    content += fmt::format("<p>The file {}.toml:</p><pre tabindex='0'>{}</pre>", escaped(story.name, 64),
                           escaped_lines(story.source, source_bytes_max));
  return content.empty() ? "" : folded_html("The experiment", content);
}

}  // namespace rift::chaos::report
