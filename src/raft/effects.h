// The inputs and outputs of the Raft core. Restored is what the disk held at start. Context is
// the environment of one verb. Effects is the work that the core asks for; cp takes it once after
// a batch of verbs. Used by cp on the shard's thread.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/limits.h"
#include "base/marks.h"
#include "raft/messages.h"

namespace rift::raft {

// Reads entries that the core no longer holds in memory from the store. The answers must include
// what all earlier Effects have changed.
class LogReader {
 public:
  virtual ~LogReader() = default;
  // Returns entries from `from` to at most `to`: at least one, and further ones while their
  // payloads stay within bytes_max.
  virtual Result<std::vector<Entry>> read(LogIndex from, LogIndex to, std::size_t bytes_max) = 0;
  virtual Result<std::optional<Term>> term(LogIndex index) = 0;  // nothing: no such entry
};

struct Context {
  Time now;
  LogReader& log;
  Recorder* recorder = nullptr;  // for MARK: tests check that rare branches were reached
  // Messages that no quorum needs may wait. A peer that is sent one now gets the next at this time.
  Time pause_end = Time::min();
  // The standbys get what is proposed now no earlier than this (standby.cc).
  Time standbys_rest_until = Time::min();
};

struct Options {
  NodeId self{};
  Duration heartbeat_interval = limits::heartbeat_interval;
  Duration election_timeout_min = limits::election_timeout_min;
  Duration election_timeout_max = limits::election_timeout_max;
  // Per message. A larger entry travels alone.
  std::size_t append_bytes_max = limits::entry_bytes_soft;
  std::size_t peer_in_flight_messages_max = limits::peer_in_flight_messages_max;
  std::size_t peer_in_flight_bytes_max = limits::peer_in_flight_bytes_max;
  std::size_t uncommitted_bytes_max = limits::uncommitted_bytes_max;
  // Above this size, entries that are committed and durable leave the memory and are read back
  // from the store.
  std::size_t log_memory_bytes_max = 16 * limits::mebi;
  bool has_standbys = false;      // whether voters that no majority needs may wait (standby.cc)
  bool check_invariants = false;  // after every verb; the simulator sets it
};

// What a restart found on disk. All of it must be durable before create(): otherwise a power loss
// could take away entries that this replica acknowledges.
struct Restored {
  HardState hard_state{};
  // Ascending: the configuration in force at `applied`, and every later one. Empty: none is known
  // yet.
  std::vector<ConfigAt> configs{};
  // The oldest entry still stored. After a snapshot or a compaction it is above 1; then the term
  // and the log time of the entry before it are needed too.
  LogIndex first_index{1};
  Term before_term{};
  Duration before_log_time{};
  LogIndex last_index{};  // first_index - 1: empty log
  Term last_term{};
  Duration last_log_time{};
  LogIndex applied{};
  // Optional: the newest entries, up to last_index, so that the log starts with entries in memory.
  std::vector<Entry> tail{};
};

// Bootstrap of a group: every initial voter starts with the same first entry, at index 1 of
// term 1, which is durable and not yet applied.
Entry founding_entry(const Config& config);
Restored founded(const Config& config);

struct Proposal {
  Bytes payload{};
  Duration log_time{};  // raised to that of the last entry if it is lower
};

struct Proposed {
  Term term{};
  LogIndex first{};  // the proposals are at [first, first + size)
};

// Identifies one round of ReadIndex requests. Numbers grow within a term and mean nothing in
// another one.
struct ReadRound {
  Term term{};
  std::uint64_t number = 0;
  friend auto operator<=>(const ReadRound&, const ReadRound&) = default;
};

struct ReadReady {
  ReadRound position{};
  LogIndex index{};  // serve the reads once the state is applied up to here
};

// Tells the core that its own log is durable up to `index`. `writer` is the term in which the write
// was made, and entry_term the term of the entry at `index`: with them the core recognises an
// acknowledgement from before a change of term or an overwrite, and drops it. `vote` is the vote
// that was written: one that was given later in the same term is not durable yet.
struct SelfAck {
  Term writer{};
  LogIndex index{};
  Term entry_term{};
  NodeId vote{};
  friend bool operator==(const SelfAck&, const SelfAck&) = default;
};

// The entries [from, to] of earlier Effects are void. Delete them before writing `entries`, or some
// would stay in the store behind a shorter log.
struct Truncation {
  LogIndex from{};
  LogIndex to{};
  friend bool operator==(const Truncation&, const Truncation&) = default;
};

// Proves that the proposals of this replica in `term` at [first, last] will never be committed:
// each index holds a committed entry of another term, or lies behind a committed entry of a later
// term.
struct Superseded {
  Term term{};
  LogIndex first{};
  LogIndex last{};
  friend bool operator==(const Superseded&, const Superseded&) = default;
};

struct RoleChange {
  Role role = Role::follower;
  Term term{};
  NodeId leader{};  // 0: unknown
  Reason reason = Reason::started;
  friend bool operator==(const RoleChange&, const RoleChange&) = default;
};

// Asks for a snapshot for a peer that the log cannot serve. The snapshot must include the entry
// `at_least`: an older state would bring back configurations in which an earlier incarnation of
// the peer had a vote. Repeated with every heartbeat reply until the peer has enough of the log.
struct SnapshotWanted {
  NodeId peer{};
  LogIndex at_least{};  // 0: any snapshot will do
};

// The work that the core asks for, in this order:
// 1. Write one atomic batch: `installed` (an empty log that starts after the snapshot),
//    `truncation`, `entries`, `hard_state`.
// 2. Send `send_now`; this may also happen before the write.
// 3. Send `when_durable` and return `self_ack` once this batch and every earlier one are durable,
//    even if this batch writes nothing.
struct Effects {
  std::vector<Outbound> send_now{};
  std::optional<Truncation> truncation{};
  std::vector<Entry> entries{};
  std::optional<HardState> hard_state{};
  std::vector<Outbound> when_durable{};
  std::optional<SelfAck> self_ack{};  // goes to Raft::log_durable()
  // Committed, but maybe not yet durable here: apply entries only up to Raft::applicable().
  LogIndex commit{};
  std::vector<ReadReady> reads_ready{};
  std::vector<ReadRound> reads_failed{};  // leadership was lost first; for tests: cp uses `changes`
  std::vector<RoleChange> changes{};      // oldest first
  std::vector<Superseded> superseded{};
  std::vector<SnapshotWanted> snapshot_wanted{};
  // The log and the state are replaced by this snapshot. It does not tell the outcome of this
  // replica's own proposals up to its index.
  std::optional<SnapshotMeta> installed{};

  bool writes() const {
    return truncation.has_value() || !entries.empty() || hard_state.has_value() || installed.has_value();
  }
};

}  // namespace rift::raft
