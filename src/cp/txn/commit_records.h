// The commit records of a cp partition: one for each of the last transactions across partitions
// that wrote here. After a quorum recovery, they show which transactions are torn (backup/torn.h).
// They are a part of the replicated state, so these functions depend on the log alone.
//
// Commit number n is stored in slot n % txn_commits_kept. The oldest records give way first, so the
// remaining ones always cover one stretch of the log. An earlier release bounded only their number.
// Their bytes are counted from the first entry on that such a release would not understand.
#pragma once

#include "cp/apply/state.h"

namespace rift::cp {

enum class RecordGrowth : std::uint8_t {
  unbounded,  // as in an earlier release, which may apply the same entry
  bounded,
  none,  // older records give way, or else this one does
};

Result<void> add_commit_record(const wire::TxnRecord& record, RecordGrowth growth, State& state, Turn& turn);
// Counts the bytes of the records, and drops the oldest ones beyond txn_commit_bytes_max.
Result<void> count_commit_records(State& state, Turn& turn);
void drop_commit_records(State& state, Turn& turn);

inline bool are_commit_records_counted(const wire::AppliedRecord& applied) {
  return applied.txn_records.bytes > 0 || applied.txn_records.dropped > 0;
}

}  // namespace rift::cp
