// The content of one copy of a partition at one moment, page by page. Backups read it through
// Admin::dump(). Plain values.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kv/request.h"

namespace rift {

// Only the first two return records. A node of an earlier release takes each for `read`.
enum class DumpAction : std::uint8_t {
  read = 0,
  read_transactions = 1,  // each DumpRecord::state is a wire::TxnRecord, without its steps
  probe = 2,              // only describes the present state
  pin = 3,                // begins a dump, in place of the holder's last one of that partition
  // These name no partition.
  pause = 4,    // the node starts no writing transaction across partitions for DumpRequest::pause
  keep = 5,     // keeps the holder's dumps from expiring
  release = 6,  // ends them
};

struct DumpRequest {
  std::string keyspace;
  PartitionId partition;
  // From the page before. 0: begin a dump of the present state.
  std::uint64_t dump = 0;
  std::string cursor{};
  bool knows_rows = true;             // false: the client would silently drop Item::rows
  bool knows_transactions = true;     // false: the client could save half of one
  bool knows_bounded_commits = true;  // false: the client expects every commit record, whole
  DumpAction action = DumpAction::read;
  std::uint64_t holder = 0;  // names one backup; its dumps count as one against the limits
  Duration pause{};          // replaces the holder's last pause
};

struct DumpRecord {
  Item item{};        // not `found`: an ap tombstone. cp has neither tombstones nor locks here.
  WallTime expiry{};  // by the node's clock; 0: never
  // Siblings, sets and counters: the encoded envelope. Empty from a node of an earlier release.
  Bytes state{};
};

// Where the state of a cp partition stands among the transactions across partitions.
struct DumpPosition {
  LogIndex index{};               // the last applied entry
  std::uint64_t txn_commits = 0;  // how many have written here
  LogIndex write_intent{};        // the entry of the oldest open intent that may write; 0: none
  PartitionId intent_home{};      // of that intent
  // As in wire::TxnRecords. 0 from an earlier release, which keeps txn_commits_kept records.
  std::uint64_t txn_records_dropped = 0;
  LogIndex txn_dropped_index{};
};

struct DumpPage {
  std::uint64_t dump = 0;
  Revision revision{};  // cp: every page of a dump is of this revision
  std::vector<DumpRecord> records{};
  std::string next{};                      // empty: the dump has ended
  std::uint32_t placement = 0;             // ap: of the partition, in the node's map
  std::optional<DumpPosition> position{};  // absent from a node of an earlier release
};

}  // namespace rift
