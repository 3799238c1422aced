#include "chaos/report/region_table.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/latency_table.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t region_label_width = 18;
constexpr std::size_t region_cell_width = 10;
constexpr std::size_t region_columns_max = 6;
constexpr std::size_t region_width = region_label_width + region_columns_max * region_cell_width;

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

// A table for the reads or the writes of one keyspace at one level. The entry for all clients ends
// each. It is shown only if some clients have no region.
std::vector<Table> region_blocks(const Story& story) {
  const bool has_faults = has_fault_shares(story);
  std::vector<Table> blocks;
  for (const check::Row& row : story.results.rows) {
    std::uint64_t shown = 0;
    for (const check::RegionFigures& one : row.regions) {
      if (shown == 0) blocks.push_back(titled(region_title(row, one), region_heads(story)));
      if (!one.region.empty() || one.attempts > shown) blocks.back().add(region_cells(row, one, has_faults));
      shown = one.region.empty() ? 0 : shown + one.attempts;
    }
  }
  return blocks;
}

Table round_trips(const fault::Geography& geography) {
  Table trips = titled("Round trips", {"round trips"});
  for (const fault::Region& from : geography.regions) {
    const std::string name = printable(from.name);
    trips.columns.push_back({name});
    Cells cells{Cell(name, markup("{} <small>{}</small>", name, listed(from.nodes)))};
    for (const fault::Region& to : geography.regions) {
      const double took = to_milliseconds(geography.round_trip(from.name, to.name));
      cells.push_back(from.name == to.name ? "-" : fmt::format("{:g} ms", took));
    }
    trips.add(cells);
  }
  return trips;
}

Table on_region_grid(Table table, std::size_t width = region_cell_width) {
  table.inset = 2;
  return on_grid(std::move(table), {.first = region_label_width, .others = width});
}

std::string round_trips_text(const fault::Geography& geography) {
  std::size_t width = region_cell_width;
  for (const fault::Region& region : geography.regions)
    width = std::clamp(region.name.size() + 2, width, 2 * region_cell_width);
  std::string text;
  for (const Table& part : split(round_trips(geography), (region_width - region_label_width) / width))
    text += '\n' + terminal(on_region_grid(part, width));
  return text;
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
  const std::vector<Table> blocks = region_blocks(story);
  if (blocks.empty()) return text;
  text += '\n' + terminal_heads(on_region_grid(blocks.front()));
  for (const Table& block : blocks)
    text += wrapped(block.title, region_width, 0) + '\n' + terminal_rows(on_region_grid(block));
  return text + wrapped(region_remark(story), region_width, 0) + '\n';
}

Html regions_html(const Story& story) {
  if (story.geography.empty()) return {};
  Html figures;
  for (const Table& block : region_blocks(story))
    figures += markup("<figure><figcaption>{}</figcaption>{}</figure>", block.title, table::html(block));
  if (!figures.empty())
    figures = markup("<div class='regions'>{}</div><p class='more'>{}</p>", figures, region_remark(story));
  return section_html("Regions", table::html(round_trips(story.geography)) + figures);
}

}  // namespace rift::chaos::report
