// Coordinates writes. LocalWriter stamps and stores each one. This class sends its copies at once,
// keeps it in the pending table (pending_write.h), and passes each event to it. Part of ApReplica.
//
// A write stays in the table until every owner has acknowledged it durably or has a hint, whatever
// the client was told. No other coordinator takes it over.
//
// Invariant: the count of bytes, which bounds the table, is that of the writes in it.
#pragma once

#include <map>

#include "ap/hints/hint_book.h"
#include "ap/write/copy_batches.h"
#include "ap/write/local_writer.h"
#include "ap/write/pending_write.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class Writes {
 public:
  Writes(Core& core, HintBook& hints) : core_(core), hints_(hints), copies_(core.options) {}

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
  struct Row {
    PendingWrite write;
    Time deadline{};  // of the client
    Time hint_at{};   // from then on, silent owners get hints even if no client waits
  };
  using Entry = std::map<std::uint64_t, Row>::iterator;

  void send_copies(const PendingWrite& write, const LocalWrite& written, Turn& turn);
  Result<void> admit(PendingWrite write, Duration budget, Turn& turn);
  Result<void> send_lost_copies(PendingWrite& write, Turn& turn);
  void remove_if_finished(Entry entry);

  Core& core_;
  HintBook& hints_;
  CopyBatches copies_;
  // By call id. These rise, so the oldest write comes first; low_water() relies on that.
  std::map<std::uint64_t, Row> pending_;
  std::size_t bytes_ = 0;
  DiskWaits own_disk_;
  Time next_lost_copy_{};  // as the throttle of hints allows
};

}  // namespace rift::ap
