// Storm: the faults of the extras (extras.h), which only some storms have.
#include <algorithm>

#include "base/assert.h"
#include "base/node_list.h"
#include "chaos/storm/faults/storm.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr auto a_day = std::chrono::hours(24);
constexpr Duration read_every = milliseconds(30);
constexpr int reads = 60;
constexpr int fallback_tries = 20;
constexpr Duration delivery_time = milliseconds(800);

}  // namespace

void Storm::open_with_extra(int tries) {
  if (is_over_ || tries == 0 || strike_extra()) return;
  cluster_.world().after(milliseconds(100), [this, tries] { open_with_extra(tries - 1); });
}

// Returns false if the state of the cluster does not allow the extra.
bool Storm::strike_extra() {
  switch (*options_.extra) {
    case Extra::replaced_owners:
      return random().chance(0.6) ? replace_owner() : replace_owner_after_delivery();
    case Extra::stand_ins:
      return use_fallback_twice();
    case Extra::lost_owners:
      return lose_owner();
    case Extra::rebirths:
      return recreate_keyspace();
    case Extra::slow_syncs:
      return slow_all_syncs();
    case Extra::far_clocks:
      return random().chance(0.5) ? jump_by_a_day() : boot_in_1970();
    case Extra::expiries:
    case Extra::open_questions:
    case Extra::mixed:
    case Extra::rolling:
    case Extra::regions:
    case Extra::transactions:
    case Extra::outages:
    case Extra::residency:
      return true;  // not faults: run_seed() starts their load or trial
  }
  return false;
}

// An operator waits for this state before replacing a disk: `rift status` shows every node, no
// replica that is catching up, and no pending hints. A group with a learner may have only two
// voters, which cannot lose one.
bool Storm::is_quiescent() {
  const auto ids = members();
  return !ids.empty() && std::all_of(ids.begin(), ids.end(), [this](NodeId id) {
    if (!is_usable(id)) return false;
    const auto replicas = cluster_.status(id).replicas;
    return !replicas.empty() && std::all_of(replicas.begin(), replicas.end(), [](const ReplicaStatus& replica) {
      if (replica.mode == Mode::cp) return replica.settled && replica.learners.empty();
      return replica.hints == 0 && replica.debts.empty() &&
             (replica.role == ReplicaRole::owner || replica.role == ReplicaRole::fallback);
    });
  });
}

std::optional<Storm::PartialWrite> Storm::draw_partial_write() {
  const NodeId id(static_cast<std::uint32_t>(1 + random().below(initial_nodes_)));
  const auto key = new_key_on(id);
  if (!key) return std::nullopt;
  auto others = cluster_.owners(options_.ap_keyspace, *key);
  std::erase(others, id);
  if (others.empty()) return std::nullopt;
  return PartialWrite{.key = *key, .coordinator = id, .absent = others[random().below(others.size())]};
}

// A write reaches all owners except one, which is cut off. Then the coordinator, the only node with
// a hint for that owner, gets an empty disk.
bool Storm::replace_owner() {
  if (is_membership_changing_ || !is_quiescent()) return false;
  const auto write = draw_partial_write();
  if (!write) return false;
  is_membership_changing_ = true;
  isolate(write->absent);
  heal_later(milliseconds(200), milliseconds(1500));
  prober_.put(options_.ap_keyspace, write->coordinator, write->key, Level::majority, [this, write](bool) {
    const NodeId id = write->coordinator;
    if (is_over_ || !is_usable(id) || !may_take_one_down()) {
      is_membership_changing_ = false;
      return;
    }
    replace(id, [this, write] { read_again(*write, reads); });
  });
  return true;
}

void Storm::replace(NodeId id, std::function<void()> then) {
  note("owner_replaced");
  wipe(id);
  cluster_.world().after(random().between(Duration(milliseconds(50)), Duration(milliseconds(800))), [this, id] {
    if (!cluster_.node(id).is_up()) restart(id);
  });
  administrator_.replace(id, [this, then = std::move(then)] {
    note("owner_back");
    is_membership_changing_ = false;
    then();
  });
}

// Reads at ONE bring the write back to its coordinator before another owner delivers it.
void Storm::read_again(const PartialWrite& write, int times) {
  if (is_over_ || times == 0) return;
  if (cluster_.node(write.coordinator).is_up()) prober_.get(options_.ap_keyspace, write.coordinator, write.key);
  cluster_.world().after(read_every, [this, write, times] { read_again(write, times - 1); });
}

std::optional<std::string> Storm::new_key_not_on(NodeId stranger) {
  constexpr int tries_max = 64;
  for (int i = 0; i < tries_max; ++i) {
    std::string key = "lonely" + std::to_string(++new_keys_);
    if (!holds(cluster_.owners(options_.ap_keyspace, key), stranger)) return key;
  }
  return std::nullopt;
}

// The node is cut off, but it accepts writes as a fallback replica only after it has noticed that.
// So the write is repeated.
void Storm::put_through_fallback(NodeId id, const std::string& key, int tries, std::function<void()> then) {
  if (is_over_ || tries == 0 || !is_usable(id)) return cluster_.heal();
  prober_.put(options_.ap_keyspace, id, key, Level::any, [=, this, then = std::move(then)](bool acknowledged) {
    if (acknowledged) return then();
    cluster_.world().after(milliseconds(100), [=, this] { put_through_fallback(id, key, tries - 1, then); });
  });
}

// A fallback replica takes a write, delivers it to the owners and deletes it. Then it takes another
// write of the same key. The writer has not seen the first one, unless clients use tokens.
bool Storm::use_fallback_twice() {
  const NodeId id = any_node();
  const auto key = is_usable(id) ? new_key_not_on(id) : std::nullopt;
  if (!key) return false;
  note("stand_in_twice");
  isolate(id);
  put_through_fallback(id, *key, fallback_tries, [this, id, key] {
    cluster_.heal();
    cluster_.world().after(delivery_time, [this, id, key] {
      if (is_over_) return;
      isolate(id);
      put_through_fallback(id, *key, fallback_tries, [this] {
        note("stood_in_twice");
        cluster_.heal();
      });
    });
  });
  return true;
}

// A fallback replica reaches only one owner and delivers its write there. The disk of that owner is
// replaced before the other owners learn of the write.
bool Storm::replace_owner_after_delivery() {
  const NodeId id = any_node();
  if (is_membership_changing_ || !is_quiescent()) return false;
  const auto key = new_key_not_on(id);
  if (!key) return false;
  const NodeId receiver = cluster_.owners(options_.ap_keyspace, *key).front();
  is_membership_changing_ = true;
  isolate(id);
  // Set by the replacement or by the time limit; the later of the two then does nothing.
  const auto is_decided = std::make_shared<bool>(false);
  cluster_.world().after(seconds(4), [this, is_decided] {
    if (!std::exchange(*is_decided, true)) is_membership_changing_ = false;  // no fault happened
  });
  put_through_fallback(id, *key, fallback_tries, [this, id, receiver, is_decided] {
    cluster_.network().restore({{id, receiver}, {receiver, id}});
    cluster_.world().after(delivery_time, [this, receiver, is_decided] {
      heal_later(Duration(0), milliseconds(500));
      if (is_over_ || !is_usable(receiver) || !may_take_one_down() || std::exchange(*is_decided, true)) return;
      note("fed_owner_replaced");
      replace(receiver, [] {});
    });
  });
  return true;
}

// Like replace_owner(), but the coordinator never comes back, and its loss is accepted. Later its
// id returns with another machine, which owns nothing of the ap keyspace.
bool Storm::lose_owner() {
  if (initial_nodes_ < 5 || is_membership_changing_ || guest_ || !is_quiescent()) return false;
  const auto write = draw_partial_write();
  if (!write || holds_a_last_copy(write->coordinator)) return false;
  is_membership_changing_ = true;
  isolate(write->absent);
  heal_later(milliseconds(200), milliseconds(1500));
  prober_.put(options_.ap_keyspace, write->coordinator, write->key, Level::majority, [this, write](bool) {
    const NodeId id = write->coordinator;
    if (is_over_ || !is_usable(id) || !may_take_one_down()) {
      is_membership_changing_ = false;
      return;
    }
    note("owner_lost");
    wipe(id);
    accept_loss_of(id);
  });
  return true;
}

bool Storm::holds_a_last_copy(NodeId id) {
  const auto keyspace = cluster_.keyspace(options_.ap_keyspace);
  return !keyspace || std::any_of(keyspace->partitions.begin(), keyspace->partitions.end(),
                                  [id](const auto& held) { return held.owners == std::vector<NodeId>{id}; });
}

void Storm::accept_loss_of(NodeId lost) {
  const auto accept = [lost](Admin& admin, Admin::Done<topology::Catalog> done) {
    admin.catalog([&admin, lost, done = std::move(done)](const Result<topology::Catalog>& map) {
      if (!map) return done(map);
      admin.recover({.epoch = map->epoch, .lost = {lost}, .survivors = {}}, done);
    });
  };
  administrator_.change(accept, [this, lost] {
    note("loss_accepted");
    reuse_id_when_removed(lost);
  });
}

// Like `rift members recover`: waits until no group counts the vote of the lost node, then forgets
// it. Then a new machine joins under the same id.
void Storm::reuse_id_when_removed(NodeId lost) {
  const auto has_removed = [this, lost](NodeId id) {
    const auto replicas = cluster_.status(id).replicas;
    return !replicas.empty() && std::none_of(replicas.begin(), replicas.end(), [&](const auto& replica) {
      return replica.mode == Mode::cp &&
             (!replica.settled || holds(replica.voters, lost) || holds(replica.learners, lost));
    });
  };
  const auto members_left = members();
  if (members_left.empty() || !std::all_of(members_left.begin(), members_left.end(), has_removed)) {
    cluster_.world().after(milliseconds(100), [this, lost] { reuse_id_when_removed(lost); });
    return;
  }
  administrator_.forget(lost, [this, lost] {
    if (!cluster_.node(lost).is_up()) restart(lost);
    administrator_.add(lost, [this] {
      administrator_.set_copies(options_.cp_keyspace, cp_copies(), [this] {
        note("lost_owner_followed");
        is_membership_changing_ = false;
        open_with_extra(extra_tries);  // to lose another one
      });
    });
  });
}

void Storm::wipe(NodeId id) {
  cluster_.node(id).wipe();
  went_down(id);
}

void Storm::isolate(NodeId id) {
  for (const NodeId other : cluster_.ids()) {
    if (other == id) continue;
    cluster_.network().cut(id, other);
    cluster_.network().cut(other, id);
  }
}

// Drops the keyspace and creates it again under the same name. If the cluster map's group can spare
// them, a majority of the old owners is cut off meanwhile. They hear of neither change, and their
// clients go on.
bool Storm::recreate_keyspace() {
  const auto keyspace = cluster_.keyspace(options_.reborn_keyspace);
  if (is_recreating_ || !keyspace || keyspace->partitions.empty()) return false;
  is_recreating_ = true;
  note("rebirth");
  const auto& owners = keyspace->partitions.front().owners;
  const std::size_t majority = topology::majority(static_cast<std::uint32_t>(owners.size()));
  if (initial_nodes_ > 2 * majority && random().chance(0.7)) {
    note("rebirth_behind_a_cut");
    cut_off_members_.insert(owners.begin(), owners.begin() + static_cast<std::ptrdiff_t>(majority));
    std::vector<std::vector<NodeId>> groups(2);
    for (const NodeId id : cluster_.ids()) groups[cut_off_members_.contains(id) ? 1 : 0].push_back(id);
    cluster_.heal();
    cluster_.split(groups);
    heal_later(milliseconds(2500), milliseconds(3500));
    cluster_.world().after(milliseconds(3500), [this] { cut_off_members_.clear(); });
  }
  const topology::KeyspaceSpec spec{.name = keyspace->name,
                                    .mode = keyspace->mode,
                                    .copies = static_cast<std::uint32_t>(owners.size()),
                                    .partitions = 1};
  const auto drop = [name = keyspace->name](Admin& admin, Admin::Done<topology::Catalog> done) {
    admin.drop_keyspace(name, [done = std::move(done)](Result<topology::Catalog> result) {
      // An earlier attempt that seemed to fail has succeeded.
      if (!result && result.error().code == Code::unknown_keyspace) result = topology::Catalog();
      done(std::move(result));
    });
  };
  const auto create = [spec](Admin& admin, Admin::Done<topology::Catalog> done) {
    admin.create_keyspace(spec, std::move(done));
  };
  // An attempt to drop that a cut-off node still repeats may hit the new keyspace. The judge of its
  // load allows for that.
  administrator_.change(drop, [this, create] {
    administrator_.change(create, [this] {
      note("reborn");
      is_recreating_ = false;
    });
  });
  return true;
}

// Simulates an overloaded host that slows down the virtual disks of all its guests.
bool Storm::slow_all_syncs() {
  note("slow_syncs");
  const Duration extra = seconds(1 + random().below(2));
  for (const NodeId id : cluster_.ids()) cluster_.node(id).disk().stall(extra);
  cluster_.world().after(random().between(Duration(seconds(1)), Duration(seconds(4))), [this] {
    if (is_over_) return;
    for (const NodeId id : cluster_.ids()) cluster_.node(id).disk().stall(Duration(0));
  });
  return true;
}

// If the node is also cut off, it stamps the write by its wrong clock. While it reaches the others,
// it would refuse.
bool Storm::jump_by_a_day() {
  const NodeId id = any_node();
  const auto key = new_key_on(id);
  if (!is_usable(id) || !key) return false;
  note("wall_clock_off_by_a_day");
  if (random().chance(0.5)) {
    isolate(id);
    heal_later(milliseconds(500), milliseconds(1500));
  }
  cluster_.node(id).executor().step_wall(random().chance(0.5) ? a_day : -a_day);
  prober_.put(options_.ap_keyspace, id, *key, [](bool) {});
  cluster_.world().after(random().between(options_.fault_min, options_.fault_max),
                         [this, id] { cluster_.node(id).set_clock_right(); });
  return true;
}

bool Storm::boot_in_1970() {
  const NodeId id = any_node();
  if (!is_usable(id) || !may_take_one_down()) return false;
  note("boot_in_1970");
  cluster_.node(id).crash(any_crash());
  went_down(id);
  MUST(cluster_.node(id).start_in_1970());
  cluster_.world().after(random().between(options_.fault_min, options_.fault_max),
                         [this, id] { cluster_.node(id).set_clock_right(); });
  return true;
}

}  // namespace rift::chaos::storm
