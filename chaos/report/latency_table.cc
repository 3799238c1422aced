#include "chaos/report/latency_table.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"
#include "table/width.h"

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

struct LatencyLine {
  std::string keyspace;  // fit for a terminal
  std::string_view side;
  std::string level;  // empty if `keyspace` names the level
  std::vector<check::Latency> cells;
};

// The lines of all keyspaces for one fault.
struct LatencyBlock {
  std::string title;  // empty: the run had no fault
  std::vector<LatencyLine> lines;
};

std::string fault_title(const Story& story, const check::FaultSpan& fault) {
  const auto injected = std::ranges::find(story.injected, fault.name, &experiment::InjectedFault::text);
  return story.geography.empty() || injected == story.injected.end() ? printable(fault.name)
                                                                     : tell(*injected, story.geography);
}

std::vector<LatencyBlock> latency_blocks(const Story& story) {
  std::vector<LatencyBlock> blocks;
  for (const check::Row& row : story.results.rows) {
    blocks.resize(std::max(blocks.size(), row.latencies.size()));
    for (std::size_t i = 0; i < row.latencies.size(); ++i) {
      const auto& [fault, sides] = row.latencies[i];
      if (fault) blocks[i].title = fmt::format("{} at {}", fault_title(story, *fault), moment(fault->begin));
      for (const check::SideLatency& one : sides) {
        blocks[i].lines.push_back(
            {.keyspace = printable(row.keyspace, 64),
             .side = to_string(one.side),
             .level = row.store.empty() ? level_label(one.level) : "",
             .cells = fault ? std::vector{one.before.reads, one.during.reads, one.before.writes, one.during.writes}
                            : std::vector{one.before.reads, one.before.writes}});
      }
    }
  }
  std::erase_if(blocks, [](const LatencyBlock& block) { return block.lines.empty(); });
  return blocks;
}

std::string latency_figure(const check::Latency& latency) {
  if (latency.served == 0) return latency.requests == 0 ? "-" : "none";
  return in_milliseconds(latency.p50) + '/' + in_milliseconds(latency.p99);
}

std::string latency_line(std::string_view label, const Cells& cells) {
  std::string line = fitted(label, latency_label_width);
  for (const std::string& cell : cells) line += fitted(cell, latency_cell_width);
  return ended_line(std::move(line));
}

std::string block_text(const LatencyBlock& block) {
  std::string text = block.title.empty() ? "" : ended_line(fitted(block.title, latency_width));
  for (const LatencyLine& line : block.lines) {
    Cells cells;
    // The terminal has no room for counts, and a few lucky requests must not look like service.
    for (const check::Latency& one : line.cells)
      cells.push_back(one.served > 0 && one.served * few_one_in < one.requests ? "few" : latency_figure(one));
    const std::string level = line.level.substr(0, line.level.find('_'));  // LOCAL, EACH
    const std::string rest = fmt::format(", {}{}{}", line.side, level.empty() ? "" : ", ", level);
    // A long name must not push out the side and the level.
    const std::string name = on_one_line(fitted(line.keyspace, latency_label_width - 2 - rest.size()));
    text += latency_line(fmt::format("  {}{}", name, rest), cells);
  }
  return text;
}

std::string block_html(const Story& story, const LatencyBlock& block) {
  std::string rows;
  for (const LatencyLine& line : block.lines) {
    Cells cells{fmt::format("{} <small>{}</small>", escaped(line.keyspace), line.level), std::string(line.side)};
    for (const check::Latency& one : line.cells) {
      const std::string counts = fmt::format(" <small>{} of {}</small>", grouped(one.served), grouped(one.requests));
      cells.push_back(latency_figure(one) + (one.requests == 0 ? "" : counts));
    }
    rows += row_html(cells);
  }
  const std::string first = story.row_noun();
  if (block.title.empty()) return table_html("Latency", {first, "side", "reads", "writes"}, rows);
  return "<h3>" + escaped(capitalized(block.title)) + "</h3>" +
         table_html("Latency: " + block.title,
                    {first, "side", "reads before", "reads during", "writes before", "writes during"}, rows);
}

}  // namespace

std::string in_milliseconds(Duration latency) {
  const std::int64_t tenths = (latency.count() + 99'999) / 100'000;
  return tenths < 100 ? fmt::format("{}.{}", tenths / 10, tenths % 10) : std::to_string((tenths + 9) / 10);
}

std::string level_label(Level level) {
  std::string name(to_string(level));
  for (char& letter : name) letter = letter == '_' ? letter : static_cast<char>(letter - 'a' + 'A');
  return name;
}

std::string latency_table(const Story& story) {
  const std::vector<LatencyBlock> blocks = latency_blocks(story);
  if (blocks.empty()) return "";
  const bool has_faults = !blocks.front().title.empty();
  std::string text = latency_line("latency of served requests,", has_faults ? Cells{"reads", "", "writes"} : Cells{});
  text += latency_line("median/p99 in ms",
                       has_faults ? Cells{"before", "during", "before", "during"} : Cells{"reads", "writes"});
  text += std::string(latency_label_width + blocks.front().lines.front().cells.size() * latency_cell_width, '-') + '\n';
  const std::size_t shown = std::min(blocks.size(), faults_in_terminal_max);
  for (const LatencyBlock& block : std::span(blocks).first(shown)) text += block_text(block);
  if (shown < blocks.size()) text += fmt::format("and {} more: see results.json\n", grouped(blocks.size() - shown));
  return text;
}

std::string latency_html(const Story& story) {
  const std::vector<LatencyBlock> blocks = latency_blocks(story);
  if (blocks.empty()) return "";
  std::string content = fmt::format("<p class='more'>Median/p99 in ms, then how many requests were served. {}</p>",
                                    blocks.front().title.empty() ? "The run had no faults." : latency_note);
  const std::size_t shown = std::min(blocks.size(), rows_max);
  for (const LatencyBlock& block : std::span(blocks).first(shown)) content += block_html(story, block);
  return folded_html("Latency", content + more_html(shown, blocks.size()));
}

}  // namespace rift::chaos::report
