// The part of Members that handles nodes lost for good: what is left, and how to continue from it.
#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/members.h"
#include "base/node_list.h"
#include "health/replica_state.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::admin {
namespace {

constexpr auto step_down_limit = std::chrono::seconds(10);
constexpr auto step_down_poll = std::chrono::milliseconds(100);

using Nodes = std::vector<NodeId>;

// True if a quorum recovery has replaced the replica's group, and its node keeps the data until it
// hears the new group. The counter `superseded` alone does not prove that, because running replicas
// count in it the writes that lost their place in the log. But it is the only mark that nodes of
// the first release give to a copy that is quarantined.
bool awaits_successor(const ReplicaStatus& replica, const topology::Partition& partition) {
  if (replica.role == ReplicaRole::superseded || replica[Counter::awaits_successor] > 0) return true;
  return replica.role == ReplicaRole::quarantined && replica[Counter::superseded] > 0 &&
         replica[Counter::refounded] < partition.refounded;
}

// Orders replicas as an election would: the newest group first (`refounded` counts its quorum
// recoveries), then a state that is not quarantined, then the later term and the longer log. The
// hash of a quarantined state differs from that of the majority. Two recoveries on both sides of a
// cut may have made two groups with the same number. The one that still runs is the newer one.
// Among equal logs an owner comes first, because its data need not move.
auto rank_of(NodeId node, const ReplicaStatus& replica, const topology::Partition& partition) {
  return std::tuple(replica[Counter::refounded], !awaits_successor(replica, partition),
                    replica.role != ReplicaRole::quarantined, replica[Counter::last_term], replica.last,
                    holds(partition.owners, node), replica.commit);
}

// True if the replica can report its log and state.
bool has_reported(const ReplicaStatus& replica) { return knows_its_log(replica.role) && !replica.voters.empty(); }

// One group, with the reports of its nodes and the nodes that did not report.
class GroupReports {
 public:
  GroupReports(const Survey& survey, const Group& group, const Nodes& lost)
      : survey_(survey), group_(group), lost_(lost), nodes_(group.owners.begin(), group.owners.end()) {
    for (const auto& [node, replica] : group.replicas) nodes_.insert(replica.voters.begin(), replica.voters.end());
  }

  // Call this if no owner is known to have the data, or if the best log is outdated. The group may
  // have moved on to members that neither the map nor any report names.
  void expect_all_members() {
    for (const auto& [node, reply] : survey_.nodes) nodes_.insert(node);
  }

  // Named lost now, or in an earlier recovery.
  bool is_lost(NodeId node) const {
    const topology::Member* member = survey_.catalog.member(node);
    return holds(lost_, node) || (member != nullptr && member->state == topology::MemberState::lost);
  }
  // Nodes that may come back with more than the others have reported. Removed members are not among
  // them, because every node refuses them.
  Nodes silent() const {
    Nodes result;
    for (const NodeId node : nodes_) {
      const auto reply = survey_.nodes.find(node);
      if (reply != survey_.nodes.end() && !reply->second && !is_lost(node)) result.push_back(node);
    }
    return result;
  }
  // " (n2, n4 are unreachable)"
  std::string aside() const {
    const Nodes nodes = silent();
    if (nodes.empty()) return {};
    return fmt::format(" ({} {} unreachable)", names_of(nodes), nodes.size() == 1 ? "is" : "are");
  }
  // "; n2 is catching up in bank/0: 4.2 MB and 9 s behind"
  std::string lagging(const Nodes& voters) const {
    std::string text;
    for (const NodeId node : voters) {
      const health::ReplicaState state = state_of(survey_, group_, node);
      if (state == health::ReplicaState::behind || state == health::ReplicaState::disk_hangs)
        text += fmt::format("; {} {}", to_string(node), describe_state(survey_, group_, node));
    }
    return text;
  }
  std::size_t count_lost(const Nodes& nodes) const {
    return static_cast<std::size_t>(std::count_if(nodes.begin(), nodes.end(), [&](NodeId n) { return is_lost(n); }));
  }
  // Counts the voters that are not lost, but have nothing with which they could vote. A leader can
  // remove them, so they count only while the group has none.
  std::size_t count_departed(const Nodes& voters) const {
    if (group_.leader != NodeId()) return 0;
    return static_cast<std::size_t>(std::count_if(voters.begin(), voters.end(), [&](NodeId node) {
      return !is_lost(node) && has_lost_vote(survey_, group_, node);
    }));
  }
  std::size_t count_owners_heard() const {
    return static_cast<std::size_t>(std::count_if(group_.owners.begin(), group_.owners.end(), [&](NodeId node) {
      const auto reply = survey_.nodes.find(node);
      return reply != survey_.nodes.end() && reply->second && !is_lost(node);
    }));
  }
  std::size_t count_voters_heard(const Nodes& voters) const {
    return static_cast<std::size_t>(std::count_if(voters.begin(), voters.end(), [&](NodeId node) {
      const auto replica = group_.replicas.find(node);
      return replica != group_.replicas.end() && has_reported(replica->second) && !is_lost(node);
    }));
  }
  // The chosen survivor has the most among the replicas that answered. Continuing from it is
  // allowed only if every node that is not lost has answered.
  Result<void> check_everybody_heard() const {
    const Nodes nodes = silent();
    if (nodes.empty()) return {};
    return rift::fail(Code::invalid, fmt::format("{0}: {1} {2} unreachable and may have newer data than the other "
                                                 "survivors; start {3}, or add {3} to --lost",
                                                 group_.name, names_of(nodes), nodes.size() == 1 ? "is" : "are",
                                                 nodes.size() == 1 ? "it" : "them"));
  }

 private:
  const Survey& survey_;
  const Group& group_;
  const Nodes& lost_;
  // Those that may have the data: the owners, and all that some replica reports as voters.
  std::set<NodeId> nodes_;
};

struct Survivor {
  NodeId node;
  const ReplicaStatus* replica = nullptr;
};

// The survivor need not be an owner. The map says who is to have the data. While a copy moves,
// other nodes may still vote and have all acknowledged writes.
Survivor best_of(const Group& group, const topology::Partition& partition, const GroupReports& reports) {
  Survivor best;
  for (const auto& [node, replica] : group.replicas) {
    // A replica of an older group counts only if it was kept because no node has heard of the new
    // group.
    const bool follows_the_map =
        replica[Counter::refounded] >= partition.refounded || awaits_successor(replica, partition);
    if (!has_reported(replica) || !follows_the_map || reports.is_lost(node)) continue;
    if (best.replica == nullptr || rank_of(node, replica, partition) > rank_of(best.node, *best.replica, partition))
      best = {node, &replica};
  }
  return best;
}

// An ap partition without a lost owner can lose only what the lost nodes kept as fallback replicas
// or former owners. Adds one line for all partitions of a keyspace.
void note_fallback_writes(const Survey& survey, const Group& group, LossPlan& plan) {
  const auto keyspace = survey.catalog.keyspaces.find(group.keyspace);
  if (keyspace == survey.catalog.keyspaces.end() || keyspace->second.atomic) return;
  std::string line = fmt::format(
      "{}: even in partitions that lost no replica, a write at level ANY or ONE is lost if it was stored only as a "
      "hint on {}",
      group.keyspace, names_of(plan.loss.lost));
  if (std::find(plan.consequences.begin(), plan.consequences.end(), line) == plan.consequences.end())
    plan.consequences.push_back(std::move(line));
}

std::string restore_advice(const Survey& survey, const Group& group, const GroupReports& reports) {
  const Nodes active = topology::active_members(survey.catalog);
  const std::size_t left = active.size() - reports.count_lost(active);
  if (const auto& shares = survey.catalog.find(group.keyspace)->region_copies; !shares.empty())
    return fmt::format("rebalance once the regions have nodes for {}, or give {} other replicas per region",
                       to_string(shares), group.keyspace);
  if (topology::has_regions(survey.catalog) && left < survey.catalog.find(group.keyspace)->copies)
    return fmt::format("add nodes and rebalance, or run `rift keyspace alter {} --replication-factor {}`",
                       group.keyspace, left);
  return fmt::format("`rift keyspace rebalance {}` restores the replication factor", group.keyspace);
}

void plan_ap(const Survey& survey, const Group& group, LossPlan& plan) {
  const GroupReports reports(survey, group, plan.loss.lost);
  Nodes next = next_owners_of(survey, group);
  const std::size_t lost_next = std::erase_if(next, [&](NodeId node) { return reports.is_lost(node); });
  const std::size_t lost = reports.count_lost(group.owners);
  if (lost == group.owners.size() && !next.empty()) {
    plan.consequences.push_back(fmt::format(
        "{}: all replicas were lost during a move; recovery keeps the data already copied to {}, and the rest is lost",
        group.name, names_of(next)));
    return;
  }
  if (lost_next > 0) {
    plan.consequences.push_back(next.empty()
                                    ? group.name + ": the move is aborted, because all its target nodes are lost"
                                    : fmt::format("{}: the move restarts, to {} only; {}", group.name, names_of(next),
                                                  restore_advice(survey, group, reports)));
  }
  if (lost == 0) return note_fallback_writes(survey, group, plan);
  const std::size_t left = reports.count_owners_heard();
  if (left == 0 && reports.silent().empty()) {
    plan.consequences.push_back(
        fmt::format("{}: no replica is left, so the data is lost; drop the keyspace", group.name));
    return;
  }
  plan.consequences.push_back(
      fmt::format("{}: {} of {} replicas are left{}, and quorums will count only the survivors once they have "
                  "resynced; writes stored only on {} are lost{}",
                  group.name, left, group.owners.size(), reports.aside(), names_of(plan.loss.lost),
                  next.empty() ? "; " + restore_advice(survey, group, reports) : ""));
}

std::string what_is_left(const Group& group, const GroupReports& reports, const Nodes& voters) {
  const std::size_t heard = reports.count_voters_heard(voters);
  const std::string left =
      fmt::format("{}: {} of {} voters are left{}", group.name, heard, voters.size(), reports.aside());
  if (heard >= voters.size() / 2 + 1) return left + ", which is a quorum: nothing is lost" + reports.lagging(voters);
  return left + ", too few for a quorum: the Raft group waits for the other voters, and no data is discarded";
}

// The other nodes delete their replicas of the old group when the new leader speaks to them, and
// copy the state from the survivor afterwards. Until then the survivor's disk has the only copy.
std::string backup_advice(const Group& group, NodeId survivor, const GroupReports& reports) {
  Nodes holders;
  for (const auto& [node, replica] : group.replicas) {
    if (node != survivor && has_reported(replica) && !reports.is_lost(node)) holders.push_back(node);
  }
  if (holders.empty()) return {};
  const bool is_one = holders.size() == 1;
  return fmt::format("; {} {} before {} received the recovered data, so back up {} before you recover",
                     names_of(holders), is_one ? "will delete its replica" : "will delete their replicas",
                     is_one ? "it has" : "they have", is_one ? "its data directory" : "their data directories");
}

// Empty if the keyspace has several partitions, so that they can share one line.
std::string log_end(const Survey& survey, const Group& group, const Survivor& survivor) {
  if (std::ranges::count(survey.groups, group.keyspace, &Group::keyspace) > 1) return {};
  return fmt::format(", whose log ends at entry {}", survivor.replica->last.value());
}

Result<void> plan_cp(const Survey& survey, const Group& group, LossPlan& plan) {
  const topology::Partition& partition = *survey.catalog.partition(group.partition);
  GroupReports reports(survey, group, plan.loss.lost);
  const Survivor best = best_of(group, partition, reports);
  if (best.replica == nullptr || !holds(group.owners, best.node)) reports.expect_all_members();
  if (best.replica == nullptr) {
    plan.consequences.push_back(
        fmt::format("{}: no reachable node has a replica{}; if one returns without a quorum, run this recovery again; "
                    "unless a replica returns, the data is lost and you can drop the keyspace",
                    group.name, reports.aside()));
    return {};
  }
  // An earlier recovery has started the new group, but this map does not say so yet.
  if (best.replica->counters[Counter::refounded] > partition.refounded) {
    TRY(reports.check_everybody_heard());
    plan.loss.survivors[group.partition] = best.node;
    plan.consequences.push_back(fmt::format(
        "{}: an earlier recovery already restarted the Raft group from {}; the cluster map will be updated{}",
        group.name, to_string(best.node), backup_advice(group, best.node, reports)));
    return {};
  }
  if (awaits_successor(*best.replica, partition)) {
    TRY(reports.check_everybody_heard());
    plan.loss.survivors[group.partition] = best.node;
    plan.consequences.push_back(
        fmt::format("{}: an earlier recovery used the data on {}, which no reachable node has; this recovery uses the "
                    "older replica on {}{}; later writes are lost{}",
                    group.name, to_string(partition.survivor), to_string(best.node), log_end(survey, group, best),
                    backup_advice(group, best.node, reports)));
    return {};
  }
  const Nodes& voters = best.replica->voters;
  const std::size_t departed = reports.count_departed(voters);
  if (departed > 0) reports.expect_all_members();
  const std::size_t gone = reports.count_lost(voters) + (best.replica->settled ? departed : 0);
  const bool has_owner = reports.count_lost(group.owners) < group.owners.size();
  if (gone == 0 && has_owner) return {};
  // While the voters change, it is not certain which ones decide. A leader soon ends the change.
  // Without a leader, the majority counts as lost.
  if (!best.replica->settled && group.leader != NodeId())
    return rift::fail(Code::not_ready, group.name + " has a membership change in progress; try again in a moment");
  if (gone == 0 || (best.replica->settled && voters.size() - gone >= voters.size() / 2 + 1)) {
    if (!has_owner) plan.without_owner.insert(group.keyspace);
    plan.consequences.push_back(what_is_left(group, reports, voters));
    return {};
  }
  TRY(reports.check_everybody_heard());
  plan.loss.survivors[group.partition] = best.node;
  plan.consequences.push_back(fmt::format(
      "{}: {} of {} voters are left; recovery uses the replica on {}{}; later writes stored only on {} are lost{}",
      group.name, reports.count_voters_heard(voters), voters.size(), to_string(best.node), log_end(survey, group, best),
      names_of(plan.loss.lost), backup_advice(group, best.node, reports)));
  return {};
}

// The other replicas delete their data, so the survivor must be able to carry the group alone.
Result<void> check_survivor(const Survey& survey, const Group& group, const LossPlan& plan) {
  const auto survivor = plan.loss.survivors.find(group.partition);
  if (survivor == plan.loss.survivors.end()) return {};
  if (state_of(survey, group, survivor->second) != health::ReplicaState::disk_hangs) return {};
  return rift::fail(
      Code::not_ready,
      fmt::format("{0}: {1} has the newest data, but {2}; repair that disk, or stop {1} and add it to --lost",
                  group.name, to_string(survivor->second), describe_state(survey, group, survivor->second)));
}

// Joins lines that differ only in the partition: "carts/0: X" and "carts/2: X" become
// "carts (partitions 0, 2): X".
std::vector<std::string> join_partitions(const Survey& survey, const std::vector<std::string>& lines) {
  struct Shared {
    std::size_t position = 0;  // in `joined`
    std::vector<std::string> numbers{};
  };
  std::map<std::pair<std::string, std::string>, Shared> by_outcome;
  std::vector<std::string> joined;
  for (const std::string& line : lines) {
    const auto group = std::ranges::find(survey.groups, line.substr(0, line.find(':')), &Group::name);
    if (group == survey.groups.end()) {
      joined.push_back(line);
      continue;
    }
    const std::string outcome = line.substr(group->name.size());
    Shared& shared =
        by_outcome.try_emplace({group->keyspace, outcome}, Shared{.position = joined.size()}).first->second;
    shared.numbers.push_back(group->name.substr(group->name.find('/') + 1));
    if (shared.numbers.size() == 1) {
      joined.push_back(line);
    } else if (std::ssize(shared.numbers) == std::ranges::count(survey.groups, group->keyspace, &Group::keyspace)) {
      joined[shared.position] =
          fmt::format("{} (all {} partitions){}", group->keyspace, shared.numbers.size(), outcome);
    } else {
      joined[shared.position] =
          fmt::format("{} (partitions {}){}", group->keyspace, fmt::join(shared.numbers, ", "), outcome);
    }
  }
  return joined;
}

void note_members_that_stay(const Survey& survey, LossPlan& plan) {
  for (const auto& [node, member] : survey.catalog.members) {
    const bool is_survivor = std::any_of(plan.loss.survivors.begin(), plan.loss.survivors.end(),
                                         [survivor = node](const auto& it) { return it.second == survivor; });
    if (!is_survivor || member.state != topology::MemberState::leaving) continue;
    plan.consequences.push_back(fmt::format(
        "{0} was leaving, but stays a member because its data is needed: repeat `rift members remove {0}` afterwards",
        to_string(node)));
  }
}

// The survivor refuses to recover `_system` while it knows a leader. A leader that has only just
// lost its quorum steps down after an election timeout.
void await_step_down(Calls& calls, const std::string& survivor, Time end) {
  const auto is_led = [](const ReplicaStatus& replica) {
    return replica.partition == topology::system_partition && replica.leader != NodeId();
  };
  while (calls.now() < end) {
    const auto reply = calls.status(survivor, Calls::Wait::usual);
    if (!reply || std::ranges::none_of(reply->status.replicas, is_led)) return;
    calls.wait(step_down_poll);
  }
}

// A survivor that has just started may hear of such a leader only after the first wait. So the
// command waits and asks once more. That is safe: a node never recovers twice for the same plan.
Result<topology::Catalog> recover_system(Calls& calls, const std::string& survivor,
                                         const topology::AcceptedLoss& loss) {
  const Time end = calls.now() + step_down_limit;
  await_step_down(calls, survivor, end);
  auto map = calls.recover(survivor, loss);
  if (map || map.error().code != Code::invalid) return map;
  await_step_down(calls, survivor, end);
  return calls.recover(survivor, loss);
}

}  // namespace

Result<LossPlan> plan_loss(const Survey& survey, const Nodes& lost) {
  LossPlan plan{.loss = {.epoch = survey.catalog.epoch, .lost = lost, .survivors = {}}, .consequences = {}};
  for (const NodeId node : lost) {
    const auto reply = survey.nodes.find(node);
    if (reply == survey.nodes.end())
      return rift::fail(Code::invalid, to_string(node) + " is not a member of this cluster");
    if (reply->second)
      return rift::fail(
          Code::invalid,
          to_string(node) +
              " is still running, so it is not lost; stop it permanently first, or use `rift members remove`");
    TRY(check_not_overloaded(survey, node));
  }
  for (const Group& group : survey.groups) {
    if (group.mode == Mode::ap) {
      plan_ap(survey, group, plan);
    } else {
      TRY(plan_cp(survey, group, plan));
      TRY(check_survivor(survey, group, plan));
    }
  }
  plan.consequences = join_partitions(survey, plan.consequences);
  note_members_that_stay(survey, plan);
  for (const NodeId node : best_informed_first(survey)) {
    if (const NodeStatus* status = survey.status(node); status != nullptr && status->epoch == plan.loss.epoch)
      plan.informed.push_back(survey.catalog.member(node)->client_address);
  }
  return plan;
}

// If `_system` has lost its majority, only its survivor can accept the loss; otherwise any node.
Result<topology::Catalog> Members::accept(const LossPlan& plan) const {
  const auto survivor = plan.loss.survivors.find(topology::system_partition);
  const std::vector<std::string>& endpoints = plan.informed.empty() ? endpoints_ : plan.informed;
  Result<topology::Catalog> last = rift::fail(Code::unreachable, "no endpoint was specified");
  if (survivor == plan.loss.survivors.end()) {
    for (const std::string& endpoint : endpoints) {
      last = calls_->recover(endpoint, plan.loss);
      if (last || (last.error().code != Code::unreachable && last.error().code != Code::not_ready)) break;
    }
    return last;
  }
  const topology::Catalog map = TRY(Members(endpoints, limit_, calls_).catalog());
  const topology::Member* member = map.member(survivor->second);
  if (member == nullptr) return rift::fail(Code::invalid, to_string(survivor->second) + " is no longer a member");
  if (plan.loss.lost.empty()) return calls_->recover(member->client_address, plan.loss);
  return recover_system(*calls_, member->client_address, plan.loss);
}

Result<topology::Catalog> Members::recover(const LossPlan& plan, const Tell& tell) const {
  Result<topology::Catalog> map = accept(plan);
  if (!map) return map;
  for (const std::string& name : plan.without_owner) {
    const topology::Keyspace* keyspace = map->find(name);
    if (keyspace == nullptr) continue;
    const auto seen = survey_since(*map);
    const Members informed = seen ? best_informed(*seen) : *this;
    auto placed = informed.alter({.name = name, .read = {}, .write = {}, .copies = keyspace->copies});
    if (placed) {
      map = std::move(placed);
    } else {
      tell(fmt::format(
          "{0} needs new replicas: {1}; assign them with `rift keyspace alter {0} --replication-factor {2}`", name,
          placed.error().detail, keyspace->copies));
    }
  }
  std::string last;
  const auto tell_news = [&](const std::string& line) {
    if (std::exchange(last, line) != line) tell(line);
  };
  for (const NodeId node : plan.loss.lost) {
    const auto forgotten = forget_when_free(node, *map, tell_news);
    if (forgotten) {
      map = forgotten;
    } else {
      tell(fmt::format("{} stays in the cluster map, marked as lost: {}", to_string(node), forgotten.error().detail));
    }
  }
  return map;
}

}  // namespace rift::admin
