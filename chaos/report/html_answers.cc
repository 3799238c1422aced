// Whether the answers were right: broken objects, the promises of each keyspace, and the figures of
// the verdicts.
#include <algorithm>

#include "chaos/report/figures.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/objects.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t reasons_max = 5;  // of each kind of object; the others fold away

Html kind_html(const BrokenKind& kind) {
  Html first, others;
  for (std::size_t i = 0; i < std::min(kind.findings.size(), rows_max); ++i) {
    const check::KeyFinding& finding = *kind.findings[i];
    (i < reasons_max ? first : others) +=
        markup("<li><b>{}</b>: {}</li>", excerpt(thing(finding.key), 60), excerpt(finding.reason, 600));
  }
  Html out = markup("<p class='lead'>{}.</p><ul>{}</ul>", capitalized(kind.text), first);
  if (!others.empty()) out += details_html("Show the others", markup("<ul>{}</ul>", others));
  return out + more_html(rows_max, kind.findings.size());
}

Html jobs_html(std::string_view title, const std::vector<std::string>& jobs) {
  constexpr std::size_t jobs_max = 1000;
  Html names;
  for (const std::string& job : std::span(jobs).first(std::min(jobs.size(), jobs_max)))
    names += markup("{}{}", names.empty() ? "" : ", ", excerpt(job, 60));
  return jobs.empty() ? Html() : markup("<p><b>{}:</b> {}</p>{}", title, names, more_html(jobs_max, jobs.size()));
}

Html explanation(const check::Row& row) {
  Html out;
  const auto next_line = [&out] { return out.empty() ? Html() : Html("<br>"); };
  for (const std::string& reason : row.reasons) out += next_line() + excerpt(reason);
  if (!row.witness.empty() && row.verdict != check::Verdict::pass) {
    out += markup("{}For example: {} <small>(operations", next_line(), excerpt(row.witness_reason, 600));
    for (std::uint64_t index : row.witness) out += markup(" {}", index);
    out += " of history.jsonl)</small>";
  }
  return out;
}

}  // namespace

Html objects_html(const Story& story) {
  Html content;
  for (const check::Row& row : story.results.rows) {
    const std::vector<BrokenKind> kinds = broken_kinds(row.measured);
    if (kinds.empty() && row.measured.jobs.repeated.empty()) continue;
    content += markup("<h3>{}</h3>", keyspace_html(row));
    for (const BrokenKind& kind : kinds) content += kind_html(kind);
    content += jobs_html("Jobs that were lost", row.measured.jobs.lost);
    content += jobs_html("Jobs that ran twice or more", row.measured.jobs.repeated);
  }
  return content.empty() ? Html() : folded_html("Anomalies in carts, counters, locks and other objects", content);
}

Html promises_html(const Story& story) {
  if (story.promises.empty()) return {};
  Table table = titled("Guarantees", {"guarantee"});
  for (const check::Row& row : story.results.rows) table.columns.push_back({keyspace_html(row)});
  for (std::size_t i = 0; i < guarantees.size(); ++i) {
    const bool is_in_recipes = guarantees[i] == Guarantee::linearizable || guarantees[i] == Guarantee::durable;
    if (story.is_of_other_store() && !is_in_recipes) continue;
    Cells cells{markup("{}<small>{}</small>", name_of(guarantees[i]), meaning_of(guarantees[i]))};
    for (const Promises& promises : story.promises) cells.push_back(promise_html(promises[i]));
    table.add(cells);
  }
  return folded_html("Guarantees and observed behaviour", markup("<div class='promises'>{}</div>", table::html(table)));
}

Html verdicts_html(const Story& story) {
  if (story.results.rows.empty()) return {};
  Html notes;
  for (const check::Row& row : story.results.rows) {
    if (const Html why = explanation(row); !why.empty()) notes += markup("<p>{}: {}</p>", keyspace_html(row), why);
  }
  const Html caveat = story.is_of_other_store() ? markup("{} {}", lower_bound_note, overwritten_note) : Html();
  return folded_html(
      "Verdicts and measurements",
      markup("{}<p class='more'>{} {}</p>{}", table::html(figures_of(story, {})), figures_note(story), caveat, notes));
}

}  // namespace rift::chaos::report
