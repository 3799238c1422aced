// Takes nodes down for a storm, and restarts them. It knows which nodes are about to stop.
//
// Invariant: the clients hear of every node that goes down, before it restarts.
#pragma once

#include <functional>
#include <set>
#include <utility>

#include "chaos/storm/faults/tools/context.h"
#include "chaos/storm/faults/tools/membership.h"

namespace rift::chaos::storm {

class Crashes {
 public:
  using Kind = sim::SimDisk::Crash;
  // `on_down` must tell the clients.
  Crashes(StormContext& storm, Membership& membership, std::function<void(NodeId)> on_down)
      : storm_(storm), cluster_(storm.cluster), membership_(membership), on_down_(std::move(on_down)) {}

  bool is_usable(NodeId id);  // up, and not about to stop
  // Whether the node is usable, and a majority of the members would still be up without one more. A
  // member that is about to stop counts as up.
  bool can_spare(NodeId id);
  Kind any_crash() { return storm_.random().chance(0.5) ? Kind::kill : Kind::power_loss; }

  // The caller restarts the node.
  void crash(NodeId id, Kind kind);
  void wipe(NodeId id);
  void restart(NodeId id);
  void restart_after(NodeId id, Duration least, Duration most);
  void restart_later(NodeId id) { restart_after(id, storm_.options.fault_min, storm_.options.fault_max); }

  // The node restarts by itself.
  void take_down(NodeId id, Kind kind);
  void reboot(NodeId id, Kind kind);
  void crash_soon(NodeId id);
  void stop_cleanly(NodeId id);
  void lose_power_after(NodeId id, Duration delay);

  // For the end of the storm: the node is up afterwards, and is not about to stop.
  void bring_up(NodeId id);

 private:
  // Call this whenever a node has gone down, by whatever cause: its clients wait for it, and it no
  // longer counts as about to stop.
  void went_down(NodeId id);

  StormContext& storm_;
  sim::Cluster& cluster_;
  Membership& membership_;
  std::function<void(NodeId)> on_down_;
  std::set<NodeId> stopping_;  // told to stop, and still up
};

}  // namespace rift::chaos::storm
