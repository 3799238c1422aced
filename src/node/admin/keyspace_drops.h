// KeyspaceDrops drops keyspaces. Members that have not heard of a drop still take writes from
// clients with an old map. So a drop is done only when too few of them are left to acknowledge a
// write. Used on the shard's thread.
//
// Invariants, between rounds:
// - A remembered drop waits for a later map than the last one in which it saw its keyspace.
// - The number of remembered drops is bounded.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "node/context.h"
#include "node/map/map_editor.h"
#include "node/peers/peers.h"

namespace rift::node {

class KeyspaceDrops {
 public:
  KeyspaceDrops(const Context& context, const Peers& peers, MapEditor& editor);

  void drop(std::string name, MapEditor::Done done);  // as Admin::drop_keyspace()
  void check_invariants() const;

 private:
  using VoterSets = std::vector<std::vector<NodeId>>;
  struct Drop {
    std::string name;
    Time deadline{};
    // Identifies the keyspace that this node knew when it was asked: a later one of the same name
    // must stay.
    std::optional<PartitionId> first_partition{};
    MapEpoch last_seen_in{};  // the last map in which an attempt found the keyspace
    Mode mode = Mode::cp;
    VoterSets groups{};  // cp: the voters that each partition may have
    // How many members may be unaware of the drop. Less than all if a group may have voters that
    // `groups` does not list.
    std::size_t unaware_max = limits::members_max;
    topology::Catalog catalog{};  // members must have heard of a map with this epoch
  };
  // An answer that waits until enough members have heard of the drop.
  struct HeldAnswer {
    Drop drop;
    Result<topology::Catalog> answer;
    MapEditor::Done done;
  };

  Result<topology::Catalog> without_keyspace(Drop& drop, const topology::Catalog& catalog) const;
  Result<void> note_keyspace(Drop& drop, const topology::Keyspace& keyspace) const;
  VoterSets possible_voters(const topology::Keyspace& keyspace, const topology::Partition& partition) const;
  void on_edited(Drop drop, Result<topology::Catalog> changed, const MapEditor::Done& done);
  void remember(const Drop& drop);
  std::vector<NodeId> unaware_members(const Drop& drop) const;
  void answer_when_heard(const std::shared_ptr<const HeldAnswer>& held);

  ShardLoop& loop_;
  const MapFollower& map_;
  const Peers& peers_;
  MapEditor& editor_;
  std::map<std::string, Drop> unheard_;  // by name: keyspaces that some members may still serve
};

}  // namespace rift::node
