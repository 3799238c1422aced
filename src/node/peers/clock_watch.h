// Finds out whether this node's wall clock is wrong. It remembers the last measured offset of
// every member, also of unreachable ones, and trusts it less the older it is. A verdict needs
// the offsets of a majority of all members, this node included. So a node with a right clock is
// not taken for wrong because it is cut off with a few wrong ones. With two members nobody can
// tell which clock is wrong. Nothing is kept over a restart: there is no verdict until a
// majority has answered again.
//
// Pure; used by Liveness, which asks again when this node's own clock has jumped.
#pragma once

#include <map>
#include <optional>
#include <span>

#include "base/ids.h"
#include "base/time.h"
#include "topology/view.h"

namespace rift::node {

// A wall clock minus this node's steady clock, which never jumps.
std::chrono::milliseconds lead_of(WallTime wall, Time steady);

class ClockWatch {
 public:
  // A verdict about the same nodes is reported again only if the offset has changed by at least
  // this much.
  static constexpr std::chrono::milliseconds change_min{100};
  // The smallest change of this node's own clock that counts as a jump.
  static constexpr std::chrono::milliseconds step_min{20};

  explicit ClockWatch(NodeId self) : self_(self) {}

  // Takes all members, with or without this node. Forgets what is known of former members.
  void set_members(std::span<const NodeId> members);

  struct Sample {
    NodeId from;
    WallTime wall{};  // the peer's clock when it replied
    Duration round_trip{};
  };
  void note(const Sample& sample, const Now& now);

  // Computes the verdict from all samples, the current time and this node's own clock. Returns
  // true if verdict() has changed enough to be reported.
  bool judge(const Now& now);
  const std::optional<topology::ClockSkew>& verdict() const { return verdict_; }
  // Whether this clock is not behind those of a majority. judge() reports a change of this too.
  bool is_checked() const { return is_checked_ || peers_.empty(); }
  // Whether this node's wall clock has jumped since judge(). It looks the same if a virtual machine
  // was saved and resumed, because its steady clock stood still.
  bool has_stepped(const Now& now) const;

  struct Offset {
    std::chrono::milliseconds clock{};        // the member's minus this node's
    std::chrono::milliseconds uncertainty{};  // in both directions
  };
  // Nothing if the member has never answered.
  std::optional<Offset> offset(NodeId member, const Now& now) const;

 private:
  using Lead = std::chrono::milliseconds;
  struct Known {
    Lead lead{};
    Duration error{};
    Time measured{};
  };
  static Offset offset_of(const Known& known, const Now& now);
  std::optional<topology::ClockSkew> compute_verdict(const Now& now) const;
  bool keeps_up_with_majority(const Now& now) const;

  NodeId self_;
  std::map<NodeId, std::optional<Known>> peers_;
  std::optional<topology::ClockSkew> verdict_;
  bool is_checked_ = false;
  std::optional<Lead> judged_at_;  // lead of this node's clock at the last judge()
};

}  // namespace rift::node
