#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "base/node_list.h"
#include "chaos/report/svg.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr double strips_left = 52;
constexpr double wide_plot = 700;
constexpr double narrow_plot = 220;
constexpr double strips_right = 92;
constexpr double head_height = 12;
constexpr double title_height = 26;
constexpr double label_pitch = 21;
constexpr double side_gap = 8;    // between the two sides of a strip
constexpr double strip_gap = 16;  // between strips
constexpr double axis_height = 34;

constexpr double bar_width_min = 2;  // a long run joins time steps
constexpr double crown_width = 15;
constexpr std::size_t edges_max = 6;  // more spans have no edges

// A bar in eighths of its height. Equal neighbours become one rectangle, which keeps the page
// small.
struct Bar {
  int answered = -1;  // -1: there were no attempts
  int stale = 0;      // part of `answered`
  int waiting = 0;    // another part
  friend bool operator==(const Bar&, const Bar&) = default;
};

// Rounds, but never hides a single success or a single failure.
int eighths(std::uint64_t part, std::uint64_t whole) {
  const int rounded = static_cast<int>(std::lround(8 * static_cast<double>(part) / static_cast<double>(whole)));
  if (rounded == 0 && part > 0) return 1;
  return rounded == 8 && part < whole ? 7 : rounded;
}

Bar bar_of(std::span<const check::Step> steps) {
  check::Step sum;
  for (const check::Step& step : steps) {
    sum.tally.attempts += step.tally.attempts;
    sum.tally.available += step.tally.available;
    sum.stale += step.stale;
    sum.slow += step.slow;
    sum.is_waiting |= step.is_waiting;
  }
  if (sum.tally.attempts == 0) return sum.is_waiting ? Bar{.answered = 8, .waiting = 8} : Bar{};
  const int answered = eighths(sum.tally.available, sum.tally.attempts);
  const int stale = std::min(eighths(sum.stale, sum.tally.attempts), answered);
  const int waiting = std::max(eighths(sum.slow, sum.tally.attempts), sum.is_waiting ? 2 : 0);
  // Requests that will time out must not hide the few that are served meanwhile.
  const bool shows_waiting = sum.slow > 0 || answered == 8;
  return {.answered = answered, .stale = stale, .waiting = shows_waiting ? std::min(waiting, answered - stale) : 0};
}

// If all clients roam, the lanes of the nodes would be empty.
bool is_drawn(const Strip& strip, const check::NodeSeries& series) {
  return strip.nodes.back().node != check::any_node || bar_of(series.steps) != Bar();
}

// The rectangles of one node by class: one path each is far smaller than single shapes.
struct Paths {
  Html ok, wait, old, no;
};

class Strips {
 public:
  Strips(const Story& story, Screen screen)
      : story_(story),
        timeline_(story.timeline),
        axis_{.left = strips_left,
              .width = screen == Screen::wide ? wide_plot : narrow_plot,
              .from = timeline_.start,
              .to = timeline_.end},
        is_dense_(timeline_.nodes().size() > nodes_shown_max),
        row_height_(is_dense_ ? 6 : 17),
        row_pitch_(is_dense_ ? 7 : label_pitch) {}

  Html draw() {
    const double strips_width = strips_left + axis_.width + strips_right;
    const FaultLanes faults = draw_faults(story_, axis_, strips_width);
    const double top = faults.height + head_height;
    double y = top;
    for (std::size_t i = 0; i < story_.strips.size(); ++i) {
      y = strip(story_.strips[i], i, y) + strip_gap;
    }
    y -= strip_gap;
    return markup(
               "<svg viewBox='0 0 {} {:.0f}' role='img' aria-label='For each node, the share of requests "
               "that it served over time, below the faults'>",
               strips_width, y + axis_height) +
           bands(faults.height, y) + faults.svg + text_ + axis_.draw(y + 4, static_cast<int>(axis_.width / 50)) +
           "</svg>";
  }

 private:
  Html bands(double from, double to) const {
    const std::vector<Span> spans = fault_spans(story_);
    Html text;
    for (const Span& span : spans) {
      const double begin = axis_.x(span.from), end = std::max(axis_.x(span.to), begin + 1);
      text += markup("<rect x='{:.1f}' y='0' width='{:.1f}' height='{:.1f}' class='band'/>", begin, end - begin, to);
      if (spans.size() > edges_max) continue;
      for (const double x : {begin, end})
        text += markup("<line x1='{0:.1f}' y1='{1:.1f}' x2='{0:.1f}' y2='{2:.1f}' class='edge'/>", x, from, to + 4);
    }
    if (!spans.empty())
      text += markup("<text x='{:.1f}' y='{:.1f}' class='head'>{}</text>", strips_left + axis_.width + strips_right / 2,
                     std::max(from, 10.0), "after " + in_seconds(story_.timeline.grace()));
    return text;
  }

  double strip(const Strip& strip, std::size_t number, double y) {
    text_ += markup("<text x='0' y='{:.1f}' class='title'>{} <tspan class='name'>{}</tspan></text>", y + 15,
                    number < story_.results.rows.size() ? mode_label(story_.results.rows[number])
                                                        : std::string(mode_label(strip.mode)),
                    excerpt(strip.keyspace, 64));
    y += title_height;
    for (check::Side side : {check::Side::majority, check::Side::minority, check::Side::none}) {
      const double from = y;
      double next_label = y;
      for (const check::NodeSeries& series : strip.nodes) {
        if (timeline_.side_of(series.node) != side || !is_drawn(strip, series)) continue;
        if (y >= next_label) {
          label(series.node, side, y);
          next_label = y + label_pitch;
        }
        row(series, y);
        crowns(strip, series.node, y);
        y += row_pitch_;
      }
      if (y == from) continue;
      ratio(number, side, from, y - row_pitch_ + row_height_);
      y = std::max(y, is_dense_ ? next_label - side_gap : y) + side_gap;
    }
    return y - side_gap;
  }

  void label(NodeId node, check::Side side, double y) {
    if (side != check::Side::none) text_ += node_svg(8, y + row_height_ / 2, 5, side, "");
    text_ += markup("<text x='20' y='{:.1f}' class='label'>{}</text>", y + row_height_ / 2 + 4, node_label(node));
  }

  void row(const check::NodeSeries& series, double y) {
    if (is_dense_) text_ += markup("<g><title>{}</title>", node_label(series.node));
    text_ += markup("<rect x='{}' y='{:.1f}' width='{}' height='{}' class='lane'/>", strips_left, y, axis_.width,
                    row_height_);
    const std::span<const check::Step> steps = series.steps;
    const std::size_t joined = steps.size() / static_cast<std::size_t>(axis_.width / bar_width_min) + 1;
    const auto bar_at = [&](std::size_t at) { return bar_of(steps.subspan(at, std::min(joined, steps.size() - at))); };
    Paths paths;
    for (std::size_t from = 0; from < steps.size();) {
      const Bar bar = bar_at(from);
      std::size_t to = from + joined;
      while (to < steps.size() && bar_at(to) == bar) to += joined;
      draw_bar(paths, bar, from, std::min(to, steps.size()), y);
      from = to;
    }
    for (const auto& [css, path] : {std::pair{"ok", &paths.ok}, std::pair{"wait", &paths.wait},
                                    std::pair{"old", &paths.old}, std::pair{"no", &paths.no}}) {
      if (!path->empty()) text_ += markup("<path class='{}' d='{}'/>", css, *path);
    }
    if (is_dense_) text_ += "</g>";
  }

  // Answered attempts fill the bar from below, with stale answers dotted on top of them. Unanswered
  // ones hang from above, hatched.
  void draw_bar(Paths& paths, const Bar& bar, std::size_t from, std::size_t to, double y) const {
    if (bar.answered < 0) return;
    const double x = axis_.x(timeline_.start + check::strip_step * static_cast<std::int64_t>(from));
    const double w = axis_.x(timeline_.start + check::strip_step * static_cast<std::int64_t>(to)) - x;
    double bottom = y + row_height_;
    const auto part = [&](int filled, Html& path) {
      if (filled == 0) return;
      const double height = row_height_ * filled / 8;
      bottom -= height;
      path += markup("M{:.1f} {:.1f}h{:.1f}v{:.1f}h-{:.1f}z", x, bottom, w, height, w);
    };
    part(bar.answered - bar.stale - bar.waiting, paths.ok);
    part(bar.waiting, paths.wait);
    part(bar.stale, paths.old);
    part(8 - bar.answered, paths.no);
  }

  // Leaves out those that would cover the one before.
  void crowns(const Strip& strip, NodeId node, double y) {
    double free_from = 0;
    for (const experiment::Leader& change : story_.leaders) {
      const double x = std::min(axis_.x(change.at), strips_left + axis_.width - crown_width - 1);
      if (change.keyspace != strip.keyspace || change.node != node || x < free_from) continue;
      free_from = x + crown_width;
      text_ += crown_svg(x + 1, y + row_height_ - 3, crown_width, false,
                         fmt::format("{} became leader at {}", to_string(node), moment(change.at)));
    }
  }

  // Writes the share of answers on one side during the faults, beside a bracket.
  void ratio(std::size_t number, check::Side side, double from, double to) {
    if (number >= story_.results.rows.size()) return;
    const check::Measured& m = story_.results.rows[number].measured;
    const check::Tally& tally = side == check::Side::majority   ? m.majority.all
                                : side == check::Side::minority ? m.minority.all
                                                                : m.roaming.all;
    if (tally.attempts == 0) return;
    const double x = strips_left + axis_.width + 8;
    text_ += markup(
        "<path d='M{:.1f} {:.1f}h4v{:.1f}h-4' class='bracket'/><text x='{:.1f}' y='{:.1f}' class='ratio'>{}</text>", x,
        from, to - from, x + 14, (from + to) / 2 + 6, answered(tally));
  }

  const Story& story_;
  const check::Timeline& timeline_;
  TimeAxis axis_;
  bool is_dense_;  // thin rows, of which every third has a label
  double row_height_;
  double row_pitch_;
  Html text_;
};

}  // namespace

Html strips_svg(const Story& story, Screen screen) { return Strips(story, screen).draw(); }

Html patterns_svg() {
  return markup(
      "<svg class='patterns' aria-hidden='true'><defs><pattern id='hatch' width='5' height='5' "
      "patternTransform='rotate(45)' patternUnits='userSpaceOnUse'><rect width='5' height='5' "
      "class='no-back'/><rect width='2' height='5' class='no-line'/></pattern><pattern id='dots' width='4' "
      "height='4' patternUnits='userSpaceOnUse'><rect width='4' height='4' class='old-back'/><circle cx='2' "
      "cy='2' r='.9' class='old-dot'/></pattern><pattern id='lines' width='4' height='4' "
      "patternUnits='userSpaceOnUse'><rect width='4' height='2' class='maj'/></pattern></defs></svg>");
}

}  // namespace rift::chaos::report
