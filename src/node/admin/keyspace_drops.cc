#include "node/admin/keyspace_drops.h"

#include <algorithm>
#include <iterator>
#include <set>

#include <fmt/format.h>

#include "base/node_list.h"
#include "node/admin/hearing.h"

namespace rift::node {
namespace {

constexpr std::size_t drops_remembered_max = 32;

// How many members may be unaware of a drop. If `groups` has more than one set, the voters in force
// are not known, and any members may be among them, even if all sets are equal: if the number of
// copies was changed and changed back, the group may still have the voters of between. Two of these
// may be a majority, so only one member may be unaware.
//
// One case remains in which a drop is done too early: the unaware member is the only voter, and no
// set in `groups` consists of it alone. A node without a replica of the group cannot tell it from a
// member that is down, for which no drop should wait.
std::size_t unaware_max(const std::vector<std::vector<NodeId>>& groups) {
  if (groups.size() == 1) return limits::members_max;
  return 1;
}

}  // namespace

KeyspaceDrops::KeyspaceDrops(const Context& context, const Peers& peers, MapEditor& editor)
    : loop_(context.loop), map_(context.map), peers_(peers), editor_(editor) {}

void KeyspaceDrops::drop(std::string name, MapEditor::Done done) {
  const auto drop = std::make_shared<Drop>(Drop{.name = std::move(name), .deadline = loop_.now().steady + news_budget});
  // Note it now: the change may run later, with a newer map.
  if (const topology::Keyspace* known = map_.catalog() ? map_.catalog()->find(drop->name) : nullptr)
    drop->first_partition = known->partitions.front().id;
  const auto change = [this, drop](const topology::Catalog& catalog) { return without_keyspace(*drop, catalog); };
  editor_.edit(change, [this, drop, done = std::move(done)](Result<topology::Catalog> changed) {
    on_edited(std::move(*drop), std::move(changed), done);
  });
}

// One attempt. Notes in `drop` which members must hear of it.
Result<topology::Catalog> KeyspaceDrops::without_keyspace(Drop& drop, const topology::Catalog& catalog) const {
  drop.groups.clear();
  drop.unaware_max = limits::members_max;
  if (const topology::Keyspace* keyspace = catalog.find(drop.name)) {
    TRY(note_keyspace(drop, *keyspace));
    drop.last_seen_in = catalog.epoch;
  }
  topology::Catalog changed = TRY(topology::drop_keyspace(catalog, drop.name));
  // Members of an older release cannot read a map with eras (topology::Partition::era). A drop
  // writes the first such map if the group went through quorum recovery.
  const bool introduces_eras = topology::names_eras(changed) && !topology::names_eras(catalog);
  if (introduces_eras && !peers_.lacking(wire::Feature::eras, catalog).empty())
    return fail(Code::invalid, "'" + drop.name +
                                   "' went through quorum recovery, and members that run an older release " +
                                   "could not read the cluster map after this drop: upgrade them first");
  return changed;
}

Result<void> KeyspaceDrops::note_keyspace(Drop& drop, const topology::Keyspace& keyspace) const {
  const PartitionId first = keyspace.partitions.front().id;
  // The caller may have meant the later keyspace, if this node's map was old when it was asked.
  // So do not answer unknown_keyspace: callers conclude from it that the name is free.
  if (drop.first_partition.value_or(first) != first)
    return fail(Code::condition_failed,
                "the '" + drop.name +
                    "' keyspace was dropped and created again in the meantime; repeat the command to drop the new one");
  drop.first_partition = first;
  drop.mode = keyspace.mode;
  if (keyspace.mode != Mode::cp) return {};
  for (const topology::Partition& partition : keyspace.partitions) {
    VoterSets groups = possible_voters(keyspace, partition);
    drop.unaware_max = std::min(drop.unaware_max, unaware_max(groups));
    std::move(groups.begin(), groups.end(), std::back_inserter(drop.groups));
  }
  return {};
}

// The voter sets that the group may have: that of its spec, that which the replica here knows, and
// that which the group began with. Only the first if the replica shows that it is in force. A
// replica without a leader does not show it: the group may have changed its voters meanwhile.
KeyspaceDrops::VoterSets KeyspaceDrops::possible_voters(const topology::Keyspace& keyspace,
                                                        const topology::Partition& partition) const {
  auto spec_voters = topology::group_spec(keyspace, partition).voters;
  std::sort(spec_voters.begin(), spec_voters.end());
  VoterSets found = {spec_voters};
  if (const Replica* replica = loop_.replica(partition.id)) {
    const ReplicaStatus status = replica->status();
    if (status.settled && status.leader != NodeId() && status.voters == spec_voters) return found;
    if (!status.voters.empty()) found.push_back(status.voters);
  }
  found.push_back(partition.refounded > 0 ? std::vector{partition.survivor} : partition.founders);
  return found;
}

void KeyspaceDrops::on_edited(Drop drop, Result<topology::Catalog> changed, const MapEditor::Done& done) {
  const auto hold = [&](Drop awaited) {
    answer_when_heard(std::make_shared<const HeldAnswer>(HeldAnswer{std::move(awaited), std::move(changed), done}));
  };
  std::erase_if(unheard_, [this](const auto& entry) { return unaware_members(entry.second).empty(); });
  if (changed) {
    drop.catalog = *changed;
    remember(drop);
    return hold(std::move(drop));
  }
  if (map_.catalog() && !took_no_effect(changed.error().code)) {
    // The outcome is unknown: this is the earliest map that can lack the keyspace.
    drop.catalog = *map_.catalog();
    drop.catalog.epoch = MapEpoch(drop.catalog.epoch.value() + 1);
    remember(drop);
  }
  // If the first answer was lost or came too early, the command is repeated. Callers conclude
  // from unknown_keyspace that the name is free, so this answer waits like the first.
  const auto first = unheard_.find(drop.name);
  if (changed.error().code != Code::unknown_keyspace || first == unheard_.end()) return done(std::move(changed));
  Drop again = first->second;
  // The members of today, of whom each must have heard of the map with the drop.
  again.catalog = *map_.catalog();
  again.catalog.epoch = first->second.catalog.epoch;
  again.deadline = drop.deadline;
  hold(std::move(again));
}

void KeyspaceDrops::remember(const Drop& drop) {
  if (unheard_.size() >= drops_remembered_max) {
    const auto is_older = [](const auto& a, const auto& b) { return a.second.deadline < b.second.deadline; };
    unheard_.erase(std::min_element(unheard_.begin(), unheard_.end(), is_older));
  }
  unheard_[drop.name] = drop;
}

// The members that may still acknowledge writes of the dropped keyspace. In a cp keyspace they can
// do so only as a majority of a group's voters. In an ap keyspace each of them can, but only those
// in reach are waited for. A node serves by the map whose epoch its frames name.
std::vector<NodeId> KeyspaceDrops::unaware_members(const Drop& drop) const {
  const auto is_unaware = [&](NodeId voter) { return map_.lacks(voter, drop.catalog); };
  std::set<NodeId> unaware;
  if (drop.mode == Mode::ap) unaware = map_.reachable_without(drop.catalog);
  for (const auto& voters : drop.groups) {
    std::vector<NodeId> left;
    std::copy_if(voters.begin(), voters.end(), std::back_inserter(left), is_unaware);
    if (left.size() >= topology::majority(static_cast<std::uint32_t>(voters.size())))
      unaware.insert(left.begin(), left.end());
  }
  std::vector<NodeId> everywhere;
  for (const auto& [id, member] : drop.catalog.members) {
    if (is_unaware(id)) everywhere.push_back(id);
  }
  if (everywhere.size() > drop.unaware_max) unaware.insert(everywhere.begin(), everywhere.end());
  return {unaware.begin(), unaware.end()};
}

void KeyspaceDrops::answer_when_heard(const std::shared_ptr<const HeldAnswer>& held) {
  const std::vector<NodeId> unaware = unaware_members(held->drop);
  if (unaware.empty()) return held->done(held->answer);
  const Time now = loop_.now().steady;
  if (now < held->drop.deadline)
    return loop_.call_at(now + hearing_poll_interval, [this, held] { answer_when_heard(held); });
  const std::string why = fmt::format(
      "'{}' was dropped, but {} did not acknowledge the drop, and may keep serving the keyspace until notified",
      held->drop.name, names_of(unaware));
  held->done(fail(Code::timeout, why));
}

void KeyspaceDrops::check_invariants() const {
  ASSERT(unheard_.size() <= drops_remembered_max);
  for (const auto& [name, drop] : unheard_) ASSERT(drop.catalog.epoch > drop.last_seen_in);
}

}  // namespace rift::node
