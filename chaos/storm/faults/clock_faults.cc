#include "chaos/storm/faults/clock_faults.h"

#include <chrono>
#include <cstdint>

#include "base/limits.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration wall_jump_min = milliseconds(600);  // see jump_wall_clock()
constexpr Duration wall_jump_max = seconds(5);
constexpr auto a_day = std::chrono::hours(24);

// Simulates an administrator who sets all clocks to a wrong time. Each stays wrong until its node
// restarts or the storm ends.
void step_all_wall_clocks(Toolbox& tools, milliseconds by) {
  tools.note("wall_clock_step_of_all");
  for (const auto& [id, node] : tools.cluster.nodes()) {
    if (node->is_up()) node->executor().step_wall(by);
  }
}

// A client writes through a node whose clock is ahead, and at once through another owner. The copy
// is lost, so only the client's token tells that owner of the stamp.
void carry_token_from(Toolbox& tools, NodeId ahead) {
  const auto key = tools.crashes.is_usable(ahead) ? tools.targets.new_key_on(ahead) : std::nullopt;
  if (!key) return;
  auto others = tools.cluster.owners(tools.options.ap_keyspace, *key);
  std::erase(others, ahead);
  if (others.empty()) return;
  tools.note("token_carried");
  tools.cuts.cut_outgoing(ahead);
  tools.cuts.heal_later(milliseconds(100), milliseconds(300));
  tools.put(ahead, *key, [&tools, ahead, key, other = others.front()](bool acknowledged) {
    if (acknowledged && !tools.is_over()) tools.prober.put_abroad(tools.options.ap_keyspace, ahead, other, *key);
  });
}

}  // namespace

void step_wall_clock(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  if (!tools.cluster.node(id).is_up()) return;
  tools.note("wall_clock_step");
  const auto step = static_cast<std::int64_t>(tools.random().below(800)) - 400;
  // Every fourth step moves all clocks, and twelve times as far.
  if (step % 4 == 0) return step_all_wall_clocks(tools, 12 * milliseconds(step));
  tools.cluster.node(id).executor().step_wall(milliseconds(step));
  if (milliseconds(step) > limits::token_ahead_max) carry_token_from(tools, id);
}

// Moves a clock by more than limits::clock_drift_max, and sets it right later.
void jump_wall_clock(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  if (!tools.cluster.node(id).is_up()) return;
  tools.note("wall_clock_jump");
  const Duration far = tools.random().between(wall_jump_min, wall_jump_max);
  const auto by = std::chrono::floor<milliseconds>(tools.random().chance(0.5) ? far : -far);
  tools.cluster.node(id).executor().step_wall(by);
  tools.after_fault([&tools, id] { tools.cluster.node(id).set_clock_right(); });
}

// If the node is also cut off, it stamps the write by its wrong clock. While it reaches the others,
// it would refuse.
bool jump_by_a_day(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  const auto key = tools.targets.new_key_on(id);
  if (!tools.crashes.is_usable(id) || !key) return false;
  tools.note("wall_clock_off_by_a_day");
  if (tools.random().chance(0.5)) {
    tools.cuts.isolate(id);
    tools.cuts.heal_later(milliseconds(500), milliseconds(1500));
  }
  tools.cluster.node(id).executor().step_wall(tools.random().chance(0.5) ? a_day : -a_day);
  tools.put(id, *key, [](bool) {});
  tools.after_fault([&tools, id] { tools.cluster.node(id).set_clock_right(); });
  return true;
}

bool boot_in_1970(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  if (!tools.crashes.can_spare(id)) return false;
  tools.note("boot_in_1970");
  tools.crashes.crash(id, tools.crashes.any_crash());
  MUST(tools.cluster.node(id).start_in_1970());
  tools.after_fault([&tools, id] { tools.cluster.node(id).set_clock_right(); });
  return true;
}

}  // namespace rift::chaos::storm
