#include "chaos/report/latency_table.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t latency_label_width = 34;
constexpr std::size_t latency_cell_width = 11;
constexpr std::size_t latency_width = latency_label_width + 4 * latency_cell_width;
constexpr std::size_t faults_in_terminal_max = 20;
constexpr std::uint64_t few_one_in = 20;
constexpr std::string_view latency_note =
    "Only served requests count. Before: those that ended before the first fault. During: those that were open at "
    "any moment of the fault.";

std::string fault_title(const Story& story, const check::FaultSpan& fault) {
  const auto injected = std::ranges::find(story.injected, fault.name, &experiment::InjectedFault::text);
  return story.geography.empty() || injected == story.injected.end() ? printable(fault.name)
                                                                     : tell(*injected, story.geography);
}

Cell latency_cell(const check::Latency& latency) {
  if (latency.requests == 0) return "-";
  const std::string times = in_milliseconds(latency.p50) + '/' + in_milliseconds(latency.p99);
  const std::string figure = latency.served == 0 ? "none" : times;
  // The terminal has no room for counts, and a few lucky requests must not look like service.
  const bool is_few = latency.served > 0 && latency.served * few_one_in < latency.requests;
  return {is_few ? "few" : figure,
          markup("{} <small>{} of {}</small>", figure, grouped(latency.served), grouped(latency.requests))};
}

// In a terminal, it also names the side.
Cell latency_label(const check::Row& row, const check::SideLatency& one) {
  const std::string keyspace = printable(row.keyspace, 64);
  // The keyspace of another store names its level.
  const std::string level = row.store.empty() ? level_label(one.level) : "";
  const std::string scope = level.substr(0, level.find('_'));  // LOCAL, EACH
  const std::string rest = fmt::format(", {}{}{}", to_string(one.side), scope.empty() ? "" : ", ", scope);
  // A long name must not push out the side and the level.
  const std::string name = on_one_line(table::clipped(keyspace, latency_label_width - 3 - rest.size()));
  return {name + rest, markup("{} <small>{}</small>", keyspace, level)};
}

// A table without rows. `title` names the fault, and is empty if the run had none.
Table latency_block(const Story& story, const std::string& title) {
  const Cell first("latency of served requests,\nmedian/p99 in ms", excerpt(story.row_noun()));
  const Cells heads = title.empty() ? Cells{first, "reads", "writes"}
                                    : Cells{first, "reads\nbefore", Cell("during", markup("reads during")),
                                            "writes\nbefore", Cell("during", markup("writes during"))};
  Table block = on_grid(titled(title, heads), {.first = latency_label_width, .others = latency_cell_width});
  // Only a page shows this column.
  block.columns.insert(block.columns.begin() + 1, {.head = markup("side"), .gap = 0});
  block.inset = 2;
  return block;
}

// A table for each fault, with the rows of all keyspaces.
std::vector<Table> latency_blocks(const Story& story) {
  std::vector<Table> blocks;
  for (const check::Row& row : story.results.rows) {
    blocks.resize(std::max(blocks.size(), row.latencies.size()), latency_block(story, ""));
    for (std::size_t i = 0; i < row.latencies.size(); ++i) {
      const auto& [fault, sides] = row.latencies[i];
      if (fault) {
        Table block = latency_block(story, fmt::format("{} at {}", fault_title(story, *fault), moment(fault->begin)));
        block.rows = std::move(blocks[i].rows);
        blocks[i] = std::move(block);
      }
      for (const check::SideLatency& one : sides) {
        Cells cells{latency_label(row, one), excerpt(to_string(one.side))};
        for (const auto kind : {&check::PhaseLatency::reads, &check::PhaseLatency::writes}) {
          cells.push_back(latency_cell(one.before.*kind));
          if (fault) cells.push_back(latency_cell(one.during.*kind));
        }
        blocks[i].add(cells);
      }
    }
  }
  std::erase_if(blocks, [](const Table& block) { return block.rows.empty(); });
  return blocks;
}

}  // namespace

std::string in_milliseconds(Duration latency) {
  const std::int64_t tenths = (latency.count() + 99'999) / 100'000;
  return tenths < 100 ? fmt::format("{}.{}", tenths / 10, tenths % 10) : std::to_string((tenths + 9) / 10);
}

std::string level_label(Level level) { return ascii_upper(to_string(level)); }

std::string latency_table(const Story& story) {
  const std::vector<Table> blocks = latency_blocks(story);
  if (blocks.empty()) return "";
  std::string text = terminal_heads(blocks.front());
  const std::size_t shown = std::min(blocks.size(), faults_in_terminal_max);
  for (const Table& block : std::span(blocks).first(shown)) {
    if (!block.title.empty()) text += ended_line(fitted(block.title, latency_width));
    text += terminal_rows(block);
  }
  if (shown < blocks.size()) text += fmt::format("and {} more: see results.json\n", grouped(blocks.size() - shown));
  return text;
}

Html latency_html(const Story& story) {
  std::vector<Table> blocks = latency_blocks(story);
  if (blocks.empty()) return {};
  Html content = markup("<p class='more'>Median/p99 in ms, then how many requests were served. {}</p>",
                        blocks.front().title.empty() ? "The run had no faults." : latency_note);
  for (Table& block : std::span(blocks).first(std::min(blocks.size(), rows_max))) {
    if (!block.title.empty()) content += markup("<h3>{}</h3>", capitalized(block.title));
    block.title = block.title.empty() ? "Latency" : "Latency: " + block.title;
    content += table::html(block);
  }
  return folded_html("Latency", content + more_html(rows_max, blocks.size()));
}

}  // namespace rift::chaos::report
