// The parts of report.html, each for one question of the reader. html.cc puts them together. A part
// is empty if the run has nothing for it. Internal to chaos/report.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "chaos/report/story.h"
#include "chaos/report/svg.h"

namespace rift::chaos::report {

Html details_html(std::string_view summary, const Html& content);
Html section_html(std::string_view headline, const Html& content);
Html folded_html(std::string_view headline, const Html& content);  // a closed section
Html chip_html(check::Verdict verdict, std::string_view remark = "");
Html chip_html(const check::Row& row);  // its verdict
Html keyspace_html(const check::Row& row);
Html promise_html(const Promise& promise);
Html key_html(std::string_view css, std::string_view meaning);  // a colour in a legend
// The whole page. `subject` names the stores.
std::string page_html(std::string_view subject, const Story& story, const Html& content);
// "and 12 more: see results.json", or nothing.
Html more_html(std::size_t shown, std::size_t all);
constexpr std::size_t rows_max = 200;  // of each table

// A table that keeps its first `rows_max` rows, and counts the others.
struct Listing {
  Table table;
  std::size_t all = 0;

  void add(Cells cells) {
    if (++all <= rows_max) table.add(std::move(cells));
  }
  Html html() const { return table::html(table) + more_html(rows_max, all); }
};

Html cart_story_html(const experiment::CartStory& story);  // the top of the page

Html overview_html(const Story& story);   // a card for each keyspace, and the lanes
Html appendix_html(const Story& story);   // all that follows the losses
Html losses_html(const Story& story);     // the comics, and what was lost, by name
Html objects_html(const Story& story);    // carts, counters, locks that broke
Html isolation_html(const Story& story);  // the anomalies of transactions
Html promises_html(const Story& story);   // what was promised and what was seen
Html verdicts_html(const Story& story);   // the figures behind it
Html course_html(const Story& story);     // speed, old values, hints and leaders over time
Html lanes_html(const Story& story);      // what the services and programs did
Html application_html(const Story& story);
Html control_html(const Story& story);
Html regions_html(const Story& story);
Html latency_html(const Story& story);
Html faults_html(const Story& story);
Html source_html(const Story& story);  // the experiment, and how to repeat it

}  // namespace rift::chaos::report
