// What a cluster holds at the end of a run: the copies of all owners once they agree, the values of
// the keys, and the ledgers. For the verdict on one keyspace. It lets time pass.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chaos/check/verdict.h"
#include "chaos/experiment/rift_system.h"

namespace rift::chaos::experiment {

struct EndState {
  std::size_t owners = 0;  // of the partition that has the most
  // Digest 0 covers what the first owner of every key holds, digest 1 the second owner, and so on.
  std::vector<std::string> digests;
  // What a majority of the copies agrees on. Nothing if there is none, or an owner could not be
  // asked.
  std::optional<check::FinalState> values;
  std::optional<std::vector<check::LedgerRow>> ledger;  // ap
  // Why something is missing; empty if nothing is.
  std::string trouble;
};

// Whether a partition of the keyspace is moving to other owners.
bool is_moving(const topology::Keyspace& keyspace);

// Waits until no partition moves and the copies agree, at most for `limit`.
EndState read_end_state(RiftSystem& system, const std::string& keyspace, const history::History& history,
                        Duration limit);

}  // namespace rift::chaos::experiment
