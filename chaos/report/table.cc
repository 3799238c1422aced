#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "chaos/report/anomalies.h"
#include "chaos/report/application.h"
#include "chaos/report/conditions.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/figures.h"
#include "chaos/report/latency_table.h"
#include "chaos/report/leadership.h"
#include "chaos/report/objects.h"
#include "chaos/report/region_table.h"
#include "chaos/report/story.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t label_width = 34;
constexpr std::size_t column_width = 22;
constexpr std::size_t columns_max = 2;    // keyspaces side by side; the others follow below
constexpr std::size_t narrow_width = 15;  // of three columns, if every cell fits
constexpr std::size_t table_width = label_width + columns_max * column_width;
constexpr std::size_t indent = 4;

// Whether every cell but the labels fits a narrow column.
bool is_narrow(const Table& figures) {
  const auto fits = [](const Cell& cell) { return cell.text.size() < narrow_width; };
  const auto row_fits = [&fits](const table::Row& row) {
    return std::ranges::all_of(std::span(row.cells).subspan(1), fits);
  };
  return std::ranges::all_of(std::span(figures.columns).subspan(1), fits, &table::Column::head) &&
         std::ranges::all_of(figures.rows, row_fits);
}

std::string tables(const Story& story, const TableOptions& options) {
  const Table figures = figures_of(story, options);
  const bool fits_one_more = story.results.rows.size() == columns_max + 1 && is_narrow(figures);
  std::string text;
  for (Table part : split(figures, fits_one_more ? columns_max + 1 : columns_max)) {
    part = on_grid(part, {.first = label_width, .others = fits_one_more ? narrow_width : column_width});
    part.rule = std::min(part.rule, table_width);
    text += (text.empty() ? "" : "\n") + terminal(part);
  }
  return text;
}

// A run without rows has no table that could show the effect of its faults.
std::vector<std::string> tell_proofs(const Story& story) {
  constexpr std::size_t told_max = 10;
  std::vector<std::string> told;
  for (const experiment::InjectedFault& one : story.injected) {
    if (told.size() == told_max) {
      told.push_back(fmt::format("The report has {} more.", story.injected.size() - told_max));
      break;
    }
    told.push_back(was_injected(one)
                       ? fmt::format("At {}, {}: {}.", moment(one.begin), tell(one, story.geography), proof_of(one))
                       : fmt::format("Skipped {}: {}.", tell(one), printable(one.skipped)));
  }
  return told;
}

std::string circumstances_text(const Story& story) {
  const check::Results& results = story.results;
  std::string text;
  const auto add = [&text](const std::string& sentence) {
    if (!sentence.empty()) text += wrapped(sentence, table_width, 0) + '\n';
  };
  if (story.is_of_other_store() && !tell_version(story).empty()) add(story.store() + ". " + tell_version(story));
  if (results.subject.network != check::NetworkKind::simulated) add(tell_network_briefly(results.subject));
  if (results.rows.empty()) std::ranges::for_each(tell_proofs(story), add);
  if (!results.rows.empty()) add(tell_inner_proofs(story.injected));
  if (results.rows.empty() || story.is_of_other_store()) std::ranges::for_each(tell_leadership(story), add);
  const auto has_warned = [&story](const check::Row& row) {
    return std::ranges::count(row.reasons, story.why_inconclusive) > 0;
  };
  if (std::ranges::none_of(results.rows, has_warned)) add(tell_doubt(story));
  return text;
}

std::string rows_text(const Story& story, const TableOptions& options) {
  std::string text = tables(story, options);
  const auto has_shares = [](const check::Row& row) {
    const check::Measured& m = row.measured;
    return m.majority.outcomes.total() + m.minority.outcomes.total() + m.roaming.outcomes.total() > 0;
  };
  if (std::ranges::any_of(story.injected, was_injected) && std::ranges::any_of(story.results.rows, has_shares))
    text += wrapped(served_note(story), table_width, 0) + '\n';
  if (const std::string latencies = latency_table(story); !latencies.empty()) text += '\n' + latencies;
  text += region_table(story);
  const auto has_reasons = [](const check::Row& row) { return !row.reasons.empty(); };
  if (std::ranges::any_of(story.results.rows, has_reasons)) text += '\n';
  for (const check::Row& row : story.results.rows) {
    for (const std::string& reason : row.reasons)
      text += wrapped(fmt::format("{}: {}", row_name(row), printable(reason)), table_width, indent) + '\n';
  }
  for (const check::Row& row : story.results.rows) text += guarded_text(row, row_name(row), table_width);
  for (const check::Row& row : story.results.rows) {
    const check::IsolationReport& txns = row.measured.isolation;
    if (txns.transactions == 0) continue;
    text += fmt::format("\n{}:\n  isolation level checked: {}{}\n{}", row_name(row), to_string(txns.promised),
                        txns.is_demanded ? "" : " (not demanded)", isolation_text(txns));
  }
  return text;
}

}  // namespace

std::string table(const Story& story, const TableOptions& options) {
  std::string text = rows_text(story, options);
  for (const std::string& part : {circumstances_text(story), application_text(story, options)})
    text += (text.empty() || part.empty() ? "" : "\n") + part;
  return text;
}

}  // namespace rift::chaos::report
