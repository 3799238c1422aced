// The messages and records of a transaction across partitions (docs/design/transactions.md).
//
// A message travels as a request with Verb::two_phase, and enters the log of the partition that it
// names. Request::value is the encoded TxnMessage. Response::value is the encoded TxnReply, unless
// the response is a refusal or comes from the dedup window.
#pragma once

#include "wire/records.h"

namespace rift::wire {

// Names one attempt. A transaction that is tried again gets a new id.
using TxnId = Uuid;

enum class TxnPhase : std::uint8_t {
  prepare = 1,  // to each participant: lock the keys of Request::operands, and vote
  decide = 2,   // to the home partition: commit, unless the attempt has been aborted
  finish = 3,   // to a participant: apply or drop the intent
  inquire = 4,  // to the home partition: return the decision, and abort if there is none
  forget = 5,   // to the home partition: only carries TxnMessage::forgotten
  // From a leader to its own group. See cp/txn/commit_records.h.
  count_records = 6,
  drop_records = 7,
};
enum class TxnBranch : std::uint8_t { none = 0, then_steps = 1, else_steps = 2 };

// In the versions of a vote, it stands for the revision that the write will get.
constexpr Revision pending_revision{~std::uint64_t{0}};
constexpr std::size_t txn_key_sample_bytes_max = 64;
constexpr std::size_t txn_forgotten_max = 1024;

struct TxnParticipant {
  PartitionId partition{};
  LogIndex index{};  // of the entry that made its intent
  Bytes key{};       // the start of the first key that it writes; empty: it writes nothing
  bool writes() const { return !key.empty(); }
  friend bool operator==(const TxnParticipant&, const TxnParticipant&) = default;
};

struct TxnMessage {
  TxnPhase phase = TxnPhase::prepare;
  TxnId id{};
  PartitionId home{};   // prepare
  Duration patience{};  // prepare: after this time, the participant may have the attempt aborted
  bool waits = false;   // prepare: queue for locked keys, instead of being refused
  // decide, finish: the steps to apply; none: nothing is written. prepare: unless none, it only
  // asks an existing intent for the trial that its vote has left out.
  TxnBranch branch = TxnBranch::none;
  // decide: all. finish: all, or writers_named_by() the receiver. inquire: the one that asks.
  std::vector<TxnParticipant> participants{};
  std::optional<DedupOutcome> outcome{};  // decide, with Request::op: the client's answer
  std::vector<TxnId> forgotten{};         // decisions that every writer has applied
  std::uint64_t write_bytes = 0;          // decide, finish: its share of a log entry
  // decide, finish: how many participants write. 0: none, or a member may run an earlier release.
  std::uint32_t writers = 0;
  friend bool operator==(const TxnMessage&, const TxnMessage&) = default;
};
Bytes encode(const TxnMessage& message);
Result<TxnMessage> decode_txn_message(ByteView bytes);

// What a participant's steps of one branch would return.
struct TxnTrial {
  Code code = Code::ok;
  std::string why{};
  std::uint32_t failed_step = 0;
  std::vector<Item> items{};  // one for each step; after a failure, only what that step met
  friend bool operator==(const TxnTrial&, const TxnTrial&) = default;
};

struct TxnReply {
  // prepare: the vote. A trial is left out if its branch cannot run, or both are too large.
  LogIndex index{};
  bool holds = false;  // this participant's compares
  std::optional<TxnTrial> then_trial{};
  std::optional<TxnTrial> else_trial{};
  // decide, inquire: the decision.
  bool is_committed = false;
  TxnBranch branch = TxnBranch::none;
  std::vector<TxnParticipant> participants{};
  Revision revision{};  // decide, finish: of this partition's write; 0: none, or not known
  friend bool operator==(const TxnReply&, const TxnReply&) = default;
};
Bytes encode(const TxnReply& reply);
Result<TxnReply> decode_txn_reply(const Bytes& bytes);  // keys and values are slices

// state_cp, tag t: an intent, or a decision that some writer may still ask for. Tag u: one of the
// last commits that wrote to this partition, by which a quorum recovery finds torn transactions.
struct TxnRecord {
  enum class Kind : std::uint8_t { intent = 1, decision = 2, commit = 3 };
  Kind kind = Kind::intent;
  TxnId id{};
  PartitionId home{};
  LogIndex index{};  // of the entry that wrote the record
  Duration patience{};
  Operands part{};  // intent: this partition's compares and steps
  // The rest is for decisions and commits.
  TxnBranch branch = TxnBranch::none;
  std::vector<TxnParticipant> participants{};
  Revision revision{};
  std::uint32_t writers = 0;  // commit: their number, if `participants` leaves some out
  friend bool operator==(const TxnRecord&, const TxnRecord&) = default;
};
Bytes encode(const TxnRecord& record);                    // with a checksum
Result<TxnRecord> decode_txn_record(const Bytes& bytes);  // keys and values are slices

// These decide what is stored, so they must not change.
constexpr std::uint32_t txn_commits_kept = 16 * 1024;                       // per partition
constexpr std::uint64_t txn_commit_bytes_max = std::uint64_t{1024} * 1024;  // of those records
constexpr std::size_t txn_writers_named_max = 4;
constexpr std::size_t txn_open_max = 4096;  // intents and decisions, per partition
constexpr std::size_t txn_open_bytes_max = std::size_t{32} * 1024 * 1024;

std::uint32_t count_writers(const std::vector<TxnParticipant>& participants);
// The writers that the commit record of `partition` names: all, if they are few. Otherwise itself
// and the next one in a circle. So if only some writers have a record, one of these names another
// that has none.
std::vector<TxnParticipant> writers_named_by(PartitionId partition, std::vector<TxnParticipant> participants);

const std::vector<Step>& steps_of(const Operands& txn, TxnBranch branch);
// TxnMessage::write_bytes for the participant that holds `part`.
std::uint64_t write_bytes_of(const Operands& part);
void fill_pending_revision(Version& version, Revision revision);

}  // namespace rift::wire
