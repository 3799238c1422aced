// Whether the answers were right: broken objects, the promises of each keyspace, and the figures of
// the verdicts.
#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/objects.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t reasons_max = 5;  // of each kind of object; the others fold away

std::string keyspace_html(const check::Row& row) {
  return fmt::format("{} <small>{}</small>", mode_label(row), escaped(row.keyspace, 64));
}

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

std::string promise_html(const Promise& promise) {
  const std::string_view sign = promise.seen == Seen::held     ? "&#10003;"
                                : promise.seen == Seen::broken ? "&#10007;"
                                                               : "?";
  // What was not promised may break.
  const std::string_view css = promise.seen == Seen::held     ? "good"
                               : promise.seen == Seen::broken ? (promise.is_made ? "bad" : "note")
                                                              : "warn";
  return fmt::format("<span class='{}'>{} {}</span> <small>{}{}{}</small>", css, sign, to_string(promise.seen),
                     promise.is_made ? "guaranteed" : "not guaranteed", promise.why.empty() ? "" : "; ",
                     escaped(promise.why));
}

// `fault_proof` is the minimum over the links: the cut is proven only if each held back traffic.
std::string proof_cell(const check::Row& row) {
  if (row.links.empty()) {
    const bool is_proven =
        !row.proofs.empty() &&
        std::all_of(row.proofs.begin(), row.proofs.end(), [](const check::FaultProof& one) { return one.count > 0; });
    return row.proofs.empty() ? "no fault" : is_proven ? "yes" : "no";
  }
  return blocking_links(row) + " links <small>blocked traffic</small>";
}

std::string stale_cell(const check::Measured& m) {
  if (m.staleness.stale == 0) return "0";
  return fmt::format("{} <small>worst {}</small>", grouped(m.staleness.stale), in_seconds(m.staleness.worst));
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

std::string verdict_row(const check::Row& row) {
  const check::Measured& m = row.measured;
  const auto& first = m.majority.first_success;
  const std::string cells =
      row_html({keyspace_html(row), chip_html(row.verdict), yes_no(m.order()), answered(m.majority.all),
                answered(m.minority.all), first ? in_seconds(*first) : "never", stale_cell(m), lost_count(m, row.mode),
                agreement(m), proof_cell(row)});
  const std::string why = explanation(row);
  return why.empty() ? cells : cells + "<tr><td class='why' colspan='10'>" + why + "</td></tr>";
}

}  // namespace

std::string objects_html(const Story& story) {
  std::string content;
  for (const check::Row& row : story.results.rows) {
    const std::vector<BrokenKind> kinds = broken_kinds(row.measured);
    if (kinds.empty()) continue;
    content += fmt::format("<h3>{}</h3>", keyspace_html(row));
    for (const BrokenKind& kind : kinds) content += kind_html(kind);
  }
  return content.empty() ? "" : section_html("Anomalies in carts, counters, locks and other objects", content);
}

std::string promises_html(const Story& story) {
  if (story.promises.empty()) return "";
  Cells heads{"guarantee"};
  for (const check::Row& row : story.results.rows) heads.push_back(keyspace_html(row));
  std::string rows;
  for (std::size_t i = 0; i < guarantees.size(); ++i) {
    Cells cells{fmt::format("{}<small>{}</small>", name_of(guarantees[i]), meaning_of(guarantees[i]))};
    for (const Promises& promises : story.promises) cells.push_back(promise_html(promises[i]));
    rows += row_html(cells);
  }
  return section_html("Guarantees and observed behaviour",
                      "<div class='promises'>" + table_html("Guarantees", heads, rows) + "</div>");
}

// The text "2.5 s" repeats the default of check::AvailabilityOptions::grace.
std::string verdicts_html(const Story& story) {
  std::string rows;
  for (const check::Row& row : story.results.rows) rows += verdict_row(row);
  const Cells heads{"keyspace",
                    "verdict",
                    "linear-<br>izable",
                    "majority<br>served",
                    "minority<br>served",
                    "first success<br>after the fault",
                    "stale reads",
                    "acknowledged<br>writes lost",
                    "replicas converged<br>after the last fault",
                    "fault<br>took effect"};
  return section_html(
      "Verdicts and measurements",
      table_html("Verdicts", heads, rows) +
          "<p class='more'>EXPECTED: the keyspace kept its guarantees, and showed anomalies that its settings allow. "
          "Served: the share of requests served during faults, excluding the first 2.5 s after each change.</p>");
}

}  // namespace rift::chaos::report
