// Checks whether the operations on each key are linearizable. Pure functions, called by verdict.cc
// and chaos/run after a run, on any thread. If each answer can be matched with one write, which
// chaos/load ensures, this takes O(n log n). If values repeat, the check tries the two likeliest
// matches, and then searches (search.h). It also searches if several unknown deletes may have made
// a tombstone, and the likeliest did not. It is inconclusive only if the search exceeds its budget.
//
// How it works: the zone test (Gibbons and Korach 1997), extended to compare-and-set and to writes
// with an unknown outcome. The write of a value and all reads of it form the zone of the value. A
// compare-and-set from a to b puts the zone of b directly behind that of a; zones joined in this
// way are a chain. Let first_end be the earliest end of an operation in a chain, and last_start the
// latest start. If first_end < last_start, the key holds values of this chain for that whole time.
// So two such times must not overlap, and no other chain may lie inside one. It is enough to check
// pairs: in any cycle of forced orders, the chain with the greatest last_start forms a cycle of two
// with its successor. An unknown write counts only if its value was seen; its end is infinite.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <vector>

#include "chaos/check/history.h"
#include "chaos/check/search_budget.h"

namespace rift::chaos::check {

enum class Linearizable : std::uint8_t { yes, no, inconclusive };

struct KeyFinding {
  Linearizable answer = Linearizable::yes;
  std::string key;
  std::string reason;  // one sentence; empty for yes
  // At most six operation indexes, in order of invocation; only for no.
  std::vector<std::uint64_t> witness;
};

// Takes all operations of one key of one keyspace, in any order.
KeyFinding check_key(std::span<const Operation* const> operations, SearchBudget& budget);

// For all checkers of keys. The answer is no; the witness has the operations that are in the
// history.
KeyFinding violated(std::string key, std::string reason, const std::vector<const Operation*>& witness);
// The order of findings: violations first, then by key.
bool comes_first(const KeyFinding& a, const KeyFinding& b);
// The final state of one key as reads after all its operations, one for each version.
constexpr std::uint64_t final_read_index = std::numeric_limits<std::uint64_t>::max();
std::vector<Operation> final_reads(std::span<const Operation* const> operations, const FinalState& state);
// The operations, and behind them these reads.
std::vector<const Operation*> joined(std::span<const Operation* const> operations,
                                     const std::vector<Operation>& final_reads);
// Several reads at one time can be linearizable, but replicas that still differ after the load has
// stopped can not: clients could go on reading both values in turn.
void forbid_different_ends(const std::vector<Operation>& final_reads, KeyFinding& finding);

struct LinearizabilityReport {
  Linearizable answer = Linearizable::yes;  // no wins over inconclusive, which wins over yes
  std::uint64_t keys = 0;
  std::uint64_t operations = 0;
  // The keys whose answer is not yes: violations first, then by key.
  std::vector<KeyFinding> findings;
};

// Checks every key of `keyspace`. The whole is linearizable exactly if each key is (Herlihy and
// Wing 1990).
LinearizabilityReport check_linearizable(std::span<const Operation> operations, std::string_view keyspace,
                                         SearchBudget budget = {});
// Also treats the final state as reads after all other operations, so that a lost write shows
// although no client read the key again. Replicas that hold different values of a key are a
// violation. A replica that lacks a key which others have is not found here, only by the digests
// (verdict.h).
LinearizabilityReport check_linearizable(std::span<const Operation> operations, std::string_view keyspace,
                                         const FinalState& final_state, SearchBudget budget = {});

}  // namespace rift::chaos::check
