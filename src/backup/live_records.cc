#include "backup/live_records.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "ap/storage/states.h"
#include "backup/node_dump.h"
#include "base/node_list.h"
#include "base/wall.h"
#include "topology/moves.h"
#include "wire/records.h"

namespace rift::backup {
namespace {

Result<LiveRecords> read_cp(Nodes& nodes, const topology::Keyspace& keyspace, const topology::Partition& partition) {
  const auto dump = TRY(begin_current_dump(nodes, keyspace, partition));
  return LiveRecords{.records = [dump] { return dump->next(); }, .revision = dump->revision()};
}

auto rank_of(const std::optional<Record>& record) {
  const Version version = record ? record->item.version : Version();
  return std::tuple(record.has_value(), version.hlc, version.dot_node, version.dot_incarnation, version.dot_sequence);
}

Result<Item> merge_copies(const Bytes& key, topology::Merge policy, std::span<std::optional<Record>> copies) {
  std::optional<causal::Envelope> merged;
  for (const std::optional<Record>& copy : copies) {
    if (!copy) continue;
    causal::Envelope next = TRY(wire::decode_envelope(copy->state));
    if (merged) next = TRY(ap::merge_states(*merged, next, policy)).envelope;
    merged = std::move(next);
  }
  Item item{.key = key};
  if (merged) TRY(ap::fill_item(item, *merged, policy, {.partition = {}, .key = key}));
  return item;
}

// Nodes of earlier releases send no states. If they differ on a key, a read has to merge it.
Result<std::optional<Record>> choose_among_owners(Nodes& nodes, const topology::Keyspace& keyspace, Level level,
                                                  std::span<std::optional<Record>> copies) {
  Record newest = **std::ranges::max_element(copies, {}, rank_of);
  const auto agrees = [&](const std::optional<Record>& copy) {
    return copy && copy->item == newest.item && copy->state == newest.state;
  };
  const auto lacks_state = [](const std::optional<Record>& copy) { return copy && copy->state.empty(); };
  const bool must_merge = keyspace.merge != topology::Merge::lww && !std::ranges::all_of(copies, agrees);
  if (must_merge && std::ranges::none_of(copies, lacks_state)) {
    newest.item = TRY(merge_copies(newest.item.key, keyspace.merge, copies));
  } else if (must_merge) {
    caller::Operation get = read_by_majority(keyspace, Verb::get);
    get.key = newest.item.key;
    get.level = level;
    Response read = TRY(nodes.execute({get})).front();
    newest.item = {
        .key = newest.item.key, .found = read.found, .value = read.value, .collection = std::move(read.collection)};
  }
  const bool has_expired = newest.expiry != WallTime() && newest.expiry <= wall_now();
  if (values_of(newest).empty() || has_expired) return std::nullopt;
  return newest;
}

// The dumps of an ap partition's present and next owners.
struct OwnerDumps {
  topology::Partition partition;
  std::vector<std::shared_ptr<NodeDump>> dumps;
  std::vector<NodeId> unread;
  std::vector<std::string> reasons;
};

const topology::Partition* partition_in(const topology::Catalog& catalog, const DumpRequest& request) {
  const topology::Keyspace* keyspace = catalog.find(request.keyspace);
  if (keyspace == nullptr) return nullptr;
  const auto found = std::ranges::find(keyspace->partitions, request.partition, &topology::Partition::id);
  return found != keyspace->partitions.end() ? &*found : nullptr;
}

Result<void> check_majorities(const OwnerDumps& opened) {
  const topology::Partition& partition = opened.partition;
  for (const auto* owners : {&partition.owners, &partition.next_owners}) {
    const auto read = std::ranges::count_if(*owners, [&](NodeId owner) { return !holds(opened.unread, owner); });
    if (owners->empty() || read >= topology::majority(static_cast<std::uint32_t>(owners->size()))) continue;
    return fail(Code::level_unreachable,
                fmt::format("cannot read from a majority of {}: {}",
                            owners == &partition.owners ? "its replicas" : "the replicas that it is moving to",
                            fmt::join(opened.reasons, "; ")));
  }
  return {};
}

// Follows the rules of a read at MAJORITY. During a move it needs both majorities. If an owner
// knows of a later placement, it goes on with the map of that owner. It uses the dumps in `begun`
// again, because a node keeps only a few open.
Result<OwnerDumps> open_owners(const topology::Catalog& catalog, const topology::Partition& partition,
                               const DumpRequest& request, Nodes& nodes,
                               std::map<NodeId, std::shared_ptr<NodeDump>> begun = {}) {
  OwnerDumps opened;
  opened.partition = partition;
  for (const NodeId owner : topology::holders_of(partition)) {
    auto dump = begun.contains(owner) ? Result<std::shared_ptr<NodeDump>>(begun.at(owner))
                                      : NodeDump::begin(catalog, owner, request, nodes);
    if (!dump && dump.error().code == Code::denied) return Failed(dump.error());
    const bool may_know_more =
        dump ? (*dump)->placement() > partition.placement : dump.error().code == Code::wrong_node;
    if (dump) begun[owner] = *dump;
    if (const topology::Member* member = catalog.member(owner); member != nullptr && may_know_more) {
      const auto newer = nodes.catalog_of(*member);
      const topology::Partition* moved = newer ? partition_in(*newer, request) : nullptr;
      if (moved != nullptr && moved->placement > partition.placement) {
        // An earlier snapshot may be from before the move had filled that copy.
        std::erase_if(begun, [&](const auto& one) { return one.second->placement() < moved->placement; });
        return open_owners(*newer, *moved, request, nodes, std::move(begun));
      }
      if (dump)
        dump = fail(Code::wrong_node, to_string(owner) + " has a newer cluster map, but fetching that map failed");
    }
    if (dump) {
      opened.dumps.push_back(*dump);
    } else {
      opened.unread.push_back(owner);
      opened.reasons.push_back(dump.error().detail);
    }
  }
  TRY(check_majorities(opened));
  return opened;
}

// If the owner fails half way, by a crash or a damaged record, the others may still be enough.
Records records_while_readable(const std::shared_ptr<NodeDump>& dump, const std::shared_ptr<OwnerDumps>& opened) {
  return [dump, opened]() -> Result<std::optional<Record>> {
    auto record = dump->next();
    if (record) return record;
    opened->unread.push_back(dump->node());
    opened->reasons.push_back(record.error().detail);
    TRY(check_majorities(*opened));
    return std::nullopt;
  };
}

Result<LiveRecords> read_ap(Nodes& nodes, const topology::Keyspace& keyspace, const topology::Partition& partition) {
  const DumpRequest request{.keyspace = keyspace.name, .partition = partition.id};
  const auto opened = std::make_shared<OwnerDumps>(TRY(open_owners(*nodes.catalog(), partition, request, nodes)));
  std::vector<Records> copies;
  for (const auto& dump : opened->dumps) copies.push_back(records_while_readable(dump, opened));
  const auto choose = [&nodes, &keyspace, opened](std::span<std::optional<Record>> of_key) {
    for (const auto& dump : opened->dumps) dump->keep_alive(nodes.now());
    return choose_among_owners(nodes, keyspace, opened->unread.empty() ? Level::all : Level::majority, of_key);
  };
  return LiveRecords{.records = merge(Mode::ap, std::move(copies), choose),
                     .unread = [opened] { return opened->unread; }};
}

}  // namespace

Result<LiveRecords> read_live(Nodes& nodes, const topology::Keyspace& keyspace, const topology::Partition& partition) {
  auto live = keyspace.mode == Mode::cp ? read_cp(nodes, keyspace, partition) : read_ap(nodes, keyspace, partition);
  if (!live) return failure_in(keyspace, partition, live.error());
  return live;
}

}  // namespace rift::backup
