// The batch that a round writes, until the store has it. On a full disk it stays for later rounds,
// and this class decides what they may add. Used by ShardLoop, which owns the operations.
#pragma once

#include <utility>

#include "env/storage.h"
#include "node/env.h"

namespace rift::node {

class PendingBatch {
 public:
  // `batch` must outlive this object.
  PendingBatch(Env& env, const env::WriteBatch& batch) : env_(env), batch_(batch) {}

  // A round begins. Returns the pressure for its replicas: the disk also counts as full while the
  // store refuses the batch.
  env::Pressure begin_round();
  // False on a full disk if the message of a peer might make the batch too large to be stored. Log
  // entries, even those that delete, get less room than other messages, so that votes and other
  // deletes still fit. For snapshots and copies of ap versions, their replica checks the space.
  bool has_room_for(const Bytes& message) const;
  // False if the store refuses the batch, which has reached its largest size. The caller must
  // refuse writes then.
  bool has_room_for_requests() const;
  // Returns the index of the first operation that was added since the last call.
  std::size_t take_new() { return std::exchange(seen_, batch_.size()); }

  // Offers the batch to the store. True: the store has it, and the caller must clear it. False:
  // the store has no room for it, or had none and due() has not come. Errors: the store has failed.
  Result<bool> store();
  bool has_failed() const { return has_failed_; }  // for good: no round runs any more
  bool is_refused() const { return is_refused_; }
  Time due() const { return due_; }  // when store() must be called next

 private:
  Env& env_;
  const env::WriteBatch& batch_;
  std::size_t seen_ = 0;
  Time due_ = Time::max();   // set while the batch waits
  bool is_refused_ = false;  // the store had no room for it
  bool has_failed_ = false;
  bool is_full_ = false;  // the disk is full, in this round
};

}  // namespace rift::node
