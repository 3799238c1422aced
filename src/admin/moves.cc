#include "admin/moves.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/node_list.h"
#include "health/wording.h"
#include "topology/moves.h"

namespace rift::admin {
namespace {

using Nodes = std::vector<NodeId>;

constexpr std::size_t named_groups_max = 4;
constexpr Duration pace_sample_min = std::chrono::seconds(2);

Nodes without(Nodes nodes, const Nodes& others) {
  std::erase_if(nodes, [&](NodeId node) { return holds(others, node); });
  return nodes;
}

bool answers(const Survey& survey, NodeId node) {
  const auto reply = survey.nodes.find(node);
  return reply != survey.nodes.end() && reply->second;
}

// A node with a full disk refuses new values, so nothing can move to it.
Nodes with_full_disk(const Survey& survey, Nodes nodes) {
  std::erase_if(nodes, [&](NodeId node) {
    const NodeStatus* status = survey.status(node);
    return status == nullptr || !status->disk || !status->disk->is_full();
  });
  return nodes;
}

// Returns "; n3 is unreachable", "; n3, n4 are unreachable", or nothing.
std::string clause_on(const std::set<NodeId>& nodes, std::string_view of_one, std::string_view of_several) {
  if (nodes.empty()) return {};
  return fmt::format("; {} {}", names_of({nodes.begin(), nodes.end()}), nodes.size() == 1 ? of_one : of_several);
}

std::string clause_on_full(const std::set<NodeId>& nodes) {
  return clause_on(nodes, "has a full disk", "have full disks");
}

std::uint64_t filled_percent_of(const Group& group, const Nodes& new_owners) {
  std::uint64_t least = 100;
  for (const NodeId node : new_owners) {
    const auto replica = group.replicas.find(node);
    const bool is_joining = replica != group.replicas.end() && replica->second.role == ReplicaRole::joining;
    // An owner has heard before us that the move is finished.
    if (replica != group.replicas.end() && takes_part(replica->second.role)) continue;
    least = std::min(least, is_joining ? replica->second[Counter::filled_percent] : 0);
  }
  return least;
}

std::optional<Move> move_of(const Survey& survey, const Group& group) {
  Move move{.keyspace = group.keyspace, .partition = group.name, .from = group.voters, .to = group.owners};
  if (group.mode == Mode::ap) {
    move.from = group.owners;
    move.to = next_owners_of(survey, group);
    if (move.to.empty()) return std::nullopt;
    move.filled_percent = filled_percent_of(group, without(move.to, move.from));
  } else if (group.settled && std::ranges::is_permutation(move.from, move.to)) {
    return std::nullopt;
  }
  for (const auto& [node, reply] : survey.nodes) {
    if (!reply && (holds(move.from, node) || holds(move.to, node))) move.silent.push_back(node);
  }
  move.full = with_full_disk(survey, without(move.to, move.from));
  return move;
}

// Returns "bank/0, bank/1, bank/2, bank/3 and 12 more".
std::string some_of(const std::vector<std::string>& names) {
  if (names.size() <= named_groups_max) return fmt::format("{}", fmt::join(names, ", "));
  return fmt::format("{} and {} more", fmt::join(names.begin(), names.begin() + named_groups_max, ", "),
                     names.size() - named_groups_max);
}

bool has_same_destinations(const topology::Keyspace& planned, const topology::Keyspace& now) {
  const auto is_same = [](const topology::Partition& a, const topology::Partition& b) {
    return a.id == b.id && std::ranges::is_permutation(final_owners(a), final_owners(b));
  };
  return std::ranges::equal(planned.partitions, now.partitions, is_same);
}

}  // namespace

std::string route_of(const Move& move) {
  const Nodes leaving = without(move.from, move.to);
  const Nodes entering = without(move.to, move.from);
  if (leaving.empty() && entering.empty()) return "to the same nodes, reordered as " + names_of(move.to);
  if (leaving.empty()) return fmt::format("to {} too", names_of(entering));
  if (entering.empty()) return "away from " + names_of(leaving);
  return fmt::format("from {} to {}", names_of(leaving), names_of(entering));
}

std::vector<std::string> partitions_of(const std::vector<Move>& moves) {
  std::vector<std::string> names;
  names.reserve(moves.size());
  for (const Move& move : moves) names.push_back(move.partition);
  return names;
}

std::string describe(const std::vector<Move>& moves) {
  std::set<NodeId> silent;
  std::set<NodeId> full;
  std::uint64_t percent_sum = 0;
  std::uint64_t measured = 0;
  for (const Move& move : moves) {
    silent.insert(move.silent.begin(), move.silent.end());
    full.insert(move.full.begin(), move.full.end());
    percent_sum += move.filled_percent.value_or(0);
    measured += move.filled_percent ? 1U : 0U;
  }
  std::string text = moves.size() == 1 ? moves.front().partition + " is moving"
                                       : fmt::format("{} partitions are moving", moves.size());
  if (measured > 0) text += fmt::format(", {} % copied", percent_sum / measured);
  return text + clause_on(silent, "is unreachable", "are unreachable") + clause_on_full(full);
}

std::vector<Move> moves_in(const Survey& survey, const std::string& keyspace) {
  std::vector<Move> moves;
  for (const Group& group : survey.groups) {
    if (group.keyspace != keyspace) continue;
    if (auto move = move_of(survey, group)) moves.push_back(std::move(*move));
  }
  return moves;
}

std::vector<Move> moves_between(const topology::Keyspace& before, const topology::Keyspace& after) {
  std::vector<Move> moves;
  // The keyspace was dropped and created again in between.
  if (before.id != after.id) return moves;
  for (std::size_t i = 0; i < after.partitions.size(); ++i) {
    const topology::Partition& partition = after.partitions[i];
    const Nodes& from = after.mode == Mode::ap ? partition.owners : before.partitions[i].owners;
    if (from == final_owners(partition)) continue;
    moves.push_back({.keyspace = after.name,
                     .partition = topology::partition_name(after, partition),
                     .from = from,
                     .to = final_owners(partition)});
  }
  return moves;
}

Result<void> check_same_destinations(const topology::Catalog& planned, const topology::Catalog& now,
                                     const std::set<std::string>& keyspaces) {
  for (const std::string& name : keyspaces) {
    const topology::Keyspace* before = planned.find(name);
    const topology::Keyspace* after = now.find(name);
    if (before != nullptr && after != nullptr && has_same_destinations(*before, *after)) continue;
    return rift::fail(Code::timeout, fmt::format("the moves of {} were aborted or replaced by another command", name));
  }
  return {};
}

Departure departure_of(const Survey& survey, NodeId node) {
  Departure departure{.groups = groups_with(survey, node), .progress = {}, .why_stuck = {}};
  std::vector<Move>& moves = departure.moves;
  std::vector<std::string> cp_groups;
  std::set<NodeId> full;
  for (const Group& group : survey.groups) {
    if (std::ranges::find(departure.groups, group.name) == departure.groups.end()) continue;
    if (group.mode == Mode::cp) cp_groups.push_back(group.name);
    if (group.mode == Mode::ap && holds(group.owners, node)) moves.push_back(*move_of(survey, group));
    const Nodes next = next_owners_of(survey, group);
    const Nodes& staying = next.empty() ? group.owners : next;
    for (const NodeId owner : with_full_disk(survey, without(staying, {node}))) full.insert(owner);
  }
  const std::string name = to_string(node);
  const bool is_up = answers(survey, node);
  if (!moves.empty()) {
    departure.progress = describe(moves);
  } else if (!cp_groups.empty()) {
    departure.progress = "waiting for " + some_of(cp_groups);
  } else {
    departure.progress = is_up ? name + " is handing off its writes for " + some_of(departure.groups)
                               : name + " is unreachable, and may hold writes that no other node has";
  }
  if (moves.empty()) departure.progress += clause_on_full(full);
  const std::string first =
      full.empty() ? "" : "free disk space on " + names_of({full.begin(), full.end()}) + ", then ";
  departure.why_stuck = fmt::format("{0} is still needed by {1} ({2}); to continue, {3}run `rift members remove {0}`",
                                    name, some_of(departure.groups), departure.progress, first);
  if (!is_up)
    departure.why_stuck +=
        fmt::format(", or give up the writes that only this node has with `rift members recover --lost {}`", name);
  return departure;
}

std::string TimeLeft::describe(const std::vector<Move>& moves, Time now) {
  std::uint64_t left = 0;
  for (const Move& move : moves) {
    // The move stands still, and its pace counts anew.
    if (!move.silent.empty() || !move.full.empty()) first_left_ = 0;
    left += 100 - std::min<std::uint64_t>(move.filled_percent.value_or(100), 100);
  }
  return describe(left, now);
}

std::string TimeLeft::describe(std::uint64_t left, Time now) {
  if (left >= first_left_) {
    began_ = now;
    first_left_ = left;
  }
  if (left == 0 || now - began_ < pace_sample_min) return {};
  const double seconds = to_seconds(now - began_) * static_cast<double>(left) / static_cast<double>(first_left_ - left);
  return fmt::format(", about {} left", health::short_time(std::chrono::seconds(std::lround(std::ceil(seconds)))));
}

void Patience::observe(const Survey& survey, const std::vector<std::string>& awaited, Time now) {
  bool is_further = is_record("awaited", -static_cast<std::int64_t>(awaited.size()));
  const auto is_awaited = [&](const Group& group) { return std::ranges::count(awaited, group.name) > 0; };
  const auto moves = [&](const Group& group) { return !next_owners_of(survey, group).empty(); };
  // An awaited move may be queued behind any other.
  const bool awaits_move =
      std::ranges::any_of(survey.groups, [&](const Group& it) { return is_awaited(it) && moves(it); });
  for (const Group& group : survey.groups) {
    if (group.mode == Mode::cp || (!is_awaited(group) && !(awaits_move && moves(group)))) continue;
    const topology::Partition* partition = survey.catalog.partition(group.partition);
    for (const auto& [node, replica] : group.replicas) {
      // The counts begin anew with a move, and with a process.
      const std::string name = fmt::format("{} {} {} {} ", group.name, partition->placement, to_string(node),
                                           survey.nodes.at(node)->status.identity.incarnation);
      if (has_progressed(name, replica)) is_further = true;
      if (has_scanned_further(name, replica, group.owners)) is_further = true;
    }
  }
  if (is_further) progressed_ = now;
}

bool Patience::has_progressed(const std::string& name, const ReplicaStatus& replica) {
  const auto count = [&](Counter counter) { return static_cast<std::int64_t>(replica[counter]); };
  if (replica.role == ReplicaRole::joining) {
    const bool is_fuller = is_record(name + "filled", count(Counter::filled_percent));
    // A full copy still fetches what a load writes, even if the move is stuck.
    return (count(Counter::filled_percent) < 100 && is_record(name + "fetched", count(Counter::keys_fetched))) ||
           is_fuller;
  }
  if (replica.role != ReplicaRole::fallback) return false;
  const bool keeps_less = is_record(name + "kept", -static_cast<std::int64_t>(replica.hints));
  return is_record(name + "delivered", count(Counter::hints_delivered)) || keeps_less;
}

// After a refusal, a former owner scans its keys again, and does not count those that the target
// has. Its position still shows progress, but only the first time that we see it get that far.
bool Patience::has_scanned_further(const std::string& name, const ReplicaStatus& replica, const Nodes& owners) {
  if (replica.role != ReplicaRole::fallback) return false;
  bool is_further = false;
  for (const NodeId owner : owners) {
    const auto percent = replica.counters.resync_percent(owner);
    if (percent && is_record(name + "scanned for " + to_string(owner), static_cast<std::int64_t>(*percent)))
      is_further = true;
  }
  return is_further;
}

bool Patience::is_record(const std::string& name, std::int64_t value) {
  const auto [record, is_first] = records_.emplace(name, value);
  if (!is_first && value <= record->second) return false;
  record->second = value;
  return true;
}

}  // namespace rift::admin
