// Applier: the state machine of a cp partition. Its state must be a pure function of the log: it
// takes the time from the entries, and uses no clock, random number or order of a hash map. A
// malformed command is a no-op, because an assertion would stop every replica. During a rolling
// upgrade, replicas of two releases apply the same log: what an existing command does must not
// change. Part of Core, on the shard's thread.
#pragma once

#include <span>
#include <vector>

#include "cp/apply/dedup.h"
#include "cp/apply/execute.h"
#include "raft/types.h"

namespace rift::cp {

class Applier {
 public:
  Applier(Space space, wire::AppliedRecord applied, DedupTable dedup)
      : state_(space, applied), dedup_(std::move(dedup)) {}
  Result<void> load_txns(Turn& turn) { return state_.txns().load(turn); }  // before any entry

  // Applies the next entry of the log and returns one result per command, or none if the entry
  // holds no readable list of commands. The span is valid until the next call. An error means that
  // the store holds an unreadable record: the replica must stop.
  Result<std::span<const Applied>> apply(const raft::Entry& entry, Turn& turn) {
    return apply(entry, commands_in(entry), turn);
  }
  // The same in two steps, for a caller that looks at the commands first.
  using Commands = Result<std::vector<wire::Command>>;
  static Commands commands_in(const raft::Entry& entry);
  Result<std::span<const Applied>> apply(const raft::Entry& entry, const Commands& commands, Turn& turn);
  // Writes dedup rows and the applied record, which need not be written for each entry. Call it
  // after the last of several apply() calls, in the same Turn: the store must get all of it in one
  // batch.
  void finish(Turn& turn);

  const wire::AppliedRecord& applied() const { return state_.applied(); }
  LogIndex index() const { return applied().index; }
  DeletedRanges& deleted_ranges() { return state_.deleted_ranges(); }
  const TxnTable& txns() const { return state_.txns(); }
  void set_large_value_threshold(std::size_t bytes_min) { state_.large_values().set_threshold(bytes_min); }
  Revision newest_deleted_value() const { return state_.newest_deleted_value(); }
  void limit_dedup_memory(std::size_t bytes) { dedup_.limit_memory(bytes); }
  std::size_t dedup_clients() const { return dedup_.clients(); }
  std::uint64_t malformed() const { return malformed_; }

  // True when a key has expired at this log time; a leader then proposes an expire command.
  Result<bool> is_expiry_due(Duration log_time, Turn& turn);
  // True when any key has a time to live.
  Result<bool> may_expire(Turn& turn);
  // No key expires earlier; zero: unknown; Duration::max(): no key has a time to live.
  Duration earliest_expiry() const { return state_.earliest_expiry(); }
  // True while compacted history is still being erased. Each applied entry erases a piece of it.
  bool is_sweeping() const { return !state_.has_swept() && applied().swept < applied().compacted; }
  void check_invariants() const;

 private:
  Result<Applied> apply_command(const wire::Command& command, Turn& turn);
  // The answer of the dedup window. Nothing: the command may run, and then needs record().
  Result<std::optional<Applied>> earlier_answer(const wire::Command& command, Turn& turn);
  void record(const OpId& op, wire::DedupOutcome outcome);

  State state_;
  DedupTable dedup_;
  std::vector<Applied> results_;
  std::uint64_t malformed_ = 0;
};

}  // namespace rift::cp
