// Coordinates writes: stamps the write above the stored version, stores it, sends
// copies at once, and replies when enough owners have acknowledged. Part of ApReplica.
//
// A write stays in the pending table until every owner has acknowledged it durably or has a hint,
// whatever the client was told. No other coordinator takes it over. A coordinator that is not an
// owner (at ANY, or in a sloppy keyspace) adds hints for all owners from the start.
#pragma once

#include <map>

#include "ap/hints/hint_book.h"
#include "ap/write/copy_batches.h"
#include "ap/write/quorum.h"
#include "ap/write/update.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class Writes {
 public:
  Writes(Core& core, HintBook& hints) : core_(core), hints_(hints), copies_(core.options) {}

  // Returns the reason to refuse the write before it begins, if there is one. submit() checks it
  // itself; WriteQueries also does, before it asks the owners.
  std::optional<Response> refusal(const Request& request, Turn& turn) const;
  // Stamps the write above the version stored here, above `newest_reported`, which an owner is
  // known to hold, and above what the client has seen.
  Result<void> submit(const Request& request, const causal::Stamp& newest_reported, Turn& turn);
  // Call before each call of the replica returns.
  void flush_copies(Turn& turn) { copies_.flush(turn); }
  bool waits(std::uint64_t call_id) const { return pending_.contains(call_id); }
  Result<void> on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn);
  // Call when more of Core::rounds are durable.
  Result<void> on_durable(Turn& turn);
  // Runs when `hint_after` has passed, and from then on every `read_retry` while the client waits.
  Result<void> on_deadline(std::uint64_t call_id, Turn& turn);
  void cancel(Cancelled cancelled);
  // Call when the owners may have changed. Writes stop waiting for nodes that are not owners. After
  // a step of a move, they go to the new owners too, and their level is counted again.
  Result<void> observe(Turn& turn);
  // Call when this node no longer serves the partition. Replies to all waiting clients and adds
  // hints for what other owners lack.
  Result<void> let_go(Turn& turn);
  // Adds a hint for every missing acknowledgement. Call before a clean stop.
  Result<void> drain(Turn& turn);

  // Every write that this node has coordinated, with a stamp at or below this one, is held by all
  // owners, or has hints in this Turn's batch or an earlier one.
  causal::Hlc low_water() const;
  std::size_t size() const { return pending_.size(); }
  void check_invariants() const;

 private:
  struct Pending {
    RequestId request;
    Bytes key;
    causal::Stamp stamp;
    // The newest stamp of this node before this write.
    causal::Hlc issued_after;
    PutQuorum quorum;
    Level asked = Level::one;
    Level level = Level::one;  // the effective level: as asked, or higher
    Time deadline{};
    bool client_waits = false;
    causal::Stamp newest{};         // the newest known version of the key
    std::uint64_t write_count = 0;  // of the key's slot, when it was written here
    std::vector<NodeId> hinted_owners;
    // This node acknowledges the write once this round is durable; 0: it has done so.
    std::uint64_t own_round = 0;
    std::uint32_t placement = 0;          // by which `quorum` was made
    std::uint32_t highest_placement = 0;  // that an acknowledgement has named
    Bytes value{};                        // for the answer: that of a counter
    bool is_repeated = false;
    bool is_overdue = false;           // `hint_after` has passed
    std::vector<NodeId> sent_again{};  // see send_lost_copies()
    std::uint64_t losses = 0;          // Core::losses, when it was written here
    Time hint_at{};
  };
  using Entry = std::map<std::uint64_t, Pending>::iterator;

  std::optional<Response> refuse_seen(const Request& request, const causal::Stamp& known, Turn& turn) const;
  std::optional<Response> refuse_update(const Request& request, const Result<Update>& update, causal::Hlc known,
                                        Turn& turn) const;
  Result<void> begin(const Request& request, Slot slot, causal::Hlc above, std::optional<Update> update, Turn& turn);
  causal::Stamper::Issued issue(causal::Hlc above, Turn& turn);
  // Stamps the write and stores it here. The caller sends it to the other owners. The slot holds
  // the winner afterwards; in a keyspace ordered by wall clocks that may be the version that was
  // there before.
  Result<causal::Stamper::Issued> write_here(const Request& request, Slot& slot, causal::Hlc above,
                                             causal::Envelope& envelope, Turn& turn);
  causal::Stamper::Issued update_here(Update& update, Slot& slot, causal::Hlc above, causal::Envelope& envelope,
                                      Turn& turn);
  PutQuorum new_quorum(Level level) const;
  bool meets_level(const Pending& pending) const;
  std::string why_late(const Pending& pending) const;
  Level level_reached_by(const Pending& pending) const;
  Result<void> follow_move(std::uint64_t call_id, Pending& pending, Turn& turn);
  void send_copies(std::uint64_t call_id, const Pending& pending, const causal::Envelope& envelope,
                   const causal::Stamper::Issued& issued, Turn& turn);
  // Returns the size of the message; 0: none was sent.
  Result<std::size_t> send_held(std::uint64_t call_id, const Pending& pending, NodeId node, Turn& turn);
  Result<void> send_lost_copies(std::uint64_t call_id, Pending& pending, Turn& turn);
  Result<void> ask_fallbacks(std::uint64_t call_id, Pending& pending, Turn& turn);
  Result<void> admit(std::uint64_t call_id, Pending pending, Duration budget, Turn& turn);
  Result<void> hint(Pending& pending, NodeId target, Turn& turn);
  Result<void> hint_missing(Pending& pending, Turn& turn);
  Result<void> answer_if_decided(Pending& pending, Turn& turn);
  Result<void> answer(Pending& pending, Code code, std::string why, Turn& turn);
  void finish(Entry entry);
  // The client has its reply, and every owner has the write or a hint for it.
  bool finished(const Pending& pending) const;

  Core& core_;
  HintBook& hints_;
  CopyBatches copies_;
  // By call id. These rise, so the oldest write comes first; low_water() relies on that.
  std::map<std::uint64_t, Pending> pending_;
  std::size_t bytes_ = 0;
  DiskWaits own_disk_;
  Time next_lost_copy_{};  // as the throttle of hints allows
};

}  // namespace rift::ap
