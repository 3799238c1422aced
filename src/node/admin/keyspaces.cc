// Node: creates and drops keyspaces.
#include <algorithm>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "base/limits.h"
#include "base/node_list.h"
#include "node/admin/hearing.h"
#include "node/node.h"

namespace rift::node {
namespace {

constexpr std::size_t drops_remembered_max = 32;

}  // namespace

// A drop that is not answered yet: members that have not heard of it still take writes from
// clients with an old map.
struct Node::DroppedKeyspace {
  std::string name;
  // Identifies the keyspace that this node knew when it was asked: a later one of the same name
  // must stay.
  std::optional<PartitionId> first_partition;
  Mode mode = Mode::cp;
  std::vector<std::vector<NodeId>> groups;  // cp: the voters that each partition may have
  // How many members may be unaware of the drop. Less than all if a group may have voters that
  // `groups` does not list.
  std::size_t unaware_max = limits::members_max;
  topology::Catalog catalog;       // members must have heard of a map with this epoch
  std::optional<Error> refusal{};  // of a repeated command: the keyspace is gone
  Done<topology::Catalog> done;
  Time deadline{};
};

void Node::create_keyspace(topology::KeyspaceSpec spec, Done<topology::Catalog> done) {
  const auto change = [this, spec = std::move(spec)](const topology::Catalog& catalog) {
    topology::KeyspaceSpec adjusted = spec;
    adjusted.has_older_members = !peers_.lacking(wire::Feature::eras, catalog).empty();
    return topology::create_keyspace(catalog, adjusted);
  };
  change_catalog(change, once_heard(std::move(done)));
}

// The voter sets that the group may have: that of its spec, that which the replica here knows, and
// that which the group began with. Only the first if the replica shows that it is in force. A
// replica without a leader does not show it: the group may have changed its voters meanwhile.
std::vector<std::vector<NodeId>> Node::possible_voters(const topology::Keyspace& keyspace,
                                                       const topology::Partition& partition) const {
  auto spec_voters = topology::group_spec(keyspace, partition).voters;
  std::sort(spec_voters.begin(), spec_voters.end());
  std::vector<std::vector<NodeId>> found = {spec_voters};
  if (const Replica* replica = loop_.replica(partition.id)) {
    const ReplicaStatus status = replica->status();
    if (status.settled && status.leader != NodeId() && status.voters == spec_voters) return found;
    if (!status.voters.empty()) found.push_back(status.voters);
  }
  found.push_back(partition.refounded > 0 ? std::vector{partition.survivor} : partition.founders);
  return found;
}

// How many members may be unaware of a drop. If `groups` has more than one set, the voters in force
// are not known, and any members may be among them, even if all sets are equal: if the number of
// copies was changed and changed back, the group may still have the voters of between. Two of these
// may be a majority, so only one member may be unaware.
//
// One case remains in which a drop is done too early: the unaware member is the only voter, and no
// set in `groups` consists of it alone. A node without a replica of the group cannot tell it from a
// member that is down, for which no drop should wait.
std::size_t Node::unaware_max(const std::vector<std::vector<NodeId>>& groups) {
  if (groups.size() == 1) return limits::members_max;
  return 1;
}

void Node::drop_keyspace(std::string name, Done<topology::Catalog> done) {
  const auto dropped = std::make_shared<DroppedKeyspace>(DroppedKeyspace{.name = std::move(name),
                                                                         .first_partition = std::nullopt,
                                                                         .mode = Mode::cp,
                                                                         .groups = {},
                                                                         .catalog = {},
                                                                         .done = std::move(done),
                                                                         .deadline = loop_.now().steady + news_budget});
  // Note it now: `change` may run later, with a newer map.
  if (const topology::Keyspace* known = map_.catalog() ? map_.catalog()->find(dropped->name) : nullptr)
    dropped->first_partition = known->partitions.front().id;
  const auto change = [this, dropped](const topology::Catalog& catalog) -> Result<topology::Catalog> {
    dropped->groups.clear();
    dropped->unaware_max = limits::members_max;
    const topology::Keyspace* keyspace = catalog.find(dropped->name);
    if (keyspace != nullptr) {
      const PartitionId first = keyspace->partitions.front().id;
      // The caller may have meant the later keyspace, if this node's map was old when it was asked.
      // So do not answer unknown_keyspace: callers conclude from it that the name is free.
      if (dropped->first_partition.value_or(first) != first)
        return fail(
            Code::condition_failed,
            "the '" + dropped->name +
                "' keyspace was dropped and created again in the meantime; repeat the command to drop the new one");
      dropped->first_partition = first;
      dropped->mode = keyspace->mode;
    }
    if (keyspace != nullptr && keyspace->mode == Mode::cp) {
      for (const topology::Partition& partition : keyspace->partitions) {
        auto groups = possible_voters(*keyspace, partition);
        dropped->unaware_max = std::min(dropped->unaware_max, unaware_max(groups));
        std::move(groups.begin(), groups.end(), std::back_inserter(dropped->groups));
      }
    }
    auto changed = topology::drop_keyspace(catalog, dropped->name);
    // Members of an older release cannot read a map with eras (topology::Partition::era). A drop
    // writes the first such map if the group went through quorum recovery.
    if (changed && topology::names_eras(*changed) && !topology::names_eras(catalog) &&
        !peers_.lacking(wire::Feature::eras, catalog).empty())
      return fail(Code::invalid, "'" + dropped->name +
                                     "' went through quorum recovery, and members that run an older release " +
                                     "could not read the cluster map after this drop: upgrade them first");
    return changed;
  };
  change_catalog(change, [this, dropped](Result<topology::Catalog> changed) {
    std::erase_if(unheard_drops_, [this](const auto& drop) { return unaware_members(*drop.second).empty(); });
    if (changed || (map_.catalog() && !took_no_effect(changed.error().code))) {
      dropped->catalog = changed ? *changed : *map_.catalog();
      // The outcome is unknown: this is the earliest map that can lack the keyspace.
      if (!changed) dropped->catalog.epoch = MapEpoch(dropped->catalog.epoch.value() + 1);
      if (unheard_drops_.size() >= drops_remembered_max) {
        const auto is_older = [](const auto& a, const auto& b) { return a.second->deadline < b.second->deadline; };
        unheard_drops_.erase(std::min_element(unheard_drops_.begin(), unheard_drops_.end(), is_older));
      }
      unheard_drops_[dropped->name] = dropped;
    }
    if (changed) return await_drop_heard(dropped);
    // If the first answer was lost or came too early, the command is repeated. Callers conclude
    // from unknown_keyspace that the name is free, so this answer waits like the first.
    const auto first = unheard_drops_.find(dropped->name);
    if (changed.error().code != Code::unknown_keyspace || first == unheard_drops_.end())
      return dropped->done(std::move(changed));
    const auto again = std::make_shared<DroppedKeyspace>(*first->second);
    again->refusal = changed.error();
    // The members of today, of whom each must have heard of the map with the drop.
    again->catalog = *map_.catalog();
    again->catalog.epoch = first->second->catalog.epoch;
    again->done = dropped->done;
    again->deadline = dropped->deadline;
    await_drop_heard(again);
  });
}

// The members that may still acknowledge writes of the dropped keyspace. In a cp keyspace they can
// do so only as a majority of a group's voters. In an ap keyspace each of them can, but only those
// in reach are waited for. A node serves by the map whose epoch its frames name.
std::vector<NodeId> Node::unaware_members(const DroppedKeyspace& dropped) const {
  const auto is_unaware = [&](NodeId voter) { return map_.lacks(voter, dropped.catalog); };
  std::set<NodeId> unaware;
  if (dropped.mode == Mode::ap) unaware = map_.reachable_without(dropped.catalog);
  for (const auto& voters : dropped.groups) {
    std::vector<NodeId> left;
    std::copy_if(voters.begin(), voters.end(), std::back_inserter(left), is_unaware);
    if (left.size() >= topology::majority(static_cast<std::uint32_t>(voters.size())))
      unaware.insert(left.begin(), left.end());
  }
  std::vector<NodeId> everywhere;
  for (const auto& [id, member] : dropped.catalog.members) {
    if (is_unaware(id)) everywhere.push_back(id);
  }
  if (everywhere.size() > dropped.unaware_max) unaware.insert(everywhere.begin(), everywhere.end());
  return {unaware.begin(), unaware.end()};
}

void Node::await_drop_heard(std::shared_ptr<DroppedKeyspace> dropped) {
  const std::vector<NodeId> unaware = unaware_members(*dropped);
  if (unaware.empty() && dropped->refusal) return dropped->done(Failed(*dropped->refusal));
  if (unaware.empty()) return dropped->done(dropped->catalog);
  if (loop_.now().steady >= dropped->deadline) {
    return dropped->done(fail(
        Code::timeout,
        fmt::format(
            "'{}' was dropped, but {} did not acknowledge the drop, and may keep serving the keyspace until notified",
            dropped->name, names_of(unaware))));
  }
  loop_.call_at(loop_.now().steady + hearing_poll_interval,
                [this, dropped = std::move(dropped)] { await_drop_heard(dropped); });
}

}  // namespace rift::node
