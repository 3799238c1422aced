// The vocabulary of the Raft core: log entries, hard state, configurations and roles. Plain
// values. Config has a codec here, because the core itself reads the payload of a config entry.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/time.h"

namespace rift::raft {

enum class EntryKind : std::uint8_t {
  noop = 1,     // first entry of every leader; with it, entries of older terms are committed
  command = 2,  // opaque to the core
  config = 3,   // payload is encode(Config); in force as soon as it is appended
};

struct Entry {
  Term term{};
  LogIndex index{};
  EntryKind kind = EntryKind::noop;
  // Log time, set by the proposer. It never falls along the log. The core decides nothing by it.
  Duration log_time{};
  Bytes payload{};
  friend bool operator==(const Entry&, const Entry&) = default;
};

// Must be durable before this replica asks for a vote, replies to a request for one, or replies to
// an append. Replies to heartbeats and pre-votes do not wait for it: no vote or commit depends on
// them. A zero vote means that this replica has not voted in the term.
struct HardState {
  Term term{};
  NodeId vote{};
  friend bool operator==(const HardState&, const HardState&) = default;
};

// The members of a group. Each list is sorted and has no duplicates. Learners receive the log but
// count in no quorum. While `outgoing` is not empty, the configuration is joint (thesis 4.3):
// every decision needs a majority of `voters` and a majority of `outgoing`. A node that is being
// demoted is in both `outgoing` and `learners`.
struct Config {
  std::vector<NodeId> voters{};
  std::vector<NodeId> outgoing{};
  std::vector<NodeId> learners{};
  friend bool operator==(const Config&, const Config&) = default;

  bool is_joint() const { return !outgoing.empty(); }
  bool is_voter(NodeId node) const;     // in `voters` or `outgoing`
  bool stays_voter(NodeId node) const;  // in `voters`, which remain after the change
  bool is_member(NodeId node) const;
  std::vector<NodeId> all_voters() const;                       // of both halves, sorted
  std::size_t quorum() const { return voters.size() / 2 + 1; }  // of `voters` alone
};

Result<void> validate(const Config& config);
// Whether `later` may be the next configuration in the log after `earlier`. Both share one set of
// voters whose majority each of them needs, so they cannot decide independently of each other.
bool may_follow(const Config& later, const Config& earlier);
// The payload of a config entry. Stored logs contain it, so the format must not change.
Bytes encode(const Config& config);
// Returns Code::corruption for anything but a valid Config.
Result<Config> decode_config(ByteView bytes);

struct ConfigAt {
  LogIndex index{};
  Config config{};
  friend bool operator==(const ConfigAt&, const ConfigAt&) = default;
};

// The last log entry that a snapshot covers, and the configuration in force there.
struct SnapshotMeta {
  LogIndex index{};
  Term term{};
  Duration log_time{};
  ConfigAt config{};
  friend bool operator==(const SnapshotMeta&, const SnapshotMeta&) = default;
};

enum class Role : std::uint8_t { follower, pre_candidate, candidate, leader };

// Why a role, term or leader changed.
enum class Reason : std::uint8_t {
  started,  // the first event after create()
  // No leader was heard, or a campaign ran out of time: the replica asks for pre-votes. A replica
  // without a vote only forgets the leader.
  election_timeout,
  pre_vote_won,  // a majority would vote for this replica: it campaigns in a new term
  vote_won,
  vote_lost,     // a majority refused
  gave_way,      // another replica asked for pre-votes at the same time and goes first
  leader_heard,  // a message from the leader of this term arrived
  higher_term,   // a message carried a later term
  // The leader got no replies from a quorum for one minimum election timeout.
  lost_quorum,
  transfer,  // the leader told this replica to campaign at once
  // The leader has a successor after a leadership transfer. If the cause is known, one of the
  // next six reasons is reported instead.
  transferred,
  stopping,        // its process ends
  disk_stalled,    // its disk does not keep up
  store_pressure,  // its store accepts no writes
  quarantined,     // its state differs from that of the majority
  asked,           // an administrator chose another leader
  preferred,       // the cluster map prefers another leader
  removed,         // the leader is no voter of the configuration that it committed
  installed,       // a candidate installed a snapshot instead
  leader_gone,     // the leader's process seems to have ended
};

std::string_view to_string(EntryKind kind);
std::string_view to_string(Role role);
std::string_view to_string(Reason reason);

}  // namespace rift::raft
