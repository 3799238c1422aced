// Storm: what administrators do meanwhile. One new node at a time (the guest) joins, gets a copy of
// the cp keyspace and a vote, has its disk replaced, and leaves. Leaderships are transferred, and a
// keyspace is created and dropped. Whatever was begun is completed, even after the storm.
#include "base/limits.h"
#include "base/node_list.h"
#include "chaos/storm/faults/storm.h"

namespace rift::chaos::storm {
namespace {

constexpr std::size_t guests_max = 3;  // one after another
constexpr Duration upkeep_look_again = std::chrono::milliseconds(100);
constexpr const char* temporary_keyspace = "passing";

}  // namespace

// The nodes that administrators may ask. A node that the cluster map does not name cannot answer.
std::vector<NodeId> Storm::members() {
  std::vector<NodeId> result;
  const auto map = cluster_.catalog();
  if (!map) return result;
  for (const auto& [id, member] : map->members) {
    if (member.state == topology::MemberState::active && !cut_off_members_.contains(id)) result.push_back(id);
  }
  return result;
}

void Storm::change_membership() {
  if (is_membership_changing_ || has_mover(options_.extra)) return;
  lose_a_configuration();
  if (!guest_) return add_guest();
  if (random().chance(0.5)) return replace_guest_disk();
  retire_guest();
}

void Storm::add_guest() {
  if (cluster_.nodes().size() >= std::min(initial_nodes_ + guests_max, limits::members_max)) return;
  if (!cluster_.network().geography().regions.empty()) return;  // it would need a region
  // The recreated keyspace may be ap and get a copy on the guest. Without comparisons, which these
  // runs switch off, that copy could not move away.
  if (options_.extra == Extra::rebirths) return;
  const NodeId id(cluster_.ids().back().value() + 1);
  cluster_.add_node(id);
  guest_ = id;
  is_membership_changing_ = true;
  administrator_.add(id, [this] {
    administrator_.set_copies(options_.cp_keyspace, cp_copies() + 1, [this] {
      note("member_added");
      is_membership_changing_ = false;
    });
  });
}

// Some members lose their copies and get them back. They must return without anything that they
// held before.
void Storm::shrink_and_grow() {
  if (is_membership_changing_ || guest_ || has_mover(options_.extra)) return;
  lose_a_configuration();
  const auto copies = static_cast<std::uint32_t>(random().between(std::uint64_t{1}, std::uint64_t{cp_copies() - 1}));
  is_membership_changing_ = true;
  administrator_.set_copies(options_.cp_keyspace, copies, [this] {
    const Duration pause = random().between(Duration(0), Duration(std::chrono::seconds(1)));
    cluster_.world().after(pause, [this] {
      administrator_.set_copies(options_.cp_keyspace, cp_copies(), [this] {
        note("copies_shrunk_and_grown");
        is_membership_changing_ = false;
      });
    });
  });
}

void Storm::replace_guest_disk() {
  sim::SimNode& node = cluster_.node(*guest_);
  node.wipe();
  went_down(*guest_);
  restart(*guest_);
  is_membership_changing_ = true;
  administrator_.replace(*guest_, [this] {
    note("member_replaced");
    is_membership_changing_ = false;
  });
}

void Storm::retire_guest() {
  is_membership_changing_ = true;
  administrator_.set_copies(options_.cp_keyspace, cp_copies(), [this, id = *guest_] { remove_guest(id); });
}

// An earlier request for more copies, whose answer was lost, may take effect only now. Then lower
// the number of copies again first.
void Storm::remove_guest(NodeId id) {
  const auto verb = [this, id](Admin& admin, Admin::Done<topology::Catalog> done) {
    const auto bank = cluster_.keyspace(options_.cp_keyspace);
    if (!bank || bank->copies <= cp_copies())
      return admin.change_members({.kind = topology::MemberChange::Kind::remove, .node = id}, std::move(done));
    MARK(&cluster_.world().recorder(), "sim.late_wish_carried_out");
    admin.alter_keyspace(
        {.name = bank->name, .read = {}, .write = {}, .copies = cp_copies()},
        [done = std::move(done)](const Result<topology::Catalog>&) {
          done(fail(
              Code::not_ready,
              "a delayed request raised the replication factor, which must be lowered before the node is removed"));
        });
  };
  administrator_.change(verb, [this, id] { forget_when_removed(id); });
}

void Storm::forget_when_removed(NodeId guest) {
  if (!is_in_no_group(guest)) {
    cluster_.world().after(upkeep_look_again, [this, guest] { forget_when_removed(guest); });
    return;
  }
  administrator_.forget(guest, [this] {
    note("member_removed");
    guest_.reset();
    is_membership_changing_ = false;
  });
}

// Whether all initial members are up, and none has a configuration that contains the guest.
bool Storm::is_in_no_group(NodeId guest) {
  return std::all_of(cluster_.nodes().begin(), cluster_.nodes().end(), [&](const auto& entry) {
    if (entry.first.value() > initial_nodes_) return true;
    const auto replicas = cluster_.status(entry.first).replicas;
    return !replicas.empty() && std::none_of(replicas.begin(), replicas.end(), [&](const ReplicaStatus& replica) {
      return replica.mode == Mode::cp &&
             (!replica.settled || holds(replica.voters, guest) || holds(replica.learners, guest));
    });
  });
}

void Storm::transfer_leadership() {
  const std::string names[] = {options_.cp_keyspace, "things", "_system"};
  const std::string& name = names[random().below(std::size(names))];
  const auto leader = cluster_.leader_of(name);
  if (!leader || !is_usable(*leader)) return;
  const auto keyspace = cluster_.keyspace(name);
  const topology::Partition& partition = keyspace->partitions.front();
  const NodeId to = partition.owners[random().below(partition.owners.size())];
  if (to == *leader) return;
  sim::SimNode& node = cluster_.node(*leader);
  node.executor().post([this, &node, to, id = partition.id] {
    node.admin().transfer(id, to, [this](const Result<void>& result) {
      if (result) note("leadership_transferred");
    });
  });
}

void Storm::change_keyspaces() {
  if (is_temporary_changing_) return;
  is_temporary_changing_ = true;
  if (has_temporary_keyspace_) {
    const auto drop = [](Admin& admin, Admin::Done<topology::Catalog> done) {
      admin.drop_keyspace(temporary_keyspace, [done = std::move(done)](Result<topology::Catalog> result) {
        // An earlier attempt that seemed to fail has succeeded.
        if (!result && result.error().code == Code::unknown_keyspace) result = topology::Catalog();
        done(std::move(result));
      });
    };
    administrator_.change(drop, [this] {
      note("keyspace_dropped");
      has_temporary_keyspace_ = is_temporary_changing_ = false;
    });
    return;
  }
  const topology::KeyspaceSpec spec{.name = temporary_keyspace, .mode = Mode::cp, .copies = 3, .partitions = 2};
  const auto create = [spec](Admin& admin, Admin::Done<topology::Catalog> done) {
    admin.create_keyspace(spec, std::move(done));
  };
  administrator_.change(create, [this] {
    note("keyspace_created");
    has_temporary_keyspace_ = true;
    is_temporary_changing_ = false;
    prober_.put(temporary_keyspace, NodeId(1), "passing" + std::to_string(++temporary_keyspaces_), [](bool) {});
  });
}

}  // namespace rift::chaos::storm
