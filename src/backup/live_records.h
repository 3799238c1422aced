// Reads the state of a partition from a running cluster. Backups use it through Cut. Blocks.
#pragma once

#include "backup/nodes.h"
#include "backup/records.h"

namespace rift::backup {

struct LiveRecords {
  Records records;      // without deleted keys
  Revision revision{};  // cp
  // ap: owners that were not read. Writes at level ONE that only they hold are missing.
  // Call it after the last record.
  std::function<std::vector<NodeId>()> unread = [] { return std::vector<NodeId>(); };
};

// cp: the state at one revision, with every write that was done before the call. ap: each key as a
// read at MAJORITY would find it, or newer. `nodes` and `keyspace` must outlive the stream.
Result<LiveRecords> read_live(Nodes& nodes, const topology::Keyspace& keyspace, const topology::Partition& partition);

}  // namespace rift::backup
