// The lost-write ledger of a node. Last-writer-wins can discard an acknowledged write that the
// winner's writer had not seen. The ledger keeps both versions in full. The replica that merges
// them writes the row in the batch of the merge. Bounded in bytes and age; the oldest rows go
// first. One per node; used by its ap replicas on the shard's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <string>

#include "base/limits.h"
#include "causal/version.h"
#include "replica/turn.h"
#include "topology/catalog.h"

namespace rift::ap {

class Ledger {
 public:
  struct Bounds {
    std::uint64_t bytes_max = limits::ledger_bytes_max;
    Duration age_max = limits::ledger_age_max;
  };
  Ledger(NodeId self, Bounds bounds) : self_(self), bounds_(bounds) {}
  explicit Ledger(NodeId self) : Ledger(self, Bounds{}) {}

  struct Loss {
    PartitionId partition;
    ByteView key;
    const causal::Envelope& winner;
    const causal::Envelope& loser;
  };
  // Bounds on the current time, because clocks and stamps may be wrong. Rows are dated with
  // `latest` and expire by `earliest`.
  struct Moment {
    WallTime latest;
    WallTime earliest;
  };
  // Records a loss. Repeated messages may report it again, so recently recorded ones are skipped.
  Result<void> keep(Turn& turn, const Moment& now, const Loss& loss);
  // Call when a replica stops: the loop drops what its Turn wrote, perhaps a deletion of old rows.
  // The next loss begins to count the rows again.
  void rows_dropped();
  // No row is older. A scan that starts here steps over no erased rows.
  WallTime oldest() const { return is_counted_ ? oldest_ : WallTime(); }
  // Call at the start and whenever partitions were dropped, because their values must not stay
  // readable. Returns true if the caller must start to call forget_some() until that returns
  // false.
  bool forget_dropped();
  // Checks one page of rows, because the ledger may be long. Returns false when it has checked
  // all.
  Result<bool> forget_some(const topology::Catalog& catalog, Turn& turn);

 private:
  static constexpr std::size_t remembered_max = 4096;
  // hash of partition and key; dot of the loser
  using LossId = std::pair<std::uint64_t, causal::Dot>;

  Result<void> count_some(Turn& turn);
  WallTime trusted_expiry(WallTime now, Time steady);
  Result<void> make_room(Turn& turn, WallTime now, std::uint64_t bytes);
  Result<std::string> end_of_oldest(Turn& turn, WallTime too_old, std::uint64_t bytes_left);
  void remember(const LossId& loss);

  NodeId self_;
  Bounds bounds_;
  bool is_counted_ = false;
  std::string counted_to_;  // until is_counted_: bytes_ and oldest_ cover the rows before this key
  std::uint64_t bytes_ = 0;
  WallTime oldest_ = WallTime::max();
  Time looked_at_ = Time::min();  // the last round that looked for expired rows
  // Rows from before believed_ expire. too_old_ is the next such time. It becomes believed_ at
  // believed_at_, if the clock has not gone back by then.
  Time believed_at_ = Time::min();
  WallTime too_old_ = WallTime::min();
  WallTime believed_ = WallTime::min();
  std::set<LossId> recent_;
  std::deque<LossId> recent_in_order_;
  bool is_forgetting_ = false;
  std::string cursor_;  // of forget_some
};

}  // namespace rift::ap
