#include "chaos/report/region_table.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/latency_table.h"
#include "chaos/report/words.h"
#include "table/width.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t region_label_width = 18;
constexpr std::size_t region_cell_width = 10;
constexpr std::size_t region_columns_max = 6;
constexpr std::size_t region_width = region_label_width + region_columns_max * region_cell_width;

// The reads or the writes of one keyspace at one level. All texts are fit for a terminal.
struct RegionBlock {
  std::string title;
  std::vector<Cells> lines;
};

bool has_fault_shares(const Story& story) {
  return std::ranges::any_of(story.results.rows, [](const check::Row& row) {
    return std::ranges::any_of(row.regions, [](const auto& one) { return one.attempts_in_fault > 0; });
  });
}

Cells region_heads(const Story& story) {
  if (has_fault_shares(story)) return {"clients in", "median", "p99", "served", "in fault", "stale", "lost"};
  return {"clients in", "median", "p99", "served", "stale", "lost"};
}

std::string region_remark(const Story& story) {
  std::string text = "The figures cover the whole run; times are those of served requests.";
  if (!has_fault_shares(story)) return text;
  return fmt::format("{} In fault: the share served during the faults, without the first {} after each change.", text,
                     in_seconds(story.timeline.grace()));
}

std::string region_title(const check::Row& row, const check::RegionFigures& one) {
  std::string title = fmt::format("{}: {}", printable(row.keyspace, 64), one.is_write ? "writes" : "reads");
  if (one.max_staleness > Duration())
    return fmt::format("{} with max_staleness {:g} s", title, to_seconds(one.max_staleness));
  return row.store.empty() ? title + " at " + level_label(one.level) : title;
}

Cells region_cells(const check::Row& row, const check::RegionFigures& one, bool has_faults) {
  const auto time = [](const std::optional<Duration>& took) { return took ? in_milliseconds(*took) + " ms" : "-"; };
  Cells cells{one.region.empty() ? "all regions" : printable(one.region), time(one.median), time(one.p99),
              answered({.attempts = one.attempts, .available = one.served})};
  if (has_faults) cells.push_back(answered({.attempts = one.attempts_in_fault, .available = one.served_in_fault}));
  cells.push_back(one.is_write || !knows_stale_reads(row, one) ? "-" : grouped(one.stale));
  cells.push_back(one.lost ? grouped(*one.lost) : "-");
  return cells;
}

// The entry for all clients ends each block. It is shown only if some clients have no region.
std::vector<RegionBlock> region_blocks(const Story& story) {
  const bool has_faults = has_fault_shares(story);
  std::vector<RegionBlock> blocks;
  for (const check::Row& row : story.results.rows) {
    std::uint64_t shown = 0;
    for (const check::RegionFigures& one : row.regions) {
      if (shown == 0) blocks.push_back({.title = region_title(row, one), .lines = {}});
      if (!one.region.empty() || one.attempts > shown)
        blocks.back().lines.push_back(region_cells(row, one, has_faults));
      shown = one.region.empty() ? 0 : shown + one.attempts;
    }
  }
  return blocks;
}

// The heads, and a line for each region. `to` are the columns.
std::vector<Cells> round_trip_lines(const fault::Geography& geography, std::span<const fault::Region> to) {
  std::vector<Cells> lines{Cells{"round trips"}};
  for (const fault::Region& region : to) lines.front().push_back(printable(region.name));
  for (const fault::Region& from : geography.regions) {
    Cells& line = lines.emplace_back(Cells{printable(from.name)});
    for (const fault::Region& region : to) {
      const double took = to_milliseconds(geography.round_trip(from.name, region.name));
      line.push_back(from.name == region.name ? "-" : fmt::format("{:g} ms", took));
    }
  }
  return lines;
}

std::string region_line(const Cells& cells, const std::string& margin, std::size_t width = region_cell_width) {
  std::string line = fitted(margin + cells.front(), region_label_width);
  for (const std::string& cell : std::span(cells).subspan(1)) line += fitted(cell, width);
  return ended_line(std::move(line));
}

std::string region_head_lines(const Cells& heads, std::size_t width = region_cell_width) {
  return '\n' + region_line(heads, "", width) + std::string(region_label_width + (heads.size() - 1) * width, '-') +
         '\n';
}

std::string round_trips_text(const fault::Geography& geography) {
  std::size_t width = region_cell_width;
  for (const fault::Region& region : geography.regions)
    width = std::clamp(region.name.size() + 2, width, 2 * region_cell_width);
  std::string text;
  for (std::span rest(geography.regions); !rest.empty();) {
    const std::size_t columns = std::min(rest.size(), (region_width - region_label_width) / width);
    const std::vector<Cells> lines = round_trip_lines(geography, rest.first(columns));
    text += region_head_lines(lines.front(), width);
    for (const Cells& line : std::span(lines).subspan(1)) text += region_line(line, "  ", width);
    rest = rest.subspan(columns);
  }
  return text;
}

Cells escaped_cells(Cells cells) {
  for (std::string& cell : cells) cell = escaped(cell);
  return cells;
}

std::string round_trips_html(const fault::Geography& geography) {
  const std::vector<Cells> lines = round_trip_lines(geography, geography.regions);
  std::string rows;
  for (std::size_t i = 0; i < geography.regions.size(); ++i) {
    Cells cells = escaped_cells(lines[i + 1]);
    cells.front() += " <small>" + listed(geography.regions[i].nodes) + "</small>";
    rows += row_html(cells);
  }
  return table_html("Round trips", escaped_cells(lines.front()), rows);
}

}  // namespace

bool knows_stale_reads(const check::Row& row, const check::RegionFigures& figures) {
  std::uint64_t served = 0;
  for (const check::RegionFigures& one : row.regions) served += one.region.empty() && !one.is_write ? one.served : 0;
  const check::StalenessReport& staleness = row.measured.staleness;
  return figures.stale > 0 || (staleness.reads > 0 && staleness.reads + staleness.unjudged >= served);
}

std::string region_table(const Story& story) {
  if (story.geography.empty()) return "";
  std::string text = round_trips_text(story.geography);
  const std::vector<RegionBlock> blocks = region_blocks(story);
  if (blocks.empty()) return text;
  text += region_head_lines(region_heads(story));
  for (const RegionBlock& block : blocks) {
    text += wrapped(block.title, region_width, 0) + '\n';
    for (const Cells& line : block.lines) text += region_line(line, "  ");
  }
  return text + wrapped(region_remark(story), region_width, 0) + '\n';
}

std::string regions_html(const Story& story) {
  if (story.geography.empty()) return "";
  std::string figures;
  for (const RegionBlock& block : region_blocks(story)) {
    std::string rows;
    for (const Cells& line : block.lines) rows += row_html(escaped_cells(line));
    figures += fmt::format("<figure><figcaption>{}</figcaption>{}</figure>", escaped(block.title),
                           table_html(block.title, region_heads(story), rows));
  }
  if (!figures.empty())
    figures = fmt::format("<div class='regions'>{}</div><p class='more'>{}</p>", figures, region_remark(story));
  return section_html("Regions", round_trips_html(story.geography) + figures);
}

}  // namespace rift::chaos::report
