#include <cmath>
#include <numbers>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "chaos/report/svg.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

constexpr double topology_width = 340;
constexpr double topology_height = 290;
constexpr double centre_x = 170;
constexpr double centre_y = 150;
constexpr std::size_t named_nodes_max = 12;

// Nodes shrink so that they fit the ring.
double radius_among(std::size_t nodes) { return nodes <= named_nodes_max ? 22 : 340 / static_cast<double>(nodes + 4); }

struct PlacedNode {
  NodeId node;
  check::Side side;
  double x, y;
};

// Places the majority on the left arc and the minority on the right, with a gap between them for
// the cut.
std::vector<PlacedNode> place_nodes(const check::Timeline& timeline) {
  std::vector<PlacedNode> placed;
  const double total = static_cast<double>(timeline.majority.size() + timeline.minority.size());
  const double radius = total > 12 ? 125 : 108;
  const auto arc = [&](const std::vector<NodeId>& nodes, check::Side side, double middle) {
    const double span = 2 * std::numbers::pi * static_cast<double>(nodes.size()) / total;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      const double angle = middle + span * ((static_cast<double>(i) + 0.5) / static_cast<double>(nodes.size()) - 0.5);
      placed.push_back(
          {nodes[i], side, centre_x + 1.12 * radius * std::cos(angle), centre_y - radius * std::sin(angle)});
    }
  };
  arc(timeline.majority, check::Side::majority, std::numbers::pi);
  arc(timeline.minority, check::Side::minority, 0);
  return placed;
}

// Every directed link that a fault has cut.
std::set<std::pair<NodeId, NodeId>> cut_links(const Story& story) {
  std::set<std::pair<NodeId, NodeId>> cut;
  for (const experiment::InjectedFault& injected : story.injected) {
    for (const check::LinkProof& link : injected.effect.links) cut.emplace(link.from, link.to);
  }
  return cut;
}

// A link has two halves. Each shows what the node at its end sends.
Html link_svg(const PlacedNode& a, const PlacedNode& b, bool is_cut_from_a, bool is_cut_from_b) {
  const auto line = [](double x1, double y1, double x2, double y2, bool is_cut) {
    return markup("<line x1='{:.1f}' y1='{:.1f}' x2='{:.1f}' y2='{:.1f}' class='{}'/>", x1, y1, x2, y2,
                  is_cut ? "cut" : "link");
  };
  if (is_cut_from_a == is_cut_from_b) return line(a.x, a.y, b.x, b.y, is_cut_from_a);
  const double x = (a.x + b.x) / 2, y = (a.y + b.y) / 2;
  return line(a.x, a.y, x, y, is_cut_from_a) + line(x, y, b.x, b.y, is_cut_from_b);
}

// Marks the last leader before the cut and the last one elected during it.
Html crowns_svg(const Story& story, const std::vector<PlacedNode>& placed) {
  NodeId before, during;
  for (const experiment::Leader& change : story.leaders) {
    if (change.at <= story.timeline.cut) before = change.node;
    if (story.timeline.is_cut_at(change.at)) during = change.node;
  }
  Html out;
  for (const PlacedNode& one : placed) {
    const bool is_past = one.node == before && during != NodeId() && during != before;
    if (one.node != before && one.node != during) continue;
    out += crown_svg(one.x - 10, one.y - radius_among(placed.size()) - 4, 20, is_past,
                     is_past ? "leader before the fault" : "leader");
  }
  return out;
}

}  // namespace

Html crown_svg(double x, double y, double outline_width, bool is_past, const std::string& title) {
  const double unit = outline_width / 12;
  const auto at = [&](double dx, double dy) { return fmt::format("{:.1f},{:.1f} ", x + dx * unit, y - dy * unit); };
  return markup("<polygon points='{}{}{}{}{}{}{}' class='{}'><title>{}</title></polygon>", at(0, 0), at(0, 7), at(3, 4),
                at(6, 9), at(9, 4), at(12, 7), at(12, 0), is_past ? "crown past" : "crown", title);
}

Html node_svg(double x, double y, double radius, check::Side side, const std::string& name) {
  const Html shape =
      side == check::Side::minority
          ? markup("<rect x='{0:.1f}' y='{1:.1f}' width='{2:.1f}' height='{2:.1f}' rx='{3:.1f}' class='min'/>",
                   x - 0.9 * radius, y - 0.9 * radius, 1.8 * radius, radius / 4)
          : markup("<circle cx='{:.1f}' cy='{:.1f}' r='{}' class='maj'/>", x, y, radius);
  return name.empty() ? shape : shape + markup("<text x='{:.1f}' y='{:.1f}' class='node'>{}</text>", x, y + 5, name);
}

// The mesh of a large cluster would be a grey disc. So each node shows only its links to the two
// neighbours on the ring, and one of its cut links.
Html topology_svg(const Story& story) {
  const std::vector<PlacedNode> placed = place_nodes(story.timeline);
  const auto cut = cut_links(story);
  Html out = markup("<svg viewBox='0 0 {} {}' role='img' aria-label='The nodes and the links that were cut'>",
                    topology_width, topology_height);
  const std::size_t count = placed.size();
  const auto is_cut = [&](std::size_t from, std::size_t to) {
    return cut.contains({placed[from].node, placed[to].node});
  };
  std::set<std::pair<std::size_t, std::size_t>> links;
  for (std::size_t i = 0; i < count; ++i) {
    bool shows_a_cut = false;
    for (std::size_t step = 1; step < count; ++step) {
      const std::size_t j = (i + count / 2 + step) % count;  // from the opposite node on
      const bool is_first_cut = i != j && (is_cut(i, j) || is_cut(j, i)) && !std::exchange(shows_a_cut, true);
      if (count > named_nodes_max && is_first_cut) links.emplace(std::min(i, j), std::max(i, j));
    }
    for (std::size_t j = i + 1; j < count; ++j) {
      if (count <= named_nodes_max || j == i + 1 || j - i == count - 1) links.emplace(i, j);
    }
  }
  for (const auto& [i, j] : links) out += link_svg(placed[i], placed[j], is_cut(i, j), is_cut(j, i));
  for (const PlacedNode& one : placed) {
    const std::string name = to_string(one.node);
    out += count <= named_nodes_max ? node_svg(one.x, one.y, radius_among(count), one.side, name)
                                    : markup("<g><title>{}</title>{}</g>", name,
                                             node_svg(one.x, one.y, std::round(radius_among(count)), one.side, ""));
  }
  return out + crowns_svg(story, placed) + "</svg>";
}

}  // namespace rift::chaos::report
