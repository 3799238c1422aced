#include "admin/members.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>

#include <fmt/format.h>

#include "admin/labels.h"
#include "admin/moves.h"
#include "base/node_list.h"
#include "health/service.h"
#include "topology/changes.h"
#include "topology/owners.h"
#include "topology/regions.h"

namespace rift::admin {
namespace {

using topology::MemberChange;

// For news of the map to reach the members.
constexpr auto news_limit = std::chrono::seconds(2);
// Other processes cannot wake this one, so poll them.
constexpr auto poll_period = std::chrono::milliseconds(100);

// A survey asks every node about every replica, which clients feel. So long waits look less often.
void pause_between_surveys(Calls& calls, Time waiting_since) {
  calls.wait(std::clamp<Duration>((calls.now() - waiting_since) / 2, poll_period, std::chrono::seconds(1)));
}

// True if another node may succeed: this one is unreachable, or cannot reach the leader of
// `_system`.
bool is_worth_another_node(Code code) { return code == Code::unreachable || code == Code::not_ready; }

// An earlier step has taken effect, so the outcome of the whole command is neither done nor not
// done.
Failed half_done(std::string done, const Error& error, const std::string& finish) {
  return rift::fail(Code::timeout, fmt::format("{}, but {}; {}", std::move(done), error.detail, finish));
}

// Waits until every other member that answers can reach the new one, which learns of later changes
// only from then on. Nothing is lost if that takes longer than the limit.
void await_contact(Calls& calls, const topology::Catalog& map, NodeId newcomer) {
  const Time deadline = calls.now() + news_limit;
  const auto is_reached_by = [&](const topology::Member& member) {
    const auto asked = calls.status(member.client_address, Calls::Wait::brief);
    return !asked || holds(asked->status.reachable, newcomer);
  };
  for (const auto& [node, member] : map.members) {
    while (node != newcomer && calls.now() < deadline && !is_reached_by(member)) calls.wait(poll_period);
  }
}

// A newcomer that the members refuse would enter the map, and never connect.
Result<void> check_can_read(Calls& calls, const topology::Catalog& map, const std::string& newcomer) {
  const StatusReply reply = TRY(calls.status(newcomer, Calls::Wait::usual));
  if (topology::names_regions(map)) TRY(check_knows_regions(reply.status));
  // Nodes report their protocol version from 8 on, and members first demand 7 or 9.
  const std::uint64_t spoken = std::max<std::uint64_t>(reply.status[NodeCounter::protocol], 8);
  for (const auto& [node, member] : map.members) {
    auto other = calls.status(member.client_address, Calls::Wait::brief);
    if (other && other->status[NodeCounter::protocol_demanded] > spoken)
      return rift::fail(Code::invalid,
                        to_string(reply.status.identity.node) +
                            " runs an earlier release, which the members no longer accept; upgrade it first");
  }
  return {};
}

bool is_forgotten(const Result<topology::Catalog>& map, NodeId node) { return map && map->member(node) == nullptr; }

template <class Ask>
Result<topology::Catalog> ask_any(const std::vector<std::string>& endpoints, Ask ask) {
  Result<topology::Catalog> last = rift::fail(Code::unreachable, "no endpoint was specified");
  for (const std::string& endpoint : endpoints) {
    last = ask(endpoint);
    if (last || !is_worth_another_node(last.error().code)) return last;
  }
  return last;
}

// A former member that left in order knows that it left, and has handed over its ap records.
Result<void> check_may_return(Calls& calls, NodeId node, const topology::Catalog& map, const std::string& address) {
  const topology::Catalog own = TRY(calls.catalog(address, Calls::Wait::usual));
  const topology::Member* self = own.member(node);
  if (own.epoch >= map.epoch || self == nullptr) return {};
  if (self->state == topology::MemberState::leaving) {
    const StatusReply reply = TRY(calls.status(address, Calls::Wait::usual));
    if (std::ranges::count(reply.status.replicas, Mode::ap, &ReplicaStatus::mode) == 0) return {};
  }
  return rift::fail(Code::invalid, fmt::format("{} is a former member, and its old data could revive deleted keys; "
                                               "start it with an empty data directory, then add it",
                                               to_string(node)));
}

// Only an empty data directory replaces that of a member. The node's own map may be the newest.
Result<void> check_is_empty(Calls& calls, const NodeIdentity& identity, const topology::Catalog& map,
                            const std::string& address) {
  if (identity.cluster.is_zero()) return {};
  if (identity.cluster != map.cluster)
    return rift::fail(Code::invalid, fmt::format("the node at {} belongs to another cluster", address));
  const std::string name = to_string(identity.node);
  if (identity.disk == map.member(identity.node)->disk ||
      TRY(calls.catalog(address, Calls::Wait::usual)).epoch > map.epoch)
    return rift::fail(Code::already_exists,
                      name + " still runs with the same data directory, so there is nothing to replace");
  return rift::fail(Code::invalid, name +
                                       " runs with an earlier data directory, which could revive deleted keys; start "
                                       "it with an empty one, then replace it");
}

}  // namespace

Result<void> check_identity(const NodeIdentity& identity, const topology::Member& member, const ClusterId& cluster) {
  const bool is_other_cluster = !identity.cluster.is_zero() && identity.cluster != cluster;
  if (identity.node == member.node && !is_other_cluster) return {};
  return rift::fail(
      Code::unreachable,
      fmt::format(
          "{0} is no longer at {1}: {2}{3} responds there; update the address of {0} with `rift members add ADDRESS`",
          to_string(member.node), member.client_address, to_string(identity.node),
          is_other_cluster ? " of another cluster" : ""));
}

Result<void> check_not_overloaded(const Survey& survey, NodeId node) {
  const auto reply = survey.nodes.find(node);
  if (reply == survey.nodes.end() || reply->second || reply->second.error().code != Code::overloaded) return {};
  return rift::fail(Code::overloaded, to_string(node) + " is running, but is too busy to report its status; try again");
}

Result<void> check_keeps_service(const Survey& survey, const topology::Catalog& next) {
  const auto outage = health::outage_after_change(survey, next);
  if (!outage) return {};
  const auto is_missing = [&](const auto& node) {
    return !survey.are_connected(survey.nodes.begin()->first, node.first);
  };
  return rift::fail(
      Code::invalid,
      fmt::format("{0}: {1}. First {3}give {2} other default levels until the replicas are in place: "
                  "`rift keyspace alter {2} --read LEVEL --write LEVEL`",
                  outage->partition, outage->why, outage->keyspace,
                  std::ranges::any_of(survey.nodes, is_missing) ? "bring the missing nodes back, or " : ""));
}

Result<void> check_keeps_service(const Survey& survey, const topology::KeyspaceAlteration& change) {
  const auto next = topology::alter_keyspace(survey.catalog, change);
  return next ? check_keeps_service(survey, *next) : Result<void>();
}

Members::Members(std::vector<std::string> endpoints, Duration limit, std::shared_ptr<Calls> calls)
    : endpoints_(std::move(endpoints)), limit_(limit), calls_(std::move(calls)) {}

Result<topology::Catalog> Members::catalog() const {
  return ask_any(endpoints_, [this](const std::string& at) { return calls_->catalog(at, Calls::Wait::usual); });
}

Result<topology::Catalog> Members::change(const MemberChange& request) const {
  return ask_any(endpoints_, [&](const std::string& at) { return calls_->change(at, request); });
}

Result<topology::Catalog> Members::alter(const topology::KeyspaceAlteration& request) const {
  return ask_any(endpoints_, [&](const std::string& at) { return calls_->alter(at, request); });
}

// Changes the map first, because the new node's own claim does not make it a member. Then sends the
// map to the node, which must have it on disk before it takes part.
Result<topology::Catalog> Members::admit(const MemberChange& request, const std::string& address) const {
  auto changed = change(request);
  // The map has this member already: continue an interrupted command.
  if (!changed && changed.error().code == Code::already_exists) changed = catalog();
  if (!changed) return changed;
  const topology::Member* member = changed->member(request.member.node);
  if (member == nullptr || member->disk != request.member.disk)
    return rift::fail(Code::timeout, "a concurrent membership change interfered; check `rift members list`");
  if (const auto joined = calls_->join(address, *changed); !joined)
    return half_done(fmt::format("{} was added to the cluster map", to_string(member->node)), joined.error(),
                     "repeat the command to send the cluster map to the node");
  await_contact(*calls_, *changed, member->node);
  return changed;
}

Result<topology::Catalog> Members::add(const std::string& address) const {
  const IdentityReply newcomer = TRY(calls_->identity(address));
  const topology::Catalog map = TRY(survey()).catalog;
  const ClusterId cluster = map.cluster;
  const topology::Member* known = map.member(newcomer.identity.node);
  if (known != nullptr && known->disk != newcomer.identity.disk) {
    const auto other = calls_->status(known->client_address, Calls::Wait::usual);
    if (other && other->status.identity.disk == known->disk)
      return rift::fail(Code::invalid, fmt::format("{} already runs at {}. The node at {} needs another ID: once it is "
                                                   "stopped, move its configuration and data away and set it up again",
                                                   to_string(known->node), known->client_address, address));
  }
  if (!newcomer.identity.cluster.is_zero() && newcomer.identity.cluster != cluster)
    return rift::fail(Code::invalid,
                      fmt::format("{} at {} belongs to another cluster, {}", to_string(newcomer.identity.node), address,
                                  to_string(newcomer.identity.cluster)));
  if (known == nullptr && !newcomer.identity.cluster.is_zero())
    TRY(check_may_return(*calls_, newcomer.identity.node, map, address));
  TRY(check_can_read(*calls_, map, address));
  return admit({.kind = MemberChange::Kind::add,
                .member = {.node = newcomer.identity.node,
                           .client_address = newcomer.client_address,
                           .peer_address = newcomer.peer_address,
                           .disk = newcomer.identity.disk,
                           .region = newcomer.identity.region}},
               address);
}

Result<topology::Catalog> Members::replace(NodeId node, std::string address, OnLoss on_loss) const {
  const Survey seen = TRY(survey());
  const topology::Catalog& map = seen.catalog;
  const topology::Member* known = map.member(node);
  if (known == nullptr) return rift::fail(Code::invalid, to_string(node) + " is not a member of this cluster");
  if (address.empty()) address = known->client_address;
  const IdentityReply newcomer = TRY(calls_->identity(address));
  if (newcomer.identity.node != node)
    return rift::fail(Code::invalid, fmt::format("the node at {} is {}, not the member that you are replacing", address,
                                                 to_string(newcomer.identity.node)));
  TRY(check_is_empty(*calls_, newcomer.identity, map, address));
  TRY(check_can_read(*calls_, map, address));
  const topology::Member renewed{.node = node,
                                 .client_address = newcomer.client_address,
                                 .peer_address = newcomer.peer_address,
                                 .disk = newcomer.identity.disk,
                                 .region = newcomer.identity.region};
  // If the map has the new disk already, this command continues one that was interrupted.
  if (renewed.disk != known->disk) {
    // No flag passes the rules of the map. So they come first, and nobody accepts a loss in vain.
    TRY(topology::replace_member(map, renewed));
    if (on_loss == OnLoss::refuse) {
      TRY(check_not_overloaded(seen, node));
      const auto old = seen.nodes.find(node);
      if (old != seen.nodes.end() && old->second && old->second->status.identity.disk == known->disk)
        return rift::fail(Code::invalid, to_string(node) +
                                             " still runs with its old data directory: stop it permanently first, or "
                                             "repeat the command with --accept-loss");
      // Owners may be about to hear of the newest map.
      const Time deadline = calls_->now() + news_limit;
      auto checked = check_replacement(seen, node);
      while (!checked && calls_->now() < deadline) {
        calls_->wait(poll_period);
        checked = check_replacement(TRY(survey()), node);
      }
      TRY(std::move(checked));
    }
  }
  return admit({.kind = MemberChange::Kind::replace, .member = renewed}, address);
}

Result<topology::Catalog> Members::remove(NodeId node, const Tell& tell, const Tell& show) const {
  const Survey seen = TRY(survey_of_links());
  if (const auto next = topology::remove_member(seen.catalog, node)) TRY(check_keeps_service(seen, *next));
  auto changed = change({.kind = MemberChange::Kind::remove, .member = {}, .node = node, .instead_of = {}});
  if (!changed) {
    auto map = changed.error().code == Code::invalid ? catalog() : changed;
    if (!is_forgotten(map, node)) return changed;
    tell(to_string(node) + " is not a member");
    return map;
  }
  return forget_when_free(
      node, *changed, show ? show : [](const std::string&) {});
}

// `changed` is the map in which the node is leaving, or lost. Returns the last survey.
Result<Survey> Members::wait_until_free(NodeId node, const topology::Catalog& changed, const Tell& show) const {
  const Time began = calls_->now();
  Patience patience(limit_, began);
  TimeLeft time_left;
  std::optional<Departure> last;
  while (true) {
    auto seen = survey_since(changed);
    if (seen) {
      if (topology::is_active(seen->catalog, node))
        return rift::fail(
            Code::timeout,
            to_string(node) +
                " stays a member: its replicas were moving to other nodes, but another command aborted the moves");
      last = departure_of(*seen, node);
      if (last->groups.empty()) return seen;
      patience.observe(*seen, last->groups, calls_->now());
      show(last->progress + time_left.describe(last->moves, calls_->now()));
    }
    if (patience.is_over(calls_->now())) {
      if (last) return rift::fail(Code::timeout, last->why_stuck);
      return half_done(fmt::format("{} is marked for removal", to_string(node)), seen.error(),
                       fmt::format("to continue, run `rift members remove {}`", to_string(node)));
    }
    pause_between_surveys(*calls_, began);
  }
}

Result<topology::Catalog> Members::await_moves(const topology::Catalog& changed, const std::set<std::string>& keyspaces,
                                               const Tell& show) const {
  const Time began = calls_->now();
  Patience patience(limit_, began);
  TimeLeft time_left;
  while (true) {
    const auto seen = survey_since(changed);
    std::vector<Move> moves;
    if (seen) {
      TRY(check_same_destinations(changed, seen->catalog, keyspaces));
      for (const std::string& name : keyspaces) std::ranges::move(moves_in(*seen, name), std::back_inserter(moves));
      if (moves.empty()) return seen->catalog;
      patience.observe(*seen, partitions_of(moves), calls_->now());
      show(describe(moves) + time_left.describe(moves, calls_->now()));
    }
    if (patience.is_over(calls_->now())) {
      if (!seen)
        return half_done("the new replicas are assigned", seen.error(), "the replicas keep moving in the background");
      return rift::fail(Code::timeout, fmt::format("no progress for {:g} s: {}; the moves continue in the background",
                                                   to_seconds(limit_), describe(moves)));
    }
    pause_between_surveys(*calls_, began);
  }
}

Result<topology::Catalog> Members::forget_when_free(NodeId node, const topology::Catalog& changed,
                                                    const Tell& show) const {
  // Ask only members that stay. They ignore a forgotten node, so it could not tell the outcome.
  const Members rest = best_informed(TRY(wait_until_free(node, changed, show)));
  auto forgotten = rest.change({.kind = MemberChange::Kind::forget, .member = {}, .node = node, .instead_of = {}});
  if (forgotten) return forgotten;
  if (auto map = rest.catalog(); is_forgotten(map, node)) return map;
  return half_done(fmt::format("{} no longer has any replicas", to_string(node)), forgotten.error(),
                   "repeat the command");
}

// Whether `node` may still keep writes for the owners, which must receive them before it is
// removed. The answer is yes if the node does not answer or its replica has stopped, because then
// its hints are unknown. It is also yes if its map is older: the node does not know that it is
// leaving, and may accept the next write.
bool may_keep_writes(const Survey& survey, const Group& group, NodeId node) {
  const auto keyspace = survey.catalog.keyspaces.find(group.keyspace);
  const auto known = survey.nodes.find(node);
  if (keyspace == survey.catalog.keyspaces.end() || known == survey.nodes.end()) return false;
  if (!topology::may_be_fallback(survey.catalog, keyspace->second, node)) return false;
  if (!known->second || known->second->status.epoch < survey.catalog.epoch) return true;
  // A replica of a node that is no owner is reported only while it holds something.
  return group.replicas.contains(node);
}

std::vector<std::string> groups_with(const Survey& survey, NodeId node) {
  std::vector<std::string> names;
  for (const Group& group : survey.groups) {
    if (group.mode == Mode::ap) {
      // An owner stays without a move only if all owners are lost. Waiting would not change that.
      const bool is_needed =
          holds(group.owners, node) ? !next_owners_of(survey, group).empty() : may_keep_writes(survey, group, node);
      if (is_needed) names.push_back(group.name);
      continue;
    }
    // Only a leader knows the members for certain.
    const bool takes_part = group.leader == NodeId()
                                ? !has_lost_vote(survey, group, node)
                                : !group.settled || holds(group.voters, node) || holds(group.learners, node);
    if (takes_part) names.push_back(group.name);
  }
  return names;
}

bool has_lost_vote(const Survey& survey, const Group& group, NodeId node) {
  const auto reply = survey.nodes.find(node);
  if (reply == survey.nodes.end()) return true;
  if (!reply->second || reply->second->status.epoch < survey.catalog.epoch) return false;
  const auto replica = group.replicas.find(node);
  return replica == group.replicas.end() ||
         (replica->second.role == ReplicaRole::learner && replica->second.voters.empty());
}

}  // namespace rift::admin
