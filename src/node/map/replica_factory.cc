#include "node/map/replica_factory.h"

#include <algorithm>
#include <array>

#include "ap/replica.h"
#include "ap/storage/states.h"
#include "base/coding.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/node_list.h"
#include "cp/members/quorum_recovery.h"
#include "cp/repair/repair.h"
#include "cp/replica.h"
#include "cp/storage/large_values.h"
#include "cp/storage/recovery.h"
#include "node/data_loss.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {
namespace {

using env::Table;

// Of a replica's state, not of its group. Each snapshot gives a cp replica the next one.
constexpr Generation first_generation{1};
constexpr std::array<std::string_view, 2> bootstrap_records = {"create", "learner"};

Result<bool> has_meta(PartitionId partition, std::string_view name, Turn& turn) {
  return TRY(turn.get(Table::meta, wire::partition_meta_key(partition, name))).has_value();
}

Revision revision_before(const topology::Partition& partition) {
  return Revision(partition.era * topology::revisions_per_era);
}

Result<void> bootstrap_cp(const ReplicaSeed& seed, const topology::Catalog* founding, Turn& turn) {
  std::vector<wire::Command> first;
  if (founding != nullptr) {
    first.push_back(wire::Command{.verb = Verb::put,
                                  .key = Bytes(topology::catalog_key),
                                  .value = wire::encode(*founding),
                                  .condition = {},
                                  .op = std::nullopt});
  }
  // Revisions begin after `before`, apart from those of a dropped keyspace of the same name.
  return cp::bootstrap({.partition = seed.partition.id,
                        .generation = first_generation,
                        .voters = seed.partition.founders,
                        .first = first,
                        .before = revision_before(seed.partition)},
                       turn);
}

Result<std::unique_ptr<Replica>> open_cp(const ReplicaSeed& seed, Turn& turn) {
  cp::CpReplica::Options options;
  options.partition = seed.partition.id;
  options.self = seed.self;
  options.name = seed.name;
  options.view = seed.view;
  options.check_invariants = seed.check_invariants;
  options.compaction = seed.cp.compaction;
  options.history = seed.cp.history;
  options.raft.append_bytes_max = seed.cp.append_bytes_max;
  options.raft.has_standbys = true;
  options.snapshot = seed.cp.snapshot;
  options.watch = seed.cp.watch;
  options.verify_every = seed.cp.verify_every;
  options.before = revision_before(seed.partition);
  options.keeps_proof = seed.partition.id != topology::system_partition;
  options.spread_after = seed.cp.spread_after;
  options.refounded = times_refounded(TRY(group_generation(seed.partition.id, turn)));
  return std::unique_ptr<Replica>(TRY(cp::CpReplica::create(std::move(options), turn)));
}

Result<std::unique_ptr<Replica>> open_ap(const ReplicaSeed& seed, Turn& turn) {
  // From here on the replica itself remembers that it is recovering.
  const bool has_forgotten = TRY(cp::read_health(seed.partition.id, turn)) != cp::Health::good;
  if (has_forgotten) cp::put_health(seed.partition.id, cp::Health::good, turn);
  ap::Options options;
  options.partition = seed.partition.id;
  options.name = seed.name;
  options.generation = first_generation;
  options.stamper = {&seed.services.stamper, &seed.services.lock};
  options.handoff = {&seed.services.handoff, &seed.services.lock};
  options.repair = {&seed.services.repair, &seed.services.lock};
  options.scrub = {&seed.services.scrub, &seed.services.lock};
  options.tuning = seed.ap;
  options.ledger = &seed.services.ledger;
  options.hint_targets = &seed.services.hint_targets;
  options.hedging = {&seed.services.hedging, &seed.services.lock};
  options.waiting_reads = &seed.services.waiting_reads;
  options.check_invariants = seed.check_invariants;
  options.older_members = &seed.services.older_members;
  options.batching_members = &seed.services.batching_members;
  options.recovering = has_forgotten || seed.replaced;
  options.unclean_start = seed.unclean_start || options.recovering;
  return std::unique_ptr<Replica>(TRY(ap::ApReplica::create(options, seed.view, turn)));
}

InspectedKey inspect_cp(ByteView user_key, const wire::CpValue& value) {
  InspectedKey key;
  key.key = user_key;
  key.deleted = value.deleted;
  key.version.create_revision = value.create_revision;
  key.version.modify_revision = value.modify_revision;
  key.version.version = value.version;
  key.value_hash = xxh3_64(value.value);
  return key;
}

InspectedKey inspect_ap(ByteView user_key, const causal::Envelope& envelope) {
  InspectedKey key;
  key.key = user_key;
  key.deleted = envelope.kind == causal::Kind::tombstone;
  key.version.hlc = envelope.stamp.hlc.bits();
  key.version.dot_node = envelope.stamp.dot.node;
  key.version.dot_incarnation = envelope.stamp.dot.incarnation;
  key.version.dot_sequence = envelope.stamp.dot.sequence;
  key.value_hash = xxh3_64(envelope.payload);
  return key;
}

constexpr std::size_t value_bytes_shown = 64;

void describe(const InspectedKey& key, ByteView value, KeyView& view) {
  view.found = true;
  view.version = key.version;
  view.deleted = key.deleted;
  view.value_bytes = value.size();
  const std::string start(value.substr(0, value_bytes_shown));
  if (!key.deleted) view.parts.push_back({.node = key.version.dot_node, .hlc = key.version.hlc, .value = start});
  view.value_hash = key.value_hash;
}

void describe_cp(const wire::CpValue& value, KeyView& view) {
  describe(inspect_cp({}, value), value.value.view(), view);
}

std::vector<KeyView::Part> parts_of(const causal::State& state, topology::Merge policy) {
  std::vector<KeyView::Part> parts;
  if (state.base != 0) parts.push_back({.node = {}, .hlc = 0, .value = {}, .delta = state.base});
  for (const causal::State::Writer& writer : state.writers) {
    if (writer.sum != 0)
      parts.push_back({.node = writer.newest.node, .hlc = writer.newest.hlc.bits(), .value = {}, .delta = writer.sum});
  }
  for (const causal::State::Entry& entry : state.entries) {
    const ByteView value = policy == topology::Merge::counter ? ByteView() : entry.value.view();
    parts.push_back({.node = entry.write.node,
                     .hlc = entry.write.hlc.bits(),
                     .value = std::string(value.substr(0, value_bytes_shown)),
                     .delta = entry.delta});
  }
  std::stable_sort(parts.begin(), parts.end(), [](const auto& a, const auto& b) { return a.hlc < b.hlc; });
  return parts;
}

void describe_ap(const causal::Envelope& envelope, KeyView& view) {
  describe(inspect_ap({}, envelope), envelope.payload.view(), view);
  view.expiry = envelope.expiry;
  for (const causal::ContextEntry& actor : envelope.context)
    view.seen.push_back({.node = actor.node, .incarnation = actor.incarnation, .sequence = actor.sequence});
}

void remove_ap_replica(PartitionId partition, const std::set<NodeId>& hint_targets, Turn& turn) {
  // The bootstrap record, and all that src/ap keeps in this table (wire/keys.h).
  for (const std::string_view name :
       {"create", "all_acked", "refill", "catching_up", "copies", "sums", "scrub", "horizon", "gap"})
    turn.erase(Table::meta, wire::partition_meta_key(partition, name));
  const auto range = wire::state_range(partition, first_generation);
  turn.erase_range(Table::state_ap, range.first, range.last);
  for (const NodeId target : hint_targets) {
    const auto hints = wire::hint_range(target, partition);
    turn.erase_range(Table::hint, hints.first, hints.last);
    turn.erase(Table::hint, wire::bulk_hint_key(target, partition));
  }
}

// Marks the replica as recovering if this disk may have forgotten an earlier one, and so its
// promises.
Result<void> mark_if_forgotten(PartitionId partition, Turn& turn) {
  if (TRY(may_be_forgotten(partition, turn))) cp::put_health(partition, cp::Health::recovering, turn);
  return {};
}

void put_group_generation(PartitionId partition, std::uint64_t generation, Turn& turn) {
  if (generation == 0) return;
  turn.put(Table::meta, wire::partition_meta_key(partition, "refounded"), wire::encode_u64(generation));
}

Result<void> find_write_intent(env::Range rest, env::Reader& snapshot, DumpPosition& position) {
  while (true) {
    const auto page =
        TRY(cp::scan_whole(snapshot, Table::state_cp, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
    if (page.empty()) return {};
    for (const env::KeyValue& row : page) {
      const wire::TxnRecord txn = TRY(wire::decode_txn_record(row.value));
      if (!has_write(txn.part) || (position.write_intent != LogIndex() && position.write_intent < txn.index)) continue;
      position.write_intent = txn.index;
      position.intent_home = txn.home;
    }
    rest.first = page.back().key + '\0';
  }
}

}  // namespace

Result<bool> has_replica(PartitionId partition, Turn& turn) {
  for (const std::string_view record : bootstrap_records) {
    if (TRY(has_meta(partition, record, turn))) return true;
  }
  return false;
}

Result<std::optional<MapEpoch>> removal_epoch(PartitionId partition, Turn& turn) {
  const auto stored = TRY(turn.get(Table::meta, wire::partition_meta_key(partition, "tombstone")));
  if (!stored) return std::optional<MapEpoch>();
  return std::optional(MapEpoch(TRY(wire::decode_u64(*stored))));
}

Result<void> bootstrap_learner(const topology::Partition& partition, Turn& turn) {
  TRY(mark_if_forgotten(partition.id, turn));
  turn.put(Table::meta, wire::partition_meta_key(partition.id, "learner"), wire::encode_u64(1));
  turn.erase(Table::meta, wire::partition_meta_key(partition.id, "tombstone"));
  put_group_generation(partition.id, group_generation(partition), turn);
  return {};
}

std::uint64_t group_generation(const topology::Partition& partition) {
  return group_generation(partition.refounded, partition.survivor);
}

Result<std::uint64_t> group_generation(PartitionId partition, Turn& turn) {
  const auto stored = TRY(turn.get(Table::meta, wire::partition_meta_key(partition, "refounded")));
  return stored ? TRY(wire::decode_u64(*stored)) : std::uint64_t{0};
}

Result<bool> is_superseded(const topology::Partition& partition, Turn& turn) {
  const std::uint64_t stored = TRY(group_generation(partition.id, turn));
  const bool is_done = stored == group_generation(partition) || times_refounded(stored) > partition.refounded;
  return !is_done && TRY(has_replica(partition.id, turn));
}

Result<void> recover_quorum(const topology::Partition& partition, NodeId self, std::uint32_t times, Turn& turn) {
  const auto found = TRY(
      cp::recover_quorum({.partition = partition.id, .survivor = self, .times = times, .era = partition.era}, turn));
  put_group_generation(partition.id, group_generation(times, self), turn);
  LOG_WARN(turn.log(), "node.refounded",
           "partition={} times={} survivor={} committed={} taken_for_committed={}: the Raft group was recovered from "
           "this replica; any later log entries that only the lost members had are discarded",
           partition.id.value(), times, to_string(self), found.committed.value(), found.last.value());
  return {};
}

Result<bool> is_recovering(PartitionId partition, Turn& turn) {
  return TRY(cp::read_health(partition, turn)) == cp::Health::recovering;
}

void mark_recovering(PartitionId partition, Turn& turn) { cp::put_health(partition, cp::Health::recovering, turn); }

Result<void> bootstrap(const ReplicaSeed& seed, const topology::Catalog* founding, Turn& turn) {
  TRY(mark_if_forgotten(seed.partition.id, turn));
  switch (seed.keyspace.mode) {
    case Mode::cp:
      return bootstrap_cp(seed, founding, turn);
    case Mode::ap:
      turn.put(Table::meta, wire::partition_meta_key(seed.partition.id, "create"),
               wire::encode_u64(seed.keyspace.id.value()));
      return {};
  }
  return fail(Code::invalid, "unknown mode");
}

Result<std::unique_ptr<Replica>> open_replica(const ReplicaSeed& seed, Turn& turn) {
  switch (seed.keyspace.mode) {
    case Mode::cp:
      return open_cp(seed, turn);
    case Mode::ap:
      return open_ap(seed, turn);
  }
  return fail(Code::invalid, "unknown mode");
}

void prepare_stop(Mode mode, Replica& replica, Turn& turn) {
  switch (mode) {
    case Mode::cp:
      static_cast<cp::CpReplica&>(replica).hand_over(turn);
      return;
    case Mode::ap:
      static_cast<ap::ApReplica&>(replica).drain(turn);
      return;
  }
}

NodeId leader_known_to(const Replica& replica) { return static_cast<const cp::CpReplica&>(replica).raft().leader(); }

// A leader without a quorum steps down, unless voters whose disks hang still answer it. The peers
// cannot tell that from the map while the voters differ from the owners.
bool votes_under_leader(const topology::View& view, const Replica& replica) {
  const raft::Raft& raft = static_cast<const cp::CpReplica&>(replica).raft();
  if (raft.leader() == NodeId() || raft.config() == nullptr || !raft.config()->is_voter(view.self)) return false;
  const auto hangs = [&](NodeId voter) { return view.hanging.contains(voter); };
  const auto works = [&](NodeId voter) { return holds(view.reachable, voter) && !hangs(voter); };
  const auto is_stalled = [&](const std::vector<NodeId>& voters) {
    return std::ranges::any_of(voters, hangs) && 2 * std::ranges::count_if(voters, works) <= std::ssize(voters);
  };
  return !is_stalled(raft.config()->voters) && !is_stalled(raft.config()->outgoing);
}

Result<env::Range> data_range(Mode mode, PartitionId partition, env::Reader& reader) {
  if (mode == Mode::ap) return wire::ap_data_range(partition, first_generation);
  return wire::cp_data_range(partition, TRY(cp::find_space(partition, reader)).generation);
}

Result<std::string> catalog_store_key(env::Reader& reader) {
  const auto space = TRY(cp::find_space(topology::system_partition, reader));
  return wire::cp_data_key(space.partition, space.generation, topology::catalog_key);
}

Result<std::string> catalog_store_key(Turn& turn) {
  const auto space = TRY(cp::find_space(topology::system_partition, turn));
  return wire::cp_data_key(space.partition, space.generation, topology::catalog_key);
}

Result<InspectedKey> inspect_record(Mode mode, PartitionId partition, const env::KeyValue& record) {
  const bool is_cp = mode == Mode::cp;
  InspectedKey key =
      is_cp ? inspect_cp(TRY(wire::parse_cp_data_key(record.key)), TRY(wire::decode_cp_value(record.value)))
            : inspect_ap(TRY(wire::parse_ap_data_key(record.key)), TRY(wire::decode_envelope(record.value)));
  key.partition = partition;
  return key;
}

Result<StateView> view_state(Mode mode, PartitionId partition, WallTime now, env::Reader& snapshot) {
  StateView view{.range = TRY(data_range(mode, partition, snapshot)), .taken_at = now};
  if (mode == Mode::ap) {
    view.table = Table::state_ap;
    return view;
  }
  const cp::Space space = TRY(cp::find_space(partition, snapshot));
  const auto stored = TRY(snapshot.get(Table::state_cp, wire::cp_applied_key(partition, space.generation)));
  if (!stored) return view;
  const wire::AppliedRecord applied = TRY(wire::decode_applied(*stored));
  view.revision = applied.revision;
  view.log_time = applied.log_time;
  view.page_prefix = wire::cp_page_key(partition, space.generation, "");
  view.position = {.index = applied.index,
                   .txn_commits = applied.txn_commits,
                   .txn_records_dropped = applied.txn_records.dropped,
                   .txn_dropped_index = applied.txn_records.dropped_index};
  const env::Range open = wire::cp_txn_range(partition, space.generation);
  view.txn_range = {open.first, wire::cp_txn_commit_range(partition, space.generation).last};
  TRY(find_write_intent(open, snapshot, view.position));
  return view;
}

Result<std::optional<DumpRecord>> dump_record(const topology::Keyspace& keyspace, const StateView& view,
                                              const env::KeyValue& row) {
  DumpRecord record;
  if (keyspace.mode == Mode::ap) {
    const causal::Envelope envelope = TRY(wire::decode_envelope(row.value));
    record.item.key = Bytes(TRY(wire::parse_ap_data_key(row.key)));
    record.expiry = envelope.expiry;
    if (envelope.is_state) record.state = row.value;
    TRY(ap::fill_item(record.item, envelope, keyspace.merge, {.partition = {}, .key = record.item.key}));
    if (!record.item.collection) return record;
    record.item.value = {};
    record.item.collection->context = {};
    return record;
  }
  const wire::CpValue value = TRY(wire::decode_cp_value(row.value));
  if (value.deleted || value.lock) return std::nullopt;
  record.item = {.key = Bytes(TRY(wire::parse_cp_data_key(row.key))),
                 .found = true,
                 .value = value.value,
                 .version = cp::version_of(value),
                 .rows = value.rows};
  if (value.expiry != Duration::zero())
    record.expiry = view.taken_at + std::chrono::ceil<WallTime::duration>(value.expiry - view.log_time);
  return record;
}

Version version_of(const causal::Stamp& stamp) { return ap::version_of(stamp); }

Result<KeyView> read_key(const topology::Keyspace& keyspace, const topology::Partition& partition, ByteView key,
                         env::Reader& reader) {
  KeyView view;
  view.partition = partition.id;
  view.owners = partition.owners;
  if (keyspace.mode == Mode::cp) {
    const auto space = TRY(cp::find_space(partition.id, reader));
    const std::string row = wire::cp_data_key(partition.id, space.generation, key);
    const auto bytes = TRY(reader.get(Table::state_cp, row));
    if (!bytes) return view;
    const Bytes whole = TRY(cp::whole_record(row, *bytes, reader));
    describe_cp(TRY(wire::decode_cp_value(whole)), view);
    return view;
  }
  const auto bytes = TRY(reader.get(Table::state_ap, wire::ap_data_key(partition.id, first_generation, key)));
  if (!bytes) return view;
  const auto envelope = TRY(wire::decode_envelope(*bytes));
  describe_ap(envelope, view);
  if (envelope.is_state) view.parts = parts_of(TRY(wire::decode_state(envelope.payload)), keyspace.merge);
  for (const NodeId owner : topology::holders_of(partition)) {
    if (TRY(reader.get(Table::hint, wire::hint_key(owner, partition.id, key)))) view.hinted.push_back(owner);
    const auto mark = TRY(reader.get(Table::hint, wire::bulk_hint_key(owner, partition.id)));
    if (mark && TRY(wire::decode_hint(*mark)).first_hlc < envelope.stamp.hlc.bits()) view.dirty.push_back(owner);
  }
  return view;
}

Result<std::vector<PartitionId>> bootstrapped_here(Turn& turn) {
  std::vector<PartitionId> found;
  env::Range rest{.first = wire::partition_range(PartitionId(1)).first, .last = {}};
  while (true) {
    const auto page = TRY(turn.scan(Table::meta, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
    if (page.empty()) return found;
    for (const env::KeyValue& record : page) {
      const PartitionId partition(TRY(KeyReader(record.key).u32()));
      for (const std::string_view name : bootstrap_records) {
        if (record.key == wire::partition_meta_key(partition, name)) found.push_back(partition);
      }
    }
    rest.first = page.back().key + std::string(1, '\0');
  }
}

// A partition has records of one mode only, but the map that said which may be gone. So delete
// those of both.
void remove_replica(PartitionId partition, MapEpoch epoch, const std::set<NodeId>& hint_targets, Turn& turn) {
  cp::remove_replica(partition, turn);
  remove_ap_replica(partition, hint_targets, turn);
  for (const std::string_view name : bootstrap_records)
    turn.erase(Table::meta, wire::partition_meta_key(partition, name));
  turn.put(Table::meta, wire::partition_meta_key(partition, "tombstone"), wire::encode_u64(epoch.value()));
}

bool was_removed(Mode mode, const Replica& replica) {
  return mode == Mode::cp && static_cast<const cp::CpReplica&>(replica).was_removed();
}

std::vector<NodeId> departed(Mode mode, const Replica& replica, Time now) {
  if (mode != Mode::cp) return {};
  return static_cast<const cp::CpReplica&>(replica).departed(now);
}

std::vector<const wire::TxnRecord*> overdue_transactions(const Replica& replica, Time now) {
  const auto& cp = static_cast<const cp::CpReplica&>(replica);
  std::vector<const wire::TxnRecord*> overdue;
  if (cp.txns().open().empty() || !cp.standing().leads) return overdue;
  for (const auto& [id, txn] : cp.txns().open()) {
    if (now >= txn.overdue_at()) overdue.push_back(&txn.record);
  }
  return overdue;
}

std::optional<topology::Resynced> resynced(const Replica& replica) {
  return static_cast<const ap::ApReplica&>(replica).resynced();
}

void note_if_behind(PartitionId partition, const Replica& replica, Shortcomings& shortcomings) {
  const auto& owner = static_cast<const ap::ApReplica&>(replica);
  if (owner.is_behind()) shortcomings.behind.push_back(partition);
  if (owner.is_behind_in_region()) shortcomings.behind_in_region.push_back(partition);
}

// Only ap partitions have next owners. The replica may not have seen the newest map yet.
std::optional<topology::Arrival> arrival(const topology::Partition& partition, const Replica& replica) {
  if (partition.next_owners.empty()) return std::nullopt;
  const auto& moving = static_cast<const ap::ApReplica&>(replica);
  if (!moving.may_finish_move()) return std::nullopt;
  return topology::Arrival{.partition = partition.id, .placement = moving.placement()};
}

void accept_gaps(Replica& replica, Turn& turn) { static_cast<ap::ApReplica&>(replica).accept_gaps(turn); }

Result<void> transfer(Mode mode, Replica& replica, NodeId to, Turn& turn) {
  if (mode != Mode::cp) return fail(Code::invalid, "an ap partition has no leader");
  return static_cast<cp::CpReplica&>(replica).transfer(to, turn);
}

}  // namespace rift::node
