#include "chaos/storm/faults/cp_ambushes.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "wire/cp_messages.h"
#include "wire/frame.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::milliseconds;

constexpr Duration duel_length = milliseconds(1600);

// Returns the Raft messages of one kind that a frame carries for a group.
template <class Kind>
std::vector<Kind> raft_messages_in(const Bytes& bytes, PartitionId partition) {
  std::vector<Kind> found;
  const auto frame = wire::decode_frame(bytes);
  if (!frame) return found;
  for (const wire::FramePart& part : frame->parts) {
    if (part.partition != partition) continue;
    const auto message = wire::decode<wire::CpMessage>(part.message);
    const auto* raft = message ? std::get_if<raft::Message>(&*message) : nullptr;
    if (const auto* wanted = std::get_if<Kind>(raft)) found.push_back(*wanted);
  }
  return found;
}

bool grants_a_vote(const Bytes& frame, PartitionId partition) {
  return std::ranges::any_of(raft_messages_in<raft::VoteReply>(frame, partition), &raft::VoteReply::granted);
}

// Returns the index of an uncommitted configuration that the frame carries, or 0.
LogIndex new_configuration_in(const Bytes& frame, PartitionId partition) {
  for (const raft::Append& append : raft_messages_in<raft::Append>(frame, partition)) {
    for (const raft::Entry& entry : append.entries) {
      if (entry.kind == raft::EntryKind::config && entry.index > append.commit) return entry.index;
    }
  }
  return {};
}

// Returns the leader of the keyspace `name`, but only if every node is usable.
std::optional<NodeId> leader_of_a_whole_cluster(Toolbox& tools, const std::string& name) {
  const auto ids = tools.cluster.ids();
  const bool whole = std::all_of(ids.begin(), ids.end(), [&tools](NodeId id) { return tools.crashes.is_usable(id); });
  return whole ? tools.cluster.leader_of(name) : std::nullopt;
}

}  // namespace

// Two candidates compete in one term. They cannot hear each other, and their disks delay their vote
// requests by different times. All other nodes have just restarted, so they do not campaign. Each
// node that votes for the first candidate restarts as its vote arrives, and the winner is cut off
// before it can send a heartbeat. When the second vote request arrives, only the voters' disks know
// of the first vote.
void ElectionDuel::begin() {
  const std::string name = tools_.random().chance(0.7) ? tools_.options.cp_keyspace : "_system";
  const auto leader = leader_of_a_whole_cluster(tools_, name);
  if (!leader || duel_) return;
  tools_.note("election_duel");
  auto candidates = tools_.targets.nodes_of(name);
  std::erase(candidates, *leader);
  while (candidates.size() > 2)
    candidates.erase(candidates.begin() + static_cast<std::ptrdiff_t>(tools_.random().below(candidates.size())));
  duel_ = Duel{.partition = cluster_.keyspace(name)->partitions.front().id,
               .name = name,
               .candidates = {candidates[0], candidates[1]}};
  set_apart(candidates[0], candidates[1]);
  for (const NodeId id : tools_.targets.nodes_of(name)) {
    if (duel_->candidates.contains(id)) continue;
    tools_.crashes.crash(id, tools_.crashes.any_crash());
    tools_.crashes.restart_after(id, milliseconds(250), milliseconds(350));
  }
  cluster_.network().watch([this](NodeId from, NodeId to, const Bytes& frame) { on_frame(from, to, frame); });
  tools_.after(duel_length, [this] { end(); });
}

void ElectionDuel::set_apart(NodeId one, NodeId other) {
  cluster_.heal();
  cluster_.network().cut(one, other);
  cluster_.network().cut(other, one);
  tools_.cuts.heal_later(milliseconds(1500), milliseconds(2500));
  const Duration first = tools_.random().between(milliseconds(60), milliseconds(200));
  const Duration second = first + tools_.random().between(milliseconds(300), milliseconds(420));
  const bool swapped = tools_.random().chance(0.5);
  cluster_.node(swapped ? other : one).disk().stall(first);
  cluster_.node(swapped ? one : other).disk().stall(second);
}

void ElectionDuel::on_frame(NodeId from, NodeId to, const Bytes& frame) {
  if (!duel_->candidates.contains(to) || !grants_a_vote(frame, duel_->partition)) return;
  if (duel_->winner == NodeId()) duel_->winner = to;
  if (duel_->winner != to || !duel_->granted_by.insert(from).second) return;
  tools_.after(Duration(0), [this, from] { tools_.crashes.reboot(from, tools_.crashes.any_crash()); });
  const auto ids = tools_.targets.nodes_of(duel_->name);
  if (duel_->granted_by.size() + 1 < topology::majority(static_cast<std::uint32_t>(ids.size()))) return;
  tools_.cuts.cut_outgoing(to);
  tools_.note("election_duel_won");
}

void ElectionDuel::end() {
  if (!duel_) return;
  for (const NodeId id : duel_->candidates) cluster_.node(id).disk().stall(Duration(0));
  cluster_.network().watch({});
  duel_.reset();
}

// The leader reaches just enough followers for a majority. They lose power before their disks have
// synced its appends, and the leader is cut off from all nodes. The others elect a leader that
// knows only what is on the disks.
void lose_appends(Toolbox& tools) {
  const auto leader = leader_of_a_whole_cluster(tools, tools.options.cp_keyspace);
  if (!leader) return;
  tools.note("lost_appends");
  auto followers = tools.targets.nodes_of(tools.options.cp_keyspace);
  std::erase(followers, *leader);
  const std::size_t needed = topology::majority(static_cast<std::uint32_t>(followers.size() + 1)) - 1;
  tools.cluster.heal();
  for (std::size_t i = needed; i < followers.size(); ++i) tools.cluster.network().cut(*leader, followers[i]);
  tools.cuts.heal_later(milliseconds(1500), milliseconds(2000));
  const Duration strike = tools.random().between(milliseconds(100), milliseconds(250));
  for (std::size_t i = 0; i < needed; ++i) {
    tools.cluster.node(followers[i]).disk().stall(milliseconds(400));
    tools.crashes.lose_power_after(followers[i], strike);
  }
  tools.after(strike, [&tools, leader = *leader] {
    if (!tools.is_over()) tools.cuts.cut_outgoing(leader);
  });
}

// A leader is paused, and hears nothing when it continues. It still believes that it leads, and it
// handles the requests that have queued up meanwhile.
void sleep_through_an_election(Toolbox& tools) {
  const auto leader = leader_of_a_whole_cluster(tools, tools.options.cp_keyspace);
  if (!leader) return;
  tools.note("slept_through_an_election");
  tools.cluster.heal();
  for (const NodeId other : tools.cluster.ids()) {
    if (other != *leader) tools.cluster.network().cut(other, *leader);
  }
  tools.cluster.node(*leader).pause(tools.random().between(milliseconds(900), milliseconds(1600)));
  tools.cuts.heal_later(milliseconds(1700), milliseconds(2200));
}

// A leader is cut off as one of its next configurations reaches the first follower, and that
// follower often loses power. A new leader that lacks the entry overwrites it. The configuration
// before it must then be in force again.
void lose_a_configuration(Toolbox& tools, const ElectionDuel& duel) {
  const auto keyspace = tools.cluster.keyspace(tools.options.cp_keyspace);
  if (!tools.options.loses_configurations || !keyspace || duel.is_running()) return;
  tools.cluster.network().watch([&tools, partition = keyspace->partitions.front().id, seen = LogIndex(),
                                 has_struck = false](NodeId leader, NodeId follower, const Bytes& frame) mutable {
    if (has_struck || tools.is_over()) return;
    const LogIndex index = new_configuration_in(frame, partition);
    if (index <= seen) return;
    seen = index;
    if (tools.random().chance(0.5)) return;  // so that later steps of a change are attacked too
    has_struck = true;
    tools.note("lost_configuration");
    tools.cuts.cut_outgoing(leader);
    tools.cuts.heal_later(milliseconds(1100), milliseconds(1400));
    if (tools.random().chance(0.7)) tools.crashes.lose_power_after(follower, Duration(0));
  });
}

}  // namespace rift::chaos::storm
