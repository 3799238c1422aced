// Reads the state of a partition from a running cluster, for backups and exports. Blocks.
#pragma once

#include <set>

#include "backup/records.h"
#include "client/client.h"

namespace rift::backup {

struct LiveRecords {
  Records records;      // without deleted keys
  Revision revision{};  // cp
  // ap: owners that were not read. Writes at level ONE that only they hold are missing.
  std::vector<NodeId> unread{};
};

// cp: the state at one revision, with every write that was done before the call. ap: each key as a
// read at MAJORITY would find it, or newer. `client` and `keyspace` must outlive the stream.
// `silent` collects the nodes that do not answer, so that later calls wait less long for them.
Result<LiveRecords> read_live(Client& client, const topology::Keyspace& keyspace, const topology::Partition& partition,
                              std::set<NodeId>& silent);

}  // namespace rift::backup
