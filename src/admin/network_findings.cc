#include "admin/network_findings.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
#include "health/symptoms.h"
#include "health/wording.h"

namespace rift::admin {
namespace {

class NetworkExamination {
 public:
  using Side = std::vector<NodeId>;
  explicit NetworkExamination(const Survey& survey) : survey_(survey) {}

  std::vector<Diagnosis> run() {
    std::vector<Side> sides = find_sides();
    report_sides(sides);
    for (Side& side : sides) {
      take_one_way_nodes(side);
      report_links(side);
    }
    return std::move(found_);
  }

 private:
  static constexpr std::size_t links_shown_max = 6;

  // What `to` knows of `from`. An earlier release knows only whether both directions work.
  LinkStatus link(NodeId from, NodeId to) const {
    const NodeStatus& status = *survey_.status(to);
    const auto found = std::ranges::find(status.links, from, &LinkStatus::peer);
    return found != status.links.end() ? *found : LinkStatus{.peer = from, .is_heard = holds(status.reachable, from)};
  }
  bool passes(NodeId from, NodeId to) const { return from != to && link(from, to).is_heard; }

  // No message passes between two sides. The largest comes last.
  std::vector<Side> find_sides() const {
    std::vector<Side> sides;
    for (const auto& report : survey_.nodes) {
      if (!report.second || report.second->status.reachable.empty()) continue;  // it has no map
      const NodeId node = report.first;
      Side joined = {node};
      for (Side& side : sides) {
        if (std::ranges::none_of(side, [&](NodeId it) { return passes(it, node) || passes(node, it); })) continue;
        joined.insert(joined.end(), side.begin(), side.end());
        side.clear();
      }
      std::erase(sides, Side());
      std::ranges::sort(joined);
      sides.push_back(std::move(joined));
    }
    std::ranges::stable_sort(sides, {}, &Side::size);
    return sides;
  }

  void report_sides(const std::vector<Side>& sides) {
    if (sides.size() < 2) return;
    if (sides.size() == 2 && sides.front().size() == 1 && sides.back().size() > 1)
      return report_node(sides.front().front(),
                         "is isolated: it runs, but no message passes between it and " + names_of(sides.back()));
    std::vector<std::string> names;
    names.reserve(sides.size());
    for (const Side& side : sides) names.push_back(names_of(side));
    report(fmt::format("the network is partitioned: {}", fmt::join(names, " / ")),
           "check the network and firewalls between these sides");
  }

  // Reports and removes the nodes that only send or only receive.
  void take_one_way_nodes(Side& side) {
    for (const NodeId node : Side(side)) {
      const bool receives = std::ranges::any_of(side, [&](NodeId it) { return passes(it, node); });
      const bool sends = std::ranges::any_of(side, [&](NodeId it) { return passes(node, it); });
      if (side.size() < 3 || receives == sends) continue;
      std::erase(side, node);
      report_node(node, sends ? "has a one-way cut: it receives nothing from " + names_of(side)
                              : "has a one-way cut: its messages do not reach " + names_of(side));
    }
  }

  void report_links(const Side& side) {
    std::vector<std::string> one_way;
    std::vector<std::string> cut;
    std::vector<std::string> unanswered;
    std::vector<std::string> slow;
    for (const NodeId a : side) {
      for (const NodeId b : side) {
        if (!passes(a, b) && passes(b, a)) one_way.push_back(fmt::format("{} to {}", to_string(a), to_string(b)));
        if (a >= b || passes(a, b) != passes(b, a)) continue;
        const std::string pair = names_of({a, b}, "-");
        // Both ends must agree, because one late answer is no slow link.
        const Duration round_trip = std::min(link(a, b).round_trip, link(b, a).round_trip);
        if (!survey_.are_connected(a, b)) {
          (passes(a, b) ? unanswered : cut).push_back(pair);
        } else if (round_trip >= health::slow_round_trip(survey_.catalog, a, b)) {
          slow.push_back(pair + " " + health::short_time(round_trip));
        }
      }
    }
    report_list("one-way cut: no message passes from ", one_way,
                "check the firewall of the receiving node's peer port");
    report_list("the network is partially partitioned: no message passes on ", cut,
                "check the network and firewalls between these nodes");
    report_list("pings get no answer in time on ", unanswered, "check these links for packet loss and congestion");
    report_list("round trips are slow: ", slow, "check these links, unless the nodes are that far apart",
                Diagnosis::Severity::warning);
  }

  void report_list(const char* cause, const std::vector<std::string>& links, const char* remedy,
                   Diagnosis::Severity severity = Diagnosis::Severity::problem) {
    if (!links.empty()) report(cause + health::short_list(links, links_shown_max), remedy, severity);
  }
  void report_node(NodeId node, const std::string& what) {
    report(to_string(node) + " " + what,
           fmt::format("check the network and firewall of {} (peer address {}), and the logs for node.peer_refused",
                       to_string(node), survey_.catalog.member(node)->peer_address));
    found_.back().node = node;
  }
  void report(std::string cause, std::string remedy, Diagnosis::Severity severity = Diagnosis::Severity::problem) {
    found_.push_back({.topic = {}, .severity = severity, .cause = std::move(cause), .remedy = std::move(remedy)});
  }

  const Survey& survey_;
  std::vector<Diagnosis> found_;
};

}  // namespace

std::vector<Diagnosis> diagnose_network(const Survey& survey) { return NetworkExamination(survey).run(); }

}  // namespace rift::admin
