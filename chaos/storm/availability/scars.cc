#include "chaos/storm/availability/scars.h"

#include <fmt/format.h>

#include "base/node_list.h"
#include "cp/storage/space.h"
#include "health/tolerance.h"
#include "topology/regions.h"
#include "wire/keys.h"

namespace rift::chaos::storm {
namespace {

constexpr Duration purge_limit = std::chrono::seconds(30);

std::string find_scar_in(const health::Survey& now, const health::Group& group) {
  const topology::Keyspace& keyspace = *now.catalog.find(group.keyspace);
  if (group.mode == Mode::ap) return {};
  if (group.leader == NodeId()) return "has no leader";
  if (!keyspace.leader_region.empty() && topology::region_of(now.catalog, group.leader) != keyspace.leader_region)
    return "is led from outside its leader region";
  return group.replicas.at(group.leader)[Counter::intents] > 0 ? "has locked keys" : "";
}

Result<void> demand_done(const Response& response) {
  if (response.outcome == Outcome::done) return {};
  return fail(response.code, "deleting all keys: " + response.why);
}

Result<void> delete_keys(sim::Cluster& cluster, Audit& audit, const topology::Keyspace& keyspace) {
  for (const topology::Partition& partition : keyspace.partitions) {
    const NodeId owner = partition.owners.front();
    const auto keys = MUST(cluster.inspect(owner, keyspace.name));
    for (const InspectedKey& held : keys) {
      if (keyspace.mode == Mode::ap && held.partition == partition.id && !held.deleted)
        audit.send(owner, {.keyspace = keyspace.name, .verb = Verb::del, .level = Level::all, .key = Bytes(held.key)},
                   [](const Response&) {});
    }
    if (keyspace.mode == Mode::ap) continue;
    // The range delete reports its revision only if it finds a key.
    TRY(demand_done(audit.ask(
        owner, {.keyspace = keyspace.name, .verb = Verb::put, .key = audit.key_in(keyspace, partition.id, "last")})));
    caller::Operation operation{
        .keyspace = keyspace.name, .verb = Verb::del_range, .operands = Operands(), .partition = partition.id};
    const Response deleted = audit.ask(owner, operation);
    TRY(demand_done(deleted));
    operation.verb = Verb::compact;
    operation.operands->revision = deleted.results->revision;
    TRY(demand_done(audit.ask(owner, operation)));
  }
  return {};
}

std::size_t bytes_in(env::Reader& disk, env::Table table, const env::Range& range) {
  std::size_t bytes = 0;
  const auto rows = MUST(disk.scan(table, range, SIZE_MAX, SIZE_MAX));
  for (const env::KeyValue& row : rows) bytes += row.key.size() + row.value.size();
  return bytes;
}

std::string find_leftover(sim::Cluster& cluster, const topology::Keyspace& keyspace, NodeId id) {
  if (const auto keys = cluster.inspect(id, keyspace.name).value(); !keys.empty())
    return fmt::format("still has the {} {}", keys.front().deleted ? "tombstone of" : "key", keys.front().key);
  sim::SimDisk& disk = cluster.node(id).disk();
  for (const ReplicaStatus& replica : cluster.status(id).replicas) {
    const auto is_it = [&](const topology::Partition& it) { return it.id == replica.partition; };
    if (replica.mode == Mode::ap || std::ranges::none_of(keyspace.partitions, is_it)) continue;
    const auto [partition, generation, group] = MUST(cp::find_space(replica.partition, disk));
    const auto bytes_of = [&](const env::Range& range) { return bytes_in(disk, env::Table::state_cp, range); };
    const std::size_t records = bytes_of(wire::cp_txn_commit_range(partition, generation));
    const std::size_t rest = bytes_of(wire::cp_record_range(partition, generation)) - records -
                             bytes_of(wire::cp_dedup_range(partition, generation));
    if (rest > empty_replica_bytes_max) return fmt::format("keeps {} bytes in {}", rest, replica.name);
  }
  return {};
}

}  // namespace

std::string find_scar(const health::Survey& first, const health::Survey& now) {
  for (const auto& [name, keyspace] : now.catalog.keyspaces) {
    const topology::Keyspace* original = first.catalog.find(name);
    if (original == nullptr) continue;
    if (keyspace.copies != original->copies)
      return fmt::format("{} has replication factor {} instead of {}", name, keyspace.copies, original->copies);
    const std::string was = what_can_fail(first, *original), is = what_can_fail(now, keyspace);
    if (was != is) return fmt::format("status says '{}' instead of '{}'", is, was);
  }
  for (const health::Group& group : now.groups) {
    if (const std::string scar = find_scar_in(now, group); !scar.empty()) return group.name + " " + scar;
  }
  return {};
}

std::size_t commit_record_bytes(env::Reader& disk, PartitionId partition) {
  const env::Range range = wire::cp_txn_commit_range(partition, MUST(cp::find_space(partition, disk)).generation);
  const auto rows = MUST(disk.scan(env::Table::state_cp, range, SIZE_MAX, SIZE_MAX));
  std::size_t bytes = 0;
  for (const env::KeyValue& row : rows) bytes += row.value.size();
  return bytes;
}

Result<void> delete_everything(sim::Cluster& cluster, Audit& audit, const topology::Catalog& map) {
  std::string left;
  for (const Time end = cluster.world().now() + purge_limit; cluster.world().now() < end;) {
    left.clear();
    for (const auto& [name, keyspace] : map.keyspaces) {
      for (const auto& [id, member] : map.members) {
        const std::string found = keyspace.id == topology::system_keyspace ? "" : find_leftover(cluster, keyspace, id);
        if (found.empty()) continue;
        left = fmt::format("{}: {} {}", name, to_string(id), found);
        TRY(delete_keys(cluster, audit, keyspace));
        break;
      }
    }
    if (left.empty()) return {};
    cluster.world().run_for(std::chrono::seconds(2));
  }
  return fail(Code::timeout, "long after all keys were deleted, " + left);
}

}  // namespace rift::chaos::storm
