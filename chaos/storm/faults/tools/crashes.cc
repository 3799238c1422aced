#include "chaos/storm/faults/tools/crashes.h"

#include <algorithm>

#include "base/assert.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

}  // namespace

bool Crashes::is_usable(NodeId id) { return cluster_.node(id).is_up() && !stopping_.contains(id); }

bool Crashes::can_spare(NodeId id) {
  if (!is_usable(id)) return false;
  const auto ids = membership_.members();
  const auto down = std::ranges::count_if(ids, [this](NodeId member) { return !cluster_.node(member).is_up(); });
  return (static_cast<std::size_t>(down) + 1) * 2 < ids.size();
}

void Crashes::went_down(NodeId id) {
  stopping_.erase(id);
  on_down_(id);
}

void Crashes::crash(NodeId id, Kind kind) {
  cluster_.node(id).crash(kind);
  went_down(id);
}

void Crashes::wipe(NodeId id) {
  cluster_.node(id).wipe();
  went_down(id);
}

void Crashes::restart(NodeId id) {
  const auto started = cluster_.restart(id);
  ASSERT(started.has_value());
}

void Crashes::restart_after(NodeId id, Duration least, Duration most) {
  storm_.after(storm_.random().between(least, most), [this, id, life = cluster_.node(id).life()] {
    sim::SimNode& node = cluster_.node(id);
    if (node.life() != life || node.is_up()) return;
    // A power loss after a kill also takes what the kill had left in the page cache.
    if (storm_.random().chance(0.2)) node.disk().crash(Kind::power_loss);
    restart(id);
  });
}

void Crashes::take_down(NodeId id, Kind kind) {
  crash(id, kind);
  restart_later(id);
}

// Crashes a node and restarts it before the others notice.
void Crashes::reboot(NodeId id, Kind kind) {
  if (!is_usable(id)) return;
  crash(id, kind);
  restart_after(id, microseconds(200), milliseconds(4));
}

// The node crashes at one of its next 200 outside effects, such as a frame or a sync.
void Crashes::crash_soon(NodeId id) {
  const Kind kind = any_crash();
  const auto effects = static_cast<std::uint32_t>(storm_.random().below(200));
  cluster_.node(id).crash_soon(effects, kind, [this, id] {
    went_down(id);
    restart_later(id);
  });
}

void Crashes::stop_cleanly(NodeId id) {
  stopping_.insert(id);
  cluster_.node(id).executor().post([this, id] {
    cluster_.node(id).stop_cleanly([this, id] {
      went_down(id);
      restart_later(id);
    });
  });
}

void Crashes::lose_power_after(NodeId id, Duration delay) {
  storm_.after(delay, [this, id, life = cluster_.node(id).life()] {
    if (storm_.is_over() || !is_usable(id) || cluster_.node(id).life() != life) return;
    cluster_.node(id).disk().stall(Duration(0));
    reboot(id, Kind::power_loss);
  });
}

void Crashes::bring_up(NodeId id) {
  sim::SimNode& node = cluster_.node(id);
  // Takes back a crash_soon() that has not struck. If the fuse has burnt, the node is dead.
  if (!node.fuse().is_burnt()) node.fuse().renew();
  if (stopping_.contains(id) && node.is_up()) crash(id, Kind::kill);
  if (!node.is_up() && !node.fuse().is_burnt()) restart(id);
  if (node.fuse().is_burnt()) {
    crash(id, Kind::kill);
    restart(id);
  }
  stopping_.erase(id);
}

}  // namespace rift::chaos::storm
