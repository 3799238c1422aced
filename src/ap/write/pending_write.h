// One write that this node has stored and now replicates: which replicas have acknowledged it,
// which have a hint for it, and whether its client still waits. It responds to the client once its
// level is met, or cannot be met. Part of Writes, which sends its copies and keeps its timers.
//
// The write is finished when the client has its response, and every owner has the write or a hint.
// A coordinator that is not an owner (at ANY, or in a sloppy keyspace) adds hints for all owners
// from the start.
//
// Invariants: the write is not counted by a later placement than the replica's, and it began at a
// time that the node's clock has reached.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "ap/hints/hint_book.h"
#include "ap/write/local_writer.h"
#include "ap/write/quorum.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class PendingWrite {
 public:
  // What all writes of one replica use.
  struct Services {
    Core& core;
    HintBook& hints;
  };
  // Takes a new call id. Call start() once the first copies are sent.
  PendingWrite(const Services& services, const Request& request, const LocalWrite& written);

  // Hints the owners that are out of reach, and counts this node's copy if it may.
  Result<void> start(const causal::Stamper::Issued& issued, Turn& turn);
  // Returns false if it ignores the acknowledgement.
  Result<bool> on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn);
  Result<void> on_durable(Turn& turn);  // own_round() is durable
  // Acknowledgements are overdue: adds hints, and asks fallback replicas the first time.
  Result<void> on_overdue(Turn& turn);
  Result<void> hint_missing(Turn& turn);
  // For one of hinted_owners(). The write is sent again at most once to each.
  Result<bool> is_copy_lost(NodeId owner, Turn& turn) const;
  Result<std::size_t> send_again(NodeId owner, Turn& turn);  // returns the size of the message
  // After a step of a move, the write goes to the new owners too, and its level is counted again.
  Result<void> follow_move(Turn& turn);
  // These respond UNKNOWN, if the client still waits.
  Result<void> time_out(Turn& turn);
  Result<void> let_go(Turn& turn);
  void forget_client() { client_waits_ = false; }

  std::uint64_t call_id() const { return call_id_; }
  RequestId request() const { return request_; }
  const Bytes& key() const { return key_; }
  Level level() const { return level_; }  // the effective level: as asked, or higher
  const std::vector<NodeId>& nodes() const { return quorum_.nodes(); }
  const std::vector<NodeId>& hinted_owners() const { return hinted_owners_; }
  causal::Hlc issued_after() const { return issued_after_; }
  // This node acknowledges the write once this round is durable; 0: it did so in start().
  std::uint64_t own_round() const { return own_round_; }
  bool client_waits() const { return client_waits_; }
  bool is_finished() const;
  void check_invariants() const;

 private:
  // What the response says, apart from the replicas.
  struct ForClient {
    Level asked = Level::one;
    Bytes value;  // that of a counter
    bool is_repeated = false;
    causal::Stamp newest;           // the newest known version of the key
    std::uint64_t write_count = 0;  // of the key's slot, when it was written here
  };

  PutQuorum new_quorum() const;
  // Whether `node` is another owner that has neither the write nor a hint for it.
  bool is_owed_to(NodeId node) const;
  Result<void> hint(NodeId target, Turn& turn);
  Result<void> ask_fallbacks(Turn& turn);
  // Returns the size of the message; 0: none was sent.
  Result<std::size_t> send_held(NodeId node, Turn& turn);
  bool meets_level() const;
  Level reached_level() const;
  std::string why_late() const;
  Result<void> respond_if_decided(Turn& turn);
  Result<void> respond(Code code, std::string why, Turn& turn);
  Receipt make_receipt() const;

  Core& core_;
  HintBook& hints_;
  std::uint64_t call_id_;
  RequestId request_;
  Bytes key_;
  causal::Stamp stamp_;
  causal::Hlc issued_after_;
  Level level_;
  PutQuorum quorum_;
  std::uint32_t placement_;              // by which `quorum_` was made
  std::uint32_t highest_placement_ = 0;  // that an acknowledgement has named
  std::uint64_t losses_;                 // Core::losses, when it was written here
  std::uint64_t own_round_ = 0;
  std::vector<NodeId> hinted_owners_;
  std::vector<NodeId> sent_again_;
  bool is_overdue_ = false;
  bool client_waits_ = true;
  ForClient for_client_;
};

}  // namespace rift::ap
