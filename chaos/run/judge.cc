#include "chaos/run/judge.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/hash.h"
#include "base/node_list.h"
#include "chaos/check/foreign.h"
#include "chaos/check/lost.h"
#include "chaos/check/sessions.h"
#include "chaos/check/staleness.h"
#include "chaos/check/visibility.h"
#include "chaos/check/zone.h"
#include "chaos/run/losses.h"
#include "chaos/run/versions.h"
#include "history/record.h"

namespace rift::chaos::run {
namespace {

using Copy = std::map<std::string, InspectedKey>;  // one node's copy of one keyspace

std::map<NodeId, Copy> copies_of(sim::Cluster& cluster, const std::string& keyspace) {
  std::map<NodeId, Copy> result;
  for (const NodeId id : cluster.ids()) {
    auto keys = cluster.inspect(id, keyspace);
    if (!keys) continue;
    Copy& copy = result[id];
    for (InspectedKey& key : *keys) copy.emplace(key.key, std::move(key));
  }
  return result;
}

// The copies of each key on the nodes that own its partition in the newest cluster map.
std::map<NodeId, Copy> copies_of_cp_owners(sim::Cluster& cluster, const std::string& keyspace) {
  auto copies = copies_of(cluster, keyspace);
  const auto map = cluster.keyspace(keyspace);
  if (!map) return {};
  for (auto& copy : copies) {
    std::erase_if(copy.second,
                  [&](const auto& key) { return !holds(topology::place(*map, key.first).owners, copy.first); });
  }
  return copies;
}

std::set<std::string> keys_of(const std::map<NodeId, Copy>& copies) {
  std::set<std::string> keys;
  for (const auto& [id, copy] : copies) {
    for (const auto& [key, value] : copy) keys.insert(key);
  }
  return keys;
}

struct Final {
  // Input of the checkers. A value that nobody wrote is named by its hash, so that they find it.
  check::FinalState values;
  std::vector<Answered> held;  // every copy of a written value, in the form of a read
};

// Inspection returns only hashes of values. This finds the values by hashing everything that was
// written.
Final final_of(const std::map<NodeId, Copy>& copies, const std::string& keyspace, const check::History& history) {
  std::map<std::uint64_t, check::Text> written;
  for (const check::Operation& op : history.operations) {
    if (op.keyspace == keyspace && check::is_write(op) && op.value) written[xxh3_64(*op.value)] = *op.value;
  }
  Final result;
  for (const auto& [id, copy] : copies) {
    for (const auto& [key, held] : copy) {
      const auto known = written.find(held.value_hash);
      const bool is_written = !held.deleted && known != written.end();
      check::Held version({}, history::version_text(held.version));
      if (!held.deleted) version.value = is_written ? known->second : fmt::format("(hash {:x})", held.value_hash);
      auto& versions = result.values[key];
      if (std::find(versions.begin(), versions.end(), version) == versions.end()) versions.push_back(version);
      if (is_written)
        result.held.push_back(
            Answered{.keyspace = keyspace, .key = key, .value = version.value->str(), .version = held.version});
    }
  }
  return result;
}

void judge_written(const check::History& history, const std::string& keyspace, const check::FinalState& held,
                   std::vector<std::string>& failures) {
  for (const check::ForeignValue& foreign : check::find_foreign_values(history.operations, keyspace, held)) {
    failures.push_back(fmt::format(
        "{0}: key {2} has the value \"{1}\" at the end of the run, but {3}", keyspace, foreign.value, foreign.key,
        foreign.refused ? "the write of that value was reported as not done" : "no client wrote that value"));
  }
}

// Identifies the write that a copy holds. Equal texts mean the same write.
std::string text_of(const Copy& copy, const std::string& key) {
  const auto it = copy.find(key);
  if (it == copy.end()) return {};
  return fmt::format("{} {:x} {}", history::version_text(it->second.version), it->second.value_hash,
                     it->second.deleted);
}

// Returns what each owner holds of `key`, as in "k of partition 7: n1 has 12 (hash 8f), n2 has
// nothing".
std::string describe_copies(const std::map<NodeId, Copy>& copies, const topology::Partition& partition,
                            const std::string& key) {
  std::string text = fmt::format("{} of partition {}:", key, partition.id.value());
  for (const NodeId owner : partition.owners) {
    const Copy& copy = copies.at(owner);
    const auto held = copy.find(key);
    text += fmt::format("{}{} has {}", owner == partition.owners.front() ? " " : ", ", to_string(owner),
                        held == copy.end()     ? "nothing"
                        : held->second.deleted ? "a delete at " + history::version_text(held->second.version)
                                               : history::version_text(held->second.version));
    if (held != copy.end() && !held->second.deleted) text += fmt::format(" (hash {:x})", held->second.value_hash);
  }
  return text;
}

std::vector<Answered> only(const std::vector<Answered>& answers, const std::string& keyspace) {
  std::vector<Answered> result;
  std::copy_if(answers.begin(), answers.end(), std::back_inserter(result),
               [&](const Answered& a) { return a.keyspace == keyspace; });
  return result;
}

void judge_phantoms(const std::string& keyspace, const check::History& history, std::vector<std::string>& failures) {
  const auto phantoms = check::find_stale_reads(history.operations, keyspace).phantoms;
  if (phantoms.empty()) return;
  failures.push_back(fmt::format("{}: operation {} returned a value that no client wrote", keyspace, phantoms.front()));
}

void judge_visibility(const std::string& keyspace, const check::VisibilityReport& report,
                      std::vector<std::string>& failures) {
  if (report.missed.empty()) return;
  failures.push_back(fmt::format("{}: {} (operations {} and {}; {} such reads)", keyspace, report.reason,
                                 report.witness.front(), report.witness.back(), report.missed.size()));
}

// Replicas may have moved or lost their disks, so ONE promises nothing.
check::OverlapRules overlap_rules_of(sim::Cluster& cluster, const std::string& keyspace, const check::History& history,
                                     const ApOptions& options) {
  const fault::Geography& geography = cluster.network().geography();
  const auto map = cluster.keyspace(keyspace);
  const Level local = options.has_two_replicas_per_region ? Level::local_majority : Level::one;
  return {.read_level = map->read,
          .write_level = map->write,
          .local_counts_as = geography.empty() ? Level::majority : local,
          .regions = check::regions_by_node(geography, history.operations)};
}

}  // namespace

bool has_fallback(sim::Cluster& cluster, const std::string& keyspace) {
  const std::vector<NodeId> ids = cluster.ids();
  const auto map = cluster.catalog();
  return std::any_of(ids.begin(), ids.end(), [&](NodeId id) {
    // A removed node may keep late copies, or get delivered ones back by a power loss. Nobody waits
    // for these; the other judges find an acknowledged write that is missing.
    if (map && map->member(id) == nullptr) return false;
    const auto replicas = cluster.status(id).replicas;
    return std::any_of(replicas.begin(), replicas.end(), [&](const ReplicaStatus& replica) {
      return replica.role == ReplicaRole::fallback && replica.name.starts_with(keyspace + "/");
    });
  });
}

std::string find_disagreement(sim::Cluster& cluster, const std::string& keyspace) {
  if (has_fallback(cluster, keyspace)) return "a fallback replica still has pending hints";
  const auto copies = copies_of(cluster, keyspace);
  const auto map = cluster.keyspace(keyspace);
  if (!map) return "the keyspace is not in the cluster map";
  for (const topology::Partition& partition : map->partitions) {
    for (const NodeId owner : partition.owners) {
      if (!copies.contains(owner)) return fmt::format("the replica on {} cannot be inspected", to_string(owner));
    }
  }
  for (const std::string& key : keys_of(copies)) {
    const topology::Partition& partition = topology::place(*map, key);
    std::set<std::string> texts;
    for (const NodeId owner : partition.owners) texts.insert(text_of(copies.at(owner), key));
    if (texts.size() != 1) return describe_copies(copies, partition, key);
  }
  return {};
}

bool has_converged(sim::Cluster& cluster, const std::string& keyspace) {
  return find_disagreement(cluster, keyspace).empty();
}

void judge_cp(sim::Cluster& cluster, const std::string& keyspace, const check::History& history,
              const std::vector<Answered>& answers, std::vector<std::string>& failures) {
  // Ask only the owners. A node that was removed while it was unreachable may keep its old copy.
  const Final end = final_of(copies_of_cp_owners(cluster, keyspace), keyspace, history);
  judge_written(history, keyspace, end.values, failures);
  judge_visibility(keyspace, check::check_bounded_reads(history.operations, keyspace), failures);
  std::vector<check::Operation> ordered;
  std::ranges::copy_if(history.operations, std::back_inserter(ordered), [&](const check::Operation& op) {
    return op.keyspace == keyspace && !check::is_bounded_read(op);
  });
  const auto report = check::check_linearizable(ordered, keyspace, end.values);
  if (report.answer != check::Linearizable::yes) {
    failures.push_back(fmt::format("{} is not linearizable{}: key {}: {}", keyspace,
                                   report.answer == check::Linearizable::no ? "" : " (the check was inconclusive)",
                                   report.findings.front().key, report.findings.front().reason));
  }
  for (const auto& [key, values] : end.values) {
    if (values.size() > 1) failures.push_back(fmt::format("{}: replicas hold different values of {}", keyspace, key));
  }
  const auto lost = check::find_lost_writes(history.operations, keyspace, end.values);
  if (!lost.lost.empty()) {
    failures.push_back(fmt::format("{}: {} acknowledged writes are lost, the first is operation {}", keyspace,
                                   lost.lost.size(), lost.lost.front()));
  }
  if (std::ranges::any_of(history.operations, check::is_bounded_read)) judge_phantoms(keyspace, history, failures);
  const auto stale = check::find_stale_reads(ordered, keyspace);
  if (stale.stale > 0) failures.push_back(fmt::format("{}: {} stale reads", keyspace, stale.stale));
  judge_one_version_per_value(only(answers, keyspace), end.held, failures);
}

void judge_ap(sim::Cluster& cluster, const std::string& keyspace, const check::History& history, const SimStore& store,
              std::vector<std::string>& failures, const ApOptions& options) {
  const auto copies = copies_of(cluster, keyspace);
  const Final end = final_of(copies, keyspace, history);
  judge_written(history, keyspace, end.values, failures);
  auto mine = only(store.answers(), keyspace);
  const auto dead = find_died_with_disks(cluster, mine);
  std::erase_if(mine, [&](const Answered& answer) {
    if (answer.level == Level::local_majority && options.has_two_replicas_per_region) return false;
    return answer.is_write() && dead.contains(dot_of(answer.version));
  });
  for (const Answered& write : mine) {
    if (!write.is_write()) continue;
    for (const NodeId owner : cluster.owners(keyspace, write.key)) {
      const auto copy = copies.find(owner);
      if (copy == copies.end()) continue;
      const auto held = copy->second.find(write.key);
      if (held != copy->second.end() && !is_older(held->second.version, write.version)) continue;
      failures.push_back(fmt::format("{}: {} does not have key {} at the acknowledged version {} or newer", keyspace,
                                     to_string(owner), write.key, history::version_text(write.version)));
      return;
    }
  }
  judge_phantoms(keyspace, history, failures);
  for (const SilentLoss& loss : find_silent_losses(cluster, keyspace, store)) failures.push_back(describe(loss));
  judge_ledgers(cluster, keyspace, failures);
  judge_one_version_per_value(mine, end.held, failures);
  judge_stamps(mine, failures);
  judge_quorums(mine, failures);
  const check::OverlapRules rules = overlap_rules_of(cluster, keyspace, history, options);
  judge_visibility(keyspace, check::check_overlaps(history.operations, keyspace, rules), failures);
}

void judge_steps(sim::Cluster& cluster, std::vector<std::string>& failures) {
  constexpr std::size_t steps_max = 1000;
  for (const auto& [id, node] : cluster.nodes()) {
    const sim::SimNode::Steps& worst = node->worst_tombstone_scan();
    if (worst.rows <= steps_max) continue;
    failures.push_back(fmt::format(
        "{}: one event loop iteration scanned past {} deleted records of storage table {}, at {:.3f} s; scans must "
        "not slow down as deletes accumulate",
        to_string(id), worst.rows, static_cast<int>(worst.table), to_seconds(worst.at.time_since_epoch())));
    return;
  }
}

void judge_sessions(const std::string& keyspace, const check::History& history, std::vector<std::string>& failures) {
  const auto report =
      check::find_broken_sessions(history.operations, keyspace, check::NewerBy::time_and_version, /*by_tokens=*/true);
  if (report.broken() == 0) return;
  failures.push_back(
      fmt::format("{}: session guarantee violated: operation {} read an older version than operation {} had returned",
                  keyspace, report.offenders.front().read, report.offenders.front().before));
}

}  // namespace rift::chaos::run
