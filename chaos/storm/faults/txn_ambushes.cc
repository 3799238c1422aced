#include "chaos/storm/faults/txn_ambushes.h"

#include <algorithm>
#include <vector>

#include "wire/frame.h"
#include "wire/node_messages.h"
#include "wire/two_phase.h"

namespace rift::chaos::storm {
namespace {

using namespace std::chrono_literals;

bool carries_phase(const Bytes& bytes, wire::TxnPhase phase) {
  const wire::Frame frame = MUST(wire::decode_frame(bytes));
  return std::ranges::any_of(frame.parts, [&](const wire::FramePart& part) {
    if (part.partition != PartitionId()) return false;
    const auto message = wire::decode<wire::NodeMessage>(part.message).value();
    const auto* forward = std::get_if<wire::Forward>(&message);
    return forward != nullptr && forward->request.verb == Verb::two_phase &&
           wire::decode_txn_message(forward->request.value).value().phase == phase;
  });
}

// Some of the node's messages take about as long as a participant waits before it inquires.
void delay_links_of(Toolbox& tools, NodeId id) {
  tools.note("long_delay");
  for (const NodeId to : tools.cluster.ids()) {
    if (to == id || tools.random().chance(0.5)) continue;
    tools.cluster.network().set_quality(id, to, {.delay = tools.random().between(700ms, 1500ms)});
    tools.after(2s, [&tools, id, to] { tools.cluster.network().set_quality(id, to, {}); });
  }
}

void strike_between(Toolbox& tools, NodeId coordinator, NodeId participant) {
  const NodeId victim = tools.random().chance(0.6) ? coordinator : participant;
  if (tools.is_over() || !tools.crashes.is_usable(victim)) return;
  tools.note(victim == coordinator ? "coordinator_ambushed" : "participant_ambushed");
  switch (tools.random().below(7)) {
    case 0:
      return tools.crashes.take_down(victim, tools.crashes.any_crash());
    case 1:
    case 2:
      return tools.crashes.reboot(victim, tools.crashes.any_crash());
    case 3:
      return tools.cluster.node(victim).pause(tools.random().between(500ms, 3500ms));
    case 4:
      return delay_links_of(tools, victim);
    case 5:
      tools.cuts.cut_outgoing(victim);
      return tools.cuts.heal_later();
    default:
      tools.cluster.network().cut(participant, coordinator);
      return tools.cuts.heal_later();
  }
}

// A leader votes, and dies before its followers learn that the prepare is committed. Slow disks
// then let its successor take writes before it knows of the intent. All regions must be equally
// far apart.
void hide_a_commit(Toolbox& tools, NodeId coordinator, NodeId participant) {
  if (tools.is_over()) return;
  tools.note("hidden_commit");
  sim::World& world = tools.cluster.world();
  for (const NodeId id : tools.cluster.ids()) {
    if (id == participant || id == coordinator) continue;
    tools.cluster.network().set_quality(participant, id, {.delay = 1500ms});
    world.after(200ms, [&tools, id] { tools.cluster.node(id).disk().stall(60ms); });
    world.after(1500ms, [&tools, id, participant] {
      tools.cluster.node(id).disk().stall(0s);
      tools.cluster.network().set_quality(participant, id, {});
    });
  }
  world.after(tools.cluster.network().geography().round_trips.begin()->second + 8ms, [&tools, participant] {
    if (!tools.is_over() && tools.crashes.is_usable(participant))
      tools.crashes.take_down(participant, tools.crashes.any_crash());
  });
}

}  // namespace

void ambush_a_transaction(Toolbox& tools, const ElectionDuel& duel) {
  if (tools.random().chance(0.3)) return delay_links_of(tools, tools.targets.any_node());
  if (duel.is_running()) return;  // it watches the network
  using enum wire::TxnPhase;
  constexpr wire::TxnPhase phases[] = {prepare, prepare, prepare, decide, decide, decide, finish};
  const wire::TxnPhase phase = phases[tools.random().below(std::size(phases))];
  // Reads at ALL wait for a paused follower, and so span the ambush.
  for (const NodeId id : phase == decide ? tools.cluster.ids() : std::vector<NodeId>()) {
    const auto leads = [&](const ReplicaStatus& replica) {
      return replica.leader == id && replica.name.starts_with(tools.options.cp_keyspace);
    };
    if (std::ranges::any_of(tools.cluster.status(id).replicas, leads)) continue;
    tools.cluster.node(id).pause(tools.random().between(250ms, 450ms));
    break;
  }
  tools.cluster.network().watch(
      [&tools, phase, has_struck = false](NodeId from, NodeId to, const Bytes& frame) mutable {
        if (has_struck || !carries_phase(frame, phase)) return;
        has_struck = true;
        if (phase == prepare && !tools.cluster.network().geography().regions.empty() && tools.random().chance(0.8))
          return tools.after(400us, [&tools, from, to] { hide_a_commit(tools, from, to); });
        tools.after(tools.random().between(0ms, 3ms), [&tools, from, to] { strike_between(tools, from, to); });
      });
}

}  // namespace rift::chaos::storm
