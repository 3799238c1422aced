// The part of Reads that respects the intents of transactions. A transaction takes effect when its
// home partition decides, so the stored value of a key with a write intent may be out of date.
//
// - An intent up to the read index, or up to the token, may have been committed before the read
//   began. The read waits for it.
// - A later intent was undecided when the read began, so a get or a scan returns the stored value.
// - A linearizable multi-get waits for later intents too. Otherwise it could miss a transaction in
//   one key, and see its consequence in another.
#include "cp/read/reads.h"
#include "cp/read/scan.h"

namespace rift::cp {

// A scan depends only on the keys up to the end of its page.
Result<const OpenTxn*> Reads::oldest_writer(const PendingRead& read, Turn& turn) {
  Access access = access_of(read.verb, read.key, read.operands);
  const OpenTxn* writer = core_.applier.txns().blocker(access);
  if (writer == nullptr || !access.range) return writer;
  Results page;
  TRY(scan_page(core_, read.key, read.operands ? *read.operands : Operands(), page, turn));
  if (!page.next_key.empty()) access.range->end = page.next_key;
  return core_.applier.txns().blocker(access);
}

Result<void> Reads::answer_or_hold(PendingRead& read, const ReadBatch& batch, ReadBatch& held, Turn& turn) {
  const ReadPath path = batch.is_local ? ReadPath::local : ReadPath::read_index;
  if (!core_.applier.txns().has_locks()) return answer(read, path, turn);
  if (!read.blocker && (!batch.is_local || read.staleness_bound)) read.awaits_up_to = *batch.index;
  const OpenTxn* writer = read.blocker ? core_.applier.txns().intent(*read.blocker) : nullptr;
  if (writer == nullptr) writer = TRY(oldest_writer(read, turn));
  if (writer == nullptr) return answer(read, path, turn);
  const bool is_later = writer->record.index > read.awaits_up_to;
  if (is_later && (batch.is_local || read.verb != Verb::multi_get)) {
    read.passes_intent = true;
    return answer(read, path, turn);
  }
  read.is_overtaken = read.is_overtaken || (is_later && read.blocker && read.blocker != writer->record.id);
  read.blocker = writer->record.id;
  if (turn.now().steady >= writer->stuck_at()) {
    refuse_for_lock(read, turn);
  } else if (read.is_overtaken && !core_.raft.is_leader() && core_.raft.leader() != NodeId()) {
    // Only the leader can hold new transactions back.
    refuse({read}, Code::not_leader, core_.why_not_leader(), turn);
  } else {
    MARK(turn.recorder(), read.is_overtaken ? "cp.read_overtaken_by_txn" : "cp.read_waits_for_txn");
    turn.note({read.id, NodeId(), "waits for a key that a transaction has locked"});
    has_overtaken_ = has_overtaken_ || read.is_overtaken;
    held.reads.push_back(std::move(read));
  }
  return {};
}

void Reads::refuse_for_lock(const PendingRead& read, Turn& turn) {
  ++core_.counters.txn_conflicts;
  Response response = core_.refusal_for_lock(read.id, core_.applier.txns().intent(*read.blocker), turn.now().steady);
  response.receipt.asked = read.level;
  turn.reply(std::move(response));
}

void Reads::claim_keys() {
  if (!has_overtaken_) return;
  core_.read_claims = {};
  for (const ReadBatch& batch : queue_.batches()) {
    for (const PendingRead& read : batch.reads) {
      if (read.is_overtaken) core_.read_claims.add(access_of(read.verb, read.key, read.operands), {});
    }
  }
  has_overtaken_ = core_.read_claims.size() > 0;
}

}  // namespace rift::cp
