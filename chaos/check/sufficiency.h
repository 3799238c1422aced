// The evidence rule: whether the history of one keyspace could have shown a violation at all. A
// history without a violation is PASS only if nothing is missing; docs/reference/verdicts.md states
// the rule for users. Experiments (row.h) and `rift check` both apply it. Pure functions.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/check/history.h"

namespace rift::chaos::check {

// One fault, as it happened.
struct FaultSpan {
  std::string name;  // "cut n1 / n2 n3"
  Time begin{};
  Time end{};
  std::vector<NodeId> minority{};  // the nodes that it hit or cut off; may be empty
  friend bool operator==(const FaultSpan&, const FaultSpan&) = default;
};
// The faults that an experiment has written into its history: "cut" until "end_of_cut".
std::vector<FaultSpan> find_fault_spans(std::span<const FaultRecord> records);

// What the verdict would vouch for. PASS says that nothing broke, so it needs both. EXPECTED needs
// only those that the keyspace promises. Either needs served reads and writes.
struct Claims {
  bool fresh_reads = true;  // linearizable, no stale read, session guarantees
  bool objects = true;      // locks, stocks and wallets keep their rules
};

struct SufficiencyOptions {
  Claims claims{};
  std::span<const FaultSpan> faults{};
  // The checkers also saw the replicas at the end, so a write need not be read by a client.
  bool has_final_state = false;
};

// Of each kind of request, one in `served_one_in` must be served, or else `served_enough`.
constexpr std::uint64_t served_one_in = 5;
constexpr std::uint64_t served_enough = 50;
// One operation in `tests_one_in` must test a promise, and as many must meet each fault: at least
// one, and `tests_enough` always suffice.
constexpr std::uint64_t tests_one_in = 100;
constexpr std::uint64_t tests_enough = 10;
// A shorter fault counts as this long, because nodes still restart and reconnect after it.
constexpr Duration fault_time_min = std::chrono::seconds(1);
constexpr std::size_t client_errors_max = 3;

struct Sufficiency {
  std::vector<std::string> missing;  // one sentence each; empty: the evidence suffices
  // If something is missing, the most frequent errors, each on one line without control characters:
  // "729 reads failed: timeout: no response".
  std::vector<std::string> errors;

  bool is_enough() const { return missing.empty(); }
};
// `operations` may cover all keyspaces.
Sufficiency find_sufficiency(std::span<const Operation> operations, std::string_view keyspace,
                             const SufficiencyOptions& options = {});

}  // namespace rift::chaos::check
