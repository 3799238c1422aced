#include "chaos/lab/sim/disk_reader.h"

#include "ap/storage/states.h"
#include "base/limits.h"
#include "chaos/lab/sim/message.h"
#include "cp/replica.h"
#include "cp/storage/large_values.h"
#include "cp/storage/space.h"
#include "history/record.h"
#include "wire/keys.h"

namespace rift::chaos::lab {
namespace {

constexpr std::uint64_t entries_shown = 8;
constexpr std::size_t hints_shown = 4;  // for each owner

}  // namespace

Result<Response> DiskReader::read(NodeId node, const topology::Keyspace& keyspace, ByteView key) const {
  sim::SimDisk& disk = cluster_.node(node).disk();
  const PartitionId partition = topology::place(keyspace, key).id;
  Item item;
  if (keyspace.mode == Mode::cp) {
    const cp::Space space = TRY(cp::find_space(partition, disk));
    const std::string row = wire::cp_data_key(partition, space.generation, key);
    const auto record = TRY(disk.get(env::Table::state_cp, row));
    if (!record) return Response();
    const Bytes whole = TRY(cp::whole_record(row, *record, disk));
    const wire::CpValue held = TRY(wire::decode_cp_value(whole));
    item = {.found = !held.deleted, .value = held.value};
  } else {
    const auto record = TRY(disk.get(env::Table::state_ap, wire::ap_data_key(partition, Generation(1), key)));
    if (!record) return Response();
    const auto envelope = TRY(wire::decode_envelope(*record));
    TRY(ap::fill_item(item, envelope, keyspace.merge, {partition, key}));
  }
  Response response;
  response.found = item.found;
  response.value = item.value;
  response.collection = item.collection;
  return response;
}

void DiskReader::submit(const load::Ask& ask, Done done) {
  const topology::Keyspace& keyspace = *map_.find(ask.request.keyspace);
  std::optional<Response> agreed;
  for (const NodeId owner : topology::place(keyspace, ask.request.key).owners) {
    const auto held = read(owner, keyspace, ask.request.key);
    if (!held || (agreed && history::value_in(*held) != history::value_in(*agreed)))
      return done(refuse({}, Code::not_ready, "the replicas differ"), Time());
    agreed = *held;
  }
  done(*agreed, Time());
}

std::vector<Copy> DiskReader::copies(const topology::Keyspace& keyspace, const std::string& key) {
  std::vector<Copy> all;
  for (const NodeId owner : topology::place(keyspace, key).owners) {
    Copy& copy = all.emplace_back(Copy{.node = owner, .view = std::nullopt});
    if (!cluster_.node(owner).is_up()) continue;
    cluster_.node(owner).admin().inspect_key(keyspace.name, Bytes(key), [&copy](const Result<KeyView>& view) {
      if (view) copy.view = *view;
    });
    if (const auto held = read(owner, keyspace, key); held && held->found) copy.value = quoted_values(*held);
  }
  std::ranges::sort(all, {}, &Copy::node);
  return all;
}

void DiskReader::read_copies(Stage& stage) const {
  for (const Stage::Key& key : stage.keys) {
    for (const NodeId owner : key.owners) {
      const auto held = read(owner, *map_.find(key.keyspace), key.name);
      stage.note_copy(key, owner, held && cluster_.node(owner).is_up() ? &*held : nullptr);
    }
  }
}

Intents DiskReader::intents(const topology::Partition& partition) {
  Intents newest;
  for (const NodeId owner : partition.owners) {
    if (!cluster_.node(owner).is_up()) continue;
    cluster_.node(owner).visit([&](const Replica& replica) {
      const auto* it = dynamic_cast<const cp::CpReplica*>(&replica);
      if (it != nullptr && it->applied().index > newest.applied && it->standing().partition == partition.id)
        newest = {owner, it->applied().index, it->txns().has_locks(), it->applied().txn_commits};
    });
  }
  return newest;
}

Result<ReplicaRows> DiskReader::rows(NodeId node, const ReplicaStatus& replica) {
  sim::SimDisk& disk = cluster_.node(node).disk();
  ReplicaRows found;
  for (const NodeId owner : cluster_.ids()) {
    const auto hints = TRY(disk.scan(env::Table::hint, wire::hint_range(owner, replica.partition), hints_shown,
                                     limits::scan_page_bytes_max));
    for (const auto& hint : hints) found.hints.emplace_back(owner, TRY(wire::parse_hint_key(hint.key)).user_key);
  }
  if (replica.mode == Mode::ap) return found;
  const cp::Space space = TRY(cp::find_space(replica.partition, disk));
  for (LogIndex index(std::max(replica.last.value(), entries_shown) - entries_shown + 1); index <= replica.last;
       index = next(index)) {
    const auto record = TRY(disk.get(env::Table::log, wire::log_key(replica.partition, space.group, index)));
    if (!record) continue;
    const raft::Entry entry = TRY(wire::decode_log_record(*record, index));
    found.log.push_back({.index = index, .term = entry.term, .words = in_words(entry)});
  }
  return found;
}

}  // namespace rift::chaos::lab
