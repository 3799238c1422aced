// Checks list-append transactions (history/txn.h) for anomalies of isolation, after Kingsbury and
// Alvaro, "Elle" (VLDB 2020). Each list that was read shows the order of its appends. That orders
// the transactions, and a cycle in this order is an anomaly with a name from Adya's thesis. Time
// and memory grow about linearly with the history. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/check/history.h"

namespace rift::chaos::check {

// What a store promises. Each of the first four levels includes the next. A strong level adds
// real-time order to its namesake, as strict_serializable does to serializable.
enum class Isolation : std::uint8_t {
  strict_serializable,
  serializable,
  snapshot_isolation,
  read_committed,
  strong_snapshot_isolation,
  strong_read_committed,
};
std::string_view to_string(Isolation level);
std::optional<Isolation> parse_isolation(std::string_view text);
Isolation with_real_time(Isolation level);
inline bool has_real_time(Isolation level) { return with_real_time(level) == level; }

// The gravest come first. docs/reference/isolation.md defines them.
enum class AnomalyKind : std::uint8_t {
  garbage_read,
  duplicate_element,
  incompatible_order,
  internal,
  lost_append,
  g0,
  g1a,
  g1b,
  g1c,
  lost_update,
  g_single,
  g_nonadjacent,
  g2,
  g0_realtime,
  g1c_realtime,
  g_single_realtime,
  g_nonadjacent_realtime,
  g2_realtime,
};
std::string_view to_string(AnomalyKind kind);  // "G2"

// Why one transaction precedes another: the other appended after it (ww), read its append (wr),
// appended what it had not seen (rw), or began after it had ended.
enum class Dependency : std::uint8_t { ww, wr, rw, realtime };
std::string_view to_string(Dependency dependency);

// One example of an anomaly. Its texts contain the keys and elements of the history.
struct Anomaly {
  struct Transaction {
    std::uint64_t index = 0;  // of its operation; sentences call it "T12"
    std::string steps{};      // "read x [1 2], append 3 to y"
  };
  struct Edge {
    Dependency dependency = Dependency::ww;
    std::string key{};
  };
  AnomalyKind kind = AnomalyKind::g0;
  std::vector<Transaction> transactions{};
  std::vector<Edge> cycle{};             // from each transaction to the next; empty: no cycle
  std::vector<std::string> sentences{};  // of a cycle: one for each edge
};
std::string_view meaning_of(const Anomaly& anomaly);  // "write skew"
std::string describe(const Anomaly& anomaly);         // its name and its sentences, on one line
bool forbids(Isolation level, const Anomaly& anomaly);

struct IsolationOptions {
  Isolation promised = Isolation::strict_serializable;
  // The lists at the end, with spaces between the elements. For a key that it lacks, a read
  // that began after all acknowledged appends takes its place. Null: no append counts as lost.
  const FinalState* final_state = nullptr;
};

struct IsolationReport {
  Isolation promised = Isolation::strict_serializable;
  bool is_demanded = true;  // false: the judge lets these transactions break that level
  std::uint64_t transactions = 0;
  std::uint64_t committed = 0;  // done, or unknown with an append that was read
  std::uint64_t keys = 0;
  // Done transactions that began while another used one of their keys. One of the two appended to
  // the key, and some transaction read it.
  std::uint64_t overlapping = 0;
  // One of each kind found: the forbidden ones first, and otherwise the gravest.
  std::vector<Anomaly> anomalies{};
  std::vector<std::uint64_t> lost{};  // the done transactions with a lost append, by index
  // Why finding no violation shows nothing, one sentence each. Empty without transactions.
  std::vector<std::string> missing{};

  // The gravest anomaly that the promised level forbids, or null.
  const Anomaly* violation() const;
};

// `operations` may cover all keyspaces. The lists are empty when the history begins.
IsolationReport check_isolation(std::span<const Operation> operations, std::string_view keyspace,
                                const IsolationOptions& options = {});

}  // namespace rift::chaos::check
