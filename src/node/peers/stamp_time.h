// The time by which versions of ap keyspaces are stamped and expire. It is the wall clock, unless
// a majority of the members has issued stamps further ahead than their wall clocks are. Then the
// clocks were set back, and this time goes on from where it was, by the steady clock. So no later
// write gets an earlier stamp, and clocks that are all set back alike stop no writes. A single
// node whose clock ran ahead and was corrected is alone with its time and gives it up.
//
// While it is ahead of the clocks, this time runs one tenth slower than real time
// (topology::StampLead), until they have caught up. Otherwise a step forward of all clocks that
// is taken back, or many small ones, would leave it ahead for ever. A time to live may end late
// by that lead, never early.
//
// Each node reports its time in its replies to pings. Every second it stores on disk how far a
// majority has come. A restarted node that hears no majority uses the later of its wall clock and
// the stored time. That is safe: a majority had come that far and its time never goes back, so no
// stamp made from it wins over a later write. It also keeps the node available: if the wall clock
// is right, one of the two is the time that the other nodes have. Only a node that issued stamps
// ahead of both, because its clock ran ahead while it was alone, refuses writes until its time
// has reached those stamps. What the others stamped while it was down, it cannot know.
//
// Pure; used by Liveness, which puts the result into the View.
#pragma once

#include <map>
#include <optional>
#include <span>

#include "node/peers/clock_watch.h"

namespace rift::node {

class StampTime {
 public:
  static constexpr Duration keep_interval = std::chrono::seconds(1);

  struct Start {
    NodeId self;
    WallTime kept{};  // the last result of keep() before the node stopped; zero: none
    Now now;
  };
  explicit StampTime(const Start& start);

  // Takes all members, with or without this node. Forgets what is known of former members.
  void set_members(std::span<const NodeId> members);

  struct Report {
    WallTime reached{};  // the time of the node that reports; zero: that of its wall clock
    // The node has compared its time with a majority since it started.
    bool settled = false;
  };
  void note(const ClockWatch::Sample& clock, const Report& report, const Now& now);
  Report tell(const Now& now) const;  // for replies to the pings of others

  struct Own {
    // The latest stamp that this node has issued or seen, minus the drift bound: no honest node
    // can be further behind.
    WallTime stamped{};
    std::optional<topology::ClockSkew> skew;  // ClockWatch's verdict at the same moment
  };
  // Returns true if lead() has changed enough to be reported.
  bool judge(const Own& own, const Now& now);
  // Set while the members' wall clocks are behind the stamps.
  const std::optional<topology::StampLead>& lead() const { return lead_; }
  // A time to store on disk now, for the next start of this node. Nothing if the stored one is
  // recent enough.
  std::optional<WallTime> keep(const Now& now);

 private:
  // A time minus this node's steady clock. It stays the same while that time runs normally.
  using Lead = std::chrono::milliseconds;
  struct Peer {
    Lead clock{};  // its wall clock
    Lead time{};   // its time for stamps
    // Of both: half a round trip, because one direction may be slower than the other.
    Lead error{};
    bool settled = false;
  };
  struct Support {
    Lead time;
    Lead error;
  };
  void slow_down(Time now);
  std::optional<Lead> learned_time() const;
  std::optional<Support> majority_time() const;

  NodeId self_;
  std::map<NodeId, std::optional<Peer>> peers_;
  std::size_t majority_ = 0;  // how many members are a majority; 0: not known yet
  // This node's wall clock at the last judge(), without its known error.
  Lead clock_;
  // How far a majority had come when one was last heard.
  std::optional<Lead> agreed_;
  Lead own_time_;  // this node's time for stamps, as it reports it
  bool settled_ = false;
  Time slowed_until_;  // slow_down() has covered the time up to here
  Time keep_at_;
  std::optional<topology::StampLead> lead_;
};

}  // namespace rift::node
