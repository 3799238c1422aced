#include "chaos/report/figures.h"

#include <algorithm>
#include <functional>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using check::Measured;
using check::Row;

std::string_view colour_of(check::Verdict verdict) {
  switch (verdict) {
    case check::Verdict::pass:
      return "1;32";
    case check::Verdict::expected:
      return "1;35";
    case check::Verdict::fail:
    case check::Verdict::error:
      return "1;31";
    case check::Verdict::not_shown:
    case check::Verdict::inconclusive:
      return "1;33";
    case check::Verdict::skipped:
      return "2";
  }
  return "";
}

// Whether it is linearizable.
std::string order_figure(const Measured& m) {
  if (m.order() == check::Linearizable::no) return "no";
  if (m.coverage.checked == 0) return "-";
  if (m.order() != check::Linearizable::yes) return "undecided";
  return m.sufficiency.is_enough() ? "yes" : "not shown";
}

std::string outcomes_figure(const check::OutcomeCounts& counts) {
  return counts.total() == 0 ? "-" : fmt::format("{}/{}/{}", counts.ok, counts.not_done, counts.unknown);
}

std::string first_success_figure(const check::Row& row) {
  const Measured& m = row.measured;
  const check::SideAvailability& side = m.majority.outcomes.total() > 0 ? m.majority : m.roaming;
  if (side.first_success) return in_seconds(*side.first_success);
  return side.outcomes.total() == 0 ? "-" : row.healed.available > 0 ? "after its end" : "never";
}

class Figures {
 public:
  explicit Figures(const Story& story) : story_(story) {}

  Table collect(const TableOptions& options) {
    add_verdicts(options);
    add("linearizable", [](const Row& row) { return order_figure(row.measured); });
    add("done/not done/unknown, whole run",
        [](const Row& row) { return outcomes_figure(row.measured.coverage.outcomes); });
    add_if_any("  not checked", [](const Row& row) {
      std::uint64_t sum = 0;
      for (const auto& [name, count] : row.measured.coverage.unchecked) sum += count;
      return grouped(sum);
    });
    const bool has_fault = std::ranges::any_of(story_.injected, was_injected);
    if (has_fault) add_service();
    add("stale reads", [](const Row& row) { return stale_figure(row.measured); });
    add_if_any("  stale by up to", [](const Row& row) {
      return row.measured.staleness.stale == 0 ? "-" : in_seconds(row.measured.staleness.worst);
    });
    add_losses();
    if (std::ranges::any_of(story_.results.rows, [](const Row& row) { return row.measured.jobs.acknowledged > 0; })) {
      add("jobs acknowledged", [](const Row& row) { return grouped(row.measured.jobs.acknowledged); });
      add("  lost", [](const Row& row) { return grouped(row.measured.jobs.lost.size()); });
      add("  ran twice or more", [](const Row& row) { return grouped(row.measured.jobs.repeated.size()); });
    }
    if (has_fault) add("converged after the last fault", [](const Row& row) { return agreement(row.measured); });
    add_if_any("cut links that blocked traffic",
               [](const Row& row) { return row.links.empty() ? "-" : blocking_links(row); });
    add_if_any("  packets dropped", [](const Row& row) { return grouped(dropped_packets(row.links)); });
    return std::move(figures_);
  }

 private:
  using Figure = std::function<std::string(const Row&)>;

  void add_verdicts(const TableOptions& options) {
    const bool is_other = story_.is_of_other_store();
    figures_.columns.push_back({Cell(is_other ? story_.store() : "", excerpt(story_.row_noun()))});
    Cells verdicts{"verdict"};
    for (const Row& row : story_.results.rows) {
      figures_.columns.push_back({Cell(is_other ? printable(row.keyspace, 64) : row_name(row), keyspace_html(row))});
      verdicts.push_back(verdict_cell(row.verdict, options));
      verdicts.back().html = chip_html(row);
    }
    figures_.add(verdicts);
  }

  // An indented label marks a part of the figure above.
  void add(const std::string& label, const Figure& figure) {
    Cells cells{label.starts_with(' ') ? Cell(label, markup("&emsp;<small>{}</small>", label)) : label};
    for (const Row& row : story_.results.rows) cells.push_back(figure(row));
    figures_.add(cells);
  }

  void add_if_any(const std::string& label, const Figure& figure) {
    const auto says_something = [](const std::string& text) { return text != "-" && text != "0"; };
    if (std::ranges::any_of(story_.results.rows, says_something, figure)) add(label, figure);
  }

  void add_service() {
    add_side(side_label("other", story_.timeline.majority), &Measured::majority, check::Side::majority);
    add_side(side_label("affected", story_.timeline.minority), &Measured::minority, check::Side::minority);
    add_side("roaming clients", &Measured::roaming, check::Side::none);
    add_if_any("served after more than " + in_seconds(check::wait_min), [](const Row& row) {
      return row.measured.coverage.outcomes.total() == 0 ? "-" : grouped(row.measured.waits.count);
    });
    add_if_any("  longest wait", [](const Row& row) {
      return row.measured.waits.count == 0 ? "-" : in_seconds(row.measured.waits.longest);
    });
    add_if_any(story_.was_split() && is_cut(story_.injected.front()) ? "first success after the cut"
                                                                     : "first success after the fault",
               first_success_figure);
    if (story_.is_of_other_store())
      add_if_any("longest write outage, majority", [](const Row& row) { return write_outage_figure(row.measured); });
  }

  void add_side(const std::string& name, check::SideAvailability Measured::*side, check::Side which) {
    const auto has_requests = [side](const Row& row) { return (row.measured.*side).outcomes.total() > 0; };
    if (std::ranges::none_of(story_.results.rows, has_requests)) return;
    add("served, " + name, [side](const Row& row) { return answered((row.measured.*side).all); });
    add("  done/not done/unknown", [side](const Row& row) { return outcomes_figure((row.measured.*side).outcomes); });
    add_if_any("  served only after the fault", [this, which](const Row& row) {
      const auto number = static_cast<std::size_t>(&row - story_.results.rows.data());
      const SidePace* pace = number < story_.paces.size() ? story_.paces[number].find(which) : nullptr;
      return pace == nullptr ? "-" : grouped(pace->during.late);
    });
  }

  std::string side_label(std::string_view which, const std::vector<NodeId>& nodes) const {
    // A wrong clock makes sides only in ap keyspaces.
    const auto has_two_sides = [](const Row& row) {
      return row.measured.majority.outcomes.total() > 0 && row.measured.minority.outcomes.total() > 0;
    };
    if (!story_.has_sides())
      return std::ranges::any_of(story_.results.rows, has_two_sides) ? fmt::format("{} nodes", which) : "all nodes";
    if (std::string regions = regions_named(nodes, story_.geography); !regions.empty()) return regions;
    if (story_.was_split()) return fmt::format("{}-node side", nodes.size());
    return nodes.size() == 1 ? to_string(nodes.front()) : fmt::format("the {} {} nodes", nodes.size(), which);
  }

  void add_losses() {
    add("acknowledged writes lost", [this](const Row& row) { return lost_figure(row, story_.costs_of(row)); });
    const auto part = [this](auto count) -> Figure {
      return [this, count](const Row& row) {
        const std::optional<Toll>& toll = story_.costs_of(row).toll;
        return toll ? grouped(std::invoke(count, *toll)) : "-";
      };
    };
    add_if_any("  to the network partition", part(&Toll::to_partition));
    add_if_any("  to a second leader", part(&Toll::to_two_leaders));
    add_if_any("  to ordinary races", part(&Toll::to_races));
    add_if_any("  cause not determined", part(&Toll::unexplained));
    if (story_.is_of_other_store()) add_if_any("  of all, overwritten by clients", part(&Toll::overwritten));
    add_if_any("acknowledged increments lost", [](const Row& row) {
      return row.measured.counters.judged == 0 ? "-" : grouped(row.measured.counters.lost);
    });
    add_if_any("updates under a lock lost", [](const Row& row) {
      return row.measured.guarded.empty() ? "-" : grouped(check::count_lost_updates(row.measured.guarded));
    });
    add_if_any("deleted keys that reappeared", [](const Row& row) {
      return row.measured.zombies.judged == 0 ? "-" : grouped(row.measured.zombies.lost.size());
    });
  }

  const Story& story_;
  Table figures_{.title = "Verdicts"};
};

}  // namespace

std::string served_note(const Story& story) {
  return fmt::format(
      "The percentages skip the first {} after a fault begins or ends, which leaves time for an election. The counts "
      "skip nothing. A request whose condition was false is not done, but counts as served.",
      in_seconds(story.timeline.grace()));
}

std::string figures_note(const Story& story) {
  return fmt::format(
      "EXPECTED means that the settings allow the anomalies that were found. Served is the percentage of requests that "
      "were sent and served during the faults. It skips the first {} after a fault begins or ends, which leaves time "
      "for an election. A request whose condition was false is not done, but counts as served. A dash means not "
      "measured.",
      in_seconds(story.timeline.grace()));
}

Table figures_of(const Story& story, const TableOptions& options) { return Figures(story).collect(options); }

std::string stale_figure(const Measured& m) { return m.staleness.reads == 0 ? "-" : grouped(m.staleness.stale); }

std::string lost_figure(const Row& row, const Costs& costs) {
  if (!costs.toll) return "-";
  // A counter shows that writes were lost, but not which.
  return costs.toll->total() == 0 && row.measured.counters.lost > 0 ? "some" : grouped(costs.toll->total());
}

std::string write_outage_figure(const Measured& m) {
  const check::SideAvailability& writes = m.majority_writes;
  if (writes.outcomes.total() == 0) return "-";
  // A gap in a sparse load is no outage, so it needs a write that failed or a request that waited.
  if (writes.outcomes.ok == writes.outcomes.total() && m.waits.count == 0) return "none";
  // The figure ends with the fault, but the outage may go on.
  return (writes.first_success ? "" : "over ") + in_seconds(writes.longest_gap);
}

std::string_view anomaly_of(const Row& row) {
  const Measured& m = row.measured;
  if (!m.has_versions && row.must_keep_writes && !m.elements.lost.empty()) return "lost updates";
  if (m.lost.lost.size() + m.vanished.lost.size() + m.elements.lost.size() + m.counters.lost > 0) return "data loss";
  if (check::count_lost_updates(m.guarded) > 0) return "lost updates";
  return m.staleness.stale > 0 ? "stale reads" : "anomalies";
}

Cell verdict_cell(check::Verdict verdict, const TableOptions& options) {
  Cell cell = to_string(verdict);
  if (options.colour) cell.colour = colour_of(verdict);
  return cell;
}

std::string row_name(const Row& row) { return fmt::format("{} {}", mode_label(row), printable(row.keyspace, 64)); }

}  // namespace rift::chaos::report
