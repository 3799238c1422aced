// Upkeep: what a leader proposes without a request. It deletes expired keys, compacts a long
// history, trims commit records, and advances log time. All of it happens only by log entries, and
// is judged again when the entry is applied. CpReplica owns it, on the shard's thread.
#pragma once

#include "cp/core.h"
#include "cp/repair/hash_check.h"

namespace rift::cp {

class Upkeep {
 public:
  Upkeep(Core& core, const HashCheck& hash_check) : core_(core), hash_check_(hash_check) {}

  // CpReplica calls this in each tick while its health is good, on a leader at least once per
  // heartbeat. Proposes one entry at a time, however many writes there are: the next one depends on
  // what this one leaves.
  Result<void> propose(Round& round);
  // The next upkeep proposes an entry even if there is nothing to do: its acknowledgements show
  // how fast the peers are.
  void request_entry() { is_entry_wanted_ = true; }
  bool is_entry_wanted() const { return is_entry_wanted_; }
  Time next_wake(Time now) const;

 private:
  bool is_entry_open() const { return term_ == core_.raft.term() && core_.applier.index() < index_; }
  Time next_expiry_wake(Time now) const;
  std::optional<Revision> history_floor_wanted() const;
  Result<std::vector<wire::Command>> commands_due(Duration log_time, Turn& turn);

  Core& core_;
  const HashCheck& hash_check_;
  Term term_{};  // term and index of the newest upkeep entry
  LogIndex index_{};
  Time next_attempt_{};
  Time next_sweep_{};
  bool is_entry_wanted_ = false;
};

}  // namespace rift::cp
