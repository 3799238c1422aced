// Reads the ledgers of a test cluster.
#pragma once

#include "ap/write/ledger.h"

#include <gtest/gtest.h>

#include "tests/unit/ap/ap_cluster.h"

namespace rift::ap {

inline std::vector<wire::LedgerRecord> losses(ApCluster& c, std::uint32_t node) {
  std::vector<wire::LedgerRecord> all;
  const auto range = wire::ledger_range(WallTime(), WallTime::max());
  for (const auto& [disk_key, value] :
       MUST(c.at(node).store().scan(env::Table::ledger, range, 1'000'000, 1'000'000'000)))
    all.push_back(MUST(wire::decode_ledger(value)));
  return all;
}

inline std::vector<wire::LedgerRecord> losses(ApCluster& c) {
  std::vector<wire::LedgerRecord> all;
  for (const NodeId node : c.nodes()) {
    for (auto& loss : losses(c, node.value())) all.push_back(std::move(loss));
  }
  return all;
}

}  // namespace rift::ap
