#include "node/routing/placement.h"

#include <algorithm>

#include <fmt/format.h>

#include "topology/regions.h"

namespace rift::node {
namespace {

// True if the request is not placed by its key, but names its partition itself. A resolve does,
// because an op id has a meaning only in its own partition: any other would answer that the
// operation never happened. If it names none, it is placed by the key of that operation.
bool names_partition(const Request& request) {
  const Verb verb = request.verb;
  if (verb == Verb::resolve) return request.partition != PartitionId() || request.key.empty();
  return verb == Verb::scan || verb == Verb::watch || verb == Verb::del_range || verb == Verb::compact ||
         verb == Verb::two_phase;
}

Result<const topology::Partition*> named_partition(const topology::Keyspace& keyspace, PartitionId wanted) {
  if (wanted == PartitionId() && keyspace.partitions.size() == 1) return &keyspace.partitions.front();
  for (const topology::Partition& partition : keyspace.partitions) {
    if (partition.id == wanted) return &partition;
  }
  // The client's map is from before the keyspace was dropped and created again, or newer than this
  // node's. The client fetches the newest map and starts again.
  if (wanted != PartitionId()) {
    return fail(Code::unknown_keyspace,
                fmt::format("'{}' has no partition {}: the keyspace was dropped and created again", keyspace.name,
                            wanted.value()));
  }
  return fail(
      Code::invalid,
      fmt::format("specify one of the {} partitions of '{}' (ids {} to {})", keyspace.partitions.size(), keyspace.name,
                  keyspace.partitions.front().id.value(), keyspace.partitions.back().id.value()));
}

// FanOut has split a multi-get, unless it names its partition.
Result<void> check_one_partition(const topology::Keyspace& keyspace, const topology::Partition& partition,
                                 const Operands& operands) {
  const auto is_here = [&](const Step& step) { return topology::place(keyspace, step.key).id == partition.id; };
  if (std::ranges::all_of(operands.then_steps, is_here)) return {};
  return fail(Code::invalid,
              "the keys belong to different partitions; put the same hash tag, such as {tag}, in each key");
}

// A scan of an ap keyspace reads one copy by default, whatever the read level of the keyspace.
Level default_level(const topology::Keyspace& keyspace, Verb verb) {
  if (is_write(verb)) return keyspace.write;
  return keyspace.mode == Mode::ap && verb == Verb::scan ? Level::one : keyspace.read;
}

}  // namespace

// Without regions no regional level leaves this node, so none reaches an earlier release.
Result<Level> level_of(const topology::Catalog& catalog, const topology::Keyspace& keyspace, const Request& request) {
  if (request.max_staleness > Duration::zero()) {
    if (keyspace.mode == Mode::cp) return Level::one;
    return fail(Code::unsupported,
                fmt::format("'{}' is an ap keyspace, whose replicas cannot prove how stale they are; "
                            "read at a consistency level instead of a maximum staleness",
                            keyspace.name));
  }
  const Level level = request.level != Level::unspecified ? request.level : default_level(keyspace, request.verb);
  if (!is_regional(level)) return level;
  TRY(topology::check_regional_level(keyspace, level));
  return topology::has_regions(catalog) ? level : Level::majority;
}

std::vector<NodeId> nearest_owners(const topology::View& view, const topology::Partition& partition, Level level) {
  std::vector<NodeId> owners = partition.owners;
  const topology::Catalog& catalog = *view.catalog;
  const auto put_hanging_last = [&] {
    if (!view.hanging.empty())
      std::stable_partition(owners.begin(), owners.end(), [&](NodeId node) { return !view.hanging.contains(node); });
    return owners;
  };
  if (!topology::has_regions(catalog)) return put_hanging_last();
  const auto is_remote = [&](NodeId node) { return region_of(catalog, node) != region_of(catalog, view.self); };
  if (level == Level::local_majority) std::erase_if(owners, is_remote);
  std::ranges::stable_sort(owners, {}, [&](NodeId node) { return std::pair(is_remote(node), view.round_trip(node)); });
  return put_hanging_last();
}

Result<const topology::Partition*> partition_of(const topology::Keyspace& keyspace, const Request& request) {
  if (keyspace.mode == Mode::cp && request.seen != Version{}) {
    return fail(
        Code::invalid,
        fmt::format(
            "'{}' is a cp keyspace: its read token is a Raft log index, not the `seen` version that ap keyspaces use",
            keyspace.name));
  }
  if (keyspace.mode == Mode::cp && request.operands && !request.operands->cursor.empty()) {
    return fail(Code::invalid,
                fmt::format("'{}' is a cp keyspace: continue its scan from a key, not from a cursor", keyspace.name));
  }
  if (keyspace.mode == Mode::cp && request.level == Level::any) {
    return fail(
        Code::invalid,
        fmt::format("'{}' is a cp keyspace, which does not support level ANY: only Raft voters can acknowledge a write",
                    keyspace.name));
  }
  const bool merges = request.verb == Verb::add || request.verb == Verb::remove ||
                      (request.operands && !request.operands->context.empty());
  if (keyspace.mode == Mode::cp && merges) {
    return fail(Code::unsupported, fmt::format("'{}' is a cp keyspace, which has no sets and no siblings: these need "
                                               "`--mode ap` with `--merge set` or `--merge siblings`",
                                               keyspace.name));
  }
  if (keyspace.mode == Mode::ap && request.operands && (request.operands->is_bulk || !request.operands->rows.empty()))
    return fail(Code::unsupported, fmt::format("Redis collections need a cp keyspace, but '{}' is ap", keyspace.name));
  if (names_partition(request)) return named_partition(keyspace, request.partition);
  const topology::Partition& partition = topology::place(keyspace, request.key);
  if (request.verb == Verb::multi_get) TRY(check_one_partition(keyspace, partition, *request.operands));
  return &partition;
}

}  // namespace rift::node
