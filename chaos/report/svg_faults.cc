#include <algorithm>

#include <fmt/core.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/svg.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr std::size_t lanes_max = 4;
constexpr std::size_t named_max = 24;   // more faults share one row, without names
constexpr std::int64_t gaps_max = 500;  // spans whose gap nobody could see are joined
constexpr double lane_height = 17;
constexpr double bar_height = 14;
constexpr double letter_width = 6.6;  // of 12 px text, on average

std::string short_name(const experiment::InjectedFault& injected, const fault::Geography& geography) {
  const bool is_two_way = is_cut(injected) && !is_one_way(injected);
  const std::string regions = regions_named(injected.minority, geography);
  if (is_two_way && !regions.empty()) return printable(regions, 40) + " cut off";
  return is_two_way ? "split " + sizes_of_cut(injected) : printable(injected.text, 40);
}

Html bar(double from, double to, double y, const std::string& title) {
  return markup("<rect x='{:.1f}' y='{:.0f}' width='{:.1f}' height='{}' rx='2' class='fault'><title>{}</title></rect>",
                from, y, std::max(to - from, 2.0), bar_height, title);
}

Html text(double x, double y, std::string_view words) {
  return markup("<text x='{:.1f}' y='{:.0f}' class='event'>{}</text>", x, y + 11, words);
}

FaultLanes draw_without_names(const Story& story, const TimeAxis& axis, std::size_t count) {
  FaultLanes drawn{.svg = text(axis.left, 0, fmt::format("{} faults", grouped(count))), .height = 2 * lane_height};
  for (const Span& span : fault_spans(story))
    drawn.svg += bar(axis.x(span.from), axis.x(span.to), 1 + lane_height,
                     fmt::format("{} to {}", moment(span.from), moment(span.to)));
  return drawn;
}

}  // namespace

double TimeAxis::x(Time time) const {
  const double length = std::max(to_seconds(to - from), 1e-9);
  return left + width * std::clamp(to_seconds(time - from) / length, 0.0, 1.0);
}

Html TimeAxis::draw(double y, int ticks_max) const {
  const double length = to_seconds(to - from);
  double step = 5;
  while (length / step > ticks_max) step *= step == 30 || step == 15 ? 2 : step == 5 ? 3 : 2;
  Html text;
  for (double second = 0; second <= length + 1e-9; second += step) {
    const double at = x(from + std::chrono::duration_cast<Duration>(std::chrono::duration<double>(second)));
    const std::string label = step < 60 ? fmt::format("{:.0f} s", second) : fmt::format("{:.0f} min", second / 60);
    text += markup(
        "<line x1='{0:.1f}' y1='{1:.1f}' x2='{0:.1f}' y2='{2:.1f}' class='tick'/><text x='{0:.1f}' y='{3:.1f}' "
        "class='axis'>{4}</text>",
        at, y, y + 5, y + 18, label);
  }
  return text;
}

std::vector<Span> fault_spans(const Story& story) {
  const Duration gap_min = (story.timeline.end - story.timeline.start) / gaps_max;
  std::vector<Span> spans;
  for (const experiment::InjectedFault& injected : story.injected) {
    if (!was_injected(injected)) continue;
    const Time end = injected.end == Time() ? story.timeline.end : injected.end;
    if (!spans.empty() && injected.begin <= spans.back().to + gap_min) {
      spans.back().to = std::max(spans.back().to, end);
    } else {
      spans.push_back({injected.begin, end});
    }
  }
  return spans;
}

FaultLanes draw_faults(const Story& story, const TimeAxis& axis, double right_end) {
  const auto count =
      static_cast<std::size_t>(std::count_if(story.injected.begin(), story.injected.end(), was_injected));
  if (count > named_max) return draw_without_names(story, axis, count);
  FaultLanes drawn;
  std::vector<double> free_from;  // by lane
  for (const experiment::InjectedFault& injected : story.injected) {
    if (!was_injected(injected)) continue;
    const double from = axis.x(injected.begin);
    const double to = std::max(axis.x(injected.end == Time() ? story.timeline.end : injected.end), from + 2);
    const std::string name = short_name(injected, story.geography);
    const double name_width = letter_width * static_cast<double>(name.size()) + 8;
    const double name_at = std::min((to - from < name_width ? to : from) + 4, right_end - name_width);
    auto lane = std::find_if(free_from.begin(), free_from.end(), [from](double free) { return free <= from; });
    const bool has_room = lane != free_from.end() || free_from.size() < lanes_max;
    if (lane == free_from.end() && has_room) lane = free_from.insert(free_from.end(), 0);
    if (!has_room) lane = std::prev(free_from.end());
    const double y = 1 + lane_height * static_cast<double>(lane - free_from.begin());
    drawn.svg += bar(from, to, y,
                     fmt::format("{}, {} {}", tell(injected, story.geography), moment(injected.begin),
                                 length_of(injected, story.timeline.end)));
    // Without a free lane the bar has no name; the table of faults has it.
    if (has_room) drawn.svg += text(name_at, y, name);
    *lane = std::max({*lane, to, has_room ? name_at + name_width : 0.0});
  }
  drawn.height = lane_height * static_cast<double>(free_from.size());
  return drawn;
}

}  // namespace rift::chaos::report
