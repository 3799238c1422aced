// A sweep as a picture of nine plots. The first parameter runs along the horizontal axis. Each
// keyspace and each value of the second parameter has a curve.
#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>

#include <fmt/core.h>

#include "chaos/report/curves_spread.h"
#include "chaos/report/layout.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

struct SweptPlot {
  const char* title;
  bool is_write;
  SweptMeasure measure;
};
constexpr SweptPlot swept_plots[] = {{"Median read latency (ms)", false, SweptMeasure::median},
                                     {"Median write latency (ms)", true, SweptMeasure::median},
                                     {"Stale reads (%)", false, SweptMeasure::stale},
                                     {"p99 read latency (ms)", false, SweptMeasure::p99},
                                     {"p99 write latency (ms)", true, SweptMeasure::p99},
                                     {"Age of the stalest read (ms)", false, SweptMeasure::stale_age},
                                     {"Reads served (%)", false, SweptMeasure::served},
                                     {"Writes served (%)", true, SweptMeasure::served},
                                     {"Acknowledged writes lost", true, SweptMeasure::lost}};

class SweepPicture {
 public:
  explicit SweepPicture(const Sweep& sweep) : sweep_(sweep), axis_(sweep.parameters.front()) {
    place_values();
    collect_curves();
  }

  Html draw() const {
    Html svg = text(margin, 32, "title", sweep_.heading(), 100) + text(margin, 54, "", sweep_conditions(sweep_));
    double y = 62;
    for (std::size_t i = 0; i < curves_.size(); ++i) {
      if (i % columns == 0) y += 20;
      const double x = margin + cell_width * static_cast<double>(i % columns);
      svg += coloured(i, marker(i, x + 6, y - 4)) + text(x + 18, y, "", curves_[i].name, 52);
    }
    y += 54 - cell_height;
    for (std::size_t i = 0; i < std::size(swept_plots); ++i) {
      if (i % columns == 0) y += cell_height;
      svg += markup("<g transform='translate({} {})'>{}</g>\n",
                    margin + 44 + cell_width * static_cast<double>(i % columns), y, plot(swept_plots[i]));
    }
    y += cell_height - 30;
    for (const SweptPoint& point : sweep_.points) {
      if (point.runs.empty() || point.has_held()) continue;
      svg += text(margin, y += 18, "head", fmt::format("{} with {}", to_string(point.verdict()), point.label));
    }
    return markup(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {} {}' role='img'><title>{}</title>\n<style>"
        "text{{font:13px sans-serif;fill:#222}}.title{{font-size:19px}}.title,.head{{font-weight:bold}}"
        ".middle{{text-anchor:middle}}.end{{text-anchor:end}}</style>"
        "<rect width='100%' height='100%' fill='#fff'/>\n{}</svg>\n",
        margin + cell_width * columns, y + margin, sweep_.heading(), svg);
  }

 private:
  static constexpr std::size_t columns = 3;
  static constexpr double margin = 20, cell_width = 390, cell_height = 260, width = 320, height = 160;
  static constexpr double letter_width = 7.5;
  static constexpr double linear_ratio_max = 50;  // of the largest value to the smallest

  struct Line {
    std::string name;
    std::multimap<double, SweptGroup> groups{};  // by horizontal position
  };

  void place_values() {
    std::vector<double> sizes = axis_.sizes;
    while (sizes.size() < axis_.values.size()) sizes.push_back(static_cast<double>(sizes.size()));
    const double least = std::ranges::min(sizes), most = std::ranges::max(sizes);
    // Evenly spaced values keep a linear axis, however small the first one is.
    is_logarithmic_ = least > 0 && most > least * linear_ratio_max && sizes[sizes.size() / 2] < most / 4;
    const double inset = axis_.sizes.empty() ? width / 2 / static_cast<double>(sizes.size()) : 20;
    for (std::size_t i = 0; i < sizes.size(); ++i) {
      double share = most > least ? (sizes[i] - least) / (most - least) : 0.5;
      if (is_logarithmic_) share = std::log(sizes[i] / least) / std::log(most / least);
      positions_[axis_.values[i]] = inset + share * (width - 2 * inset);
    }
  }

  // A name has the level only where one run uses several, so a curve can follow a varied level.
  void collect_curves() {
    std::set<std::string> with_levels;
    for (const SweptPoint& point : sweep_.points) {
      std::set<std::pair<std::string, bool>> seen;
      for (const SweptGroup& group : swept_groups(point, sweep_.region)) {
        if (!seen.emplace(group.keyspace, group.is_write).second) with_levels.insert(group.keyspace);
      }
    }
    for (const SweptPoint& point : sweep_.points) {
      for (SweptGroup& group : swept_groups(point, sweep_.region)) {
        std::string name = group.keyspace + (with_levels.contains(group.keyspace) ? ' ' + group.level : "");
        if (point.values.size() > 1) name += fmt::format(", {} {}", sweep_.parameters[1].words, point.values[1]);
        auto curve = std::ranges::find(curves_, name, &Line::name);
        if (curve == curves_.end()) curve = curves_.insert(curve, Line{name});
        curve->groups.emplace(positions_.at(point.values[0]), std::move(group));
      }
    }
  }

  static Html text(double x, double y, const char* style, std::string_view words, std::size_t bytes_max = 160) {
    return markup("<text x='{:.1f}' y='{:.1f}' class='{}'>{}</text>", x, y, style, excerpt(words, bytes_max));
  }

  static Html coloured(std::size_t curve, const Html& svg) {
    constexpr std::array colours = {"#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#56b4e9", "#333333"};
    return markup("<g fill='{0}' stroke='{0}' stroke-width='1.5'>{1}</g>\n", colours[curve % colours.size()], svg);
  }

  static Html marker(std::size_t curve, double x, double y) {
    constexpr std::array shapes = {"m-3 0a3 3 0 0 0 6 0a3 3 0 0 0-6 0", "m-3-3h6v6h-6", "m0-4l4 7h-8",
                                   "m0-4l4 4l-4 4l-4-4", "m0 4l4-7h-8"};
    return markup("<path d='M{:.1f} {:.1f}{}z'/>", x, y, shapes[curve % shapes.size()]);
  }

  // A round distance between grid lines, of which five reach `most`.
  static double grid_step(double most) {
    const double power = std::pow(10, std::floor(std::log10(most / 5)));
    for (const double factor : {1, 2, 5}) {
      if (5 * factor * power >= most) return factor * power;
    }
    return 10 * power;
  }

  Html plot(const SweptPlot& shown) const {
    double most = 0;
    for (const Line& curve : curves_) {
      for (const auto& [x, group] : curve.groups) {
        const auto spread = group.spread(shown.measure);
        if (spread && group.is_write == shown.is_write)
          most = std::max({most, spread->most, shown.measure == SweptMeasure::lost ? 4.0 : 1.0});
      }
    }
    Html svg = text(0, -14, "head", shown.title);
    if (most == 0) return svg + text(0, 10, "", "not measured");
    if (shown.measure == SweptMeasure::served) most = 100;
    const double step = grid_step(most), steps = std::ceil(most / step);
    for (int i = 0; i <= steps; ++i) {
      const double y = height * (1 - i / steps);
      svg += markup("<path d='M0 {:.1f}h{}' stroke='#ddd'/>", y, width) +
             text(-6, y + 4, "end", fmt::format("{:g}", i * step));
    }
    for (std::size_t i = 0; i < curves_.size(); ++i) svg += coloured(i, draw_curve(i, shown, step * steps));
    return svg + value_labels();
  }

  // Curves are shifted a little, so that equal ones stay visible. Only numbers are joined by lines.
  Html draw_curve(std::size_t index, const SweptPlot& shown, double top) const {
    const double count = static_cast<double>(curves_.size());
    const double shift = (static_cast<double>(index) - (count - 1) / 2) * std::min(5.0, 24 / count);
    const auto y = [&](double value) { return height * (1 - value / top); };
    Html marks, line;
    bool is_joined = false;
    for (const auto& [position, group] : curves_[index].groups) {
      if (group.is_write != shown.is_write) continue;
      const auto spread = group.spread(shown.measure);
      if (const double x = position + shift; spread) {
        line += markup("{}{:.1f} {:.1f}", is_joined ? "L" : "M", x, y(spread->median));
        marks += markup("<path d='M{:.1f} {:.1f}h6m-3 0V{:.1f}m-3 0h6'/>", x - 3, y(spread->least), y(spread->most));
        marks += marker(index, x, y(spread->median));
      }
      is_joined = spread && !axis_.sizes.empty();
    }
    return markup("<path d='{}' fill='none'/>{}", line, marks);
  }

  // A label that would touch its neighbour moves to a second row, or is left out.
  Html value_labels() const {
    constexpr std::size_t bytes_max = 18;
    std::map<double, std::string> labels;
    for (const auto& [value, x] : positions_) labels.emplace(x, value);
    std::array free_from = {-width, axis_.sizes.empty() ? -width : width};
    Html svg;
    double lowest = 0;
    for (const auto& [x, label] : labels) {
      const double half = static_cast<double>(std::min(label.size(), bytes_max)) * letter_width / 2 + 2;
      const std::size_t row = x - half >= free_from[0] ? 0 : 1;
      if (x - half < free_from[row]) continue;
      free_from[row] = x + half;
      const double y = height + (row == 0 ? 20 : 35);
      lowest = std::max(lowest, y);
      svg += text(x, y, "middle", label, bytes_max);
    }
    return svg + text(width / 2, lowest + 18, "middle", axis_.words + (is_logarithmic_ ? " (log scale)" : ""), 50);
  }

  const Sweep& sweep_;
  const SweptParameter& axis_;
  bool is_logarithmic_ = false;
  std::map<std::string, double> positions_;  // of the first parameter's values
  std::vector<Line> curves_;
};

}  // namespace

std::string sweep_svg(const Sweep& sweep) { return SweepPicture(sweep).draw().str(); }

}  // namespace rift::chaos::report
