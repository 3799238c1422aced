#include <algorithm>
#include <cmath>

#include <fmt/core.h>

#include "chaos/report/svg.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr double chart_width = 400;
constexpr double chart_height = 190;
constexpr double chart_left = 46;
constexpr double chart_right = 18;
constexpr double chart_top = 10;
constexpr double chart_bottom = 26;

// Maps values to heights, and chooses the lines of the grid.
class Scale {
 public:
  explicit Scale(const Chart& chart) : is_logarithmic_(chart.is_logarithmic) {
    double low = 1e300, high = 0;
    for (const Curve& curve : chart.curves) {
      for (const auto& value : curve.values) {
        if (value) low = std::min(low, *value), high = std::max(high, *value);
      }
    }
    if (is_logarithmic_) {
      from_ = high == 0 ? 0 : std::floor(std::log10(std::max(low, 1e-3)));
      to_ = std::max(high == 0 ? 1 : std::ceil(std::log10(high)), from_ + 1);
      for (double decade = from_; decade <= to_; ++decade) grid_.push_back(std::pow(10, decade));
      return;
    }
    const double magnitude = std::pow(10, std::floor(std::log10(std::max(high, 1.0))));
    double step = magnitude;
    if (high / step < 2) step /= 5;
    if (high / step > 5) step *= 2;
    step = std::max(step, 1.0);
    to_ = std::max(std::ceil(high / step), 1.0) * step;
    for (double value = 0; value <= to_ + step / 2; value += step) grid_.push_back(value);
  }

  double y(double value) const {
    const double at = is_logarithmic_ ? std::log10(std::max(value, 1e-9)) : value;
    return chart_top +
           (chart_height - chart_top - chart_bottom) * (1 - std::clamp((at - from_) / (to_ - from_), 0.0, 1.0));
  }
  const std::vector<double>& grid() const { return grid_; }

 private:
  bool is_logarithmic_;
  double from_ = 0;
  double to_ = 1;
  std::vector<double> grid_;
};

// A single value between two gaps becomes a short line, or it would not be seen.
Html path_of(const Curve& curve, const Chart& chart, const TimeAxis& axis, const Scale& scale) {
  Html path;
  bool is_drawing = false;
  for (std::size_t i = 0; i < curve.values.size(); ++i) {
    if (!curve.values[i]) {
      is_drawing = false;
      continue;
    }
    const double x = axis.x(axis.from + chart.step * static_cast<std::int64_t>(i) + chart.step / 2);
    path += markup("{}{:.1f} {:.1f}", is_drawing ? "L" : "M", x, scale.y(*curve.values[i]));
    const bool is_single = !is_drawing && (i + 1 == curve.values.size() || !curve.values[i + 1]);
    if (is_single) path += "h2";
    is_drawing = true;
  }
  return path;
}

}  // namespace

Html curve_sample_svg(std::size_t number) {
  return markup("<svg width='26' height='8' aria-hidden='true'><path d='M0 4H26' class='curve c{}'/></svg>",
                number % curves_max);
}

Html chart_svg(const Chart& chart, const Story& story) {
  const TimeAxis axis{.left = chart_left,
                      .width = chart_width - chart_left - chart_right,
                      .from = story.timeline.start,
                      .to = story.timeline.end};
  const Scale scale(chart);
  Html out =
      markup("<svg viewBox='0 0 {} {}' role='img' aria-label='{} over time, in {}. The table below has the values.'>",
             chart_width, chart_height, chart.title, chart.unit);
  for (const Span& span : fault_spans(story)) {
    const double from = axis.x(span.from);
    out += markup("<rect x='{:.1f}' y='{}' width='{:.1f}' height='{}' class='band'/>", from, chart_top,
                  std::max(axis.x(span.to) - from, 1.0), chart_height - chart_top - chart_bottom);
  }
  for (const double value : scale.grid()) {
    const double y = scale.y(value);
    const std::string label = value >= 1000 ? fmt::format("{:g}k", value / 1000) : fmt::format("{:g}", value);
    out += markup("<path d='M{} {:.1f}H{}' class='grid'/><text x='{}' y='{:.1f}' class='axis end'>{}</text>",
                  chart_left, y, chart_width - chart_right, chart_left - 6, y + 4, label);
  }
  for (std::size_t i = 0; i < chart.curves.size(); ++i) {
    const Html path = path_of(chart.curves[i], chart, axis, scale);
    if (!path.empty()) out += markup("<path class='curve c{}' d='{}'/>", i % curves_max, path);
  }
  return out + axis.draw(chart_height - chart_bottom, 7) + "</svg>";
}

}  // namespace rift::chaos::report
