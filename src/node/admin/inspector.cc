#include "node/admin/inspector.h"

#include <algorithm>

#include "base/coding.h"
#include "base/limits.h"
#include "cp/storage/large_values.h"
#include "kv/map_age.h"
#include "node/map/replica_factory.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {
namespace {

// How many rows of the ledger are read for one answer.
constexpr std::size_t rows_looked_at_max = 4 * limits::scan_page_keys_max;

KeptVersion kept(causal::Envelope envelope, bool is_omitted) {
  return {.version = version_of(envelope.stamp),
          .deleted = envelope.kind == causal::Kind::tombstone,
          .omitted = is_omitted,
          .value = std::move(envelope.payload)};
}

}  // namespace

Inspector::Inspector(const Context& context, const Parts& parts, std::uint64_t incarnation)
    : loop_(context.loop),
      map_(context.map),
      replicas_(parts.replicas),
      transactions_(parts.transactions),
      dumps_(context.loop, context.env.storage, incarnation) {}

Result<const topology::Keyspace*> Inspector::find_keyspace(const std::string& name) const {
  if (!map_.catalog()) return fail(Code::not_ready, "this node is not part of a cluster yet");
  if (const topology::Keyspace* found = map_.catalog()->find(name)) return found;
  return fail(Code::unknown_keyspace, refuse_unknown_keyspace({}, name, map_.age()).why);
}

Result<InspectPage> Inspector::inspect(const std::string& keyspace, const std::string& cursor, std::uint32_t keys_max) {
  const topology::Keyspace* found = TRY(find_keyspace(keyspace));
  return inspect_page(*found, cursor, std::clamp<std::size_t>(keys_max, 1, limits::scan_page_keys_max));
}

// The cursor is the store key at which to continue: the partitions are in the order of their store
// keys. `next` is empty after the last one.
Result<InspectPage> Inspector::inspect_page(const topology::Keyspace& keyspace, const std::string& cursor,
                                            std::size_t keys_max) {
  const env::Table table = keyspace.mode == Mode::cp ? env::Table::state_cp : env::Table::state_ap;
  InspectPage page;
  std::size_t bytes = 0;
  for (const topology::Partition& partition : keyspace.partitions) {
    env::Range range = TRY(data_range(keyspace.mode, partition.id, loop_.reader()));
    if (cursor >= range.last) continue;
    if (const Replica* replica = loop_.replica(partition.id)) TRY(check_no_gaps(*replica));
    range.first = std::max(range.first, cursor);
    while (true) {
      const auto pairs = TRY(cp::scan_whole(loop_.reader(), table, range, keys_max - page.keys.size(),
                                            limits::scan_page_bytes_max - bytes));
      if (pairs.empty()) break;
      for (const env::KeyValue& pair : pairs) {
        page.keys.push_back(TRY(inspect_record(keyspace.mode, partition.id, pair)));
        bytes += pair.key.size() + pair.value.size();
      }
      page.next = pairs.back().key + std::string(1, '\0');
      range.first = page.next;
      if (page.keys.size() >= keys_max || bytes >= limits::scan_page_bytes_max) return page;
    }
  }
  page.next.clear();
  return page;
}

Result<KeyView> Inspector::inspect_key(const std::string& keyspace, const Bytes& key) {
  const topology::Keyspace* found = TRY(find_keyspace(keyspace));
  if (key.empty() || key.size() > limits::key_bytes_max)
    return fail(Code::invalid, "a key must be 1 to 4096 bytes long");
  const topology::Partition& partition = topology::place(*found, key.view());
  KeyView view = TRY(read_key(*found, partition, key.view(), loop_.reader()));
  for (const ReplicaStatus& replica : loop_.statuses()) {
    if (replica.partition != partition.id) continue;
    view.role = replica.role;
    view.leader = replica.leader;
    view.applied = replica.applied;
    view.pending = replica.pending;
  }
  if (replicas_.has_failed(partition.id)) view.role = ReplicaRole::stopped;
  return view;
}

Result<DumpPage> Inspector::dump(const DumpRequest& request) {
  const topology::Keyspace* found = TRY(find_keyspace(request.keyspace));
  if (request.action != DumpAction::pause) return dumps_.serve(*found, request);
  transactions_.pause(found->id, request.holder, request.pause);
  return DumpPage();
}

Result<LossPage> Inspector::conflicts(const std::string& keyspace, const std::string& cursor,
                                      std::uint32_t losses_max) {
  const topology::Keyspace* found = TRY(find_keyspace(keyspace));
  if (found->mode == Mode::cp)
    return fail(Code::invalid,
                "'" + keyspace + "' is a cp keyspace, which has no conflicts: Raft orders all its writes");
  return loss_page(*found, cursor, std::clamp<std::size_t>(losses_max, 1, limits::scan_page_keys_max));
}

Result<LossPage> Inspector::loss_page(const topology::Keyspace& keyspace, const std::string& cursor,
                                      std::size_t losses_max) {
  // Begin at the oldest row: from the start of the table, the scan would step over all deleted
  // rows. Losses that are too old are still shown: only the writing of later ones deletes them.
  env::Range rest = wire::ledger_range(replicas_.ledger().oldest(), WallTime::max());
  rest.first = std::max(rest.first, cursor);
  LossPage page;
  std::size_t bytes = 0;
  for (std::size_t looked_at = 0; looked_at < rows_looked_at_max;) {
    const auto rows =
        TRY(loop_.reader().scan(env::Table::ledger, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
    if (rows.empty()) return page;  // if `next` is set, the next page is empty and the last
    looked_at += rows.size();
    for (const env::KeyValue& row : rows) {
      page.next = rest.first = row.key + '\0';
      const auto row_key = TRY(wire::parse_ledger_key(row.key));
      const auto& all = keyspace.partitions;
      if (std::none_of(all.begin(), all.end(), [&](const auto& p) { return p.id == row_key.partition; })) {
        // The caller may not read this row, so the cursor must not show its key or writer.
        page.next = wire::ledger_range(row_key.seen_at, WallTime::max()).first;
        put_u32(page.next, row_key.partition.value() + 1);
        continue;
      }
      auto record = TRY(wire::decode_ledger(row.value));
      bytes += row.value.size();
      page.losses.push_back({.partition = row_key.partition,
                             .key = record.key.to_string(),
                             .seen_at = row_key.seen_at,
                             .seen_by = record.seen_by,
                             .loser = kept(std::move(record.loser), false),
                             .winner = kept(std::move(record.winner), record.winner_omitted)});
      if (page.losses.size() >= losses_max || bytes >= limits::scan_page_bytes_max) return page;
    }
  }
  return page;
}

}  // namespace rift::node
