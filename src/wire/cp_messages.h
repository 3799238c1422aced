// The messages between the replicas of a cp partition, beside those of raft (raft/messages.h). A
// `token` pairs a reply with its request.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "raft/messages.h"
#include "wire/codec.h"

namespace rift::wire {

// A follower asks the leader for a ReadIndex, for reads that wait on the follower.
struct ReadIndexRequest {
  static constexpr unsigned kind = 10;
  Term term;
  // Never reused: each incarnation of the follower starts at another random number.
  std::uint64_t token = 0;
  friend bool operator==(const ReadIndexRequest&, const ReadIndexRequest&) = default;
};
void fields(auto& io, Is<ReadIndexRequest> auto& m) {
  io.scalar(1, m.term);
  io.scalar(2, m.token);
}

struct ReadIndexReply {
  static constexpr unsigned kind = 11;
  Term term;
  std::uint64_t token = 0;
  bool granted = false;  // false: ignored, because the follower repeats its request
  LogIndex index;        // serve the reads once applied >= index
  friend bool operator==(const ReadIndexReply&, const ReadIndexReply&) = default;
};
void fields(auto& io, Is<ReadIndexReply> auto& m) {
  io.scalar(1, m.term);
  io.scalar(2, m.token);
  io.scalar(3, m.granted);
  io.scalar(4, m.index);
}

// A replica that the map does not name asks whether its group has removed it. The leader replies
// once its committed configuration does not include the asker.
struct RemovalQuery {
  static constexpr unsigned kind = 13;
  MapEpoch epoch;  // of the map that does not name the asker
  friend bool operator==(const RemovalQuery&, const RemovalQuery&) = default;
};
void fields(auto& io, Is<RemovalQuery> auto& m) { io.scalar(1, m.epoch); }

struct RemovalReply {
  static constexpr unsigned kind = 14;
  MapEpoch epoch;  // of the query; the leader's map has the same
  // The leader's commit index. The asker was removed, unless its log has a configuration above it.
  LogIndex commit;
  friend bool operator==(const RemovalReply&, const RemovalReply&) = default;
};
void fields(auto& io, Is<RemovalReply> auto& m) {
  io.scalar(1, m.epoch);
  io.scalar(2, m.commit);
}

// A snapshot transfer. The leader offers a view of its state that it keeps open, and the receiver
// pulls the chunks on the bulk lane.
struct SnapshotOffer {
  static constexpr unsigned kind = 22;
  Term term;
  std::uint64_t id = 0;          // of the view: one id always means the same chunks
  std::uint64_t request_id = 0;  // of the SnapshotRequest that this answers; 0: none
  raft::SnapshotMeta meta;
  // Approximate size of the state. Left out of every second offer, because older nodes refuse an
  // offer that has it; they never send it.
  std::uint64_t bytes = 0;
  friend bool operator==(const SnapshotOffer&, const SnapshotOffer&) = default;
};
void fields(auto& io, Is<SnapshotOffer> auto& m) {
  io.required(1, m.term);
  io.fixed(2, m.id);
  io.fixed(3, m.request_id);
  io.message(4, m.meta);
  io.scalar(5, m.bytes);
}

// Older nodes drop a pull that sets `again` or `durable`, so the receiver also sends it without.
struct SnapshotPull {
  static constexpr unsigned kind = 23;
  std::uint64_t id = 0;
  std::uint64_t number = 0;  // the next chunk that is wanted, from 1; all before it have arrived
  bool again = false;        // the chunk is overdue: send again from there
  bool durable = false;      // all chunks before it are on the receiver's disk
  friend bool operator==(const SnapshotPull&, const SnapshotPull&) = default;
};
void fields(auto& io, Is<SnapshotPull> auto& m) {
  io.fixed(1, m.id);
  io.required(2, m.number);
  io.scalar(3, m.again);
  io.scalar(4, m.durable);
}

struct StateRecord {
  Bytes key;  // without partition and generation
  Bytes value;
  friend bool operator==(const StateRecord&, const StateRecord&) = default;
};
void fields(auto& io, Is<StateRecord> auto& m) {
  io.required(1, m.key);
  io.bytes(2, m.value);
}

constexpr std::size_t snapshot_records_max = std::size_t{16} * 1024;  // in one chunk

struct SnapshotChunk {
  static constexpr unsigned kind = 24;
  std::uint64_t id = 0;
  std::uint64_t number = 0;
  std::vector<StateRecord> records;
  // Over all records from the first chunk up to the end of this one.
  std::uint64_t sum = 0;
  bool last = false;
  friend bool operator==(const SnapshotChunk&, const SnapshotChunk&) = default;
};
void fields(auto& io, Is<SnapshotChunk> auto& m) {
  io.fixed(1, m.id);
  io.required(2, m.number);
  io.messages(3, m.records, snapshot_records_max);
  io.fixed(4, m.sum);
  io.scalar(5, m.last);
}

struct SnapshotDone {
  static constexpr unsigned kind = 25;
  std::uint64_t id = 0;
  // True: installed and durable. False: refused or given up; the leader may offer one again later.
  bool installed = false;
  friend bool operator==(const SnapshotDone&, const SnapshotDone&) = default;
};
void fields(auto& io, Is<SnapshotDone> auto& m) {
  io.fixed(1, m.id);
  io.scalar(2, m.installed);
}

// A replica whose own state is unreliable asks for a snapshot.
struct SnapshotRequest {
  static constexpr unsigned kind = 26;
  Term term;
  std::uint64_t request_id = 0;  // a random id, drawn when the replica found out
  LogIndex at_least;             // older snapshots do not help
  // The replica is recovering: it may have forgotten votes, and is silent until a snapshot is
  // installed (cp/repair/repair.h).
  bool amnesiac = false;
  friend bool operator==(const SnapshotRequest&, const SnapshotRequest&) = default;
};
void fields(auto& io, Is<SnapshotRequest> auto& m) {
  io.scalar(1, m.term);
  io.fixed(2, m.request_id);
  io.scalar(3, m.at_least);
  io.scalar(4, m.amnesiac);
}

// The hash of a replica's state at a log index. Sent to the voters as a question, and by them as
// the answer (cp/repair/state_checks.h).
struct StateReport {
  static constexpr unsigned kind = 27;
  LogIndex index;
  std::uint64_t hash = 0;
  bool known = false;  // false: the sender has no hash at this index
  bool is_answer = false;
  friend bool operator==(const StateReport&, const StateReport&) = default;
};
void fields(auto& io, Is<StateReport> auto& m) {
  io.required(1, m.index);
  io.fixed(2, m.hash);
  io.scalar(3, m.known);
  io.scalar(4, m.is_answer);
}

using CpMessage = std::variant<raft::Message, ReadIndexRequest, ReadIndexReply, RemovalQuery, RemovalReply,
                               SnapshotOffer, SnapshotPull, SnapshotChunk, SnapshotDone, SnapshotRequest, StateReport>;
Bytes encode_message(const CpMessage& message);

}  // namespace rift::wire
