#include "ap/write/writes.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace rift::ap {
namespace {

constexpr std::size_t pending_overhead_bytes = 256;

std::size_t bytes_in_table(const PendingWrite& write) { return write.key().size() + pending_overhead_bytes; }

}  // namespace

Result<void> Writes::submit(const Request& request, const causal::Stamp& newest_reported, Turn& turn) {
  const auto written = TRY(LocalWriter(core_, request, turn).write(newest_reported));
  if (!written) return {};
  PendingWrite write({core_, hints_}, request, *written);
  send_copies(write, *written, turn);
  turn.note({request.id, core_.self(), "timestamped the write and sent it to the replicas"});
  TRY(write.start(written->issued, turn));
  return admit(std::move(write), budget_of(request), turn);
}

void Writes::send_copies(const PendingWrite& write, const LocalWrite& written, Turn& turn) {
  // The key held a stamp from beyond the drift bound, so this one is beyond it too. Owners accept
  // such a stamp as a repair, but not as a client's write.
  const auto reason = written.issued.beyond_drift ? wire::StoreReason::repair : wire::StoreReason::write;
  const bool is_awaited = !core_.placement.owner() || (write.level() != Level::one && write.level() != Level::any);
  for (const NodeId node : write.nodes()) {
    if (node == core_.self() || !core_.placement.reaches(node)) continue;
    wire::Store store{.token = write.call_id(),
                      .reason = core_.placement.owns(node) ? reason : wire::StoreReason::stand_in,
                      .key = write.key(),
                      .envelope = written.envelope};
    // No other node may see a stamp before a clock ceiling at or above it is on disk.
    if (written.issued.covered) {
      copies_.add(node, std::move(store), is_awaited, turn);
    } else {
      turn.send_when_durable(node, env::Lane::data, wire::encode_message(store));
    }
  }
}

Result<void> Writes::admit(PendingWrite write, Duration budget, Turn& turn) {
  const Bounds& bounds = core_.options.bounds;
  if (pending_.size() >= bounds.pending_writes_max || bytes_ >= bounds.pending_bytes_max) {
    MARK(turn.recorder(), "ap.pending_overflow");
    TRY(write.hint_missing(turn));
  }
  // A write whose client waits is kept even above the bounds; the node limits its open requests.
  if (write.is_finished()) return {};
  const std::uint64_t call_id = write.call_id();
  const Time now = turn.now().steady;
  const Duration hint_after = core_.options.timers.hint_after;
  core_.deadlines.add(now + std::min(budget, hint_after), call_id);
  bytes_ += bytes_in_table(write);
  if (write.own_round() != 0) own_disk_.add(write.own_round(), call_id);
  pending_.emplace_hint(pending_.end(), call_id,
                        Row{.write = std::move(write),
                            .deadline = now + budget,
                            .hint_at = now + std::min(budget + core_.distance, hint_after)});
  return {};
}

void Writes::remove_if_finished(Entry entry) {
  const PendingWrite& write = entry->second.write;
  if (!write.is_finished()) return;
  bytes_ -= bytes_in_table(write);
  own_disk_.remove(write.own_round(), entry->first);
  pending_.erase(entry);
}

Result<void> Writes::on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn) {
  const auto entry = pending_.find(ack.token);
  if (entry == pending_.end()) return {};
  if (TRY(entry->second.write.on_ack(from, ack, turn))) remove_if_finished(entry);
  return {};
}

Result<void> Writes::on_durable(Turn& turn) {
  while (const auto call_id = own_disk_.take(core_.rounds)) {
    const auto entry = pending_.find(*call_id);
    if (entry == pending_.end()) continue;
    TRY(entry->second.write.on_durable(turn));
    remove_if_finished(entry);
  }
  return {};
}

Result<void> Writes::on_deadline(std::uint64_t call_id, Turn& turn) {
  const auto entry = pending_.find(call_id);
  if (entry == pending_.end()) return {};
  Row& row = entry->second;
  const Time now = turn.now().steady;
  // The client has its answer. Its deadline may be shorter than the way to another region.
  if (!row.write.client_waits() && now < row.hint_at) {
    core_.deadlines.add(row.hint_at, call_id);
    return {};
  }
  TRY(row.write.on_overdue(turn));
  if (now >= row.deadline) TRY(row.write.time_out(turn));
  if (row.write.is_finished()) {
    remove_if_finished(entry);
    return {};
  }
  core_.deadlines.add(std::min(row.deadline, now + core_.options.timers.read_retry), call_id);
  return send_lost_copies(row.write, turn);
}

Result<void> Writes::send_lost_copies(PendingWrite& write, Turn& turn) {
  for (const NodeId owner : write.hinted_owners()) {
    if (turn.now().steady < next_lost_copy_) break;
    if (!TRY(write.is_copy_lost(owner, turn))) continue;
    const std::size_t bytes = TRY(write.send_again(owner, turn));
    next_lost_copy_ = core_.options.handoff->charge(turn.now().steady, bytes);
  }
  return {};
}

void Writes::cancel(Cancelled cancelled) {
  for (auto next = pending_.begin(); next != pending_.end();) {
    const auto entry = next++;
    PendingWrite& write = entry->second.write;
    if (!write.client_waits() || !is_among(cancelled, write.request())) continue;
    write.forget_client();
    remove_if_finished(entry);
  }
}

Result<void> Writes::drain(Turn& turn) {
  for (auto& [call_id, row] : pending_) TRY(row.write.hint_missing(turn));
  return {};
}

Result<void> Writes::observe(Turn& turn) {
  for (auto next = pending_.begin(); next != pending_.end();) {
    const auto entry = next++;
    TRY(entry->second.write.follow_move(turn));
    remove_if_finished(entry);
  }
  return {};
}

Result<void> Writes::let_go(Turn& turn) {
  TRY(drain(turn));
  for (auto& [call_id, row] : pending_) TRY(row.write.let_go(turn));
  pending_.clear();
  own_disk_.clear();
  bytes_ = 0;
  return {};
}

causal::Hlc Writes::low_water() const {
  return pending_.empty() ? core_.options.stamper->latest() : pending_.begin()->second.write.issued_after();
}

void Writes::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [call_id, row] : pending_) {
    bytes += bytes_in_table(row.write);
    row.write.check_invariants();
  }
  ASSERT(bytes == bytes_);
}

}  // namespace rift::ap
