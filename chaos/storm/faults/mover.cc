#include "chaos/storm/faults/mover.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/node_list.h"
#include "chaos/run/judge.h"
#include "topology/moves.h"
#include "topology/owners.h"
#include "topology/regions.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using Moves = topology::KeyspaceAlteration::Moves;

constexpr std::size_t spare_nodes_max = 3;  // beyond the highest number of copies
constexpr Duration move_look_again = milliseconds(100);

}  // namespace

Mover::Mover(sim::Cluster& cluster, std::vector<std::string> keyspaces, std::function<void(NodeId)> down)
    : cluster_(cluster),
      keyspaces_(std::move(keyspaces)),
      on_down_(std::move(down)),
      administrator_(cluster, [this] { return members(); }),
      copies_min_(random().chance(0.6) ? 3 : 1),
      copies_max_(static_cast<std::uint32_t>(cluster.nodes().size() - 1)) {
  if (keeps_two_per_region()) copies_min_ = static_cast<std::uint32_t>(2 * regions().size());
}

// Returns the newest map and remembers its epoch. Returns nothing if every running node is behind.
std::optional<topology::Catalog> Mover::read_map() {
  auto map = cluster_.catalog();
  if (!map || map->epoch < newest_epoch_) return std::nullopt;
  newest_epoch_ = map->epoch;
  return map;
}

std::vector<NodeId> Mover::members() {
  const auto map = read_map();
  return map ? topology::active_members(*map) : std::vector<NodeId>();
}

void Mover::note(const std::string& what) {
  ++counts_[what];
  cluster_.world().tell("mover: " + what);
}

void Mover::start(Time end) {
  end_ = end;
  next();
}

void Mover::next() {
  cluster_.world().after(random().between(Duration(milliseconds(100)), Duration(milliseconds(900))), [this] {
    if (cluster_.world().now() >= end_) return;
    if (!members().empty()) act();
    next();
  });
}

void Mover::act() {
  if (!regions().empty() && random().chance(0.3)) return act_on_regions();
  const std::uint64_t dice = random().below(12);
  if (dice < 3) return alter(draw_copies(), Moves::none);
  if (dice < 4) return alter(0, Moves::rebalance);
  if (dice < 5) return alter(0, Moves::abort);
  if (dice < 6) return add_member();
  if (dice < 7) return remove_member();
  dice < 9 ? isolate(cluster_.ids()[random().below(cluster_.ids().size())]) : harm();
}

void Mover::alter(std::uint32_t copies, Moves moves) {
  const topology::KeyspaceAlteration change{
      .name = keyspaces_[random().below(keyspaces_.size())], .read = {}, .write = {}, .copies = copies, .moves = moves};
  administrator_.change(
      [change](Admin& admin, Admin::Done<topology::Catalog> done) { admin.alter_keyspace(change, std::move(done)); },
      [this, moves] {
        note(moves == Moves::abort ? "moves_aborted" : moves == Moves::rebalance ? "rebalanced" : "copies_altered");
      });
}

void Mover::act_on_regions() {
  const std::string region = regions()[random().below(regions().size())].name;
  const std::uint64_t dice = random().below(may_harm() ? 2 : 3);  // a new disk has its first region
  if (dice == 0) {
    note("region_cut");
    std::vector<std::vector<NodeId>> sides(2);
    for (const NodeId id : cluster_.ids()) sides[cluster_.network().geography().region_of(id) == region].push_back(id);
    cluster_.split(sides);
    cluster_.world().after(milliseconds(random().between(500, 3500)), [this] { cluster_.heal(); });
  } else if (dice == 1) {
    const topology::KeyspaceAlteration change{
        .name = "bank", .read = {}, .write = {}, .copies = random().chance(0.3) ? 5U : 3U, .leader_region = region};
    administrator_.change(
        [change](Admin& admin, Admin::Done<topology::Catalog> done) { admin.alter_keyspace(change, std::move(done)); },
        [this] { note("leader_region_altered"); });
  } else if (const NodeId id = members()[random().below(members().size())];
             !is_membership_changing_ && can_region_spare(id)) {
    is_membership_changing_ = true;
    administrator_.change_members({.kind = topology::MemberChange::Kind::label, .node = id, .region = region}, [this] {
      note("relabelled");
      is_membership_changing_ = false;
      alter(0, Moves::rebalance);
    });
  }
}

bool Mover::can_region_spare(NodeId id) {
  const topology::Catalog map = *cluster_.catalog();
  return topology::by_region(map, members())[topology::region_of(map, id)].size() > (keeps_two_per_region() ? 2U : 1U);
}

void Mover::add_member() {
  if (is_membership_changing_ || cluster_.nodes().size() >= copies_max_ + spare_nodes_max) return;
  const NodeId id(cluster_.ids().back().value() + 1);
  cluster_.add_node(id);
  is_membership_changing_ = true;
  administrator_.add(id, [this] {
    note("owner_added");
    is_membership_changing_ = false;
    alter(0, Moves::rebalance);
    alter(0, Moves::rebalance);
  });
}

void Mover::remove_member() {
  const std::vector<NodeId> all = members();
  if (is_membership_changing_ || all.size() <= copies_max_) return;
  const NodeId leaver = all[random().below(all.size())];
  if (!can_region_spare(leaver)) return;
  is_membership_changing_ = true;
  administrator_.remove(leaver, [this, leaver] {
    read_map();  // so that no map from before the removal counts
    forget_when_free(leaver);
  });
}

// A vote or an ap copy. While a node is down, nobody can tell.
bool Mover::keeps_something(NodeId id) {
  const auto map = cluster_.catalog();
  for (const NodeId member : members()) {
    if (!cluster_.node(member).is_up()) return true;
    for (const ReplicaStatus& replica : cluster_.status(member).replicas) {
      if (replica.mode == Mode::cp && (!replica.settled || holds(replica.voters, id))) return true;
    }
  }
  const NodeStatus status = cluster_.status(id);
  return !map || status.epoch < map->epoch ||
         std::any_of(status.replicas.begin(), status.replicas.end(),
                     [](const ReplicaStatus& replica) { return replica.mode == Mode::ap; });
}

// As `rift members remove` does. An abort may have made the member stay.
void Mover::forget_when_free(NodeId leaver) {
  cluster_.world().after(move_look_again, [this, leaver] {
    const auto map = read_map();
    if (!map) return forget_when_free(leaver);
    if (map->member(leaver) == nullptr || topology::is_active(*map, leaver)) {
      note(map->member(leaver) == nullptr ? "owner_removed" : "owner_stays");
      is_membership_changing_ = false;
      return;
    }
    const std::vector<NodeId> all = members();
    sim::SimNode& asked = cluster_.node(all[random().below(all.size())]);
    if (!keeps_something(leaver) && asked.is_up()) {
      asked.executor().post([&asked, leaver, epoch = map->epoch] {
        asked.admin().catalog([&](const Result<topology::Catalog>& known) {
          if (!known || known->epoch != epoch) return;
          asked.admin().change_members({.kind = topology::MemberChange::Kind::forget, .node = leaver},
                                       [](const Result<topology::Catalog>&) {});
        });
      });
    }
    forget_when_free(leaver);
  });
}

// Its clients go on, so it stands in for the owners and delivers late.
void Mover::isolate(NodeId lonely, double share_of_links) {
  const std::vector<NodeId> all = cluster_.ids();
  note("isolated");
  for (const NodeId other : all) {
    if (other != lonely && random().chance(share_of_links)) cluster_.split({{lonely}, {other}});
  }
  cluster_.world().after(random().between(Duration(milliseconds(1500)), Duration(milliseconds(3500))),
                         [this] { cluster_.heal(); });
}

bool Mover::can_spare_a_copy() {
  const std::vector<NodeId> all = members();
  return std::all_of(all.begin(), all.end(), [this](NodeId id) {
    const auto replicas = cluster_.status(id).replicas;
    return !replicas.empty() && std::all_of(replicas.begin(), replicas.end(), [](const ReplicaStatus& replica) {
      return replica.mode == Mode::cp ? replica.settled : replica.role != ReplicaRole::catching_up;
    });
  });
}

void Mover::harm() {
  if (!may_harm() || !harmed_.empty() || is_membership_changing_ || !can_spare_a_copy()) return;
  const std::vector<NodeId> all = members();
  const NodeId id = all[random().below(all.size())];
  harmed_[id] = Time::max();
  if (random().chance(0.5)) return rot(id);
  harmed_[id] = cluster_.world().now();
  note("disk_lost");
  is_membership_changing_ = true;
  cluster_.node(id).wipe();
  on_down_(id);
  MUST(cluster_.restart(id));
  if (random().chance(0.6)) {
    note("new_disk_with_slow_clock");
    cluster_.node(id).executor().step_wall(-std::chrono::minutes(5));
    isolate(id, random().chance(0.5) ? 1 : 0.6);
  }
  administrator_.replace(id, [this] {
    note("disk_replaced");
    is_membership_changing_ = false;
  });
}

void Mover::rot(NodeId id) {
  sim::SimDisk& disk = cluster_.node(id).disk();
  for (std::size_t i = 1; i < keyspaces_.size(); ++i) {
    const auto keyspace = cluster_.keyspace(keyspaces_[i]);
    for (const topology::Partition& partition : keyspace->partitions) {
      if (!holds(partition.owners, id)) continue;
      const auto range = wire::ap_data_range(partition.id, Generation(1));
      const auto rows = MUST(disk.scan(env::Table::state_ap, range, 3, limits::scan_page_bytes_max));
      for (const env::KeyValue& row : rows) {
        note("record_rotten");
        disk.rot(env::Table::state_ap, row.key);
      }
    }
  }
}

void Mover::mend_last_copies() {
  for (const auto& [id, since] : harmed_) {
    sim::SimDisk& disk = cluster_.node(id).disk();
    for (const ReplicaStatus& replica : cluster_.status(id).replicas) {
      if (replica[Counter::unreadable_last_copies] == 0) continue;
      note("last_copy_rotten");
      const auto range = wire::ap_data_range(replica.partition, Generation(1));
      const auto rows = MUST(disk.scan(env::Table::state_ap, range, SIZE_MAX, SIZE_MAX));
      for (const env::KeyValue& row : rows) {
        if (!wire::decode_envelope(row.value)) disk.rot(env::Table::state_ap, row.key);
      }
    }
  }
}

std::string Mover::unfinished() {
  if (administrator_.open_count() > 0) return "a request is refused: " + administrator_.last_refusal();
  const auto map = cluster_.catalog();
  if (!map) return "no node has the cluster map";
  for (const auto& [name, keyspace] : map->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (partition.next_owners.empty()) continue;
      return fmt::format("{} is moving from {} to {}", partition_name(keyspace, partition), names_of(partition.owners),
                         names_of(partition.next_owners));
    }
  }
  for (const NodeId id : members()) {
    for (const ReplicaStatus& replica : cluster_.status(id).replicas) {
      if (replica.mode == Mode::cp) continue;
      if (replica.role != ReplicaRole::owner)
        return fmt::format("{} is {} on {}: {}", replica.name, to_string(replica.role), to_string(id),
                           replica.last_change);
      if (replica.counters.at(Counter::unreadable) > 0)
        return fmt::format("{} still has an unreadable record on {}", replica.name, to_string(id));
      if (replica.counters.at(Counter::tombstones) > 0)
        return fmt::format("{} still has tombstones on {}; {} members block the purge", replica.name, to_string(id),
                           replica.holdups.size());
    }
  }
  return is_membership_changing_ ? "a member is still leaving" : "";
}

void Mover::await_rest(const std::vector<std::string>& keyspaces, const std::function<std::string()>& find_refusal,
                       std::vector<std::string>& failures) {
  // Clocks that the storm has set ahead leave stamps for which the purge has to wait.
  const Time end = cluster_.world().now() + std::chrono::seconds(60);
  while (true) {
    mend_last_copies();
    std::string why = unfinished();
    for (auto name = keyspaces.begin(); why.empty() && name != keyspaces.end(); ++name) {
      why = run::find_disagreement(cluster_, *name);
      if (!why.empty()) why = fmt::format("{}: {}", *name, why);
    }
    if (why.empty()) why = find_refusal();
    if (why.empty()) return;
    if (cluster_.world().now() >= end)
      return failures.push_back("the cluster has not settled long after the network healed: " + why);
    cluster_.world().run_for(std::chrono::milliseconds(200));
  }
}

}  // namespace rift::chaos::storm
