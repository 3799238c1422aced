#include "chaos/storm/faults/node_faults.h"

#include <string>
#include <vector>

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

}  // namespace

void crash_a_node(Toolbox& tools, Crashes::Kind kind) {
  const NodeId id = tools.targets.any_node();
  if (!tools.crashes.can_spare(id)) return;
  tools.note(kind == Crashes::Kind::kill ? "kill" : "power_loss");
  tools.crashes.take_down(id, kind);
}

void crash_inside_a_round(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  if (!tools.crashes.can_spare(id)) return;
  tools.note("crash_inside_a_round");
  tools.crashes.crash_soon(id);
}

void stop_a_node(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  if (!tools.crashes.can_spare(id)) return;
  tools.note("clean_stop");
  tools.crashes.stop_cleanly(id);
}

void lose_all_power(Toolbox& tools) {
  tools.note("power_loss_of_all");
  for (const NodeId id : tools.cluster.ids()) {
    if (tools.cluster.node(id).is_up()) tools.crashes.crash(id, Crashes::Kind::power_loss);
  }
  for (const NodeId id : tools.cluster.ids()) tools.crashes.restart_later(id);
}

void pause_a_node(Toolbox& tools) {
  tools.note("pause");
  const NodeId id = tools.targets.any_node();
  tools.cluster.node(id).pause(tools.random().between(tools.options.fault_min, tools.options.fault_max));
}

// The leader restarts, and while the nodes vote, they are killed and restart within the same
// election. A vote must survive that.
void disturb_election(Toolbox& tools) {
  const std::string name = tools.random().chance(0.5) ? "bank" : "_system";
  const auto leader = tools.cluster.leader_of(name);
  if (!leader || !tools.cluster.node(*leader).is_up()) return;
  tools.note("disturbed_election");
  tools.crashes.crash(*leader, Crashes::Kind::kill);
  tools.crashes.restart(*leader);
  for (const NodeId id : tools.targets.nodes_of(name)) {
    // Slow disks delay vote requests, so that several candidates compete in one term.
    tools.cluster.node(id).disk().stall(tools.random().between(milliseconds(50), milliseconds(400)));
    tools.after(seconds(2), [&tools, id] { tools.cluster.node(id).disk().stall(Duration(0)); });
    for (std::uint64_t times = tools.random().below(10); times > 0; --times) {
      tools.after(tools.random().between(milliseconds(50), milliseconds(1500)), [&tools, id] {
        if (!tools.is_over()) tools.crashes.reboot(id, Crashes::Kind::kill);
      });
    }
  }
}

void stall_disk(Toolbox& tools) {
  tools.note("disk_stall");
  const NodeId id = tools.targets.any_node();
  tools.cluster.node(id).disk().stall(tools.random().between(milliseconds(20), milliseconds(700)));
  tools.after_fault([&tools, id] { tools.cluster.node(id).disk().stall(Duration(0)); });
}

// Simulates full disks, or stores that cannot keep up, on one node (often a leader) or on a
// majority. Most disks only report the pressure; some full ones also refuse to write.
void press_stores(Toolbox& tools) {
  tools.note("pressure");
  const auto pressure = tools.random().chance(0.5) ? env::Pressure::stalled : env::Pressure::disk_full;
  std::vector<NodeId> affected{tools.targets.any_node()};
  if (tools.random().chance(0.5))
    affected[0] = tools.cluster.leader_of(tools.options.cp_keyspace).value_or(affected[0]);
  if (tools.random().chance(0.3)) {
    tools.note("pressure_of_a_majority");
    affected = tools.cluster.ids();
    const std::size_t most = topology::majority(static_cast<std::uint32_t>(affected.size()));
    while (affected.size() > most)
      affected.erase(affected.begin() + static_cast<std::ptrdiff_t>(tools.random().below(affected.size())));
  }
  const bool refuses = pressure == env::Pressure::disk_full && tools.random().chance(0.3);
  if (refuses) tools.note("disk_without_room");
  const Duration lasts = tools.random().between(milliseconds(500), seconds(3));
  for (const NodeId id : affected) {
    tools.cluster.node(id).disk().press(pressure);
    tools.cluster.node(id).disk().refuse(refuses);
    tools.after(lasts, [&tools, id] { relieve_store(tools, id); });
  }
}

void relieve_store(Toolbox& tools, NodeId id) {
  tools.cluster.node(id).disk().press(env::Pressure::none);
  tools.cluster.node(id).disk().refuse(false);
}

// Simulates an overloaded host that slows down the virtual disks of all its guests.
void slow_all_syncs(Toolbox& tools) {
  tools.note("slow_syncs");
  const Duration extra = seconds(1 + tools.random().below(2));
  for (const NodeId id : tools.cluster.ids()) tools.cluster.node(id).disk().stall(extra);
  tools.after(tools.random().between(seconds(1), seconds(4)), [&tools] {
    if (tools.is_over()) return;
    for (const NodeId id : tools.cluster.ids()) tools.cluster.node(id).disk().stall(Duration(0));
  });
}

}  // namespace rift::chaos::storm
