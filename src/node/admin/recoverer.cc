#include "node/admin/recoverer.h"

#include <memory>
#include <variant>

#include <fmt/format.h>

#include "base/node_list.h"
#include "cp/members/quorum_recovery.h"
#include "cp/repair/repair.h"

namespace rift::node {
namespace {

// Adapts a plan to a later map. A map that has recorded a recovery of `_system` since has skipped
// many epochs. It must refuse the plan, or the groups would be recovered twice.
topology::AcceptedLoss carried_over(topology::AcceptedLoss loss, const topology::Catalog& map) {
  if (map.epoch.value() - loss.epoch.value() >= topology::lost_epochs_stride) return loss;
  loss.epoch = map.epoch;
  std::erase_if(loss.lost, [&](NodeId node) { return map.member(node) == nullptr; });
  std::erase_if(loss.survivors, [&](const auto& survivor) { return map.partition(survivor.first) == nullptr; });
  return loss;
}

}  // namespace

Recoverer::Recoverer(const Context& context, MapEditor& editor, ReplicaKeeper& replicas)
    : env_(context.env),
      options_(context.options),
      loop_(context.loop),
      map_(context.map),
      editor_(editor),
      replicas_(replicas) {}

void Recoverer::recover(topology::AcceptedLoss loss, MapEditor::Done done) {
  if (!map_.catalog()) return done(fail(Code::not_ready, "this node is not part of a cluster yet"));
  if (loss.lost.empty() && !loss.survivors.empty()) return recover_damaged(std::move(loss), std::move(done));
  recover_groups(std::move(loss), std::move(done));
}

// No member is lost. The operator has chosen this node's damaged replica of one partition.
void Recoverer::recover_damaged(topology::AcceptedLoss loss, MapEditor::Done done) {
  if (loss.survivors.size() != 1 || loss.survivors.begin()->second != options_.self)
    return done(
        fail(Code::invalid, "without lost nodes, a recovery must name one replica of the node that receives it"));
  loop_.run([this, loss = std::move(loss), done = std::move(done)](Turn& turn) {
    const auto mode = accept_damage(loss, turn);
    turn.begin(PartitionId());  // the job goes on for the node itself
    if (!mode) return done(Failed(mode.error()));
    loop_.when_durable(
        [this, loss, done, is_ap = *mode == Mode::ap] { is_ap ? done(*map_.catalog()) : recover_groups(loss, done); });
  });
}

Result<Mode> Recoverer::accept_damage(const topology::AcceptedLoss& loss, Turn& turn) {
  const PartitionId id = loss.survivors.begin()->first;
  const topology::Partition* partition = map_.catalog()->partition(id);
  if (partition == nullptr) return fail(Code::invalid, "the recovery plan refers to a partition that does not exist");
  const Replica* replica = loop_.replica(id);
  const ReplicaStatus status = replica != nullptr ? replica->status() : ReplicaStatus();
  if (status.mode == Mode::ap) {
    LOG_WARN(env_.log, "node.gaps_accepted", "{}: keys that were lost in corrupt blocks now count as absent",
             status.name);
    loop_.for_each(turn, [replica](Replica& each, Turn& round) {
      if (&each == replica) accept_gaps(each, round);
    });
    return Mode::ap;
  }
  TRY(topology::accept_loss(*map_.catalog(), loss));
  const std::uint32_t times = partition->refounded + 1;
  if (times_refounded(TRY(group_generation(id, turn))) >= times) return Mode::cp;  // repeated
  if (status.role == ReplicaRole::leader)
    return fail(Code::invalid, status.name + " needs no recovery: it has a leader");
  turn.begin(id);
  // A trial first: once the map names this survivor, the other replicas stop.
  cp::put_damage_accepted(id, times, turn);
  const auto tried = cp::recover_quorum({.partition = id, .survivor = options_.self, .times = times}, turn);
  turn.abandon();
  if (!tried) return fail(Code::invalid, tried.error().detail);
  cp::put_damage_accepted(id, times, turn);
  return Mode::cp;
}

void Recoverer::recover_groups(topology::AcceptedLoss loss, MapEditor::Done done) {
  if (auto next = topology::accept_loss(*map_.catalog(), loss); !next) return done(std::move(next));
  const auto survivor = loss.survivors.find(topology::system_partition);
  if (survivor == loss.survivors.end()) {
    return editor_.edit_until_heard(
        [loss = std::move(loss)](const topology::Catalog& catalog) { return topology::accept_loss(catalog, loss); },
        std::move(done));
  }
  if (survivor->second != options_.self) {
    return done(fail(Code::invalid, fmt::format("the keyspace _system must be recovered on the node whose replica was "
                                                "chosen for the recovery: send the request to {}",
                                                to_string(survivor->second))));
  }
  loop_.run([this, loss = std::move(loss), done = std::move(done)](Turn& turn) {
    if (auto founded = recover_system(turn); !founded) return done(Failed(founded.error()));
    loop_.when_durable([this, loss, done] { write_loss(loss, done); });
  });
}

// Records the loss after `_system` was recovered here. The new group also commits the changes at
// the end of this node's log, so the map may be newer than the plan. It is too late to refuse then:
// unless the map names the lost members, they could return and continue the old group.
void Recoverer::write_loss(topology::AcceptedLoss loss, MapEditor::Done done) {
  const auto is_plan_outdated = std::make_shared<bool>(false);
  const auto accept = [loss = std::move(loss), is_plan_outdated](const topology::Catalog& catalog) {
    *is_plan_outdated = catalog.epoch != loss.epoch;
    return topology::accept_loss(catalog, carried_over(loss, catalog));
  };
  const auto answer = [done = std::move(done), is_plan_outdated](Result<topology::Catalog> changed) {
    if (changed && !*is_plan_outdated) return done(std::move(changed));
    const std::string why = changed ? "a last change of the cluster map is not in the plan" : changed.error().detail;
    done(fail(Code::timeout, fmt::format("the keyspace _system was recovered, but the recovery may be incomplete: {}. "
                                         "Keep the lost nodes stopped, and repeat the command",
                                         why)));
  };
  editor_.edit_until_heard(accept, answer);
}

// Recovers `_system` before the map says so: write_loss() raises Partition::refounded afterwards.
// If the call is repeated after an interruption, the group that was already made is kept.
Result<void> Recoverer::recover_system(Turn& turn) {
  const topology::Keyspace& system = *map_.catalog()->find(topology::system_keyspace_name);
  const topology::Partition& partition = system.partitions.front();
  const std::uint32_t times = partition.refounded + 1;
  if (times_refounded(TRY(group_generation(partition.id, turn))) >= times) return {};
  const Replica* replica = loop_.replica(partition.id);
  const bool is_damaged = TRY(cp::is_damage_accepted(partition.id, times, turn));
  if (!is_damaged && replica != nullptr && replica->status().leader != NodeId())
    return fail(Code::invalid, "the keyspace _system needs no recovery: it has a quorum and a leader");
  TRY(recover_quorum_here(partition, times, turn));
  replicas_.start(system, partition, turn);
  turn.begin(PartitionId());  // the job goes on for the node itself
  return {};
}

Result<void> Recoverer::recover_quorum_here(const topology::Partition& partition, std::uint32_t times, Turn& turn) {
  turn.begin(partition.id);
  auto founded = recover_quorum(partition, options_.self, times, turn);
  if (!founded) turn.abandon();  // everything stays as it was
  turn.end();
  if (!founded) return founded;
  replicas_.stop(partition.id, {Code::no_leader, "the Raft group is restarting for quorum recovery"});
  MARK(env_.recorder, "node.refounded");
  counters_.add(NodeCounter::refoundings);
  return {};
}

void Recoverer::follow_map(Turn& turn) {
  const MapEpoch epoch = map_.catalog()->epoch;
  bool has_failed = false;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (partition.refounded == 0) continue;
      const auto followed = follow_recovery(partition, turn);
      if (followed) continue;
      has_failed = true;
      counters_.add(NodeCounter::refoundings_failed);
      LOG_ERROR(env_.log, "node.refounding_failed", "{}: {}", topology::partition_name(keyspace, partition),
                followed.error().detail);
    }
  }
  if (!has_failed) followed_ = epoch;
  turn.begin(PartitionId());  // the job goes on for the node itself
}

// The survivor continues alone, and as leader it adds the other replicas that the map wants.
//
// The others hold data of a group that has ended. But the survivor may fail, and until the new
// group is heard, their data may be all that is left. So they stop, and start again as learners
// when a leader of the new group speaks (on_unhosted_message()). A survivor that is recovering
// from a data loss does the same: it cannot tell whether it has already made the new group, and
// what it has promised since.
//
// No leader will speak to a node that is neither the survivor nor an owner. So it removes its
// replica at once.
Result<void> Recoverer::follow_recovery(const topology::Partition& partition, Turn& turn) {
  if (!TRY(is_superseded(partition, turn))) return {};
  const bool is_accepted = TRY(cp::is_damage_accepted(partition.id, partition.refounded, turn));
  if (partition.survivor == options_.self && (is_accepted || !TRY(is_recovering(partition.id, turn)))) {
    auto founded = recover_quorum_here(partition, partition.refounded, turn);
    if (!founded)
      replicas_.stop(partition.id, {Code::no_leader, "quorum recovery of the Raft group failed on this node"});
    return founded;
  }
  if (!holds(partition.owners, options_.self)) return restart_as_learner(partition, turn);
  replicas_.stop(partition.id, {Code::no_leader, "another node is recovering the Raft group"});
  return {};
}

// Only a leader sends appends and heartbeats. They prove that the new group exists, and that its
// state is newer than what this disk holds.
void Recoverer::on_unhosted_message(PartitionId id, std::uint64_t generation, const Bytes& bytes) {
  if (!replicas_.host().awaits_successor(id)) return;
  const auto decoded = wire::decode<wire::CpMessage>(bytes);
  const auto* raft = decoded ? std::get_if<raft::Message>(&*decoded) : nullptr;
  if (raft == nullptr ||
      !(std::holds_alternative<raft::Append>(*raft) || std::holds_alternative<raft::Heartbeat>(*raft)))
    return;
  replicas_.host().end_wait_for_successor(id);
  loop_.run([this, id, generation](Turn& turn) {
    const topology::Partition* partition = map_.catalog()->partition(id);
    const auto followed = [&]() -> Result<void> {
      if (partition == nullptr || generation != group_generation(*partition)) return {};
      if (!TRY(is_superseded(*partition, turn))) return {};
      return restart_as_learner(*partition, turn);
    }();
    if (!followed) LOG_ERROR(env_.log, "node.refounding_failed", "{}", followed.error().detail);
    replicas_.start_missing(turn);
  });
}

Result<void> Recoverer::restart_as_learner(const topology::Partition& partition, Turn& turn) {
  // Keep this mark: the disk may have forgotten votes in the new group too.
  const bool recovering = TRY(is_recovering(partition.id, turn));
  MARK(env_.recorder, "node.began_anew");
  turn.begin(partition.id);
  replicas_.remove(partition.id, {Code::wrong_node, "the Raft group was recovered without this replica"}, turn);
  auto begun = holds(partition.owners, options_.self) ? bootstrap_learner(partition, turn) : Result<void>();
  if (!begun) turn.abandon();  // the old replica stays on the disk, until a later message or map
  if (begun && recovering) mark_recovering(partition.id, turn);
  turn.end();
  if (!begun) return begun;
  // The state of `_system` begins again at the first generation.
  if (partition.id == topology::system_partition) map_.read(turn);
  return {};
}

void Recoverer::check_invariants() const {
  if (!map_.catalog() || map_.catalog()->epoch != followed_) return;
  for (const auto& [name, keyspace] : map_.catalog()->keyspaces) {
    for (const topology::Partition& partition : keyspace.partitions) {
      if (partition.refounded == 0 || !loop_.hosts(partition.id)) continue;
      ASSERT(times_refounded(loop_.generation(partition.id)) >= partition.refounded);
    }
  }
}

}  // namespace rift::node
