// The parts of report.html, each for one question of the reader. html.cc puts them together. Every
// string that comes from the run must pass through escaped(). Internal to chaos/report.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "chaos/report/story.h"
#include "chaos/report/svg.h"

namespace rift::chaos::report {

// Building blocks. All strings but `label` are HTML.
using Cells = std::vector<std::string>;
std::string row_html(const Cells& cells);  // the first cell is the head of its row
// A table that scrolls sideways where it does not fit. `label` names it for screen readers.
std::string table_html(std::string_view label, const Cells& heads, const std::string& rows);
std::string picture_html(std::string_view label, const std::string& svg);  // it scrolls likewise
std::string details_html(std::string_view summary, const std::string& content);
std::string section_html(std::string_view headline, const std::string& content);
std::string folded_html(std::string_view headline, const std::string& content);  // a closed section
std::string chip_html(check::Verdict verdict, std::string_view remark = "");
std::string chip_html(const check::Row& row);  // its verdict
std::string keyspace_html(const check::Row& row);
std::string promise_html(const Promise& promise);
// The whole page. `subject` is text, and names the stores.
std::string page_html(std::string_view subject, const Story& story, const std::string& content);
// "and 12 more: see results.json", or nothing.
std::string more_html(std::size_t shown, std::size_t all);
constexpr std::size_t rows_max = 200;  // of each table

std::string overview_html(const Story& story);   // a card for each keyspace, and the lanes
std::string appendix_html(const Story& story);   // all that follows the losses
std::string losses_html(const Story& story);     // the comics, and what was lost, by name
std::string objects_html(const Story& story);    // carts, counters, locks that broke
std::string isolation_html(const Story& story);  // the anomalies of transactions
std::string promises_html(const Story& story);   // what was promised and what was seen
std::string verdicts_html(const Story& story);   // the figures behind it
std::string course_html(const Story& story);     // speed, old values, hints and leaders over time
std::string lanes_html(const Story& story);      // what the services and programs did
std::string faults_html(const Story& story);
std::string source_html(const Story& story);  // the experiment, and how to repeat it

}  // namespace rift::chaos::report
