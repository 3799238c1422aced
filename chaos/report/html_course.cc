// The course of the run: latency, throughput, old values, hints and leaders over time.
#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

std::string value_cell(const std::optional<double>& value) {
  if (!value) return "-";
  return *value >= 100 || *value == std::floor(*value) ? fmt::format("{:.0f}", *value) : fmt::format("{:.1f}", *value);
}

Html chart_html(const Chart& chart, const Story& story) {
  Html legend;
  Table values = titled(chart.title, {"from"});
  std::size_t steps = 0;
  for (std::size_t i = 0; i < chart.curves.size(); ++i) {
    const Html name = excerpt(chart.curves[i].name, 64);
    legend += markup("<span>{}{}</span>", curve_sample_svg(i), name);
    values.columns.push_back({name});
    steps = std::max(steps, chart.curves[i].values.size());
  }
  for (std::size_t at = 0; at < steps; ++at) {
    Cells cells{moment(Time(chart.step * static_cast<std::int64_t>(at)))};
    for (const Curve& curve : chart.curves)
      cells.push_back(at < curve.values.size() ? value_cell(curve.values[at]) : "-");
    values.add(cells);
  }
  return markup("<figure><figcaption>{} <small>{}</small></figcaption>{}<p class='key'>{}</p>{}</figure>", chart.title,
                chart.unit, chart_svg(chart, story), legend, details_html("Values", table::html(values)));
}

std::string side_name(const Story& story, check::Side side) {
  const auto& nodes = side == check::Side::majority ? story.timeline.majority : story.timeline.minority;
  if (side == check::Side::none) return "roaming clients";
  if (!story.has_sides()) return "all nodes";
  if (nodes.size() <= 2) return listed(nodes);
  return fmt::format("{} nodes", nodes.size());
}

using Measure = std::optional<double> (*)(const PaceStep&, double seconds);

Curve curve_of(std::string name, const SidePace& side, Duration step, Measure measure) {
  Curve curve{.name = std::move(name), .values = {}};
  for (const PaceStep& one : side.steps) curve.values.push_back(measure(one, to_seconds(step)));
  return curve;
}

Chart latency_of(const Story& story, const std::string& keyspace, const Pace& pace, const SidePace& side) {
  return {.title = fmt::format("Latency of {}, {}", keyspace, side_name(story, side.side)),
          .unit = "ms",
          .curves = {curve_of("median (p50)", side, pace.step, [](const PaceStep& s, double) { return s.p50; }),
                     curve_of("95 % (p95)", side, pace.step, [](const PaceStep& s, double) { return s.p95; }),
                     curve_of("99 % (p99)", side, pace.step, [](const PaceStep& s, double) { return s.p99; })},
          .step = pace.step,
          .is_logarithmic = true};
}

Chart throughput_of(const Story& story, const std::string& keyspace, const Pace& pace) {
  Chart chart{.title = "Throughput of " + keyspace, .unit = "responses per second", .step = pace.step};
  for (const SidePace& side : pace.sides) {
    chart.curves.push_back(curve_of(
        side_name(story, side.side), side, pace.step,
        [](const PaceStep& s, double seconds) { return std::optional(static_cast<double>(s.answered) / seconds); }));
  }
  return chart;
}

Html pace_html(const Story& story, std::size_t number) {
  const Pace& pace = story.paces[number];
  const std::string keyspace = printable(story.strips[number].keyspace, 40);
  Html charts;
  for (const SidePace& side : pace.sides) charts += chart_html(latency_of(story, keyspace, pace, side), story);
  if (!pace.sides.empty()) charts += chart_html(throughput_of(story, keyspace, pace), story);
  return charts.empty() ? Html() : markup("<div class='charts'>{}</div>", charts);
}

Html staleness_html(const Story& story) {
  Chart chart{.title = "Stale reads", .unit = "reads per second"};
  for (std::size_t i = 0; i < story.paces.size() && chart.curves.size() < curves_max; ++i) {
    if (story.results.rows[i].measured.staleness.stale == 0) continue;
    Curve curve{.name = printable(story.strips[i].keyspace, 40), .values = {}};
    chart.step = story.paces[i].step;
    for (const SidePace& side : story.paces[i].sides) {
      curve.values.resize(side.steps.size(), 0.0);
      for (std::size_t at = 0; at < side.steps.size(); ++at)
        curve.values[at] = *curve.values[at] + static_cast<double>(side.steps[at].stale) / to_seconds(chart.step);
    }
    chart.curves.push_back(std::move(curve));
  }
  return chart.curves.empty() ? Html() : chart_html(chart, story);
}

Html hints_html(const Story& story) {
  const bool has_any =
      std::any_of(story.moments.begin(), story.moments.end(), [](const auto& one) { return one.hints > 0; });
  if (!has_any || story.paces.empty()) return {};
  Chart chart{
      .title = "Pending hints (writes not yet delivered to a replica)", .unit = "writes", .step = story.paces[0].step};
  const Duration length = story.timeline.end - story.timeline.start;
  Curve curve{.name = "pending hints of all ap keyspaces", .values = {}};
  curve.values.resize(static_cast<std::size_t>(length / chart.step) + 1);
  for (const experiment::Moment& one : story.moments) {
    const auto at = static_cast<std::size_t>(std::max(one.at - story.timeline.start, Duration()) / chart.step);
    if (at < curve.values.size())
      curve.values[at] = std::max(curve.values[at].value_or(0), static_cast<double>(one.hints));
  }
  chart.curves.push_back(std::move(curve));
  return chart_html(chart, story);
}

Html agreement_html(const Story& story) {
  Html text;
  for (const check::Row& row : story.results.rows) {
    const check::Measured& m = row.measured;
    if (!m.has_digests) continue;
    text += markup("<li>{}: {}</li>", excerpt(row.keyspace, 64),
                   m.convergence.took
                       ? "the replicas converged " + in_seconds(*m.convergence.took) + " after the last fault"
                   : m.digests_equal ? std::string("the replicas had converged by the end")
                                     : std::string("the replicas were not seen to converge"));
  }
  return text.empty() ? Html() : markup("<ul>{}</ul>", text);
}

Html leaders_html(const Story& story) {
  if (story.leaders.empty()) return {};
  Listing changes{titled("Leaders", {"from", story.row_noun(), "leader"})};
  for (const experiment::Leader& change : story.leaders)
    changes.add({moment(change.at), excerpt(change.keyspace, 64), to_string(change.node)});
  std::vector<std::string> terms;
  for (const check::Row& row : story.results.rows) {
    if (row.mode == Mode::cp && row.store.empty())
      terms.push_back(fmt::format("{} in {}", counted(row.terms_grown, "new term"), printable(row.keyspace, 64)));
  }
  Html out("<h3>Leaders</h3>");
  if (!terms.empty()) out += markup("<p>{} since the first fault.</p>", excerpt(listed(terms), table::whole));
  return out + changes.html();
}

}  // namespace

Html course_html(const Story& story) {
  Html speed;
  for (std::size_t i = 0; i < std::min(story.paces.size(), story.strips.size()); ++i) speed += pace_html(story, i);
  if (speed.empty()) return {};
  const Html charts = markup("<div class='charts'>{}{}</div>", staleness_html(story), hints_html(story));
  return folded_html("Stale reads, convergence and leaders", charts + agreement_html(story) + leaders_html(story)) +
         folded_html("Latency and throughput", speed);
}

}  // namespace rift::chaos::report
