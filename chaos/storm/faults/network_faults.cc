#include "chaos/storm/faults/network_faults.h"

#include <optional>
#include <string_view>
#include <vector>

#include "chaos/fault/where.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;

}  // namespace

void split_network(Toolbox& tools) {
  tools.note("split");
  std::vector<std::vector<NodeId>> groups(2);
  for (const NodeId id : tools.cluster.ids()) groups[tools.random().below(2)].push_back(id);
  tools.cluster.split(groups);
  tools.cuts.heal_later();
}

void cut_one_way(Toolbox& tools) {
  tools.note("one_way_cut");
  const NodeId from = tools.targets.any_node();
  const NodeId to = tools.targets.any_node();
  if (from == to) return;
  tools.cluster.network().cut(from, to);
  tools.cuts.heal_later();
}

// Cuts links in other shapes than two random groups, in the words of experiments (fault/where.h).
void cut_a_shape(Toolbox& tools) {
  // Bridges, a ring, nodes that can only send or only receive, a leader alone, everybody alone.
  constexpr std::string_view shapes[] = {"follower, follower / follower, follower",
                                         "leader, follower / follower, follower",
                                         "ring",
                                         "rest > leader",
                                         "leader > rest",
                                         "rest > follower",
                                         "leader / rest",
                                         "each"};
  const fault::Where where = MUST(fault::parse_where(shapes[tools.random().below(std::size(shapes))]));
  const NodeId leader = tools.cluster.leader_of(tools.options.cp_keyspace).value_or(tools.targets.any_node());
  const fault::Facts facts{.nodes = tools.cluster.ids(),
                           .cut_off = {},
                           .leader = [leader](const std::string&) { return std::optional(leader); },
                           .owners = nullptr};
  const auto cuts = fault::resolve_cuts(where, facts, tools.random());
  if (!cuts) return;  // the shape needs more nodes
  tools.note("shape");
  for (const fault::Cut& cut : *cuts) {
    for (const fault::Link& link : cut.links()) tools.cluster.network().cut(link.from, link.to);
  }
  tools.cuts.heal_later();
}

// Some nodes, often a quorum, take a living leader for dead. It goes on serving the others.
void feign_death(Toolbox& tools) {
  tools.note("feigned_death");
  const NodeId leader = tools.cluster.leader_of(tools.options.cp_keyspace).value_or(tools.targets.any_node());
  for (const NodeId id : tools.cluster.ids()) {
    if (id != leader && tools.random().chance(0.7)) tools.cluster.network().feign_death(leader, id);
  }
}

// Makes some links slow, lossy or jammed. An earlier fault's timer may end this one early, as with
// all faults here that a timer ends, except cuts.
void slow_links(Toolbox& tools) {
  tools.note("slow_links");
  for (const NodeId from : tools.cluster.ids()) {
    for (const NodeId to : tools.cluster.ids()) {
      if (from == to || tools.random().chance(0.5)) continue;
      sim::SimNetwork::LinkQuality quality;
      quality.delay = tools.random().between(Duration(0), milliseconds(150));
      quality.jitter = quality.delay / 3;
      quality.packet_loss = tools.random().chance(0.3) ? tools.random().unit() * 0.3 : 0;
      quality.bytes_per_second = tools.random().chance(0.1) ? 8'000 : 0;
      tools.cluster.network().set_quality(from, to, quality);
    }
  }
  tools.after_fault([&tools] { tools.cluster.network().reset_qualities(); });
}

void disturb_network(Toolbox& tools) {
  tools.note("lossy_network");
  // The second copy may arrive long after the first was answered, when other writes have followed.
  const Duration late = tools.random().chance(0.5) ? Duration(milliseconds(6)) : Duration(milliseconds(400));
  tools.cluster.network().set_faults({.drop = tools.random().unit() * 0.2,
                                      .repeat = tools.random().unit() * 0.3,
                                      .reorder = tools.random().unit() * 0.2,
                                      .repeat_delay_max = late});
  tools.after_fault([&tools] { tools.cluster.network().set_faults({}); });
}

}  // namespace rift::chaos::storm
