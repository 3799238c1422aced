// Reconciles a group's configuration with its spec in the cluster map. The leader moves the
// configuration towards the spec one change at a time: it adds a node as a learner, waits until
// the learner has caught up, promotes it, and removes other nodes last. Who votes is decided by
// the group's log alone, never by the map.
//
// next_change() is the whole decision, as a pure function. MembershipReconciler keeps the spec
// and the times of one replica. Used by GroupMembership, on the shard's thread.
#pragma once

#include <optional>

#include "raft/types.h"
#include "topology/view.h"

namespace rift::cp {

constexpr Duration spread_after_default = std::chrono::seconds(10);
// A learner that lags by more entries gets no vote. A follower that does refuses linearizable
// reads: the node forwards them to the leader.
constexpr std::uint64_t caught_up_entries_max = 128;

// What the leader knows about another replica.
struct GroupPeer {
  NodeId node{};
  // The last index known to be durable there; 0: none. A peer that lags only by its distance counts
  // as having the whole log.
  LogIndex match{};
  bool lives = false;  // has answered within an election timeout
};

struct GroupState {
  NodeId self{};          // the leader
  raft::Config config{};  // committed and not joint
  LogIndex last{};        // the end of the leader's log
  std::vector<GroupPeer> peers{};
};

// The next configuration on the way to the spec. Nothing: the spec is reached, or the next step has
// to wait. The voters change only while a majority of the old ones is active, and a majority of the
// new ones is active and has caught up.
std::optional<raft::Config> next_change(const GroupState& state, const topology::GroupSpec& spec);

// True when `node` is active and lags by at most caught_up_entries_max.
bool is_caught_up(const GroupState& state, NodeId node);

class MembershipReconciler {
 public:
  struct Options {
    PartitionId partition{};
    NodeId self{};
    Duration check_interval = std::chrono::milliseconds(250);
    // How often a replica that the map leaves out asks whether its group has removed it.
    Duration ask_interval = std::chrono::seconds(1);
    // To spread the leaders over the nodes, leadership moves to the group's preferred leader, the
    // first voter of its spec. For `calm`, the group must have been without an election, and that
    // node must have been able to lead: reachable, with room on its disk, and in touch with every
    // member that this node reaches. The pause before each further attempt doubles, up to
    // spread_pause_max.
    Duration calm = spread_after_default;
    Duration spread_pause_max = std::chrono::minutes(10);
  };
  explicit MembershipReconciler(const Options& options) : options_(options), spread_pause_(options.calm) {}

  void observe(const topology::View& view, Time now);
  // Call this when this replica becomes leader, and when an administrator asks it to stay.
  void restart_calm(Time now) { calm_since_ = now; }

  // The group's spec in the newest cluster map. Nothing: the map does not name the partition.
  const std::optional<topology::GroupSpec>& spec() const { return spec_; }
  MapEpoch epoch() const { return epoch_; }
  // True when the map lists `node` as an owner.
  bool names(NodeId node) const;
  // True when the map names the partition but not this replica.
  bool is_unwanted() const { return spec_ && !names(options_.self); }

  // On a leader: true when it is time to call next_change() again.
  bool check_due(Time now);
  // On a leader with a settled configuration: the preferred leader, if leadership should move to
  // it now.
  std::optional<NodeId> successor(const GroupState& state, Time now) const;
  // Call this after each transfer to the preferred leader: the next attempt waits longer.
  void delay_next_spread(Time now);
  const std::vector<NodeId>& owners() const { return owners_; }  // in the newest cluster map
  // On an unwanted replica: true when it is time to ask whether the group has removed it.
  bool check_removal_due(Time now);
  Time next_due() const { return is_unwanted() ? next_ask_ : Time::max(); }

 private:
  Options options_;
  std::optional<topology::GroupSpec> spec_;
  std::vector<NodeId> owners_;
  MapEpoch epoch_;
  std::vector<NodeId> eligible_;  // the voters in the leader region, or else the first voter
  NodeId preferred_;
  // The preferred leader has been able to lead without a break since then.
  Time preferred_since_ = Time::max();
  Time calm_since_{};
  Time next_check_{};
  Time next_ask_{};
  Time next_spread_{};
  Duration spread_pause_;
};

}  // namespace rift::cp
