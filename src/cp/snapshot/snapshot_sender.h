// SnapshotSender: sends the leader's state to one peer at a time; others wait in a queue. A pinned
// view of the store keeps the state as it was at the start.
//
// It repeats an offer until the receiver pulls. Each pull names the chunk that the receiver needs
// next, and so acknowledges those before it. Several chunks are in flight at once: as many as the
// link carries, and a short queue (SendWindow). The sender keeps only where each of them begins,
// and reads it again if it is lost. OutgoingSnapshots owns it and sends the messages that it
// returns, on the shard's thread.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "base/send_window.h"
#include "cp/snapshot/snapshot_reader.h"

namespace rift::cp {

class SnapshotSender {
 public:
  struct Want {
    NodeId peer{};
    // The id of the peer's own request. 0: the core wants the snapshot, because the log no longer
    // reaches back to this peer.
    std::uint64_t request_id = 0;
    LogIndex at_least{};  // an older state does not help
    friend bool operator==(const Want&, const Want&) = default;
  };

  explicit SnapshotSender(SnapshotLimits limits) : limits_(limits) {}

  // A peer has one place in the queue, with the id of its own newest request and the highest
  // `at_least` of all its wants.
  void want(const Want& want);
  void postpone(const Want& want);  // moves it to the end of the queue
  // Drops the wants of all other nodes: they have left the group.
  void keep_only(const std::vector<NodeId>& peers);
  const std::vector<Want>& waiting() const { return waiting_; }
  bool is_sending() const { return reader_.has_value(); }
  NodeId to() const { return is_sending() ? current_.peer : NodeId(0); }
  const raft::SnapshotMeta& meta() const { return meta_; }
  // The approximate size of the state that is being sent, or was sent last.
  std::uint64_t state_bytes() const {
    return is_sending() ? std::max(state_bytes_, reader_->position().offset) : state_bytes_;
  }

  // Starts sending and takes `want` out of the queue. Returns false, and changes nothing, if the
  // view is older than `want` needs or cannot be described.
  Result<bool> start(const Want& want, PartitionId partition, std::shared_ptr<env::Snapshot> view, std::uint64_t id,
                     Time now);
  // The offer, if it is time to send it again: the receiver has not started yet.
  std::optional<wire::SnapshotOffer> offer_due(Term term, Time now);
  void pull(NodeId from, const wire::SnapshotPull& pull, Time now);
  // The leader has applied an entry of this size, which the receiver will need after the snapshot.
  void log_grew(std::size_t bytes);
  // The next chunk, if the window and the pace allow one. The pace is one chunk per interval, or
  // twice the growth of the log, up to a burst: the leader holds only so much log.
  Result<std::optional<wire::SnapshotChunk>> next_chunk(Time now);
  bool is_current(NodeId from, std::uint64_t id) const { return is_sending() && from == current_.peer && id == id_; }
  bool is_over(Time now) const;  // there was no progress, or no pull, for too long
  bool is_too_old() const;       // the receiver needs a later state by now
  // Drops the peer's want, unless the peer asked for a snapshot itself.
  void forget(NodeId peer);
  void end();
  void clear();  // empties the queue too: another node leads
  Time next_wake() const;
  void check_invariants() const;

 private:
  struct SentChunk {
    SnapshotReader::Position begin{};
    Time sent{};
  };
  std::uint64_t next_number() const { return first_number_ + sent_.size(); }
  const SentChunk& sent_chunk(std::uint64_t number) const { return sent_[number - first_number_]; }
  std::uint64_t offset_of(std::uint64_t number) const {
    return number == next_number() ? reader_->position().offset : sent_chunk(number).begin.offset;
  }
  wire::SnapshotPull as_meant_by_older_node(wire::SnapshotPull pull) const;
  void take(const wire::SnapshotPull& pull, Time now);
  void restart();
  void acknowledge(std::uint64_t number, Time now);
  void go_back(std::uint64_t number, Time now);
  bool may_send() const;

  SnapshotLimits limits_;
  std::vector<Want> waiting_;
  Want current_;
  std::optional<SnapshotReader> reader_;  // nothing: none is being sent
  std::uint64_t state_bytes_ = 0;         // an estimate of the store, taken at the start
  raft::SnapshotMeta meta_;
  std::uint64_t id_ = 0;
  std::deque<SentChunk> sent_;  // sent and not known to be on the receiver's disk, by number
  std::uint64_t first_number_ = 1;
  std::uint64_t wanted_ = 1;  // the receiver has every chunk below this number
  SendWindow window_;
  Time next_read_{};             // earliest time of the next chunk, unless bytes are owed
  std::int64_t owed_bytes_ = 0;  // for the growth of the log; negative: the last chunk was larger
  Time progress_at_{};           // when the receiver last acknowledged a new chunk
  Time pulled_at_{};             // its last pull
  Time offered_at_{};            // the last offer
  bool is_pulled_ = false;       // the receiver has pulled: no more offers
  bool offer_has_size_ = false;  // the last one had
  // True until the receiver has reported what is on its disk. A receiver of an older version
  // never does, and takes no chunk that it has not asked for.
  bool one_by_one_ = true;
};

}  // namespace rift::cp
