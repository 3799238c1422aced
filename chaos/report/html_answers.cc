// Whether the answers were right: broken objects, the promises of each keyspace, and the figures of
// the verdicts.
#include <algorithm>

#include <fmt/core.h>

#include "chaos/report/figures.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/objects.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t reasons_max = 5;  // of each kind of object; the others fold away

std::string kind_html(const BrokenKind& kind) {
  std::string first, others;
  for (std::size_t i = 0; i < std::min(kind.findings.size(), rows_max); ++i) {
    const check::KeyFinding& finding = *kind.findings[i];
    (i < reasons_max ? first : others) +=
        fmt::format("<li><b>{}</b>: {}</li>", escaped(thing(finding.key), 60), escaped(finding.reason, 600));
  }
  std::string out = fmt::format("<p class='lead'>{}.</p><ul>{}</ul>", escaped(capitalized(kind.text)), first);
  if (!others.empty()) out += details_html("Show the others", "<ul>" + others + "</ul>");
  return out + more_html(rows_max, kind.findings.size());
}

std::string jobs_html(std::string_view title, const std::vector<std::string>& jobs) {
  constexpr std::size_t jobs_max = 1000;
  std::string names;
  for (const std::string& job : std::span(jobs).first(std::min(jobs.size(), jobs_max)))
    names += (names.empty() ? "" : ", ") + escaped(job, 60);
  return jobs.empty() ? "" : fmt::format("<p><b>{}:</b> {}</p>{}", title, names, more_html(jobs_max, jobs.size()));
}

std::string explanation(const check::Row& row) {
  std::string out;
  for (const std::string& reason : row.reasons) out += (out.empty() ? "" : "<br>") + escaped(reason);
  if (!row.witness.empty() && row.verdict != check::Verdict::pass) {
    out += fmt::format("{}For example: {} <small>(operations", out.empty() ? "" : "<br>",
                       escaped(row.witness_reason, 600));
    for (std::uint64_t index : row.witness) out += fmt::format(" {}", index);
    out += " of history.jsonl)</small>";
  }
  return out;
}

}  // namespace

std::string objects_html(const Story& story) {
  std::string content;
  for (const check::Row& row : story.results.rows) {
    const std::vector<BrokenKind> kinds = broken_kinds(row.measured);
    if (kinds.empty() && row.measured.jobs.repeated.empty()) continue;
    content += fmt::format("<h3>{}</h3>", keyspace_html(row));
    for (const BrokenKind& kind : kinds) content += kind_html(kind);
    content += jobs_html("Jobs that were lost", row.measured.jobs.lost);
    content += jobs_html("Jobs that ran twice or more", row.measured.jobs.repeated);
  }
  return content.empty() ? "" : folded_html("Anomalies in carts, counters, locks and other objects", content);
}

std::string promises_html(const Story& story) {
  if (story.promises.empty()) return "";
  Cells heads{"guarantee"};
  for (const check::Row& row : story.results.rows) heads.push_back(keyspace_html(row));
  std::string rows;
  for (std::size_t i = 0; i < guarantees.size(); ++i) {
    const bool is_in_recipes = guarantees[i] == Guarantee::linearizable || guarantees[i] == Guarantee::durable;
    if (story.is_of_other_store() && !is_in_recipes) continue;
    Cells cells{fmt::format("{}<small>{}</small>", name_of(guarantees[i]), meaning_of(guarantees[i]))};
    for (const Promises& promises : story.promises) cells.push_back(promise_html(promises[i]));
    rows += row_html(cells);
  }
  return folded_html("Guarantees and observed behaviour",
                     "<div class='promises'>" + table_html("Guarantees", heads, rows) + "</div>");
}

std::string verdicts_html(const Story& story) {
  if (story.results.rows.empty()) return "";
  Cells heads{story.row_noun()}, verdicts{"verdict"};
  std::string notes;
  for (const check::Row& row : story.results.rows) {
    heads.push_back(keyspace_html(row));
    verdicts.push_back(chip_html(row));
    if (const std::string why = explanation(row); !why.empty())
      notes += fmt::format("<p>{}: {}</p>", keyspace_html(row), why);
  }
  std::string rows = row_html(verdicts);
  for (Figure& figure : figures_of(story)) {
    const bool is_part = figure.label.starts_with(' ');
    figure.cells.insert(figure.cells.begin(), is_part ? "&emsp;<small>" + figure.label + "</small>" : figure.label);
    rows += row_html(figure.cells);
  }
  return folded_html(
      "Verdicts and measurements",
      fmt::format("{}<p class='more'>{} {}</p>{}", table_html("Verdicts", heads, rows), figures_note(story),
                  story.is_of_other_store() ? fmt::format("{} {}", lower_bound_note, overwritten_note) : "", notes));
}

}  // namespace rift::chaos::report
