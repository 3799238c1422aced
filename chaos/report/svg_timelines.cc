// Thin lanes on one time axis: who led when, what each side served, and when the lost writes were
// acknowledged. The marks have fixed colours, which suit a light and a dark page.
#include <algorithm>
#include <map>

#include <fmt/core.h>

#include "base/node_list.h"
#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/conditions.h"
#include "chaos/report/leadership.h"
#include "chaos/report/svg.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr double sheet_width = 960;
constexpr double sheet_margin = 12;
constexpr double lanes_left = 230;
constexpr double lanes_width = 590;
constexpr double thin_height = 11;
constexpr double thin_pitch = 13;
constexpr double group_gap = 6;
constexpr std::size_t bars_max = 200;     // in a lane
constexpr std::size_t bar_steps_min = 4;  // fewer have too few requests under a light load

struct Ink {
  std::string_view fill;
  std::string_view meaning;
};
constexpr Ink leader_ink{"#0072b2", "claims to lead"};
constexpr Ink rival_ink{"#e69f00", "two claim to lead"};
constexpr Ink served_ink{"#009e73", "served"};
constexpr Ink stale_ink{"#f0e442", "stale read"};
constexpr Ink unserved_ink{"url(#unserved)", "not served"};
constexpr Ink lost_ink{"#d1242f", "acknowledged, then lost"};

// Overrides the style of a page that includes the picture.
constexpr Literal sheet_head =
    "<style>svg.stores text{fill:#17202a;font:12px system-ui,'Segoe UI',Roboto,Arial,sans-serif}"
    "svg.stores .title{font-size:15px;font-weight:700}svg.stores .event{font-weight:700}"
    "svg.stores .name{fill:#56606c;font-size:12px;font-weight:400}svg.stores .gone{fill:#a34700}"
    "svg.stores .axis{fill:#56606c;font-size:11px;text-anchor:middle}svg.stores .end{text-anchor:end}"
    "svg.stores .lane{fill:#eceff2}svg.stores .tick{stroke:#56606c}svg.stores .grid{stroke:#dfe3e8}"
    "svg.stores .band{fill:#d9dfea}svg.stores .edge{stroke:#17202a;stroke-width:1;stroke-dasharray:4 3}</style>"
    "<defs><pattern id='unserved' width='4' height='4' patternTransform='rotate(45)' patternUnits='userSpaceOnUse'>"
    "<rect width='4' height='4' fill='#fdf0e7'/><rect width='1' height='4' fill='#e08a48'/></pattern></defs>"
    "<rect width='100%' height='100%' fill='#fff'/>";

std::string clipped(const std::string& text, std::size_t columns) {
  return on_one_line(table::clipped(printable(on_one_line(text)), columns - 1));
}

// The steps of all nodes on one side, `joined` at a time.
std::vector<check::Step> side_steps(const Story& story, const Strip& strip, check::Side side, std::size_t joined) {
  std::vector<check::Step> sums;
  for (const check::NodeSeries& series : strip.nodes) {
    if (story.timeline.side_of(series.node) != side) continue;
    sums.resize(series.steps.size() / joined + 1);
    for (std::size_t i = 0; i < series.steps.size(); ++i) {
      check::Step& sum = sums[i / joined];
      sum.tally.attempts += series.steps[i].tally.attempts;
      sum.tally.available += series.steps[i].tally.available;
      sum.stale += series.steps[i].stale;
    }
  }
  return sums;
}

std::string_view lane_name(const Story& story, check::Side side) {
  if (side == check::Side::none) return "roaming";
  if (!story.has_sides()) return "all nodes";
  if (story.was_split()) return to_string(side);
  return side == check::Side::majority ? "others" : "affected";
}

// Draws from top to bottom.
class Timelines {
 public:
  explicit Timelines(Time end) : axis_{.left = lanes_left, .width = lanes_width, .from = Time(), .to = end} {}

  Html draw_leaders(const Story& story) {
    const FaultLanes faults = draw_faults(story, axis_, sheet_width);
    front_ += faults.svg;
    y_ = faults.height + group_gap;
    const double top = y_;
    for (const std::string& keyspace : led_keyspaces(story)) add_leaders(story, keyspace);
    for (const check::Row& row : story.results.rows) {
      const std::vector<Time> times = loss_times(story.costs_of(row));
      if (times.empty()) continue;
      write(sheet_margin, "event", clipped(row.keyspace, name_columns));
      add_losses(times);
      y_ += group_gap;
    }
    add_faults(story, top);
    add_axis();
    std::vector<Ink> inks{leader_ink, rival_ink};
    if (!story.results.rows.empty()) inks.push_back(lost_ink);
    add_legend(inks);
    return markup("<svg viewBox='0 0 {} {}' role='img' aria-label='Who led when'>{}{}</svg>", sheet_width, y_, back_,
                  front_);
  }

  Html draw_stores(std::span<const Story> stories) {
    y_ = sheet_margin;
    add_legend({leader_ink, rival_ink, served_ink, stale_ink, unserved_ink, lost_ink});
    for (const Story& story : stories) {
      add_heading(story);
      const double top = y_;
      for (const std::string& keyspace : led_keyspaces(story)) add_leaders(story, keyspace);
      for (std::size_t i = 0; i < story.strips.size(); ++i) add_level(story, i);
      add_faults(story, top);
      if (y_ > top) add_axis();
    }
    return markup(
        "<svg xmlns='http://www.w3.org/2000/svg' class='stores' width='{0}' height='{1}' viewBox='0 0 {0} {1}' "
        "role='img' "
        "aria-label='For each store: who led when, what each side served, and the lost writes'>{2}{3}{4}</svg>\n",
        sheet_width, y_, sheet_head, back_, front_);
  }

 private:
  static constexpr std::size_t name_columns = 22;

  void write(double x, std::string_view css, std::string_view words) {
    front_ += markup("<text x='{:.0f}' y='{}' class='{}'>{}</text>", x, y_ + thin_height - 1, css, words);
  }

  // A part of the current lane; `low` and `high` are shares of its height.
  Html box(Span span, double low = 0, double high = 1) const {
    if (high <= low) return {};
    const double left = axis_.x(span.from);
    return markup("M{0:.1f} {1:.1f}H{2:.1f}V{3:.1f}H{0:.1f}z", left, y_ + thin_height * (1 - high),
                  std::max(axis_.x(span.to), left + 1), y_ + thin_height * (1 - low));
  }

  void paint(const Ink& ink, const Html& path) {
    if (!path.empty()) front_ += markup("<path fill='{}' d='{}'/>", ink.fill, path);
  }

  void begin_lane(std::string_view name, std::string_view figure) {
    write(lanes_left - 6, "axis end", name);
    if (!figure.empty()) write(lanes_left + lanes_width + 8, "label", figure);
    front_ += markup("<path class='lane' d='{}'/>", box({axis_.from, axis_.to}));
  }

  void add_heading(const Story& story) {
    const check::Subject& subject = story.results.subject;
    front_ += markup("<path class='grid' d='M0 {}h{}'/>", y_, sheet_width);
    y_ += 10;
    std::string title = clipped(story.store(), 80);
    if (story.results.application)
      title += fmt::format(": application {}", to_string(story.results.application->verdict));
    write(sheet_margin, "title", title);
    std::string facts = tell_fault_time(story);
    if (!tell_network(subject).empty()) facts += fmt::format(" ({})", to_string(subject.network));
    if (!subject.version.empty()) facts += "; " + clipped(subject.version, 56);
    if (!subject.failure_timeout.empty()) facts += "; failure timeout: " + subject.failure_timeout;
    y_ += 17;
    write(sheet_margin, "name", clipped(facts, 145));
    if (!story.why_inconclusive.empty()) {
      y_ += 15;
      write(sheet_margin, "gone", clipped(tell_doubt(story), 145));
    }
    y_ += 20;
  }

  void add_leaders(const Story& story, const std::string& keyspace) {
    write(sheet_margin, "name", story.is_of_other_store() ? "leader" : clipped("leader of " + keyspace, name_columns));
    std::map<NodeId, std::vector<Span>> led;
    if (const auto all = story.timeline.nodes(); all.size() <= nodes_shown_max) {
      for (const NodeId node : all) led.try_emplace(node);
    }
    for (const experiment::LeaderClaim& claim : story.claims) {
      if (claim.keyspace == keyspace) led[claim.node].push_back({claim.from, claim.to});
    }
    const std::vector<TwoLeaders> periods = find_two_leaders(story.claims, keyspace);
    for (const auto& [node, spans] : led) {
      Html all, rivalled;
      for (const Span& span : spans) all += box(span);
      for (const TwoLeaders& two : periods) {
        if (two.earlier == node || two.later == node) rivalled += box({two.from, two.to});
      }
      const check::Side side = story.timeline.side_of(node);
      begin_lane(to_string(node), side == check::Side::minority && story.has_sides() ? lane_name(story, side) : "");
      paint(leader_ink, all);
      paint(rival_ink, rivalled);
      y_ += thin_pitch;
    }
    y_ += group_gap;
  }

  void add_level(const Story& story, std::size_t number) {
    const check::Row& row = story.results.rows.at(number);
    const double top = y_;
    write(sheet_margin, "event",
          clipped(row.store.empty() ? fmt::format("{} ({})", row.keyspace, to_string(row.mode)) : row.keyspace,
                  name_columns));
    y_ += thin_pitch;
    write(sheet_margin, "name", to_string(row.verdict));
    y_ = top;
    add_side(story, story.strips[number], check::Side::majority, row.measured.majority.all);
    add_side(story, story.strips[number], check::Side::minority, row.measured.minority.all);
    add_side(story, story.strips[number], check::Side::none, row.measured.roaming.all);
    if (const std::vector<Time> times = loss_times(story.costs_of(row)); !times.empty()) add_losses(times);
    y_ = std::max(y_, top + 2 * thin_pitch) + group_gap;
  }

  void add_side(const Story& story, const Strip& strip, check::Side side, const check::Tally& during) {
    const std::size_t joined =
        std::max(bar_steps_min, static_cast<std::size_t>((axis_.to - axis_.from) / check::strip_step) / bars_max);
    Html served, stale, unserved;
    Span span{story.timeline.start, story.timeline.start};
    for (const check::Step& step : side_steps(story, strip, side, joined)) {
      span = {span.to, span.to + check::strip_step * static_cast<std::int64_t>(joined)};
      if (step.tally.attempts == 0) continue;
      const double fresh =
          step.tally.ratio() - static_cast<double>(step.stale) / static_cast<double>(step.tally.attempts);
      served += box(span, 0, fresh);
      stale += box(span, fresh, step.tally.ratio());
      unserved += box(span, step.tally.ratio(), 1);
    }
    if (served.empty() && stale.empty() && unserved.empty()) return;
    begin_lane(lane_name(story, side), during.attempts == 0 ? "" : answered(during) + " served");
    paint(served_ink, served);
    paint(stale_ink, stale);
    paint(unserved_ink, unserved);
    y_ += thin_pitch;
  }

  // A mark for each loss, on a line that spans their window. `times` must not be empty.
  void add_losses(const std::vector<Time>& times) {
    begin_lane("lost", counted(times.size(), "write lost", "writes lost"));
    Html marks = box({times.front(), times.back()}, 0.45, 0.55);
    double free_from = 0;
    for (const Time time : times) {
      if (axis_.x(time) < free_from) continue;
      marks += box({time, time});
      free_from = axis_.x(time) + 1;
    }
    paint(lost_ink, marks);
    y_ += thin_pitch;
  }

  void add_faults(const Story& story, double top) {
    constexpr std::size_t outlined_max = 6;
    const std::vector<Span> spans = fault_spans(story);
    for (const Span& span : spans) {
      const double left = axis_.x(span.from), right = std::max(axis_.x(span.to), left + 1);
      back_ += markup("<path class='band' d='M{0:.1f} {1}H{2:.1f}V{3}H{0:.1f}z'/>", left, top - 4, right, y_ - 4);
      if (spans.size() <= outlined_max)
        front_ += markup("<path class='edge' d='M{0:.1f} {1}V{3}M{2:.1f} {1}V{3}'/>", left, top - 4, right, y_ - 4);
    }
  }

  void add_axis() {
    front_ += axis_.draw(y_ - group_gap, 14);
    y_ += 20;
  }

  void add_legend(const std::vector<Ink>& inks) {
    double x = sheet_margin;
    for (const Ink& ink : inks) {
      paint(ink, markup("M{:.0f} {}h14v{}h-14z", x, y_, thin_height));
      write(x + 19, "label", ink.meaning);
      x += 36 + 6.4 * static_cast<double>(ink.meaning.size());
    }
    front_ += markup("<path class='band edge' d='M{:.0f} {}h14v{}h-14z'/>", x, y_, thin_height);
    write(x + 19, "label", "fault");
    y_ += 20;
  }

  TimeAxis axis_;
  double y_ = 0;
  Html back_;
  Html front_;
};

}  // namespace

Html leaders_svg(const Story& story) { return Timelines(story.timeline.end).draw_leaders(story); }

Html stores_svg(std::span<const Story> stories) {
  Time end{};
  for (const Story& story : stories) end = std::max(end, story.timeline.end);
  return Timelines(end).draw_stores(stories);
}

}  // namespace rift::chaos::report
