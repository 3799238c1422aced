// Storm: the ambushes of two-phase commit. A transaction lasts for milliseconds, so other faults
// rarely strike between its phases.
#include <algorithm>

#include "chaos/storm/faults/storm.h"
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

}  // namespace

// Strikes when the next message of some phase arrives.
void Storm::ambush_a_transaction() {
  if (random().chance(0.3)) return delay_links_of(any_node());
  if (duel_) return;  // it watches the network
  using enum wire::TxnPhase;
  constexpr wire::TxnPhase phases[] = {prepare, prepare, prepare, decide, decide, decide, finish};
  const wire::TxnPhase phase = phases[random().below(std::size(phases))];
  // Reads at ALL wait for a paused follower, and so span the ambush.
  for (const NodeId id : phase == decide ? cluster_.ids() : std::vector<NodeId>()) {
    const auto leads = [&](const ReplicaStatus& replica) {
      return replica.leader == id && replica.name.starts_with(options_.cp_keyspace);
    };
    if (std::ranges::any_of(cluster_.status(id).replicas, leads)) continue;
    cluster_.node(id).pause(random().between(250ms, 450ms));
    break;
  }
  cluster_.network().watch([this, phase, has_struck = false](NodeId from, NodeId to, const Bytes& frame) mutable {
    if (has_struck || !carries_phase(frame, phase)) return;
    has_struck = true;
    if (phase == prepare && !cluster_.network().geography().regions.empty() && random().chance(0.8))
      return cluster_.world().after(400us, [this, from, to] { hide_a_commit(from, to); });
    cluster_.world().after(random().between(0ms, 3ms), [this, from, to] { strike_between(from, to); });
  });
}

void Storm::strike_between(NodeId coordinator, NodeId participant) {
  const NodeId victim = random().chance(0.6) ? coordinator : participant;
  if (is_over_ || !is_usable(victim)) return;
  note(victim == coordinator ? "coordinator_ambushed" : "participant_ambushed");
  switch (random().below(7)) {
    case 0:
      return take_down(victim, any_crash());
    case 1:
    case 2:
      return reboot(victim, any_crash());
    case 3:
      return cluster_.node(victim).pause(random().between(500ms, 3500ms));
    case 4:
      return delay_links_of(victim);
    case 5:
      cut_outgoing(victim);
      return heal_later();
    default:
      cluster_.network().cut(participant, coordinator);
      return heal_later();
  }
}

// A leader votes, and dies before its followers learn that the prepare is committed. Slow disks
// then let its successor take writes before it knows of the intent. All regions must be equally
// far apart.
void Storm::hide_a_commit(NodeId coordinator, NodeId participant) {
  if (is_over_) return;
  note("hidden_commit");
  sim::World& world = cluster_.world();
  for (const NodeId id : cluster_.ids()) {
    if (id == participant || id == coordinator) continue;
    cluster_.network().set_quality(participant, id, {.delay = 1500ms});
    world.after(200ms, [this, id] { cluster_.node(id).disk().stall(60ms); });
    world.after(1500ms, [this, id, participant] {
      cluster_.node(id).disk().stall(0s);
      cluster_.network().set_quality(participant, id, {});
    });
  }
  world.after(cluster_.network().geography().round_trips.begin()->second + 8ms, [this, participant] {
    if (!is_over_ && is_usable(participant)) take_down(participant, any_crash());
  });
}

// Some of the node's messages take about as long as a participant waits before it inquires.
void Storm::delay_links_of(NodeId id) {
  note("long_delay");
  for (const NodeId to : cluster_.ids()) {
    if (to == id || random().chance(0.5)) continue;
    cluster_.network().set_quality(id, to, {.delay = random().between(700ms, 1500ms)});
    cluster_.world().after(2s, [this, id, to] { cluster_.network().set_quality(id, to, {}); });
  }
}

}  // namespace rift::chaos::storm
