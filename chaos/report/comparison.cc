#include "chaos/report/comparison.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printable.h"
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

namespace rift::chaos::report {
namespace {

using table::markdown;

constexpr std::array compared_guarantees = {Guarantee::linearizable, Guarantee::durable};
constexpr std::size_t level_width = 14;
constexpr std::size_t comparison_width = 79;

// The columns that a terminal and the pages share.
Table compared_columns() {
  return {.columns = {{.width = level_width},
                      {"verdict", 12},
                      {"majority\nserved", 8},
                      {"write\noutage", 10},
                      {"minority\nreads", 8},
                      {"minority\nwrites", 8},
                      {"stale\nreads", 6},
                      {"lost\nwrites", 6}},
          .title = "Comparison",
          .inset = 2,
          .rule = comparison_width,
          .is_trimmed = true};
}

// `cells` has the name and the verdict. Appends the figures.
Cells with_figures(Cells cells, const Story& story, const check::Row& row) {
  const check::Measured& m = row.measured;
  cells.insert(cells.end(), {answered(m.majority.all), write_outage_figure(m), answered(m.minority.reads),
                             answered(m.minority.writes), stale_figure(m), lost_figure(row, story.costs_of(row))});
  return cells;
}

// A store that did not run has the default.
Duration grace_of(const Story& story) { return story.timeline.grace(); }

std::string comparison_note(std::span<const Story> stories) {
  return fmt::format(
      "Write outage: the longest time in which the majority side served no write. Minority reads and writes: the share "
      "served. {} {} {}",
      figures_note(*std::ranges::max_element(stories, {}, grace_of)), lower_bound_note, overwritten_note);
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

// Adds what a terminal has no room for to the count of lost writes.
Cell detailed_losses(std::string text, const Costs& costs) {
  if (costs.toll && costs.toll->overwritten > 0)
    text += fmt::format(" ({} overwritten)", grouped(costs.toll->overwritten));
  const Loss* loss = costs.example();
  if (loss == nullptr) return text;
  return {text, markup("{}<small>{}: {}</small>", text, excerpt(thing(loss->key), 24), excerpt(name_of(*loss), 24))};
}

// The rows of one store, for the pages.
void add_compared(Table& compared, const Story& story) {
  const auto name = [&story](const std::string& part) {
    return Cell(story.store() + ", " + part, markup("{}<small>{}</small>", story.store(), part));
  };
  for (std::size_t i = 0; i < story.results.rows.size(); ++i) {
    const check::Row& row = story.results.rows[i];
    const Cell verdict(std::string(to_string(row.verdict)), chip_html(row));
    Cells cells = with_figures({name(level_of(row)), verdict}, story, row);
    cells.back() = detailed_losses(cells.back().text, story.costs_of(row));
    for (const Guarantee guarantee : compared_guarantees) {
      const Promise& promise = promise_of(story, i, guarantee);
      cells.emplace_back(promise_text(promise), promise_html({.is_made = promise.is_made, .seen = promise.seen}));
    }
    compared.add(cells);
  }
  if (const auto& application = story.results.application) {
    const Cell verdict(std::string(to_string(application->verdict)), chip_html(application->verdict));
    Cells cells{name("application"), verdict};
    cells.resize(compared.columns.size(), "-");  // an application has no figures
    compared.add(cells);
  }
}

Table compared_on_pages(std::span<const Story> stories) {
  Table compared = compared_columns();
  compared.columns.front().head = "store and level";
  compared.columns.insert(compared.columns.end(), {{"linearizable"}, {"durable"}});
  for (const Story& story : stories) add_compared(compared, story);
  return compared;
}

Table conditions_of(std::span<const Story> stories) {
  Table conditions =
      titled("Conditions", {"store", "version", "failure timeout", "network", "measured faults", "warning"});
  for (const Story& story : stories) {
    const check::Subject& subject = story.results.subject;
    const std::string_view network = tell_network(subject).empty() ? "" : to_string(subject.network);
    Cells cells{story.store(), subject.version,        subject.failure_timeout,
                network,       tell_fault_time(story), story.why_inconclusive};
    for (Cell& cell : cells) cell = cell.text.empty() ? "-" : on_one_line(cell.text);
    conditions.add(cells);
  }
  return conditions;
}

// The line above the levels of a store, for a terminal.
std::string store_line(const Story& story) {
  std::string line = story.store() + ": " + tell_fault_time(story);
  if (!tell_network(story.results.subject).empty())
    line += fmt::format(" ({})", to_string(story.results.subject.network));
  if (!story.why_inconclusive.empty()) line += "; see the warning below";
  return wrapped(line, comparison_width, 4);
}

// Tells each network once.
std::set<std::string> tell_networks(std::span<const Story> stories, std::string (*tell_one)(const check::Subject&)) {
  std::set<std::string> told;
  for (const Story& story : stories) told.insert(tell_one(story.results.subject));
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

std::string settings_markdown(const Story& story) {
  std::string text =
      ended_line(fmt::format("- **{}**: {}", markdown(story.store()), markdown(story.results.subject.settings)));
  for (const check::Row& row : story.results.rows) {
    if (!row.level_description.empty())
      text += fmt::format("    - {}: {}\n", markdown(level_of(row)), markdown(row.level_description));
  }
  for (const std::string& told : tell_leadership(story)) text += "    - " + markdown(told) + '\n';
  for (const std::string& told : tell_control(story)) text += "    - " + markdown(told) + '\n';
  return text;
}

// No line can end an indented code block, unlike a fenced one.
std::string application_markdown(const Story& story) {
  if (!story.results.application) return "";
  const check::ApplicationVerdict& application = *story.results.application;
  const std::string told = fmt::format("Application on {}: {}.", story.store(), fmt::join(application.reasons, "; "));
  return fmt::format("\n{}\n\n{}", markdown(told), transcript_of(application));
}

}  // namespace

std::string comparison_table(std::span<const Story> stories, const TableOptions& options) {
  Table compared = compared_columns();
  for (const Story& story : stories) {
    compared.add_line(store_line(story));
    for (const check::Row& row : story.results.rows) {
      std::string level = level_of(row);
      if (compared.inset + level.size() > level_width) compared.add_line("  " + std::exchange(level, ""));
      compared.add(with_figures({level, verdict_cell(row.verdict, options)}, story, row));
    }
    if (const auto& application = story.results.application)
      compared.add({"application", verdict_cell(application->verdict, options)});
  }
  std::string text = terminal(compared);
  for (const std::string& network : tell_networks(stories, tell_network_briefly))
    text += '\n' + wrapped(network, comparison_width, 0) + '\n';
  for (const Story& story : stories) text += run_text(story, options);
  return text;
}

std::string comparison_html(std::span<const Story> stories) {
  std::vector<std::string> stores;
  Html runs;
  for (const Story& story : stories) {
    stores.push_back(story.store());
    runs += markup("<h2>{}<small>{}</small></h2>", story.store(), excerpt(summarize(story).opening, 1000));
    runs += overview_html(story);
    runs += folded_html("Lost writes, stale reads and other details", losses_html(story) + appendix_html(story));
  }
  Html content = markup("<h1>One experiment on {}</h1>", excerpt(listed(stores), 2000));
  content += "<p class='more on-narrow'>Scroll the table sideways.</p>";
  content += markup("<section class='card compare'>{}<p class='more'>{}</p></section>",
                    table::html(compared_on_pages(stories)), excerpt(comparison_note(stories), table::whole));
  content += section_html("Conditions", markup("<div class='promises'>{}</div>", table::html(conditions_of(stories))));
  content += section_html("Leaders, service and lost writes", scrollable("Timelines", stores_svg(stories)));
  return page_html("Comparison", stories.front(), content + runs);
}

std::string comparison_svg(std::span<const Story> stories) { return stores_svg(stories).str(); }

std::string comparison_markdown(std::span<const Story> stories) {
  std::string text = fmt::format("{}\n{}\n\n{}\n", markdown(compared_on_pages(stories)), comparison_note(stories),
                                 markdown(conditions_of(stories)));
  for (const std::string& network : tell_networks(stories, tell_network)) text += markdown(network) + "\n\n";
  for (const Story& story : stories) text += settings_markdown(story);
  std::vector<std::string> commands;
  for (const Story& story : stories) {
    text += application_markdown(story);
    std::string command = printable(story.results.replay, 2000);
    if (std::ranges::count(commands, command) == 0) commands.push_back(std::move(command));
  }
  return text + fmt::format("\n```sh\n{}\n```\n", fmt::join(commands, "\n"));
}

}  // namespace rift::chaos::report
