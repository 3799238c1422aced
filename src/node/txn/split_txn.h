// SplitTxn: a client's transaction as one part for each partition. It joins their votes to the
// answer that a single partition with all the keys would have given. No I/O.
#pragma once

#include <string>
#include <vector>

#include "topology/catalog.h"
#include "wire/two_phase.h"

namespace rift::node {

// True for a valid txn that one log entry cannot execute.
bool needs_two_phases(const Request& request, const topology::Keyspace& keyspace);

class SplitTxn {
 public:
  struct Part {
    PartitionId partition{};
    std::string name{};  // "bank/2"
    Operands operands{};
    std::optional<wire::TxnReply> vote{};
    Revision revision{};  // of its write, once that is known
  };

  SplitTxn(const Request& request, const topology::Keyspace& keyspace);

  // By ascending partition id, which is the order in which waiting transactions take their locks.
  std::vector<Part>& parts() { return parts_; }
  // The position of the part whose partition decides, and has the client's dedup window.
  std::size_t home() const { return home_; }

  // The rest needs all votes.
  wire::TxnBranch branch() const;
  const std::optional<wire::TxnTrial>& trial_of(const Part& part) const;
  // Needs the trials of branch(). Unless the code is ok, nothing may be written.
  Response answer() const;
  std::vector<wire::TxnParticipant> participants(wire::TxnBranch applied) const;

 private:
  std::vector<Part> parts_;
  std::vector<std::size_t> then_parts_;  // for each step, the position of its part
  std::vector<std::size_t> else_parts_;
  std::size_t home_ = 0;
  std::size_t routed_ = 0;  // the part of Request::key, to which the receipt refers
};

}  // namespace rift::node
