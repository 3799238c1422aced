#include "chaos/storm/faults/misreader.h"

#include <algorithm>

#include "base/limits.h"
#include "topology/moves.h"
#include "wire/keys.h"

namespace rift::chaos::storm {
namespace {

constexpr double misread_share = 0.05;
constexpr std::size_t rejections_per_keyspace = 3;
constexpr Duration rejection_time = std::chrono::seconds(4);

// The node reads the cluster map itself, and does not start without it.
bool is_users_record(env::Table table, ByteView key) {
  if (table == env::Table::state_ap) return wire::parse_ap_data_key(key).has_value();
  return table == env::Table::state_cp && wire::parse_cp_data_key(key) &&
         !key.starts_with(wire::partition_range(topology::system_partition).first);
}

bool is_large_value(env::Table table, ByteView key) {
  return table == env::Table::state_cp && key > wire::cp_large_value_key(key, LogIndex(), 0);
}

}  // namespace

void Misreader::start(Time end) {
  is_on_ = true;
  for (const NodeId id : cluster_.ids())
    cluster_.node(id).disk().misread([this](const auto&... read) { return garbles(read...); });
  const Duration left = end - cluster_.world().now();
  for (const std::string& keyspace : keyspaces_) {
    for (std::size_t i = 0; i < rejections_per_keyspace; ++i)
      cluster_.world().after(random_.between(left / 8, left), [this, keyspace] { reject_a_record(keyspace); });
  }
}

bool Misreader::garbles(env::Table table, ByteView key, const Bytes& value, sim::SimDisk::Read read) {
  if (const auto found = rejected_.find(key); found != rejected_.end())
    return table == env::Table::state_cp || found->second == value;
  return read == sim::SimDisk::Read::get && (is_users_record(table, key) || is_large_value(table, key)) &&
         random_.chance(misread_share);
}

// In ap, an owner with an older version would be taken for a sound copy (docs/design/ap-repair.md).
// So every owner must have the record, and must keep it through a power loss. No former owner may
// have another version either, because a node with an older map would ask it.
void Misreader::reject_a_record(const std::string& name) {
  const auto keyspace = cluster_.keyspace(name);
  if (!is_on_ || !keyspace) return;
  const topology::Partition& partition = keyspace->partitions[random_.below(keyspace->partitions.size())];
  const std::vector<NodeId> holders = topology::holders_of(partition);
  if (!std::ranges::all_of(holders, [this](NodeId id) { return cluster_.node(id).is_up(); })) return;
  const env::Table table = keyspace->mode == Mode::ap ? env::Table::state_ap : env::Table::state_cp;
  auto rows = MUST(
      cluster_.node(holders.front())
          .disk()
          .scan(table, wire::partition_range(partition.id), limits::scan_page_keys_max, limits::scan_page_bytes_max));
  std::erase_if(rows, [&](const env::KeyValue& row) {
    const auto differs = [&](NodeId id) {
      sim::SimDisk& disk = cluster_.node(id).disk();
      return MUST(disk.reread(table, row.key)) != row.value || disk.durable(table, row.key) != row.value;
    };
    const auto has_another = [&](NodeId id) {
      const auto kept = cluster_.node(id).disk().durable(table, row.key);
      return kept && kept != row.value;
    };
    return !is_users_record(table, row.key) || rejected_.contains(row.key) ||
           (keyspace->mode == Mode::ap &&
            (std::ranges::any_of(holders, differs) || std::ranges::any_of(cluster_.ids(), has_another)));
  });
  if (rows.empty()) return;
  const env::KeyValue& row = rows[random_.below(rows.size())];
  MARK(&cluster_.world().recorder(), "sim.record_rejected");
  cluster_.world().tell("misreader: no node can read a record of " + name);
  rejected_[row.key] = row.value;
  cluster_.world().after(rejection_time, [this, key = row.key] { rejected_.erase(key); });
}

void Misreader::calm() {
  if (!std::exchange(is_on_, false)) return;
  const auto has_given_up = [](const ReplicaStatus& replica) {
    return replica.mode == Mode::cp &&
           (replica.role == ReplicaRole::stopped || replica.counters.contains(Counter::unreadable));
  };
  for (const NodeId id : cluster_.ids()) {
    cluster_.node(id).disk().misread({});
    if (std::ranges::none_of(cluster_.status(id).replicas, has_given_up)) continue;
    cluster_.node(id).crash(sim::SimDisk::Crash::kill);
    on_down_(id);
    MUST(cluster_.restart(id));
  }
}

}  // namespace rift::chaos::storm
