// A lane for each instance of the user's services and for each program, below the faults.
#include "chaos/report/html_parts.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

using experiment::Activity;

constexpr double picture_width = 960;
constexpr double lane_name_width = 190;
constexpr double link_width = 44;
constexpr double row_pitch = 20;
constexpr double period_width_min = 0.5;  // narrower ones join the next

std::string_view css_of(Activity activity) {
  switch (activity) {
    case Activity::working:
      return "ok";
    case Activity::starting:
      return "old";
    case Activity::paused:
      return "wait";
    case Activity::down:
      return "no";
    case Activity::idle:
      break;
  }
  return "lane";
}

Html lane_svg(const experiment::Lane& lane, const TimeAxis& axis, double y) {
  Html svg = markup("<text x='{}' y='{}' class='end'>{}</text>", axis.left - 8, y + 11, excerpt(lane.name, 28));
  double from = axis.left;
  for (const experiment::Lane::Period& period : lane.periods) {
    const double to = axis.x(period.to);
    if (to - from < period_width_min) continue;
    svg += markup("<rect x='{:.1f}' y='{}' width='{:.1f}' height='14' class='{}'><title>{}, {} to {}</title></rect>",
                  from, y, to - from, css_of(period.activity), to_string(period.activity), moment(period.from),
                  moment(period.to));
    from = to;
  }
  double x = axis.left + axis.width + 8;
  for (const std::string& log : lane.logs) {
    svg += markup("<a href='{}'><text x='{}' y='{}' class='log'>{}</text></a>", excerpt(log, table::whole), x, y + 11,
                  log.substr(log.rfind('.') + 1));
    x += link_width / 2 + 4;
  }
  return svg;
}

Html lanes_key(const Story& story) {
  Html key;
  for (const Activity activity :
       {Activity::working, Activity::idle, Activity::starting, Activity::paused, Activity::down})
    key += key_html(css_of(activity), to_string(activity));
  const bool has_services = !story.lanes.front().service.empty();
  return markup("<p class='key'>{}<span>{}</span></p>", key,
                has_services ? "A service works while it sends data, and a program while it uses the CPU."
                             : "A program works while it uses the CPU.");
}

}  // namespace

Html lanes_html(const Story& story) {
  if (story.lanes.empty()) return {};
  const TimeAxis axis{.left = lane_name_width,
                      .width = picture_width - lane_name_width - link_width - 24,
                      .from = story.timeline.start,
                      .to = story.timeline.end};
  const FaultLanes faults = draw_faults(story, axis, picture_width);
  Html svg = faults.svg;
  double y = faults.height + 6;
  for (const experiment::Lane& lane : story.lanes) {
    svg += lane_svg(lane, axis, y);
    y += row_pitch;
  }
  const Html picture =
      markup("<svg viewBox='0 0 {} {}' class='lanes'>{}{}</svg>", picture_width, y + 24, svg, axis.draw(y, 10));
  return section_html("What the application did", scrollable("Services and programs", picture) + lanes_key(story));
}

}  // namespace rift::chaos::report
