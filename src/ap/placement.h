// What the current View says about one partition: its owners, its keyspace's levels, which owners
// can be reached, which members may be fallback replicas, and by which time to stamp.
// Reachability decides where to send and who gets a hint, never who owns. While the partition moves
// (topology/moves.h), "owners" means the present and the next ones together: all of them get every
// write. Used by the parts of one ap replica.
#pragma once

#include <algorithm>

#include "ap/region_quorums.h"
#include "ap/write/quorum.h"
#include "causal/version.h"
#include "topology/view.h"
#include "wire/protocol.h"

namespace rift::ap {

class Placement {
 public:
  explicit Placement(PartitionId partition) : id_(partition) {}

  void observe(const topology::ViewPtr& view, const Now& now);
  // This node owns the partition in the newest view.
  bool owner() const { return owner_; }
  // This node is an owner or may be a fallback replica. If not, the members below keep the values
  // of the last view in which it was. Do not call them before there was one.
  bool serves() const { return owner_ || is_fallback_; }
  bool may_store(NodeId node) const;  // false in a region that is to keep nothing of the keyspace

  NodeId self() const { return view_->self; }
  MapEpoch epoch() const { return view_->catalog->epoch; }
  const topology::Keyspace& keyspace() const { return *keyspace_; }
  // The level of the request, or else of the keyspace. An atomic keyspace raises it to at least
  // majority.
  Level read_level(Level asked) const { return level_of(asked, keyspace_->read); }
  Level write_level(Level asked) const { return level_of(asked, keyspace_->write); }
  bool sloppy() const { return keyspace_->sloppy; }
  bool fsync() const { return keyspace_->durability == topology::Durability::fsync; }
  bool wal() const { return keyspace_->durability == topology::Durability::wal; }
  // False for durability `none`, a teaching variant that waits neither for the operating system
  // nor for the disk.
  bool durable() const { return keyspace_->durability != topology::Durability::none; }
  const Owners& owners() const { return owners_; }
  std::size_t copies() const { return partition_->owners.size(); }  // without those that join
  bool owns(NodeId node) const;
  // `node` is an owner or may be a fallback replica. Messages from other nodes are dropped.
  bool may_speak(NodeId node) const;
  const std::vector<NodeId>& other_speakers() const { return other_speakers_; }

  // Rises when a move begins or ends.
  std::uint32_t number() const { return partition_->placement; }
  // See full_copies_of() and lost_owners_of() in topology/loss.h.
  std::size_t full_copies() const;
  const std::vector<topology::LostOwner>& lost() const { return lost_; }
  bool reports_resyncs() const { return has_feature(view_->protocol, wire::Feature::resync_reports); }
  bool awaits_queued_move() const;  // that will make this node an owner
  bool is_moving() const { return !next_owners_.empty(); }
  const std::vector<NodeId>& next_owners() const { return next_owners_; }
  bool joins(NodeId node) const;  // it is a next owner only
  std::size_t count_present(const auto& is_counted) const { return count(partition_->owners, is_counted); }
  const RegionQuorums& regions() const { return regions_; }  // of the present owners
  std::size_t needed(Level level) const {
    return is_regional(level) ? regions_.needed(level) : owners_needed(level, copies());
  }
  // Whether the answer of `node` can count toward the level.
  bool concerns(Level level, NodeId node) const {
    return level != Level::local_majority || regions_.is_local(node) || next_regions_.is_local(node);
  }
  // The highest level that these owners meet, in the terms of a request at the regional `level`.
  Level regional_level_reached(Level level, const auto& is_counted) const {
    for (const Level each :
         {Level::all, Level::each_majority, level == Level::local_majority ? level : Level::majority}) {
      if (owners_meet(each, is_counted)) return each;
    }
    return Level::one;
  }
  // During a move, a level above ONE needs its share of the next owners too.
  bool next_owners_meet(Level level, const auto& is_counted) const {
    if (!is_moving() || !needs_overlap(level)) return true;
    if (is_regional(level)) return !next_regions_.shortfall(level, is_counted);
    return count(next_owners(), is_counted) >= owners_needed(level, next_owners().size());
  }
  bool owners_meet(Level level, const auto& is_counted) const {
    if (!needs_overlap(level)) return true;
    if (is_regional(level)) return !regions_.shortfall(level, is_counted) && next_owners_meet(level, is_counted);
    return count_present(is_counted) >= owners_needed(level, copies()) && next_owners_meet(level, is_counted);
  }
  // Whether the level promises that reads and writes meet on an owner. Then a coordinator must not
  // rely on its map once a peer has named a higher number().
  bool needs_overlap(Level level) const {
    return !sloppy() && (level == Level::majority || level == Level::all || is_regional(level));
  }

  // The nodes whose acknowledgements a level counts, the owners first. A coordinator that is not
  // an owner (at ANY or in a sloppy keyspace) comes next. A sloppy keyspace then adds reachable
  // members, until as many nodes can be reached as there are copies.
  Owners counted_nodes() const;
  // Up to `most` reachable members that are not in `nodes`, as fallback replicas. All nodes try
  // members in the same order, so that a read asks those that have taken the write.
  std::vector<NodeId> fallbacks_beside(const std::vector<NodeId>& nodes, std::size_t most) const;
  bool reaches(NodeId node) const { return node == self() || view_->reaches(node); }
  std::size_t reachable(const std::vector<NodeId>& nodes) const;
  // How much longer than in one region these nodes may take to answer.
  Duration distance(const std::vector<NodeId>& nodes) const { return view_->longest_round_trip(nodes) * 5 / 4; }
  Duration round_trip(NodeId node) const { return view_->round_trip(node); }
  const std::optional<topology::ClockSkew>& clock_skew() const { return view_->clock_skew; }
  bool is_clock_checked() const { return view_->is_clock_checked; }
  // This node joined, or got its present disk, after the partition was created.
  bool has_younger_disk() const;
  // The time by which versions are stamped and judged: the wall clock's, or a later one.
  WallTime time(const Now& now) const { return view_->stamp_time(now); }
  // This node's wall clock, corrected by its known offset from the other clocks.
  WallTime clock(const Now& now) const;
  // The time that decides whether a version with this `stamp` has expired. While the time of
  // stamps is ahead of the wall clocks, it decides for versions that were stamped since. Earlier
  // versions follow the wall clock, because the stamps may have been ahead for a moment only. So
  // a version may expire late, but never early.
  WallTime time_of(causal::Hlc stamp, const Now& now) const;

 private:
  void follow_map(const topology::ViewPtr& view);
  Level level_of(Level asked, Level own) const;
  static std::size_t count(const std::vector<NodeId>& nodes, const auto& is_counted) {
    return static_cast<std::size_t>(std::count_if(nodes.begin(), nodes.end(), is_counted));
  }

  PartitionId id_;
  topology::ViewPtr view_;
  const topology::Keyspace* keyspace_ = nullptr;    // inside view_'s catalog
  const topology::Partition* partition_ = nullptr;  // likewise
  std::vector<NodeId> next_owners_;                 // empty while the move is queued
  std::vector<topology::LostOwner> lost_;
  Owners owners_;
  RegionQuorums regions_;
  RegionQuorums next_regions_;
  std::vector<NodeId> other_speakers_;
  bool owner_ = false;
  bool was_owner_ = false;
  bool is_fallback_ = false;
  // Versions with later stamps were stamped by the time that is ahead of the clocks.
  causal::Hlc set_back_to_;
};

}  // namespace rift::ap
