// A history: what clients asked, what they were answered and when, and which faults were injected.
// Plain values. The SDK and chaos/load record them, lines.h writes and reads them, and chaos/check
// judges them. All times of a history come from one clock. One thread owns a History.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/outcome.h"
#include "base/time.h"
#include "history/text.h"

namespace rift::history {

// What an operation does to its key. The operations on a key tell what it is: a register (the
// first four), a set, a list, a counter, a stock of one item, a lock, a wallet, or a queue.
enum class Kind : std::uint8_t {
  read,
  write,
  cas,
  erase,
  add,        // an element to a set
  append,     // an element to a list
  increment,  // a counter by `amount`
  buy,        // the last item; `value` names the receipt
  lock,       // `value` names the holder, `revision` is the fence, `ttl` the lease
  unlock,
  transfer,  // money between two accounts of a wallet
  other,     // `value` names it, such as "scan": recorded, and checked by nobody
  enqueue,   // a job, which `value` names, to a queue
  run,       // a worker ran that job; this is no request
  txn,       // reads and appends on several lists, which `value` holds (txn.h)
};
// What history files call them, in the same order.
inline constexpr std::array kind_names = {"read", "write",  "cas",      "delete", "add",     "append", "incr", "buy",
                                          "lock", "unlock", "transfer", "other",  "enqueue", "run",    "txn"};

// The side of the node while links were cut; none outside a cut.
enum class Side : std::uint8_t { none, majority, minority };

// What the times of an operation count. In a history without times, "second" N is the N-th line of
// its file, or the N-th event if events share a line. Such times only give an order.
enum class Scale : std::uint8_t { time, line, event };

using Value = OptionalText;  // nullopt: the key is absent

// For Operation::index of operations that a HistoryWriter writes without a number. A reader then
// takes the number of the line.
constexpr std::uint64_t no_index = ~std::uint64_t{0};

// One attempt. `invoke` is taken before the request is sent and `complete` after the answer
// arrived, so the operation took effect, if at all, in the closed interval [invoke, complete].
struct Operation {
  // Number of the invocation among all events: invocations, completions and faults. Witnesses name
  // operations by it.
  std::uint64_t index = 0;
  std::uint64_t completion_index = 0;  // index of the completion
  // As in Jepsen, a process runs one operation at a time and is retired after an unknown outcome.
  std::uint64_t process = 0;
  Text keyspace;
  Text key;
  // What is written, added or appended, or what a read returned. The elements of a set or list are
  // separated by spaces, and so are the balances of a wallet.
  Value value;
  // cas: the value that it requires. add, append: the whole set that the client had read before.
  Value expected;
  // If has_seen: what a failed cas found, what a counter became, or nullopt for a delete that found
  // nothing.
  Value seen;
  Text error;
  // Identifies the write whose result was written or read. A tombstone has a version too. ap:
  // "hlc.node.incarnation.sequence", with hlc and incarnation in hex. cp: the revision, in decimal.
  Text version;
  // cp: the position of the write in the order of its group; 0 if unknown.
  std::uint64_t revision = 0;
  std::uint64_t client = 0;
  // Each value that chaos/load writes contains (client, sequence) and is therefore unique.
  std::uint64_t sequence = 0;
  // When the open loop wanted to send it. Availability uses this time.
  Time scheduled{};
  Time invoke{};
  // Time::max() if the operation was still open when the history ended.
  Time complete = Time::max();
  std::int64_t amount = 0;   // increment
  Duration ttl{};            // write, lock: the time to live; 0: for ever
  Duration max_staleness{};  // read: the bound that it asked for, with `level` ONE; 0: none
  NodeId node;
  Kind kind = Kind::read;
  Side side = Side::none;  // for readers of the history; the checkers use Timeline
  bool has_seen = false;
  bool is_number = false;     // read: a file had the value as a JSON number (adds.h)
  bool has_accounts = false;  // read, transfer: of Jepsen's bank (accounts.h)
  Scale scale = Scale::time;
  Outcome outcome = Outcome::unknown;
  Level level = Level::unspecified;
  // The lower level that a degraded answer reached; unspecified if the answer is not degraded.
  Level held = Level::unspecified;
  Code code = Code::ok;

  friend bool operator==(const Operation&, const Operation&) = default;
};

// Evidence that a cut had an effect on one directed link.
struct LinkProof {
  NodeId from{};
  NodeId to{};
  std::uint64_t bytes_held = 0;
  std::uint64_t connections = 0;  // held or refused; in the simulator, held frames too
  std::uint64_t packets = 0;      // dropped by a packet network; `bytes_held` has their size
  std::uint64_t proof() const { return bytes_held + connections; }
  friend bool operator==(const LinkProof&, const LinkProof&) = default;
};

// A fault that was injected, or an event in the cluster: "cut", "heal", "kill", "leader", ...
struct FaultRecord {
  std::uint64_t index = 0;
  Time at{};
  std::string name{};
  std::vector<std::vector<NodeId>> groups{};  // cut: nodes that can still reach each other
  std::vector<LinkProof> links{};
  std::string keyspace{};  // leader: the keyspace that it leads
  NodeId node{};           // leader: the node that leads
  friend bool operator==(const FaultRecord&, const FaultRecord&) = default;
};

struct History {
  std::vector<Operation> operations;  // by index
  std::vector<FaultRecord> faults;
  friend bool operator==(const History&, const History&) = default;
};

inline bool is_write(const Operation& op) {
  return op.kind != Kind::read && op.kind != Kind::other && op.kind != Kind::run;
}
inline bool is_done_write(const Operation& op) { return is_write(op) && op.outcome == Outcome::done; }

// Whether the service answered: the operation was done, or its condition did not hold.
inline bool is_answered(const Operation& op) {
  return op.outcome == Outcome::done || (op.outcome == Outcome::not_done && op.code == Code::condition_failed);
}

// Jepsen's `acquire` and `release`: they name no holder.
inline bool is_of_mutex(const Operation& op) { return (op.kind == Kind::lock || op.kind == Kind::unlock) && !op.value; }

std::string to_string(Time time, Scale scale);  // "8.200 s", "line 12", "event 12"

// The name of a function in a history: "read", "delete", "incr", ...
std::string_view to_string(Kind kind);
std::optional<Kind> parse_kind(std::string_view text);
std::string_view to_string(Side side);  // "none", "majority", "minority"

}  // namespace rift::history
