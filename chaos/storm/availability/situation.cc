#include "chaos/storm/availability/situation.h"

#include <algorithm>

#include "base/node_list.h"
#include "topology/regions.h"

namespace rift::chaos::storm {

void Situation::note(const std::string& what) {
  ++run_.result.faults[what.substr(0, what.find(':'))];
  run_.world.tell("outages: " + what);
}

void Situation::inject(bool may_be_partial) {
  Rng& random = run_.world.random();
  std::vector<NodeId> up = running_members();
  if (up.size() < 2) return;
  const NodeId id = up[random.below(up.size())];
  std::erase(up, id);
  const NodeId other = up[random.below(up.size())];
  const bool has_regions = !cluster_.network().geography().regions.empty();
  std::vector<NodeId> group = has_regions ? members_in_region_of(id) : std::vector{id, other};
  if (!has_regions && run_.options.nodes > 0) {  // a rack, or a larger part of the cluster
    const double share = random.unit() / 2;
    std::ranges::copy_if(up, std::back_inserter(group), [&](NodeId it) { return it != other && random.chance(share); });
  }
  const std::uint64_t kind = random.below(may_be_partial ? 10 : 8);
  if (kind == 2 && std::ranges::any_of(up, [&](NodeId node) { return !holds(group, node); })) {
    for (const NodeId node : group) kill(node);
  } else if (kind <= 2) {
    kill(id);
  } else if (kind <= 5) {
    cut_off(kind == 3 ? std::vector{id} : group);
  } else if (kind == 6) {
    note("disk_hangs: " + to_string(id));
    hanging_.insert(id);
    cluster_.node(id).disk().stall(std::chrono::hours(1));
  } else if (kind == 7) {
    note("disk_full: " + to_string(id));
    cluster_.node(id).disk().press(env::Pressure::disk_full);
  } else {
    note((kind == 8 ? "one_way_cut: " : "link_cut: ") + names_of({id, other}));
    is_partial_ = true;
    cluster_.network().cut(id, other);
    if (kind == 9) cluster_.network().cut(other, id);
  }
}

bool Situation::kill_beside_new_disk() {
  if (new_disks_.empty()) return false;
  std::vector<NodeId> near = members_in_region_of(new_disks_.front());
  std::erase_if(near, [&](NodeId id) { return holds(new_disks_, id) || !cluster_.node(id).is_up(); });
  if (near.empty()) return false;
  kill(near[run_.world.random().below(near.size())]);
  return true;
}

// Nodes that join later are on the other side.
void Situation::cut_off(const std::vector<NodeId>& side) {
  note("cut_off: " + names_of(side));
  std::vector<NodeId> rest;
  for (std::uint32_t n = 1; n <= limits::members_max + run_.options.nodes; ++n) {
    if (!holds(side, NodeId(n))) rest.emplace_back(n);
  }
  cluster_.split({side, rest});
}

void Situation::kill(NodeId id) {
  if (!cluster_.node(id).is_up()) return;
  note("kill: " + to_string(id));
  cluster_.node(id).crash(run_.world.random().chance(0.5) ? sim::SimDisk::Crash::kill
                                                          : sim::SimDisk::Crash::power_loss);
  run_.node_down(id);
}

void Situation::stop_for_good(NodeId id) {
  kill(id);
  gone_.insert(id);
}

// A sync that hangs ends only with its process.
void Situation::heal() {
  run_.world.tell("outages: heal");
  cluster_.heal();
  is_partial_ = false;
  for (const NodeId id : std::exchange(hanging_, {})) kill(id);
  for (const auto& [id, node] : cluster_.nodes()) {
    node->disk().stall({});
    node->disk().press(env::Pressure::none);
    if (!node->is_up() && !gone_.contains(id)) MUST(cluster_.restart(id));
  }
}

model::Faults Situation::faults(const topology::Catalog& map) const {
  model::Faults now{.hanging = hanging_};
  for (const auto& [id, member] : map.members) {
    now.regions[id] = topology::has_regions(map) ? member.region : "";
    sim::SimNode& node = cluster_.node(id);
    bool has_joined = false;
    if (node.is_up()) node.admin().identity([&](const auto& known) { has_joined = !known->cluster.is_zero(); });
    if (!has_joined) now.down.insert(id);
    if (node.disk().pressure() == env::Pressure::disk_full) now.full.insert(id);
    for (const auto& other : map.members) {
      if (cluster_.network().is_cut(id, other.first)) now.cuts.emplace(id, other.first);
    }
  }
  return now;
}

Situation::Maps Situation::own_maps() const {
  Maps maps;
  for (const NodeId id : running_members())
    cluster_.node(id).admin().catalog([&](Result<topology::Catalog> known) { maps[id] = MUST(std::move(known)); });
  return maps;
}

model::Faults Situation::faults_and_distrust(const topology::Catalog& map, const Maps& maps) const {
  model::Faults now = faults(map);
  for (const auto& [node, known] : maps) {
    for (const auto& [other, member] : map.members) {
      const topology::Member* seen = known.member(other);
      const topology::Member* own = maps.contains(other) ? maps.at(other).member(other) : nullptr;
      if (seen == nullptr || seen->disk != (own != nullptr ? own : &member)->disk) now.cuts.emplace(node, other);
    }
  }
  return now;
}

topology::Catalog Situation::map() const {
  if (auto newest = cluster_.catalog()) last_map_ = std::move(*newest);
  return last_map_;
}

bool Situation::is_healthy() const {
  const model::Faults now = faults(map());
  return now.down.empty() && now.hanging.empty() && now.full.empty() && now.cuts.empty();
}

std::vector<NodeId> Situation::running_members() const {
  const model::Faults now = faults(map());
  std::vector<NodeId> nodes;
  for (const auto& [id, region] : now.regions) {
    if (!now.down.contains(id)) nodes.push_back(id);
  }
  return nodes;
}

std::vector<NodeId> Situation::members_in_region_of(NodeId id) const {
  const fault::Geography& geography = cluster_.network().geography();
  const topology::Catalog now = map();
  std::vector<NodeId> nodes;
  for (const auto& [node, member] : now.members) {
    if (geography.region_of(node) == geography.region_of(id)) nodes.push_back(node);
  }
  return nodes;
}

model::Replicas Situation::replicas(const topology::Keyspace& keyspace, const topology::Partition& partition) const {
  const auto known = unfinished_.find(partition.id);
  model::Replicas now = known != unfinished_.end() ? known->second : model::Replicas();
  now.mode = keyspace.mode;
  // A node that is cut off may not have heard of the procedure. Its group has.
  if (keyspace.mode == Mode::cp && known != unfinished_.end() && partition.owners != now.present)
    now.others = now.present;
  now.present = partition.owners;
  if (keyspace.mode == Mode::ap && !partition.is_move_queued) now.others = partition.next_owners;
  for (const auto& [region, copies] : keyspace.region_copies) {
    if (copies > 0) now.homes.insert(region);
  }
  return now;
}

void Situation::begin_procedure() {
  before_ = map();
  new_disks_.clear();
}

void Situation::give_new_disk(NodeId id) {
  sim::SimNode& node = cluster_.node(id);
  hanging_.erase(id);
  node.disk().stall({});
  node.disk().press(env::Pressure::none);
  node.wipe();
  MUST(cluster_.restart(id));
  cluster_.wait([&] { return node.is_ready(); }, std::chrono::seconds(1));
  new_disks_.push_back(id);
}

void Situation::end_procedure() {
  run_.world.run_for(adapt_time);
  const topology::Catalog now = map();
  for (const auto& [name, keyspace] : now.keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (before_.partition(partition.id) != nullptr) unfinished_[partition.id] = left_unfinished(keyspace, partition);
    }
  }
}

// A replica has fetched from another if both work, and are linked.
model::Replicas Situation::left_unfinished(const topology::Keyspace& keyspace,
                                           const topology::Partition& partition) const {
  const topology::Catalog now = map();
  const model::Faults lasting = faults_and_distrust(now, own_maps());
  const auto works = [&](NodeId id) { return !lasting.hanging.contains(id) && !lasting.full.contains(id); };
  const auto awaited_by = [&](NodeId id) {
    std::set<NodeId> others(partition.owners.begin(), partition.owners.end());
    std::erase_if(others,
                  [&](NodeId other) { return works(id) && works(other) && model::are_linked(lasting, id, other); });
    return others;
  };
  const bool is_whole = std::ranges::all_of(partition.owners, [&](NodeId id) { return awaited_by(id).empty(); });
  const std::vector<NodeId>& earlier = before_.partition(partition.id)->owners;
  model::Replicas left{.mode = keyspace.mode, .present = partition.owners};
  for (const NodeId id : new_disks_) {
    if (holds(partition.owners, id) && !is_whole) left.refilling[id] = awaited_by(id);
  }
  for (const NodeId id : earlier) {
    const topology::Member& member = *before_.member(id);
    if (keyspace.mode == Mode::ap && !is_whole && gone_.contains(id) && !holds(partition.owners, id))
      left.lost.push_back(topology::has_regions(before_) ? member.region : "");
  }
  // After a quorum recovery, only the survivor's data counts.
  const bool is_new_group = partition.refounded > before_.partition(partition.id)->refounded;
  for (const NodeId id : partition.owners) {
    if (is_new_group && id != partition.survivor && !(works(id) && model::are_linked(lasting, id, partition.survivor)))
      left.refilling.try_emplace(id);
  }
  if (keyspace.mode == Mode::ap || std::ranges::is_permutation(earlier, partition.owners)) return left;
  // A Raft group changes its voters only while the earlier ones have a quorum.
  const auto votes = [&](NodeId id) {
    return now.member(id) != nullptr && works(id) && model::are_linked(lasting, id, partition.owners.front());
  };
  if (!is_whole || (!is_new_group && 2 * std::ranges::count_if(earlier, votes) <= std::ssize(earlier)))
    left.others = earlier;
  // A new replica gets its data from their leader, once they have committed its addition.
  for (const NodeId id : partition.owners) {
    const auto is_near = [&](NodeId voter) {
      return now.member(voter) != nullptr && works(voter) && model::are_linked(lasting, id, voter);
    };
    if (!left.others.empty() && !holds(earlier, id) &&
        (!works(id) || 2 * std::ranges::count_if(earlier, is_near) <= std::ssize(earlier)))
      left.refilling.try_emplace(id);
  }
  return left;
}

}  // namespace rift::chaos::storm
