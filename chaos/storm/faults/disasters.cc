#include "chaos/storm/faults/disasters.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/node_list.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration read_every = milliseconds(30);
constexpr int reads = 60;
constexpr int fallback_tries = 20;
constexpr Duration delivery_time = milliseconds(800);

struct PartialWrite {  // a write that one owner does not receive
  std::string key;
  NodeId coordinator;
  NodeId absent;
};

// An operator waits for this state before replacing a disk: `rift status` shows every node, no
// replica that is catching up, and no pending hints. A group with a learner may have only two
// voters, which cannot lose one.
bool is_quiescent(Toolbox& tools) {
  const auto ids = tools.membership.members();
  return !ids.empty() && std::all_of(ids.begin(), ids.end(), [&tools](NodeId id) {
    if (!tools.crashes.is_usable(id)) return false;
    const auto replicas = tools.cluster.status(id).replicas;
    return !replicas.empty() && std::all_of(replicas.begin(), replicas.end(), [](const ReplicaStatus& replica) {
      if (replica.mode == Mode::cp) return replica.settled && replica.learners.empty();
      return replica.hints == 0 && replica.debts.empty() &&
             (replica.role == ReplicaRole::owner || replica.role == ReplicaRole::fallback);
    });
  });
}

std::optional<PartialWrite> draw_partial_write(Toolbox& tools) {
  const NodeId id(static_cast<std::uint32_t>(1 + tools.random().below(tools.targets.initial_nodes())));
  const auto key = tools.targets.new_key_on(id);
  if (!key) return std::nullopt;
  auto others = tools.cluster.owners(tools.options.ap_keyspace, *key);
  std::erase(others, id);
  if (others.empty()) return std::nullopt;
  return PartialWrite{.key = *key, .coordinator = id, .absent = others[tools.random().below(others.size())]};
}

void replace_disk(Toolbox& tools, NodeId id, std::function<void()> then) {
  tools.note("owner_replaced");
  tools.crashes.wipe(id);
  tools.after(tools.random().between(milliseconds(50), milliseconds(800)), [&tools, id] {
    if (!tools.cluster.node(id).is_up()) tools.crashes.restart(id);
  });
  tools.membership.administrator().replace(id, [&tools, then = std::move(then)] {
    tools.note("owner_back");
    tools.membership.end_change();
    then();
  });
}

// Reads at ONE bring the write back to its coordinator before another owner delivers it.
void read_again(Toolbox& tools, const PartialWrite& write, int times) {
  if (tools.is_over() || times == 0) return;
  if (tools.cluster.node(write.coordinator).is_up())
    tools.prober.get(tools.options.ap_keyspace, write.coordinator, write.key);
  tools.after(read_every, [&tools, write, times] { read_again(tools, write, times - 1); });
}

// The node is cut off, but it accepts writes as a fallback replica only after it has noticed that.
// So the write is repeated.
void put_through_fallback(Toolbox& tools, NodeId id, const std::string& key, int tries, std::function<void()> then) {
  if (tools.is_over() || tries == 0 || !tools.crashes.is_usable(id)) return tools.cluster.heal();
  tools.put(id, key, Level::any, [=, &tools, then = std::move(then)](bool acknowledged) {
    if (acknowledged) return then();
    tools.after(milliseconds(100), [=, &tools] { put_through_fallback(tools, id, key, tries - 1, then); });
  });
}

bool holds_a_last_copy(Toolbox& tools, NodeId id) {
  const auto keyspace = tools.cluster.keyspace(tools.options.ap_keyspace);
  return !keyspace || std::any_of(keyspace->partitions.begin(), keyspace->partitions.end(),
                                  [id](const auto& held) { return held.owners == std::vector<NodeId>{id}; });
}

// Like `rift members recover`: waits until no group counts the vote of the lost node, then forgets
// it. Then a new machine joins under the same id.
void reuse_id_when_removed(Toolbox& tools, NodeId lost, const std::function<void()>& then) {
  const auto has_removed = [&tools, lost](NodeId id) {
    const auto replicas = tools.cluster.status(id).replicas;
    return !replicas.empty() && std::none_of(replicas.begin(), replicas.end(), [&](const auto& replica) {
      return replica.mode == Mode::cp &&
             (!replica.settled || holds(replica.voters, lost) || holds(replica.learners, lost));
    });
  };
  const auto members_left = tools.membership.members();
  if (members_left.empty() || !std::all_of(members_left.begin(), members_left.end(), has_removed)) {
    tools.after(milliseconds(100), [&tools, lost, then] { reuse_id_when_removed(tools, lost, then); });
    return;
  }
  tools.membership.administrator().forget(lost, [&tools, lost, then] {
    if (!tools.cluster.node(lost).is_up()) tools.crashes.restart(lost);
    tools.membership.administrator().add(lost, [&tools, then] {
      tools.membership.administrator().set_copies(tools.options.cp_keyspace, tools.targets.cp_copies(), [&tools, then] {
        tools.note("lost_owner_followed");
        tools.membership.end_change();
        then();
      });
    });
  });
}

void accept_loss_of(Toolbox& tools, NodeId lost, const std::function<void()>& then) {
  const auto accept = [lost](Admin& admin, Admin::Done<topology::Catalog> done) {
    admin.catalog([&admin, lost, done = std::move(done)](const Result<topology::Catalog>& map) {
      if (!map) return done(map);
      admin.recover({.epoch = map->epoch, .lost = {lost}, .survivors = {}}, done);
    });
  };
  tools.membership.administrator().change(accept, [&tools, lost, then] {
    tools.note("loss_accepted");
    reuse_id_when_removed(tools, lost, then);
  });
}

}  // namespace

// A write reaches all owners except one, which is cut off. Then the coordinator, the only node with
// a hint for that owner, gets an empty disk.
bool replace_owner(Toolbox& tools) {
  if (tools.membership.is_changing() || !is_quiescent(tools)) return false;
  const auto write = draw_partial_write(tools);
  if (!write) return false;
  tools.membership.begin_change();
  tools.cuts.isolate(write->absent);
  tools.cuts.heal_later(milliseconds(200), milliseconds(1500));
  tools.put(write->coordinator, write->key, Level::majority, [&tools, write](bool) {
    const NodeId id = write->coordinator;
    if (tools.is_over() || !tools.crashes.can_spare(id)) {
      tools.membership.end_change();
      return;
    }
    replace_disk(tools, id, [&tools, write] { read_again(tools, *write, reads); });
  });
  return true;
}

// A fallback replica takes a write, delivers it to the owners and deletes it. Then it takes another
// write of the same key. The writer has not seen the first one, unless clients use tokens.
bool use_fallback_twice(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  const auto key = tools.crashes.is_usable(id) ? tools.targets.new_key_not_on(id) : std::nullopt;
  if (!key) return false;
  tools.note("stand_in_twice");
  tools.cuts.isolate(id);
  put_through_fallback(tools, id, *key, fallback_tries, [&tools, id, key] {
    tools.cluster.heal();
    tools.after(delivery_time, [&tools, id, key] {
      if (tools.is_over()) return;
      tools.cuts.isolate(id);
      put_through_fallback(tools, id, *key, fallback_tries, [&tools] {
        tools.note("stood_in_twice");
        tools.cluster.heal();
      });
    });
  });
  return true;
}

// A fallback replica reaches only one owner and delivers its write there. The disk of that owner is
// replaced before the other owners learn of the write.
bool replace_owner_after_delivery(Toolbox& tools) {
  const NodeId id = tools.targets.any_node();
  if (tools.membership.is_changing() || !is_quiescent(tools)) return false;
  const auto key = tools.targets.new_key_not_on(id);
  if (!key) return false;
  const NodeId receiver = tools.cluster.owners(tools.options.ap_keyspace, *key).front();
  tools.membership.begin_change();
  tools.cuts.isolate(id);
  // Set by the replacement or by the time limit; the later of the two then does nothing.
  const auto is_decided = std::make_shared<bool>(false);
  tools.after(seconds(4), [&tools, is_decided] {
    if (!std::exchange(*is_decided, true)) tools.membership.end_change();  // no fault happened
  });
  put_through_fallback(tools, id, *key, fallback_tries, [&tools, id, receiver, is_decided] {
    tools.cluster.network().restore({{id, receiver}, {receiver, id}});
    tools.after(delivery_time, [&tools, receiver, is_decided] {
      tools.cuts.heal_later(Duration(0), milliseconds(500));
      if (tools.is_over() || !tools.crashes.can_spare(receiver) || std::exchange(*is_decided, true)) return;
      tools.note("fed_owner_replaced");
      replace_disk(tools, receiver, [] {});
    });
  });
  return true;
}

// Like replace_owner(), but the coordinator never comes back, and its loss is accepted. Later its
// id returns with another machine, which owns nothing of the ap keyspace.
bool lose_owner(Toolbox& tools, const std::function<void()>& then) {
  if (tools.targets.initial_nodes() < 5 || tools.membership.is_changing() || !is_quiescent(tools)) return false;
  const auto write = draw_partial_write(tools);
  if (!write || holds_a_last_copy(tools, write->coordinator)) return false;
  tools.membership.begin_change();
  tools.cuts.isolate(write->absent);
  tools.cuts.heal_later(milliseconds(200), milliseconds(1500));
  tools.put(write->coordinator, write->key, Level::majority, [&tools, write, then](bool) {
    const NodeId id = write->coordinator;
    if (tools.is_over() || !tools.crashes.can_spare(id)) {
      tools.membership.end_change();
      return;
    }
    tools.note("owner_lost");
    tools.crashes.wipe(id);
    accept_loss_of(tools, id, then);
  });
  return true;
}

}  // namespace rift::chaos::storm
