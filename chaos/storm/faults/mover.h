// What administrators and bad luck do to the ap keyspaces of a mixed run, beside the storm: copies
// are added and taken away, moves are aborted or redirected, members join and leave, and a node is
// cut off for longer than tombstones are kept. Once in a run, an owner loses its disk or some of
// its records rot. The new disk may start cut off, and with a slow clock.
//
// With regions, it also cuts them off, relabels nodes, and moves the replicas of `bank`.
#pragma once

#include "chaos/sim/administrator.h"
#include "chaos/storm/loads/element_judge.h"

namespace rift::chaos::storm {

class Mover {
 public:
  // `down` is called for a node whose disk was replaced, and must tell the clients. Records rot
  // only in `keyspaces`, but not in the first: its judge follows each version through all disks.
  Mover(sim::Cluster& cluster, std::vector<std::string> keyspaces, std::function<void(NodeId)> down);

  void start(Time end);
  // Runs the world until the moves have ended, the replicas agree, and `find_refusal` finds none.
  void await_rest(const std::vector<std::string>& keyspaces, const std::function<std::string()>& find_refusal,
                  std::vector<std::string>& failures);
  bool may_harm() const { return copies_min_ >= 3; }
  // If so, every region has at least two ap replicas at all times.
  bool keeps_two_per_region() const { return !regions().empty() && regions().front().nodes.size() > 2; }
  std::uint32_t draw_copies() { return static_cast<std::uint32_t>(random().between(copies_min_, copies_max_)); }
  const Harmed& harmed() const { return harmed_; }
  const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

 private:
  // Why the cluster has not come to rest; empty if it has.
  std::string unfinished();
  // Undoes the rot where a replica reports that nobody has a sound copy: it would wait for ever.
  void mend_last_copies();
  void next();
  void act();
  void alter(std::uint32_t copies, topology::KeyspaceAlteration::Moves moves);
  void act_on_regions();
  bool can_region_spare(NodeId id);
  const std::vector<fault::Region>& regions() const { return cluster_.network().geography().regions; }
  void add_member();
  void remove_member();
  void forget_when_free(NodeId leaver);
  void isolate(NodeId lonely, double share_of_links = 1);
  void harm();
  void rot(NodeId id);
  bool can_spare_a_copy();
  bool keeps_something(NodeId id);
  std::optional<topology::Catalog> read_map();
  std::vector<NodeId> members();
  void note(const std::string& what);
  Rng& random() { return cluster_.world().random(); }

  sim::Cluster& cluster_;
  std::vector<std::string> keyspaces_;
  std::function<void(NodeId)> on_down_;
  sim::Administrator administrator_;
  Time end_{};
  MapEpoch newest_epoch_{};
  bool is_membership_changing_ = false;
  std::uint32_t copies_min_;  // at least 3 in a run that will harm a disk
  std::uint32_t copies_max_;  // so that one of the first members can always leave
  Harmed harmed_;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace rift::chaos::storm
