#include "chaos/run/losses.h"

#include <map>

#include <fmt/format.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/node_list.h"
#include "history/record.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::chaos::run {
namespace {

using Dots = std::set<causal::Dot>;

void add_versions_held(NodeId node, sim::SimDisk& disk, const topology::Keyspace& keyspace, Dots& versions) {
  constexpr std::size_t all = std::numeric_limits<std::size_t>::max();
  for (const topology::Partition& partition : keyspace.partitions) {
    if (!holds(partition.owners, node)) continue;
    const auto range = wire::ap_data_range(partition.id, Generation(1));  // always 1 in ap
    for (const auto& [key, value] : MUST(disk.scan(env::Table::state_ap, range, all, all)))
      versions.insert(MUST(wire::decode_envelope(value)).stamp.dot);
  }
}

// Follows writes back from the given versions to every version that their writers had seen.
class Past {
 public:
  Past(sim::Cluster& cluster, const SimStore& store) : cluster_(cluster), store_(store) {}

  Dots seen_by(const Dots& versions) const {
    Dots seen = versions;
    std::vector<causal::Dot> open(versions.begin(), versions.end());
    const auto add = [&](const causal::Dot& dot) {
      if (seen.insert(dot).second) open.push_back(dot);
    };
    while (!open.empty()) {
      const causal::Dot next = open.back();
      open.pop_back();
      const sim::Lineage::Write* write = find(next);
      if (write == nullptr) continue;
      if (write->over) add(*write->over);
      // A client with a token has seen the version that the token names.
      if (const auto token = store_.token_of(write->value_hash)) add(dot_of(*token));
    }
    return seen;
  }

 private:
  const sim::Lineage::Write* find(const causal::Dot& dot) const {
    const auto node = cluster_.nodes().find(dot.node);
    if (node == cluster_.nodes().end()) return nullptr;
    const auto& writes = node->second->disk().lineage().writes();
    const auto it = writes.find(dot);
    return it == writes.end() ? nullptr : &it->second;
  }

  sim::Cluster& cluster_;
  const SimStore& store_;
};

Dots losses_reported_by(sim::SimNode& node, const std::string& keyspace) {
  Dots reported;
  for (const ConcurrentLoss& loss : ledger_of(node, keyspace)) reported.insert(dot_of(loss.loser.version));
  return reported;
}

}  // namespace

std::vector<ConcurrentLoss> ledger_of(sim::SimNode& node, const std::string& keyspace) {
  std::vector<ConcurrentLoss> losses;
  std::string cursor;
  do {
    node.admin().conflicts(keyspace, cursor, limits::scan_page_keys_max, [&](const Result<LossPage>& page) {
      ASSERT(page.has_value());
      losses.insert(losses.end(), page->losses.begin(), page->losses.end());
      cursor = page->next;
    });
  } while (!cursor.empty());
  return losses;
}

causal::Dot dot_of(const Version& version) {
  return {.node = version.dot_node, .incarnation = version.dot_incarnation, .sequence = version.dot_sequence};
}

Dots find_died_with_disks(sim::Cluster& cluster, const std::vector<Answered>& answers) {
  Dots dead;
  const bool has_regions = !cluster.network().geography().empty();
  for (const Answered& answer : answers) {
    const bool is_weak = answer.level == Level::one || answer.level == Level::any ||
                         (has_regions && answer.level == Level::local_majority);
    if (!answer.is_write() || !is_weak || answer.version.hlc == 0) continue;  // 0: cp
    const causal::Dot dot = dot_of(answer.version);
    const auto& nodes = cluster.nodes();
    const auto holds_it = [&](const auto& node) { return node.second->disk().lineage().held().contains(dot); };
    const auto held_it = [&](const auto& node) {
      return node.second->disk().lineage().held_on_earlier_disks().contains(dot);
    };
    if (std::none_of(nodes.begin(), nodes.end(), holds_it) && std::any_of(nodes.begin(), nodes.end(), held_it))
      dead.insert(dot);
  }
  return dead;
}

std::vector<SilentLoss> find_silent_losses(sim::Cluster& cluster, const std::string& keyspace, const SimStore& store) {
  const auto map = cluster.keyspace(keyspace);
  if (map->atomic) return {};
  const Past past(cluster, store);
  // The writes that each disk accounts for.
  std::map<NodeId, Dots> accounted;
  for (auto& [id, node] : cluster.nodes()) {
    Dots left;
    for (const auto& [dot, partition] : node->disk().lineage().recorded_losses()) left.insert(dot);
    add_versions_held(id, node->disk(), *map, left);
    accounted.emplace(id, past.seen_by(left));
  }
  const Dots dead = find_died_with_disks(cluster, store.answers());
  // A ledger is not copied. So nobody tells of a loss any more if each disk that had held the write
  // was replaced, one after the other.
  Dots held;
  Dots told_before;
  for (auto& [id, node] : cluster.nodes()) {
    const sim::Lineage& lineage = node->disk().lineage();
    held.insert(lineage.held().begin(), lineage.held().end());
    told_before.insert(lineage.losses_recorded_on_earlier_disks().begin(),
                       lineage.losses_recorded_on_earlier_disks().end());
  }
  told_before = past.seen_by(told_before);
  std::vector<SilentLoss> lost;
  for (const Answered& answer : store.answers()) {
    if (answer.keyspace != keyspace || !answer.is_write()) continue;
    const causal::Dot dot = dot_of(answer.version);
    const auto accounts = [&](const auto& disk) { return disk.second.contains(dot); };
    const auto& owners = topology::place(*map, answer.key).owners;
    const auto silent = std::find_if(owners.begin(), owners.end(), [&](NodeId owner) {
      return cluster.node(owner).disk().lineage().held().contains(dot) && !accounted.at(owner).contains(dot);
    });
    // An owner may have handed the write over before it lost, and got the partition back since.
    if (silent != owners.end() && topology::place(*map, answer.key).placement == 0) {
      lost.push_back({.write = answer, .untold_by = *silent});
    } else if (std::none_of(accounted.begin(), accounted.end(), accounts) && !dead.contains(dot) &&
               (held.contains(dot) || !told_before.contains(dot))) {
      lost.push_back({.write = answer});
    }
  }
  return lost;
}

std::string describe(const SilentLoss& loss) {
  const std::string write = fmt::format("{}: {} at version {} was acknowledged, and is lost", loss.write.keyspace,
                                        loss.write.key, history::version_text(loss.write.version));
  if (!loss.untold_by) return write + ": no replica has the write or a successor of it, and no lost-write log lists it";
  return fmt::format("{}: {} replaced the write with a concurrent one, but its lost-write log does not list it", write,
                     to_string(*loss.untold_by));
}

void judge_ledgers(sim::Cluster& cluster, const std::string& keyspace, std::vector<std::string>& failures) {
  const auto map = cluster.keyspace(keyspace);
  for (auto& [id, node] : cluster.nodes()) {
    if (!node->is_up()) continue;
    const Dots reported = losses_reported_by(*node, keyspace);
    for (const auto& [dot, partition] : node->disk().lineage().recorded_losses()) {
      const bool is_here = std::any_of(map->partitions.begin(), map->partitions.end(),
                                       [&, id = partition](const auto& held) { return held.id == id; });
      if (!is_here || reported.contains(dot)) continue;
      failures.push_back(
          fmt::format("{}: the lost-write log of {} recorded the write {}.{:x}.{}, but no longer lists it", keyspace,
                      to_string(id), to_string(dot.node), dot.incarnation, dot.sequence));
      return;
    }
  }
}

}  // namespace rift::chaos::run
