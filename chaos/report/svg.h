// The drawings of the report, as inline SVG without external references. The CSS classes of the
// page define the colours. Shapes or words repeat everything that a colour says. Internal to
// chaos/report.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "chaos/report/layout.h"
#include "chaos/report/story.h"

namespace rift::chaos::report {

// Maps the time of a run to a horizontal position.
struct TimeAxis {
  double left = 0;
  double width = 0;
  Time from{};
  Time to{};
  double x(Time time) const;
  // Ticks with seconds or minutes below them, at most `ticks_max`.
  Html draw(double y, int ticks_max) const;
};

struct Span {
  Time from;
  Time to;
};
// When at least one fault lasted, in order and without overlaps. Joins what is too close to be seen
// apart.
std::vector<Span> fault_spans(const Story& story);

// Draws a bar for each fault, with its name, in as many rows as they need to stay apart. Many
// faults share one row.
struct FaultLanes {
  Html svg;
  double height = 0;
};
FaultLanes draw_faults(const Story& story, const TimeAxis& axis, double right_end);

// Draws the nodes on a circle. Colour and shape show the side, dashed lines the cut links, and
// crowns the leaders before and after the first fault.
Html topology_svg(const Story& story);

// Draws one strip per keyspace on a common time axis. Each node has a row, in which a bar per time
// step shows the share of answered attempts. The faults stand above.
enum class Screen : std::uint8_t { wide, narrow };
Html strips_svg(const Story& story, Screen screen);
// The fill patterns of the strips, once for each page.
Html patterns_svg();

// Draws a lane for each node with the periods in which it led, below the faults, and marks when the
// lost writes were acknowledged.
Html leaders_svg(const Story& story);
// The same for several stores, with what each side served. It needs no style from a page.
Html stores_svg(std::span<const Story> stories);

// Draws a crown with its lower left corner at (x, y). `is_past` makes it hollow, for a leader that
// was replaced during the cut.
Html crown_svg(double x, double y, double width, bool is_past, const std::string& title);

// Draws a node: a circle on the majority side, a square on the minority side.
Html node_svg(double x, double y, double radius, check::Side side, const std::string& name);

// Draws one picture of a comic strip. Its sentence stands below and tells everything.
Html panel_svg(const Panel& panel, const check::Timeline& timeline);

// Curves over time. They differ in their dashes as well as in colour.
struct Curve {
  std::string name;
  std::vector<std::optional<double>> values;  // one for each time step
};
struct Chart {
  std::string title;  // "Latency of bank, 3-node side"
  std::string unit;   // "ms"
  std::vector<Curve> curves{};
  Duration step{};
  bool is_logarithmic = false;
};
constexpr std::size_t curves_max = 4;
Html chart_svg(const Chart& chart, const Story& story);
Html curve_sample_svg(std::size_t number);  // for the legend

}  // namespace rift::chaos::report
