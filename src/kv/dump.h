// The content of one copy of a partition at one moment, page by page. Backups read it through
// Admin::dump(). Plain values.
#pragma once

#include <string>
#include <vector>

#include "kv/request.h"

namespace rift {

struct DumpRequest {
  std::string keyspace;
  PartitionId partition;
  // From the page before. 0: begin a dump of the present state.
  std::uint64_t dump = 0;
  std::string cursor{};
  bool knows_rows = true;  // false: the client would silently drop Item::rows
};

struct DumpRecord {
  Item item{};        // not `found`: an ap tombstone. cp has neither tombstones nor locks here.
  WallTime expiry{};  // by the node's clock; 0: never
  // Siblings, sets and counters: the encoded envelope. Empty from a node of an earlier release.
  Bytes state{};
};

struct DumpPage {
  std::uint64_t dump = 0;
  Revision revision{};  // cp: every page of a dump is of this revision
  std::vector<DumpRecord> records{};
  std::string next{};           // empty: the dump has ended
  std::uint32_t placement = 0;  // ap: of the partition, in the node's map
};

}  // namespace rift
