// Finds the transactions across partitions that a quorum recovery has torn: one writer has the
// commit record, and another will never have it. Clients may go on writing meanwhile. Blocks.
#pragma once

#include "backup/nodes.h"
#include "wire/two_phase.h"

namespace rift::backup {

constexpr std::size_t torn_key_bytes_max = wire::txn_key_sample_bytes_max;

struct TornTransaction {
  enum class State : std::uint8_t { applied, not_applied, unknown };
  struct Write {
    std::string partition{};  // "bank/0"
    Bytes key{};              // wire::TxnParticipant::key
    State state = State::unknown;
  };
  Uuid id{};
  std::vector<Write> writes{};
  std::size_t unnamed = 0;  // further writers, which no remaining record names
};

struct TornReport {
  struct Unchecked {
    std::string partition{};
    std::string why{};
  };
  std::string keyspace{};
  std::uint64_t whole = 0;  // transactions that every writer has applied
  std::vector<TornTransaction> torn{};
  std::vector<Unchecked> unchecked{};    // not read, or an earlier intent is still open
  std::vector<std::string> truncated{};  // partitions that have dropped their oldest records
};

// Waits for about `limit` for quorums, and for the intents that are open now to end.
TornReport find_torn(Nodes& nodes, const topology::Keyspace& keyspace, Duration limit);

}  // namespace rift::backup
