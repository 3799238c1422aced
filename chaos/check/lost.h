// Finds acknowledged writes that are gone. The word "lost" has one meaning everywhere: a write was
// acknowledged, and thrown away for a version whose writer had not seen it, however late that one
// began. Pure functions, called after a run.
//
// In an ap keyspace only the owners know what the winner's writer had seen, and each keeps a ledger
// of it: find_losses() joins the ledgers with the history. In a cp keyspace the writes of a key
// have one order and nothing may be lost: find_lost_writes() finds what the final state cannot
// explain.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/check/history.h"

namespace rift::chaos::check {

// One row of the ledgers: the write that was thrown away, and the one that stayed.
struct LedgerRow {
  std::string key;
  Held loser;
  Held winner;
  std::vector<NodeId> told_by{};
};

// A lost write, with the operations of the history that wrote both versions, if it has them.
struct Loss {
  LedgerRow row;
  std::optional<std::uint64_t> loser{};
  std::optional<std::uint64_t> winner{};
  // The client was told that the write was done. Otherwise it knows that the outcome is unknown.
  bool is_acknowledged = false;
};
// Returns the losses in the order of the history; those that it does not know come last.
std::vector<Loss> find_losses(std::span<const Operation> operations, std::string_view keyspace,
                              std::span<const LedgerRow> ledger);

struct LostReport {
  std::uint64_t judged = 0;         // acknowledged writes that were checked
  std::vector<std::uint64_t> lost;  // operation indexes, ascending
};

// cp: an acknowledged write that the final state does not have, although no write can have replaced
// it. A write may have been replaced by one that overlaps it. This excuse fails if the final value
// is certainly the earlier of the two: it was confirmed, by its own end or by a read, before the
// lost write began, or it has a smaller revision. Every write reported here is really lost. zone.h
// finds the subtler cases, in which the final state fits no order of the operations.
LostReport find_lost_writes(std::span<const Operation> operations, std::string_view keyspace,
                            const FinalState& final_state);

// Another store, which may roll back many writes of a key: all acknowledged writes that certainly
// came after the final value. A lower bound, because a later write that survives hides a loss.
// Reads prove no loss, since they may be stale.
LostReport find_undone_writes(std::span<const Operation> operations, std::string_view keyspace,
                              const FinalState& final_state);

// ap: acknowledged writes that no version can have replaced: every owner holds an older one, or
// nothing. Only the loss of a disk, or of what it had not synced, can excuse this. A key without a
// version may also have been deleted, and its tombstone purged.
LostReport find_vanished_writes(std::span<const Operation> operations, std::string_view keyspace,
                                const FinalState& final_state);

// ap: keys that hold a value which is older than an acknowledged delete. Judges and reports the
// newest such delete of each key.
LostReport find_zombies(std::span<const Operation> operations, std::string_view keyspace,
                        const FinalState& final_state);

// ap: the writes that last-writer-wins must not lose if the clocks of the nodes agree: acknowledged
// writes that are missing in the final state, although every value in it was acknowledged before
// they began. A write that began within `slack` after that does not count, because two stamps of
// the same millisecond may have either order.
constexpr Duration clock_slack = std::chrono::milliseconds(5);
LostReport find_sequentially_lost_writes(std::span<const Operation> operations, std::string_view keyspace,
                                         const FinalState& final_state, Duration slack = clock_slack);

// Elements that were added to a set or list and acknowledged, and are on no owner at the end,
// although nothing removes elements. A client that had not seen them has written the whole set
// back.
struct LostElement {
  std::uint64_t added = 0;  // operation index
  std::string key;
  std::string element;
  std::optional<std::uint64_t> overwritten_by{};  // operation index of the first write without it
  bool is_overwritten = false;                    // see mark_overwritten()
};
struct LostElements {
  std::uint64_t judged = 0;
  std::vector<LostElement> lost;  // in the order of the history
};
LostElements find_lost_elements(std::span<const Operation> operations, std::string_view keyspace,
                                const FinalState& final_state);

// For clients that write a set back without a condition. Marks each lost element that a surviving
// write may have replaced: its client had read the set without the element. A durable store allows
// that, if its reads are stale or clients race. The store itself has dropped the other elements.
void mark_overwritten(std::span<const Operation> operations, std::string_view keyspace, const FinalState& final_state,
                      LostElements& elements);

// Compares what the counters hold at the end with the additions. Each counter must lie between its
// acknowledged additions and these together with the unknown ones. The figures are sums of amounts.
struct Miscounts {
  std::uint64_t judged = 0;   // acknowledged
  std::uint64_t lost = 0;     // below the least that the counters must hold
  std::uint64_t surplus = 0;  // above the most
};
Miscounts find_miscounts(std::span<const Operation> operations, std::string_view keyspace,
                         const FinalState& final_state);

}  // namespace rift::chaos::check
