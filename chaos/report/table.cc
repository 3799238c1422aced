#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/report/columns.h"
#include "chaos/report/fault_words.h"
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

std::string_view colour_of(check::Verdict verdict) {
  switch (verdict) {
    case check::Verdict::pass:
      return "\x1b[1;32m";
    case check::Verdict::expected:
      return "\x1b[1;36m";
    case check::Verdict::fail:
    case check::Verdict::error:
      return "\x1b[1;31m";
    case check::Verdict::not_shown:
    case check::Verdict::inconclusive:
      return "\x1b[1;33m";
    case check::Verdict::skipped:
      return "\x1b[2m";
  }
  return "";
}

std::string counts(const check::OutcomeCounts& counts) {
  const std::string text =
      fmt::format("{}/{}/{}", grouped(counts.ok), grouped(counts.not_done), grouped(counts.unknown));
  return text.size() < column_width ? text : fmt::format("{}/{}/{}", counts.ok, counts.not_done, counts.unknown);
}

std::string stale(const check::Measured& m, std::size_t room) {
  const std::string count = grouped(m.staleness.stale);
  const std::string text = fmt::format("{} (worst {})", count, in_seconds(m.staleness.worst));
  return m.staleness.stale == 0 || text.size() >= room ? count : text;
}

std::string or_never(const std::optional<Duration>& duration) { return duration ? in_seconds(*duration) : "never"; }

std::string row_name(const check::Row& row) {
  return fmt::format("{} {}", mode_label(row), printable(row.keyspace, 64));
}

// The table of some rows of the results.
class Table {
 public:
  Table(const Story& story, std::span<const check::Row> rows, const TableOptions& options)
      : story_(story),
        rows_(rows),
        options_(options),
        column_(rows.size() > columns_max ? narrow_width : column_width) {}

  bool has_cut_cells() const { return has_cut_cells_; }

  std::string render() {
    line("", row_name);
    text_ += std::string(std::min(label_width + column_ * rows_.size(), table_width), '-') + '\n';
    line("verdict", [this](const check::Row& row) {
      const std::string cell(to_string(row.verdict));
      return options_.colour ? fmt::format("{}{}\x1b[0m", colour_of(row.verdict), fitted(cell, column_)) : cell;
    });
    line("linearizable", [](const check::Row& row) { return yes_no(row.measured.order()); });
    if (story_.has_sides()) sides();
    line("stale reads", [this](const check::Row& row) { return stale(row.measured, column_); });
    line("acknowledged writes lost", [](const check::Row& row) { return lost_count(row.measured, row.mode); });
    line_if_any("acknowledged items lost", [](const check::Measured& m) { return m.elements.lost.size(); });
    line_if_any("acknowledged increments lost", [](const check::Measured& m) { return m.counters.lost; });
    line_if_any("deleted keys that reappeared", [](const check::Measured& m) { return m.zombies.lost.size(); });
    end();
    return std::move(text_);
  }

 private:
  template <class Cell>
  void line(std::string_view label, Cell cell) {
    text_ += fitted(label, label_width);
    for (const check::Row& row : rows_) {
      const std::string text = cell(row);
      text_ += text.find('\x1b') == std::string::npos ? fitted(text, column_) : text;
      has_cut_cells_ |= text.find('\x1b') == std::string::npos && text.size() >= column_;
    }
    text_.erase(text_.find_last_not_of(' ') + 1);
    text_ += '\n';
  }

  // Leaves the line out if it would be 0 for every keyspace of the run.
  template <class Count>
  void line_if_any(std::string_view label, Count count) {
    if (std::ranges::all_of(story_.results.rows, [&](const check::Row& row) { return count(row.measured) == 0; }))
      return;
    line(label, [&](const check::Row& row) { return grouped(count(row.measured)); });
  }

  void sides() {
    const std::string majority = side("other", story_.timeline.majority),
                      minority = side("affected", story_.timeline.minority);
    line("served, " + majority, [](const check::Row& row) { return answered(row.measured.majority.all); });
    line("served, " + minority, [](const check::Row& row) { return answered(row.measured.minority.all); });
    line("done/not done/unknown, majority",
         [](const check::Row& row) { return counts(row.measured.majority.outcomes); });
    line("done/not done/unknown, minority",
         [](const check::Row& row) { return counts(row.measured.minority.outcomes); });
    line(story_.was_split() ? "first success after the cut" : "first success after the fault",
         [](const check::Row& row) { return or_never(row.measured.majority.first_success); });
  }
  std::string side(std::string_view which, const std::vector<NodeId>& nodes) const {
    if (story_.was_split()) return fmt::format("{}-node side", nodes.size());
    return nodes.size() == 1 ? to_string(nodes.front()) : fmt::format("the {} {} nodes", nodes.size(), which);
  }

  void end() {
    const bool has_fault = std::any_of(story_.struck.begin(), story_.struck.end(), has_struck);
    if (has_fault)
      line("converged after the last fault", [](const check::Row& row) { return agreement(row.measured); });
    if (std::any_of(rows_.begin(), rows_.end(), [](const check::Row& row) { return !row.links.empty(); }))
      line("cut links that blocked traffic", blocking_links);
  }

  const Story& story_;
  std::span<const check::Row> rows_;
  const TableOptions& options_;
  const std::size_t column_;
  std::string text_;
  bool has_cut_cells_ = false;
};

std::string tables(const Story& story, const TableOptions& options) {
  const std::span<const check::Row> rows = story.results.rows;
  if (rows.size() == columns_max + 1) {
    Table narrow(story, rows, options);
    std::string text = narrow.render();
    if (!narrow.has_cut_cells()) return text;
  }
  std::string text;
  for (std::size_t from = 0; from < rows.size(); from += columns_max) {
    if (from > 0) text += '\n';
    text += Table(story, rows.subspan(from, std::min(columns_max, rows.size() - from)), options).render();
  }
  return text;
}

}  // namespace

std::string table(const Story& story, const TableOptions& options) {
  std::string text = tables(story, options);
  for (const check::Row& row : story.results.rows) {
    for (const std::string& reason : row.reasons)
      text += wrapped(fmt::format("{}: {}", row_name(row), printable(reason)), table_width, indent) + '\n';
  }
  return text;
}

}  // namespace rift::chaos::report
