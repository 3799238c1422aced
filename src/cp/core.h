// What the parts of one cp replica share: the Raft core, the state machine, and what all answers
// have in common. It makes no decisions of its own. CpReplica owns it; the parts hold a reference.
#pragma once

#include <deque>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "cp/apply/applier.h"
#include "cp/apply/log_clock.h"
#include "cp/members/lag_meter.h"
#include "cp/members/role_log.h"
#include "cp/options.h"
#include "cp/repair/repair.h"
#include "raft/raft.h"
#include "wire/cp_messages.h"

namespace rift::cp {

struct Counters {
  std::uint64_t writes = 0, entries_proposed = 0, entries_applied = 0, commands_applied = 0;
  std::uint64_t reads_local = 0, reads_linearizable = 0, read_rounds = 0, read_retries = 0;
  std::uint64_t compactions = 0, snapshots_sent = 0, snapshots_installed = 0, snapshots_damaged = 0, healed = 0;
  std::uint64_t watch_answers = 0, messages_dropped = 0, superseded = 0, unknown = 0, refused = 0, role_changes = 0;
  std::uint64_t txn_conflicts = 0;
};

// What one call into CpReplica (submit, receive, tick and so on) works with. One round of the shard
// loop may make several such calls.
struct Round {
  Turn& turn;
  raft::Context context;
};

// The entries that this leader has proposed by Core::propose() and not applied yet. While this
// node's disk hangs, the other voters still commit, so Writes limits the bytes of these entries.
class UnappliedEntries {
 public:
  void add(LogIndex index, const Bytes& payload);
  void forget(LogIndex up_to);
  std::size_t bytes() const { return bytes_; }
  const std::deque<std::pair<LogIndex, Bytes>>& entries() const { return entries_; }

 private:
  std::deque<std::pair<LogIndex, Bytes>> entries_;  // with their payloads
  std::size_t bytes_ = 0;
};

struct Core {
  // Proposes entries and counts them as unapplied.
  Result<raft::Proposed> propose(std::span<const raft::Proposal> entries, Round& round);
  // Proposes a command that no client has asked for. A refusal is no error: a caller that needs
  // the entry must check that the log has grown.
  Result<void> propose_internal(const wire::Command& command, Round& round);
  void send(NodeId to, env::Lane lane, const wire::CpMessage& message, Turn& turn) const;

  // The fields that all receipts have in common.
  Receipt receipt(Level asked) const;
  // `why` and `hint` are texts for people: the reason, and what to try.
  Response refusal(RequestId id, Code code, std::string why, std::string hint = {}) const;
  // For a request that cannot wait any longer for `blocker`; null: for others that want its keys.
  Response refusal_for_lock(RequestId id, const OpenTxn* blocker, Time now) const;
  std::string why_no_leader(Time now) const;
  // False on a new replica: it must not serve reads or watches, because its state is still empty.
  bool has_copy() const { return raft.config() != nullptr; }
  std::string why_no_copy() const;
  // Precondition: another node leads, or this leader is transferring its leadership.
  std::string why_not_leader() const;
  std::optional<NodeId> unreachable_voter() const;
  std::optional<NodeId> needed_voter_without_room() const;
  // True when the peer has answered within an election timeout.
  bool is_active(const raft::PeerStatus& peer, Time now) const {
    return peer.answers(now, options.raft.election_timeout_min + raft.round_trip());
  }

  Options options;
  Space space;
  raft::Raft raft;
  Applier applier;
  RoleLog roles;
  LogClock log_clock{};
  LagMeter lag{};
  UnappliedEntries unapplied{};
  topology::ViewPtr view{};  // null: the node has told none yet
  Health health = Health::good;
  UnreadableState unreadable{};
  KeyLocks read_claims{};  // new prepares wait for these keys (read/read_intents.cc)
  Time last_run{};         // of the replica
  Counters counters{};
};

}  // namespace rift::cp
