#include "node/admin/dumps.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/coding.h"
#include "base/limits.h"
#include "cp/storage/large_values.h"
#include "rows/stored_pages.h"
#include "wire/two_phase.h"

namespace rift::node {
namespace {

// A snapshot keeps the store from freeing what has changed since.
constexpr std::size_t dumps_max = 64;
// So the readers of one keyspace cannot keep another from being backed up.
constexpr std::size_t keyspace_dumps_max = 8;
constexpr Duration dump_idle_max = std::chrono::seconds(30);

// A cursor is a storage key, followed by the position of the next row of that key.
struct DumpCursor {
  std::string key{};
  std::uint64_t row = 0;
};

DumpCursor to_dump_cursor(ByteView text) {
  const std::size_t size = text.size() - std::min(text.size(), sizeof(std::uint64_t));
  return {.key = std::string(text.substr(0, size)), .row = KeyReader(text.substr(size)).u64().value_or(0)};
}

// Encodes the rows from `cursor.row` on that make one part, and advances it; to 0 after the last.
// A restore compares parts, so their bounds depend on the rows alone and must not change.
Result<Bytes> next_part(const Bytes& head, const StateView& view, env::Reader& snapshot, DumpCursor& cursor) {
  constexpr std::size_t part_bytes_soft = 256 * limits::kibi;
  constexpr std::size_t row_overhead_bytes = 32;
  rows::StoredPages pages([&](const std::string& name) { return snapshot.get(view.table, view.page_prefix + name); },
                          limits::bulk_page_bytes_max);
  const rows::Tree tree = pages.open(TRY(rows::decode_head(head)));
  const std::uint64_t size = tree.size();
  rows::Splice part{.position = cursor.row};
  std::vector<rows::Row> one;
  for (std::size_t bytes = 0; cursor.row < size; ++cursor.row, one.clear()) {
    TRY(tree.read(cursor.row, cursor.row + 1, one));
    if (one.empty()) return fail(Code::corruption, "a collection has fewer rows than it counts");
    bytes += one.front().name.size() + one.front().value.size() + row_overhead_bytes;
    if (bytes > part_bytes_soft && !part.rows.empty()) break;
    part.rows.push_back(one.front());
  }
  if (cursor.row >= size) cursor.row = 0;
  std::string encoded;
  rows::append(part, encoded);
  return Bytes(std::move(encoded));
}

// A client of an earlier release takes a dropped record for corruption, and a shortened one for a
// transaction with fewer partitions.
Result<void> check_knows_bounded_commits(const DumpRequest& request) {
  if (request.knows_bounded_commits) return {};
  return fail(Code::unsupported, "this client would misread the partition's commit records; upgrade this client");
}

bool has_dropped_records_early(const DumpPosition& position) {
  return position.txn_records_dropped > 0 &&
         position.txn_commits - position.txn_records_dropped < wire::txn_commits_kept;
}

Result<std::optional<DumpRecord>> dump_transaction(const DumpRequest& request, const Bytes& stored) {
  wire::TxnRecord txn = TRY(wire::decode_txn_record(stored));
  if (txn.writers > 0) TRY(check_knows_bounded_commits(request));
  txn.part = {};
  return DumpRecord{.state = wire::encode(txn)};
}

}  // namespace

Result<void> check_no_gaps(const Replica& replica) {
  const ReplicaStatus status = replica.status();
  if (status[Counter::gaps] == 0) return {};
  return fail(Code::corruption, status.name + " has lost keys in a corrupt block of the store; run `rift doctor`");
}

Result<Dumps::Dump> Dumps::take_snapshot(const topology::Keyspace& keyspace, const DumpRequest& request) {
  const Replica* replica = loop_.replica(request.partition);
  if (replica == nullptr) return fail(Code::wrong_node, "this node has no replica of the partition");
  if (const ReplicaRole role = replica->status().role; !may_be_dumped(role))
    return fail(Code::wrong_node, fmt::format("the replica on this node is incomplete ({})", to_string(role)));
  TRY(check_no_gaps(*replica));
  auto snapshot = store_.pin();
  const StateView view = TRY(view_state(keyspace.mode, request.partition, loop_.now().wall, *snapshot));
  if (view.position.txn_commits > 0 && !request.knows_transactions)
    return fail(
        Code::unsupported,
        "the keyspace has transactions across partitions, and this client could save half of one; upgrade this client");
  return Dump{.keyspace = keyspace.id,
              .partition = request.partition,
              .holder = request.holder,
              .snapshot = std::move(snapshot),
              .view = view,
              .end = loop_.now().steady + dump_idle_max};
}

bool Dumps::has_room(KeyspaceId keyspace, std::uint64_t holder) const {
  std::set<std::pair<KeyspaceId, std::uint64_t>> holders;
  std::size_t all = 0;
  std::size_t of_keyspace = 0;
  for (const auto& [id, dump] : open_) {
    if (dump.holder != 0 && !holders.emplace(dump.keyspace, dump.holder).second) continue;
    ++all;
    if (dump.keyspace == keyspace) ++of_keyspace;
  }
  return holders.contains({keyspace, holder}) || (all < dumps_max && of_keyspace < keyspace_dumps_max);
}

Result<std::uint64_t> Dumps::begin(const topology::Keyspace& keyspace, const DumpRequest& request) {
  Dump dump = TRY(take_snapshot(keyspace, request));
  if (!has_room(keyspace.id, request.holder))
    return fail(Code::overloaded,
                "too many backups or exports are reading from this node; abandoned ones expire after 30 s");
  std::erase_if(open_, [&](const auto& other) {
    return dump.holder != 0 && other.second.holder == dump.holder && other.second.partition == dump.partition;
  });
  if (++last_id_ == 0) ++last_id_;
  open_[last_id_] = std::move(dump);
  if (!has_timer_) end_idle_dumps();
  return last_id_;
}

void Dumps::end_idle_dumps() {
  std::erase_if(open_, [&](const auto& dump) { return dump.second.end <= loop_.now().steady; });
  Time next = Time::max();
  for (const auto& [id, dump] : open_) next = std::min(next, dump.end);
  has_timer_ = !open_.empty();
  if (has_timer_) loop_.call_at(next, [this] { end_idle_dumps(); });
}

Result<DumpPage> Dumps::serve(const topology::Keyspace& keyspace, const DumpRequest& request) {
  if (request.action == DumpAction::keep || request.action == DumpAction::release) {
    const auto is_held = [&](const auto& dump) {
      return request.holder != 0 && dump.second.holder == request.holder && dump.second.keyspace == keyspace.id;
    };
    if (request.action == DumpAction::release) std::erase_if(open_, is_held);
    for (auto& dump : open_) {
      if (is_held(dump)) dump.second.end = loop_.now().steady + dump_idle_max;
    }
    return DumpPage();
  }
  // The caller's role was checked for the keyspace. So nothing else may be read.
  const auto partition = std::ranges::find(keyspace.partitions, request.partition, &topology::Partition::id);
  if (partition == keyspace.partitions.end()) return fail(Code::wrong_node, keyspace.name + " has no such partition");
  if (request.action != DumpAction::read && keyspace.mode != Mode::cp)
    return fail(Code::invalid, keyspace.name + " is an ap keyspace, which has no transactions");
  if (request.action == DumpAction::probe) {
    const Dump present = TRY(take_snapshot(keyspace, request));
    return DumpPage{.revision = present.view.revision, .position = present.view.position};
  }
  const std::uint64_t id = request.dump != 0 ? request.dump : TRY(begin(keyspace, request));
  const auto found = open_.find(id);
  if (found == open_.end() || found->second.partition != request.partition)
    return fail(
        Code::compacted,
        "the snapshot for this backup or export has expired: the node restarted, or the client read nothing for 30 s");
  Dump& dump = found->second;
  dump.end = loop_.now().steady + dump_idle_max;
  DumpPage page{.dump = id, .revision = dump.view.revision, .placement = partition->placement};
  if (keyspace.mode == Mode::cp) page.position = dump.view.position;
  if (request.action == DumpAction::pin) return page;
  TRY(read(keyspace, request, dump, page));
  if (page.next.empty()) open_.erase(found);
  return page;
}

Result<void> Dumps::read(const topology::Keyspace& keyspace, const DumpRequest& request, Dump& dump, DumpPage& page) {
  const bool reads_keys = request.action == DumpAction::read;
  if (!reads_keys && has_dropped_records_early(dump.view.position)) TRY(check_knows_bounded_commits(request));
  env::Range rest = reads_keys ? dump.view.range : dump.view.txn_range;
  DumpCursor cursor = to_dump_cursor(request.cursor);
  rest.first = std::clamp(cursor.key, rest.first, rest.last);
  const auto stored = TRY(cp::scan_whole(*dump.snapshot, dump.view.table, rest,
                                         cursor.row > 0 ? 1 : limits::scan_page_keys_max, limits::scan_page_bytes_max));
  std::size_t part_bytes = 0;
  for (const env::KeyValue& pair : stored) {
    auto record = TRY(reads_keys ? dump_record(keyspace, dump.view, pair) : dump_transaction(request, pair.value));
    if (record && !record->item.rows.empty()) {
      if (!request.knows_rows)
        return fail(Code::unsupported, "the keyspace holds large Redis collections; upgrade this client to read them");
      record->item.rows = TRY(next_part(record->item.rows, dump.view, *dump.snapshot, cursor));
      if (cursor.row > 0) record->item.value = Bytes(rows::incomplete_value);
      part_bytes += record->item.rows.size();
    }
    if (record) page.records.push_back(std::move(*record));
    rest.first = cursor.row > 0 ? pair.key : pair.key + '\0';
    if (cursor.row > 0 || part_bytes > limits::scan_page_bytes_max) break;
  }
  if (TRY(dump.snapshot->scan(dump.view.table, rest, 1, 1)).empty()) return {};
  page.next = rest.first;
  put_u64(page.next, cursor.row);
  return {};
}

}  // namespace rift::node
