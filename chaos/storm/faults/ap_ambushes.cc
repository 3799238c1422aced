#include "chaos/storm/faults/ap_ambushes.h"

#include <algorithm>
#include <optional>

namespace rift::chaos::storm {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

}  // namespace

// A coordinator crashes with an acknowledged write that no other owner has, before the write's
// deadline would have created a hint.
void orphan_a_write(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  const auto key = tools.crashes.can_spare(id) ? tools.targets.new_key_on(id) : std::nullopt;
  if (!key) return;
  tools.note("orphaned_write");
  tools.cuts.cut_outgoing(id);
  tools.cuts.heal_later(milliseconds(1100), milliseconds(1600));
  tools.put(id, *key, [&tools, id, life = tools.cluster.node(id).life()](bool acknowledged) {
    if (!acknowledged) return;
    tools.after(tools.random().between(Duration(0), milliseconds(900)), [&tools, id, life] {
      if (!tools.is_over() && tools.cluster.node(id).life() == life && tools.crashes.can_spare(id))
        tools.crashes.take_down(id, tools.crashes.any_crash());
    });
  });
}

// A coordinator is told to stop while its write has reached no other owner. If it records a clean
// stop, its hint for that write must be on disk.
void stop_with_hints(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  const auto key = tools.crashes.can_spare(id) ? tools.targets.new_key_on(id) : std::nullopt;
  if (!key) return;
  tools.note("stop_with_debts");
  tools.cuts.cut_outgoing(id);
  tools.cuts.heal_later(milliseconds(1100), milliseconds(1600));
  const auto stop = [&tools, id, life = tools.cluster.node(id).life()] {
    if (!tools.is_over() && tools.cluster.node(id).life() == life && tools.crashes.can_spare(id))
      tools.crashes.stop_cleanly(id);
  };
  if (tools.random().chance(0.5)) {
    tools.put(id, *key, [&tools, stop](bool acknowledged) {
      if (acknowledged) tools.after(tools.random().between(Duration(0), milliseconds(30)), stop);
    });
    return;
  }
  // When the node wakes, its inbox holds both the write and the order to stop.
  tools.cluster.node(id).pause(tools.random().between(milliseconds(3), milliseconds(10)));
  tools.put(id, *key, [](bool) {});
  tools.after(tools.random().between(Duration(0), microseconds(900)), stop);
}

// All owners stamp a write of the same key at the same time, so the stamps differ only in the node
// id.
void write_twins(Toolbox& tools) {
  const auto key = tools.targets.new_key_on(tools.targets.any_node());
  if (!key) return;
  const auto owners = tools.cluster.owners(tools.options.ap_keyspace, *key);
  if (!std::all_of(owners.begin(), owners.end(), [&tools](NodeId id) { return tools.crashes.is_usable(id); })) return;
  tools.note("twin_writes");
  for (const NodeId id : owners) tools.cluster.node(id).executor().set_wall_offset({});
  for (const NodeId id : owners) tools.put(id, *key, [](bool) {});
}

// The other owners lose power before their disks have synced the copies of a write. An owner must
// not have acknowledged its copy earlier.
void lose_copies(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  const auto key = tools.targets.new_key_on(id);
  if (!key || !tools.crashes.is_usable(id)) return;
  tools.note("lost_copies");
  for (const NodeId owner : tools.cluster.owners(tools.options.ap_keyspace, *key)) {
    if (owner == id) continue;
    tools.cluster.node(owner).disk().stall(milliseconds(300));
    tools.crashes.lose_power_after(owner, tools.random().between(milliseconds(8), milliseconds(80)));
  }
  tools.put(id, *key, [](bool) {});
}

// A coordinator reaches no other owner, and loses power before its disk has synced a write at level
// ONE. It must not have acknowledged the write earlier.
void lose_the_only_copy(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  const auto key = tools.crashes.is_usable(id) ? tools.targets.new_key_on(id) : std::nullopt;
  if (!key) return;
  tools.note("lost_only_copy");
  tools.cuts.cut_outgoing(id);
  tools.cuts.heal_later(milliseconds(100), milliseconds(300));
  tools.cluster.node(id).disk().stall(milliseconds(300));
  tools.crashes.lose_power_after(id, tools.random().between(milliseconds(8), milliseconds(80)));
  tools.put(id, *key, [](bool) {});
}

}  // namespace rift::chaos::storm
