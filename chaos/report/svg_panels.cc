#include <algorithm>
#include <cmath>

#include "chaos/report/svg.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr double panel_width = 220;
constexpr double panel_height = 96;
constexpr double panel_middle = panel_height / 2;
constexpr double node_x = 32;
constexpr double panel_node_radius = 19;
constexpr double box_x = 92;
constexpr double box_width = 120;
constexpr std::size_t letters_max = 15;
constexpr std::size_t nodes_drawn_max = 5;  // in one row

Html words(double x, double y, std::string_view css, std::string_view text) {
  return markup("<text x='{:.1f}' y='{:.1f}' class='{}'>{}</text>", x, y, css, excerpt(text, letters_max));
}

Html arrow(double from, double to) {
  const double back = from < to ? -7 : 7;
  return markup("<path d='M{0:.0f} {1:.0f}H{2:.0f}m{3:.0f} -5l{4:.0f} 5l{3:.0f} 5' class='arrow'/>", from, panel_middle,
                to, back, -back);
}

// What is stored, as a sheet of paper: what came, and what is missing.
Html sheet(const Panel& panel, double left) {
  Html out =
      markup("<rect x='{}' y='14' width='{}' height='{}' rx='4' class='sheet'/>", left, box_width, panel_height - 28);
  const bool has_both = !panel.label.empty() && !panel.gone.empty();
  const double x = left + box_width / 2;
  if (!panel.label.empty()) out += words(x, has_both ? panel_middle - 7 : panel_middle + 5, "word", panel.label);
  if (panel.gone.empty()) return out;
  const double y = has_both ? panel_middle + 19 : panel_middle + 5;
  const double half = 3.9 * static_cast<double>(std::min(panel.gone.size(), letters_max)) + 4;
  return out + words(x, y, "word gone", panel.gone) +
         markup("<path d='M{:.1f} {:.1f}h{:.1f}' class='strike'/>", x - half, y - 5, 2 * half);
}

// The nodes of each side, with a dashed line between the sides. A fault of another kind puts a
// cross beside the nodes that it hit.
Html fault(const Panel& panel, const check::Timeline& timeline) {
  if (panel.groups.empty()) return words(panel_width / 2, panel_middle + 5, "word", "fault");
  Html out;
  const double column = panel_width / static_cast<double>(panel.groups.size());
  for (std::size_t i = 0; i < panel.groups.size(); ++i) {
    const std::vector<NodeId>& nodes = panel.groups[i];
    const double from = column * static_cast<double>(i);
    if (i > 0) out += markup("<path d='M{:.1f} 6V{:.0f}' class='cut'/>", from, panel_height - 6);
    const std::size_t shown = std::min(nodes.size(), nodes_drawn_max);
    const std::size_t per_row = column < 90 ? 1 : 2;
    const double rows = std::ceil(static_cast<double>(shown) / static_cast<double>(per_row));
    const double radius = rows > 2 || column < 50 ? 12 : 15;
    for (std::size_t at = 0; at < shown; ++at) {
      const bool is_alone_in_row = at + 1 == shown && at % per_row == 0;
      const double x = from + column / 2 + (per_row == 1 || is_alone_in_row ? 0 : at % per_row == 0 ? -20 : 20);
      const std::size_t row = at / per_row;
      const double y = panel_middle + (static_cast<double>(row) - (rows - 1) / 2) * 2.2 * radius;
      out += node_svg(x, y, radius, timeline.side_of(nodes[at]), to_string(nodes[at]));
      if (panel.groups.size() == 1)
        out += markup("<path d='M{:.1f} {:.1f}l10 10m0 -10l-10 10' class='strike'/>", x + radius + 4, y - 5);
    }
  }
  return out;
}

}  // namespace

Html panel_svg(const Panel& panel, const check::Timeline& timeline) {
  Html out = markup("<svg viewBox='0 0 {} {}' aria-hidden='true'>", panel_width, panel_height);
  const auto client = [&] {
    return node_svg(node_x, panel_middle, panel_node_radius, timeline.side_of(panel.node), node_label(panel.node));
  };
  switch (panel.picture) {
    case Panel::Picture::write:
    case Panel::Picture::overwrite:
      out += client() + arrow(node_x + panel_node_radius + 5, box_x - 5) + sheet(panel, box_x);
      break;
    case Panel::Picture::read:
      out += client() + arrow(box_x - 5, node_x + panel_node_radius + 5) + sheet(panel, box_x);
      break;
    case Panel::Picture::fault:
      out += fault(panel, timeline);
      break;
    case Panel::Picture::end:
      out += sheet(panel, (panel_width - box_width) / 2);
      break;
  }
  return out + "</svg>";
}

}  // namespace rift::chaos::report
