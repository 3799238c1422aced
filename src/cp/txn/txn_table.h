// TxnTable: the open transactions of a cp partition: its intents with their locks, and the
// decisions of those whose home it is. It is a part of the replicated state, and all of it is in
// memory too. Owned by State, on the shard's thread.
//
// A record is stored under the lowest free slot, not under its id. So a busy partition rewrites the
// same few keys, and load() steps over few erased ones.
#pragma once

#include <map>
#include <set>

#include "cp/storage/large_values.h"
#include "cp/txn/key_locks.h"

namespace rift::cp {

// Recovery needs less than this to end an overdue transaction, unless a quorum is missing.
constexpr Duration txn_stuck_after = std::chrono::seconds(1);

struct OpenTxn {
  wire::TxnRecord record;
  std::uint32_t slot = 0;
  std::size_t bytes = 0;
  Time seen_at{};                      // by this process; not a part of the state
  std::vector<wire::ValueRef> refs{};  // of its large values on this disk

  bool is_intent() const { return record.kind == wire::TxnRecord::Kind::intent; }
  Time overdue_at() const { return seen_at + record.patience; }
  Time stuck_at() const { return overdue_at() + txn_stuck_after; }
};

class TxnTable {
 public:
  explicit TxnTable(Space space) : space_(space) {}
  Result<void> load(Turn& turn);

  const std::map<wire::TxnId, OpenTxn>& open() const { return open_; }
  const OpenTxn* find(const wire::TxnId& id) const;
  const OpenTxn* intent(const wire::TxnId& id) const;
  // The bulk txn that this encoded message would write, or null.
  const Operands* bulk_committed_by(ByteView message) const;
  bool has_locks() const { return locks_.size() > 0; }
  // The oldest intent whose locks exclude `access`, or null.
  const OpenTxn* blocker(const Access& access) const;
  std::uint64_t releases() const { return releases_; }  // grows whenever an intent ends
  bool is_full() const { return open_.size() >= wire::txn_open_max || bytes_ >= wire::txn_open_bytes_max; }

  // Precondition: no record has this id. Returns the hash of the whole record.
  std::uint64_t add(wire::TxnRecord record, LargeValues& large, Turn& turn);
  wire::TxnRecord take(wire::TxnId id, LargeValues& large, Turn& turn);  // the record must exist

 private:
  Result<void> remember(std::uint32_t slot, const Bytes& whole, std::vector<wire::ValueRef> refs, Time now);

  Space space_;
  std::map<wire::TxnId, OpenTxn> open_;
  KeyLocks locks_;
  std::set<std::uint32_t> free_slots_;  // all that are below `slots_`
  std::uint32_t slots_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t releases_ = 0;
};

}  // namespace rift::cp
