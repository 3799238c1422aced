// The faults with their proofs, and the experiment itself.
#include "chaos/report/fault_words.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t source_bytes_max = 50'000;

}  // namespace

Html faults_html(const Story& story) {
  if (story.injected.empty()) return {};
  Listing faults{titled("Faults", {"at", "fault", "duration", "measured effect"})};
  for (const experiment::InjectedFault& one : story.injected) {
    if (!was_injected(one)) {
      faults.add({moment(one.begin), markup("<code>{}</code>", one.text), "SKIPPED", one.skipped});
      continue;
    }
    const std::string length = length_of(one, story.timeline.end);
    faults.add({moment(one.begin), capitalized(tell(one, story.geography)), length.empty() ? "instant" : length,
                proof_of(one)});
  }
  return story.results.rows.empty() ? section_html("Injected faults", faults.html())
                                    : folded_html("Injected faults", faults.html());
}

Html source_html(const Story& story) {
  const check::Results& results = story.results;
  Html content;
  if (!results.replay.empty())
    content +=
        markup("<p>Run it again (seed {}):</p><pre tabindex='0'>{}</pre>", results.seed, excerpt(results.replay, 2000));
  if (!story.source.empty())
    content += markup("<p>The file {}.toml:</p><pre tabindex='0'>{}</pre>", excerpt(story.name, 64),
                      excerpt_lines(story.source, source_bytes_max));
  return content.empty() ? Html() : folded_html("The experiment", content);
}

}  // namespace rift::chaos::report
