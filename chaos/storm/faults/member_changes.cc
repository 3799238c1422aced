#include "chaos/storm/faults/member_changes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/limits.h"
#include "base/node_list.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::size_t guests_max = 3;  // one after another
constexpr Duration upkeep_look_again = milliseconds(100);

}  // namespace

void MemberChanges::advance_guest() {
  if (tools_.membership.is_changing() || has_mover(tools_.options.extra)) return;
  lose_a_configuration(tools_, duel_);
  if (!guest_) return add_guest();
  if (tools_.random().chance(0.5)) return replace_guest_disk();
  retire_guest();
}

void MemberChanges::add_guest() {
  if (cluster_.nodes().size() >= std::min(tools_.targets.initial_nodes() + guests_max, limits::members_max)) return;
  if (!cluster_.network().geography().regions.empty()) return;  // it would need a region
  // The recreated keyspace may be ap and get a copy on the guest. Without comparisons, which these
  // runs switch off, that copy could not move away.
  if (tools_.options.extra == Extra::rebirths) return;
  const NodeId id(cluster_.ids().back().value() + 1);
  cluster_.add_node(id);
  guest_ = id;
  tools_.membership.begin_change();
  administrator_.add(id, [this] {
    administrator_.set_copies(tools_.options.cp_keyspace, tools_.targets.cp_copies() + 1, [this] {
      tools_.note("member_added");
      tools_.membership.end_change();
    });
  });
}

// Some members lose their copies and get them back. They must return without anything that they
// held before.
void MemberChanges::shrink_and_grow() {
  if (tools_.membership.is_changing() || guest_ || has_mover(tools_.options.extra)) return;
  lose_a_configuration(tools_, duel_);
  const auto copies = static_cast<std::uint32_t>(
      tools_.random().between(std::uint64_t{1}, std::uint64_t{tools_.targets.cp_copies() - 1}));
  tools_.membership.begin_change();
  administrator_.set_copies(tools_.options.cp_keyspace, copies, [this] {
    const Duration pause = tools_.random().between(Duration(0), seconds(1));
    tools_.after(pause, [this] {
      administrator_.set_copies(tools_.options.cp_keyspace, tools_.targets.cp_copies(), [this] {
        tools_.note("copies_shrunk_and_grown");
        tools_.membership.end_change();
      });
    });
  });
}

void MemberChanges::replace_guest_disk() {
  tools_.crashes.wipe(*guest_);
  tools_.crashes.restart(*guest_);
  tools_.membership.begin_change();
  administrator_.replace(*guest_, [this] {
    tools_.note("member_replaced");
    tools_.membership.end_change();
  });
}

void MemberChanges::retire_guest() {
  tools_.membership.begin_change();
  administrator_.set_copies(tools_.options.cp_keyspace, tools_.targets.cp_copies(),
                            [this, id = *guest_] { remove_guest(id); });
}

// An earlier request for more copies, whose answer was lost, may take effect only now. Then lower
// the number of copies again first.
void MemberChanges::remove_guest(NodeId id) {
  const auto verb = [this, id](Admin& admin, Admin::Done<topology::Catalog> done) {
    const auto bank = cluster_.keyspace(tools_.options.cp_keyspace);
    if (!bank || bank->copies <= tools_.targets.cp_copies())
      return admin.change_members({.kind = topology::MemberChange::Kind::remove, .node = id}, std::move(done));
    MARK(&cluster_.world().recorder(), "sim.late_wish_carried_out");
    admin.alter_keyspace(
        {.name = bank->name, .read = {}, .write = {}, .copies = tools_.targets.cp_copies()},
        [done = std::move(done)](const Result<topology::Catalog>&) {
          done(fail(
              Code::not_ready,
              "a delayed request raised the replication factor, which must be lowered before the node is removed"));
        });
  };
  administrator_.change(verb, [this, id] { forget_when_removed(id); });
}

void MemberChanges::forget_when_removed(NodeId guest) {
  if (!is_in_no_group(guest)) {
    tools_.after(upkeep_look_again, [this, guest] { forget_when_removed(guest); });
    return;
  }
  administrator_.forget(guest, [this] {
    tools_.note("member_removed");
    guest_.reset();
    tools_.membership.end_change();
  });
}

// Whether all initial members are up, and none has a configuration that contains the guest.
bool MemberChanges::is_in_no_group(NodeId guest) {
  return std::all_of(cluster_.nodes().begin(), cluster_.nodes().end(), [&](const auto& entry) {
    if (entry.first.value() > tools_.targets.initial_nodes()) return true;
    const auto replicas = cluster_.status(entry.first).replicas;
    return !replicas.empty() && std::none_of(replicas.begin(), replicas.end(), [&](const ReplicaStatus& replica) {
      return replica.mode == Mode::cp &&
             (!replica.settled || holds(replica.voters, guest) || holds(replica.learners, guest));
    });
  });
}

void transfer_leadership(Toolbox& tools) {
  const std::string names[] = {tools.options.cp_keyspace, "things", "_system"};
  const std::string& name = names[tools.random().below(std::size(names))];
  const auto leader = tools.cluster.leader_of(name);
  if (!leader || !tools.crashes.is_usable(*leader)) return;
  const auto keyspace = tools.cluster.keyspace(name);
  const topology::Partition& partition = keyspace->partitions.front();
  const NodeId to = partition.owners[tools.random().below(partition.owners.size())];
  if (to == *leader) return;
  sim::SimNode& node = tools.cluster.node(*leader);
  node.executor().post([&tools, &node, to, id = partition.id] {
    node.admin().transfer(id, to, [&tools](const Result<void>& result) {
      if (result) tools.note("leadership_transferred");
    });
  });
}

}  // namespace rift::chaos::storm
