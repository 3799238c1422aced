// Storm: the ambushes. Each creates the one situation in which a certain protocol mistake would
// show. Other faults reach these situations once in thousands of seeds.
#include <algorithm>

#include "chaos/storm/faults/storm.h"
#include "wire/cp_messages.h"
#include "wire/frame.h"

namespace rift::chaos::storm {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;

constexpr Duration duel_length = milliseconds(1600);
constexpr int key_tries_max = 64;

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

}  // namespace

std::optional<NodeId> Storm::leader_of_a_whole_cluster(const std::string& name) {
  const auto ids = cluster_.ids();
  const bool whole = std::all_of(ids.begin(), ids.end(), [this](NodeId id) { return is_usable(id); });
  return whole ? cluster_.leader_of(name) : std::nullopt;
}

// Two candidates compete in one term. They cannot hear each other, and their disks delay their vote
// requests by different times. All other nodes have just restarted, so they do not campaign. Each
// node that votes for the first candidate restarts as its vote arrives, and the winner is cut off
// before it can send a heartbeat. When the second vote request arrives, only the voters' disks know
// of the first vote.
bool Storm::duel() {
  const std::string name = random().chance(0.7) ? options_.cp_keyspace : "_system";
  const auto leader = leader_of_a_whole_cluster(name);
  if (!leader || duel_) return false;
  note("election_duel");
  auto candidates = nodes_of(name);
  std::erase(candidates, *leader);
  while (candidates.size() > 2)
    candidates.erase(candidates.begin() + static_cast<std::ptrdiff_t>(random().below(candidates.size())));
  duel_ = Duel{.partition = cluster_.keyspace(name)->partitions.front().id,
               .name = name,
               .candidates = {candidates[0], candidates[1]}};

  cluster_.heal();
  cluster_.network().cut(candidates[0], candidates[1]);
  cluster_.network().cut(candidates[1], candidates[0]);
  heal_later(milliseconds(1500), milliseconds(2500));
  const Duration first = random().between(Duration(milliseconds(60)), Duration(milliseconds(200)));
  const Duration second = first + random().between(Duration(milliseconds(300)), Duration(milliseconds(420)));
  const bool swapped = random().chance(0.5);
  cluster_.node(candidates[swapped ? 1 : 0]).disk().stall(first);
  cluster_.node(candidates[swapped ? 0 : 1]).disk().stall(second);
  for (const NodeId id : nodes_of(name)) {
    if (duel_->candidates.contains(id)) continue;
    cluster_.node(id).crash(any_crash());
    went_down(id);
    restart_after(id, milliseconds(250), milliseconds(350));
  }
  cluster_.network().watch([this](NodeId from, NodeId to, const Bytes& frame) { on_frame_in_duel(from, to, frame); });
  cluster_.world().after(duel_length, [this] { end_duel(); });
  return true;
}

void Storm::on_frame_in_duel(NodeId from, NodeId to, const Bytes& frame) {
  if (!duel_->candidates.contains(to) || !grants_a_vote(frame, duel_->partition)) return;
  if (duel_->winner == NodeId()) duel_->winner = to;
  if (duel_->winner != to || !duel_->granted_by.insert(from).second) return;
  cluster_.world().after(Duration(0), [this, from] { reboot(from, any_crash()); });
  const auto ids = nodes_of(duel_->name);
  if (duel_->granted_by.size() + 1 < topology::majority(static_cast<std::uint32_t>(ids.size()))) return;
  cut_outgoing(to);
  note("election_duel_won");
}

void Storm::end_duel() {
  if (!duel_) return;
  for (const NodeId id : duel_->candidates) cluster_.node(id).disk().stall(Duration(0));
  cluster_.network().watch({});
  duel_.reset();
}

std::optional<std::string> Storm::new_key_on(NodeId owner) {
  for (int i = 0; i < key_tries_max; ++i) {
    std::string key = "lonely" + std::to_string(++new_keys_);
    const auto owners = cluster_.owners(options_.ap_keyspace, key);
    if (std::find(owners.begin(), owners.end(), owner) != owners.end()) return key;
  }
  return std::nullopt;
}

// A client writes through a node whose clock is ahead, and at once through another owner. The copy
// is lost, so only the client's token tells that owner of the stamp.
void Storm::carry_token_from(NodeId ahead) {
  const auto key = is_usable(ahead) ? new_key_on(ahead) : std::nullopt;
  if (!key) return;
  auto others = cluster_.owners(options_.ap_keyspace, *key);
  std::erase(others, ahead);
  if (others.empty()) return;
  note("token_carried");
  cut_outgoing(ahead);
  heal_later(milliseconds(100), milliseconds(300));
  prober_.put(options_.ap_keyspace, ahead, *key, [this, ahead, key, other = others.front()](bool acknowledged) {
    if (acknowledged && !is_over_) prober_.put_abroad(options_.ap_keyspace, ahead, other, *key);
  });
}

void Storm::cut_outgoing(NodeId id) {
  for (const NodeId other : cluster_.ids()) {
    if (other != id) cluster_.network().cut(id, other);
  }
}

// A coordinator crashes with an acknowledged write that no other owner has, before the write's
// deadline would have created a hint.
bool Storm::orphan_a_write() {
  const NodeId id = any_node();
  const auto key = is_usable(id) && may_take_one_down() ? new_key_on(id) : std::nullopt;
  if (!key) return false;
  note("orphaned_write");
  cut_outgoing(id);
  heal_later(milliseconds(1100), milliseconds(1600));
  prober_.put(options_.ap_keyspace, id, *key, [this, id, life = cluster_.node(id).life()](bool acknowledged) {
    if (!acknowledged) return;
    cluster_.world().after(random().between(Duration(0), Duration(milliseconds(900))), [this, id, life] {
      if (!is_over_ && is_usable(id) && cluster_.node(id).life() == life && may_take_one_down())
        take_down(id, any_crash());
    });
  });
  return true;
}

// A coordinator is told to stop while its write has reached no other owner. If it records a clean
// stop, its hint for that write must be on disk.
bool Storm::stop_with_hints() {
  const NodeId id = any_node();
  const auto key = is_usable(id) && may_take_one_down() ? new_key_on(id) : std::nullopt;
  if (!key) return false;
  note("stop_with_debts");
  cut_outgoing(id);
  heal_later(milliseconds(1100), milliseconds(1600));
  const auto stop = [this, id, life = cluster_.node(id).life()] {
    if (!is_over_ && is_usable(id) && cluster_.node(id).life() == life && may_take_one_down()) stop_cleanly(id);
  };
  if (random().chance(0.5)) {
    prober_.put(options_.ap_keyspace, id, *key, [this, stop](bool acknowledged) {
      if (acknowledged) cluster_.world().after(random().between(Duration(0), Duration(milliseconds(30))), stop);
    });
    return true;
  }
  // When the node wakes, its inbox holds both the write and the order to stop.
  cluster_.node(id).pause(random().between(Duration(milliseconds(3)), Duration(milliseconds(10))));
  prober_.put(options_.ap_keyspace, id, *key, [](bool) {});
  cluster_.world().after(random().between(Duration(0), Duration(microseconds(900))), stop);
  return true;
}

// All owners stamp a write of the same key at the same time, so the stamps differ only in the node
// id.
bool Storm::write_twins() {
  const auto key = new_key_on(any_node());
  if (!key) return false;
  const auto owners = cluster_.owners(options_.ap_keyspace, *key);
  if (!std::all_of(owners.begin(), owners.end(), [this](NodeId id) { return is_usable(id); })) return false;
  note("twin_writes");
  for (const NodeId id : owners) cluster_.node(id).executor().set_wall_offset({});
  for (const NodeId id : owners) prober_.put(options_.ap_keyspace, id, *key, [](bool) {});
  return true;
}

void Storm::lose_power_after(NodeId id, Duration delay) {
  cluster_.world().after(delay, [this, id, life = cluster_.node(id).life()] {
    if (is_over_ || !is_usable(id) || cluster_.node(id).life() != life) return;
    cluster_.node(id).disk().stall(Duration(0));
    reboot(id, sim::SimDisk::Crash::power_loss);
  });
}

// The other owners lose power before their disks have synced the copies of a write. An owner must
// not have acknowledged its copy earlier.
bool Storm::lose_copies() {
  const NodeId id = any_node();
  const auto key = new_key_on(id);
  if (!key || !is_usable(id)) return false;
  note("lost_copies");
  for (const NodeId owner : cluster_.owners(options_.ap_keyspace, *key)) {
    if (owner == id) continue;
    cluster_.node(owner).disk().stall(milliseconds(300));
    lose_power_after(owner, random().between(Duration(milliseconds(8)), Duration(milliseconds(80))));
  }
  prober_.put(options_.ap_keyspace, id, *key, [](bool) {});
  return true;
}

// A coordinator reaches no other owner, and loses power before its disk has synced a write at level
// ONE. It must not have acknowledged the write earlier.
bool Storm::lose_the_only_copy() {
  const NodeId id = any_node();
  const auto key = is_usable(id) ? new_key_on(id) : std::nullopt;
  if (!key) return false;
  note("lost_only_copy");
  cut_outgoing(id);
  heal_later(milliseconds(100), milliseconds(300));
  cluster_.node(id).disk().stall(milliseconds(300));
  lose_power_after(id, random().between(Duration(milliseconds(8)), Duration(milliseconds(80))));
  prober_.put(options_.ap_keyspace, id, *key, [](bool) {});
  return true;
}

// The leader reaches just enough followers for a majority. They lose power before their disks have
// synced its appends, and the leader is cut off from all nodes. The others elect a leader that
// knows only what is on the disks.
bool Storm::lose_appends() {
  const auto leader = leader_of_a_whole_cluster(options_.cp_keyspace);
  if (!leader) return false;
  note("lost_appends");
  auto followers = nodes_of(options_.cp_keyspace);
  std::erase(followers, *leader);
  const std::size_t needed = topology::majority(static_cast<std::uint32_t>(followers.size() + 1)) - 1;
  cluster_.heal();
  for (std::size_t i = needed; i < followers.size(); ++i) cluster_.network().cut(*leader, followers[i]);
  heal_later(milliseconds(1500), milliseconds(2000));
  const Duration strike = random().between(Duration(milliseconds(100)), Duration(milliseconds(250)));
  for (std::size_t i = 0; i < needed; ++i) {
    cluster_.node(followers[i]).disk().stall(milliseconds(400));
    lose_power_after(followers[i], strike);
  }
  cluster_.world().after(strike, [this, leader = *leader] {
    if (!is_over_) cut_outgoing(leader);
  });
  return true;
}

// A leader is cut off as one of its next configurations reaches the first follower, and that
// follower often loses power. A new leader that lacks the entry overwrites it. The configuration
// before it must then be in force again.
void Storm::lose_a_configuration() {
  const auto keyspace = cluster_.keyspace(options_.cp_keyspace);
  if (!options_.loses_configurations || !keyspace || duel_) return;  // a duel watches the network
  cluster_.network().watch([this, partition = keyspace->partitions.front().id, seen = LogIndex(), has_struck = false](
                               NodeId leader, NodeId follower, const Bytes& frame) mutable {
    if (has_struck || is_over_) return;
    const LogIndex index = new_configuration_in(frame, partition);
    if (index <= seen) return;
    seen = index;
    if (random().chance(0.5)) return;  // so that later steps of a change are attacked too
    has_struck = true;
    note("lost_configuration");
    cut_outgoing(leader);
    heal_later(milliseconds(1100), milliseconds(1400));
    if (random().chance(0.7)) lose_power_after(follower, Duration(0));
  });
}

// A leader is paused, and hears nothing when it continues. It still believes that it leads, and it
// handles the requests that have queued up meanwhile.
bool Storm::sleep_through_an_election() {
  const auto leader = leader_of_a_whole_cluster(options_.cp_keyspace);
  if (!leader) return false;
  note("slept_through_an_election");
  cluster_.heal();
  for (const NodeId other : cluster_.ids()) {
    if (other != *leader) cluster_.network().cut(other, *leader);
  }
  cluster_.node(*leader).pause(random().between(Duration(milliseconds(900)), Duration(milliseconds(1600))));
  heal_later(milliseconds(1700), milliseconds(2200));
  return true;
}

}  // namespace rift::chaos::storm
