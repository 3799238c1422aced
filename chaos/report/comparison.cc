#include "chaos/report/comparison.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "chaos/report/application.h"
#include "chaos/report/conditions.h"
#include "chaos/report/control.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/figures.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/latency_table.h"
#include "chaos/report/leadership.h"
#include "chaos/report/objects.h"
#include "chaos/report/region_table.h"
#include "chaos/report/words.h"
#include "table/width.h"

namespace rift::chaos::report {
namespace {

struct Column {
  std::string_view upper;  // the two lines of its head
  std::string_view lower;
  std::size_t width;  // in a terminal
};
constexpr std::array<Column, 6> compared = {{{"majority", "served", 9},
                                             {"write", "outage", 11},
                                             {"minority", "reads", 9},
                                             {"minority", "writes", 9},
                                             {"stale", "reads", 7},
                                             {"lost", "writes", 7}}};
constexpr std::array compared_guarantees = {Guarantee::linearizable, Guarantee::durable};
constexpr std::size_t level_width = 15;
constexpr std::size_t verdict_width = 13;
constexpr std::size_t comparison_width = 79;

// In the order of `compared`.
Cells compared_cells(const Story& story, const check::Row& row) {
  const check::Measured& m = row.measured;
  return {answered(m.majority.all),    write_outage_figure(m), answered(m.minority.reads),
          answered(m.minority.writes), stale_figure(m),        lost_figure(row, story.costs_of(row))};
}

Cells compared_heads() {
  Cells heads{"store and level", "verdict"};
  for (const Column& column : compared) heads.push_back(fmt::format("{} {}", column.upper, column.lower));
  heads.insert(heads.end(), {"linearizable", "durable"});
  return heads;
}

// A store that did not run has the default.
Duration grace_of(const Story& story) { return story.timeline.grace(); }

std::string comparison_note(const Story& story) {
  return fmt::format(
      "Write outage: the longest time in which the majority side served no write. Minority reads and writes: the share "
      "served. {} {} {}",
      figures_note(story), lower_bound_note, overwritten_note);
}

std::string level_of(const check::Row& row) {
  const std::string name = printable(row.keyspace, 64);
  return row.store.empty() ? fmt::format("{} ({})", name, to_string(row.mode)) : name;
}

const Promise& promise_of(const Story& story, std::size_t row, Guarantee guarantee) {
  return story.promises.at(row).at(static_cast<std::size_t>(guarantee));
}

std::string promise_text(const Promise& promise) {
  return fmt::format("{} ({})", to_string(promise.seen), promise.is_made ? "guaranteed" : "not guaranteed");
}

// " (12 overwritten)", or nothing.
std::string overwritten_remark(const Costs& costs) {
  return costs.toll && costs.toll->overwritten > 0 ? fmt::format(" ({} overwritten)", grouped(costs.toll->overwritten))
                                                   : "";
}

Cells condition_heads() { return {"store", "version", "failure timeout", "network", "measured faults", "warning"}; }

// In the order of condition_heads(). `quote` makes text of any bytes.
Cells condition_cells(const Story& story, std::string (*quote)(const std::string&)) {
  const check::Subject& subject = story.results.subject;
  Cells cells{story.store(),           subject.version,
              subject.failure_timeout, std::string(tell_network(subject).empty() ? "" : to_string(subject.network)),
              tell_fault_time(story),  story.why_inconclusive};
  for (std::string& cell : cells) cell = cell.empty() ? "-" : quote(on_one_line(cell));
  return cells;
}

// An application has a verdict, but no figures.
Cells application_cells(Cells name_and_verdict) {
  name_and_verdict.resize(compared_heads().size(), "-");
  return name_and_verdict;
}

// The line above the levels of a store, for a terminal.
std::string store_line(const Story& story) {
  std::string line = story.store() + ": " + tell_fault_time(story);
  if (!tell_network(story.results.subject).empty())
    line += fmt::format(" ({})", to_string(story.results.subject.network));
  if (!story.why_inconclusive.empty()) line += "; see the warning below";
  return wrapped(line, comparison_width, 4) + '\n';
}

// Tells each network once.
std::set<std::string> tell_networks(std::span<const Story> stories) {
  std::set<std::string> told;
  for (const Story& story : stories) told.insert(tell_network(story.results.subject));
  told.erase("");
  return told;
}

// The other conditions, and the leaders.
std::vector<std::string> tell_run(const Story& story) {
  std::vector<std::string> told = tell_conditions(story);
  std::erase(told, tell_network(story.results.subject));
  if (std::string proofs = tell_inner_proofs(story.injected); !proofs.empty()) told.push_back(std::move(proofs));
  for (std::string& sentence : tell_leadership(story)) told.push_back(std::move(sentence));
  return told;
}

// The sentences about one run, for a terminal.
std::string run_text(const Story& story, const TableOptions& options) {
  const Summary summary = summarize(story);
  std::string text = '\n' + wrapped(story.store() + ": " + summary.opening, comparison_width, 2) + '\n';
  for (const std::string& told : tell_run(story)) text += "  " + wrapped(told, comparison_width - 2, 2) + '\n';
  for (std::size_t i = 0; i < summary.parts.size(); ++i) {
    const check::Row& row = story.results.rows[i];
    std::string told = fmt::format("- {}: {}", level_of(row), summary.parts[i].text);
    for (const Guarantee guarantee : compared_guarantees)
      told += fmt::format(" {}: {}.", name_of(guarantee), promise_text(promise_of(story, i, guarantee)));
    for (const std::string& reason : row.reasons) {
      if (reason != story.why_inconclusive) told += fmt::format(" {}.", capitalized(printable(reason)));
    }
    text += wrapped(told, comparison_width, 2) + '\n';
  }
  for (const check::Row& row : story.results.rows) text += guarded_text(row, level_of(row), comparison_width);
  text += application_text(story, options);
  const std::string latencies = latency_table(story);
  return (latencies.empty() ? text : text + '\n' + latencies) + region_table(story) + control_text(story);
}

std::string compared_rows_html(const Story& story) {
  std::string rows;
  for (std::size_t i = 0; i < story.results.rows.size(); ++i) {
    const check::Row& row = story.results.rows[i];
    Cells cells = compared_cells(story, row);
    cells.back() += overwritten_remark(story.costs_of(row));
    if (const Loss* loss = story.costs_of(row).example())
      cells.back() += fmt::format("<small>{}: {}</small>", escaped(thing(loss->key), 24), escaped(name_of(*loss), 24));
    cells.insert(cells.begin(),
                 {fmt::format("{}<small>{}</small>", escaped(story.store()), escaped(level_of(row))), chip_html(row)});
    for (const Guarantee guarantee : compared_guarantees) {
      const Promise& promise = promise_of(story, i, guarantee);
      cells.push_back(promise_html({.is_made = promise.is_made, .seen = promise.seen}));
    }
    rows += row_html(cells);
  }
  if (const auto& application = story.results.application)
    rows += row_html(
        application_cells({escaped(story.store()) + "<small>application</small>", chip_html(application->verdict)}));
  return rows;
}

std::string markdown_text(const std::string& text) {
  std::string out;
  for (const char c : printable(on_one_line(text), 2 * settings_bytes_max)) {
    if (std::string_view("\\`*_[]|~{").find(c) != std::string_view::npos) out += '\\';
    out += c == '<' ? "&lt;" : c == '&' ? "&amp;" : std::string(1, c);
  }
  return out;
}

std::string markdown_row(const Cells& cells) { return fmt::format("| {} |\n", fmt::join(cells, " | ")); }

std::string markdown_table(const Cells& heads, const std::string& rows) {
  return markdown_row(heads) + markdown_row(Cells(heads.size(), "---")) + rows;
}

std::string compared_rows_markdown(const Story& story) {
  std::string rows;
  for (std::size_t i = 0; i < story.results.rows.size(); ++i) {
    const check::Row& row = story.results.rows[i];
    Cells cells = compared_cells(story, row);
    cells.back() += overwritten_remark(story.costs_of(row));
    cells.insert(cells.begin(),
                 {markdown_text(story.store() + ", " + level_of(row)), std::string(to_string(row.verdict))});
    for (const Guarantee guarantee : compared_guarantees)
      cells.push_back(promise_text(promise_of(story, i, guarantee)));
    rows += markdown_row(cells);
  }
  if (const auto& application = story.results.application)
    rows += markdown_row(application_cells(
        {markdown_text(story.store() + ", application"), std::string(to_string(application->verdict))}));
  return rows;
}

std::string settings_markdown(const Story& story) {
  std::string text = ended_line(
      fmt::format("- **{}**: {}", markdown_text(story.store()), markdown_text(story.results.subject.settings)));
  for (const check::Row& row : story.results.rows) {
    if (!row.level_description.empty())
      text += fmt::format("    - {}: {}\n", markdown_text(level_of(row)), markdown_text(row.level_description));
  }
  for (const std::string& told : tell_leadership(story)) text += "    - " + markdown_text(told) + '\n';
  for (const std::string& told : tell_control(story)) text += "    - " + markdown_text(told) + '\n';
  return text;
}

// No line can end an indented code block, unlike a fenced one.
std::string application_markdown(const Story& story) {
  if (!story.results.application) return "";
  const check::ApplicationVerdict& application = *story.results.application;
  const std::string told = fmt::format("Application on {}: {}.", story.store(), fmt::join(application.reasons, "; "));
  return fmt::format("\n{}\n\n{}", markdown_text(told), transcript_of(application));
}

}  // namespace

std::string comparison_table(std::span<const Story> stories, const TableOptions& options) {
  std::string upper(level_width + verdict_width, ' '),
      lower = fitted("", level_width) + fitted("verdict", verdict_width);
  for (const Column& column : compared) {
    upper += fitted(column.upper, column.width);
    lower += fitted(column.lower, column.width);
  }
  std::string text = ended_line(upper) + ended_line(lower) + std::string(comparison_width, '-') + '\n';
  for (const Story& story : stories) {
    text += store_line(story);
    for (const check::Row& row : story.results.rows) {
      std::string level = "  " + level_of(row);
      if (level.size() >= level_width) text += std::exchange(level, "") + '\n';
      std::string line = fitted(level, level_width) + verdict_cell(row.verdict, verdict_width, options);
      const Cells cells = compared_cells(story, row);
      for (std::size_t i = 0; i < cells.size(); ++i) line += fmt::format("{:{}} ", cells[i], compared.at(i).width - 1);
      text += ended_line(std::move(line));
    }
    if (const auto& application = story.results.application)
      text +=
          ended_line(fitted("  application", level_width) + verdict_cell(application->verdict, verdict_width, options));
  }
  for (const std::string& network : tell_networks(stories)) text += '\n' + wrapped(network, comparison_width, 0) + '\n';
  for (const Story& story : stories) text += run_text(story, options);
  return text;
}

std::string comparison_html(std::span<const Story> stories) {
  std::vector<std::string> stores;
  std::string rows, conditions, runs;
  for (const Story& story : stories) {
    stores.push_back(story.store());
    rows += compared_rows_html(story);
    conditions += row_html(condition_cells(story, [](const std::string& text) { return escaped(text); }));
    runs += fmt::format(
        "<h2>{}<small>{}</small></h2>{}{}", escaped(story.store()), escaped(summarize(story).opening, 1000),
        overview_html(story),
        folded_html("Lost writes, stale reads and other details", losses_html(story) + appendix_html(story)));
  }
  return page_html(
      "Comparison", stories.front(),
      fmt::format("<h1>One experiment on {}</h1><p class='more on-narrow'>Scroll the table sideways.</p><section "
                  "class='card compare'>{}<p class='more'>{}</p></section>{}{}{}",
                  escaped(listed(stores), 2000), table_html("Comparison", compared_heads(), rows),
                  comparison_note(*std::ranges::max_element(stories, {}, grace_of)),
                  section_html("Conditions", "<div class='promises'>" +
                                                 table_html("Conditions", condition_heads(), conditions) + "</div>"),
                  section_html("Leaders, service and lost writes", picture_html("Timelines", comparison_svg(stories))),
                  runs));
}

std::string comparison_markdown(std::span<const Story> stories) {
  std::string rows, conditions, networks, settings, applications;
  std::vector<std::string> commands;
  for (const Story& story : stories) {
    rows += compared_rows_markdown(story);
    conditions += markdown_row(condition_cells(story, markdown_text));
    settings += settings_markdown(story);
    applications += application_markdown(story);
    std::string command = printable(story.results.replay, 2000);
    if (std::ranges::count(commands, command) == 0) commands.push_back(std::move(command));
  }
  for (const std::string& network : tell_networks(stories)) networks += markdown_text(network) + "\n\n";
  return fmt::format("{}\n{}\n\n{}\n{}{}{}\n```sh\n{}\n```\n", markdown_table(compared_heads(), rows),
                     comparison_note(*std::ranges::max_element(stories, {}, grace_of)),
                     markdown_table(condition_heads(), conditions), networks, settings, applications,
                     fmt::join(commands, "\n"));
}

}  // namespace rift::chaos::report
