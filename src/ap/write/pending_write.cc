#include "ap/write/pending_write.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/assert.h"
#include "base/node_list.h"

namespace rift::ap {

PendingWrite::PendingWrite(const Services& services, const Request& request, const LocalWrite& written)
    : core_(services.core),
      hints_(services.hints),
      call_id_(core_.new_call_id()),
      request_(request.id),
      key_(request.key),
      stamp_(written.issued.stamp),
      issued_after_(written.issued_after),
      level_(core_.placement.write_level(request.level)),
      quorum_(new_quorum()),
      placement_(core_.placement.number()),
      losses_(core_.losses),
      for_client_{.asked = request.level == Level::unspecified ? level_ : request.level,
                  .value = written.value,
                  .is_repeated = written.is_repeated,
                  .newest = written.held,
                  .write_count = core_.write_counts.of(xxh3_64(request.key))} {}

PutQuorum PendingWrite::new_quorum() const {
  const Placement& placement = core_.placement;
  return PutQuorum(placement.counted_nodes(), placement.owners()->size(), placement.needed(level_));
}

Result<void> PendingWrite::start(const causal::Stamper::Issued& issued, Turn& turn) {
  for (const NodeId owner : *core_.placement.owners()) {
    if (!core_.placement.owner() || !core_.placement.reaches(owner)) TRY(hint(owner, turn));
  }
  // Without fsync this copy counts at once, if a durable clock ceiling covers the reply's stamp.
  const bool counts_unsynced = !core_.placement.fsync() && issued.covered;
  if (!counts_unsynced && !core_.synced(key_)) {
    own_round_ = core_.rounds.round_of(xxh3_64(key_));
    return {};
  }
  quorum_.acknowledge(core_.self());
  return respond_if_decided(turn);
}

Result<bool> PendingWrite::on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn) {
  switch (ack.result) {
    case wire::StoreResult::stored:
    case wire::StoreResult::had_it:
    case wire::StoreResult::superseded:
      // Count the acknowledgement only if it proves that the owner holds this version or a newer
      // one.
      if (ack.winner < stamp_) return false;
      for_client_.newest = std::max(for_client_.newest, ack.winner);
      highest_placement_ = std::max(highest_placement_, ack.placement);
      quorum_.acknowledge(from);
      turn.note({request_, from, "stored the write"});
      break;
    case wire::StoreResult::clock_skew:
    case wire::StoreResult::refused:
      // Do not send the copy again as a client's write; a hint delivers it later.
      if (ack.result == wire::StoreResult::clock_skew) ++core_.counters.clock_skew_refused;
      quorum_.reject(from);
      turn.note({request_, from, "rejected the write"});
      TRY(hint(from, turn));
      break;
  }
  TRY(respond_if_decided(turn));
  return true;
}

Result<void> PendingWrite::on_durable(Turn& turn) {
  quorum_.acknowledge(core_.self());
  turn.note({request_, core_.self(), "has the write on disk"});
  return respond_if_decided(turn);
}

Result<void> PendingWrite::on_overdue(Turn& turn) {
  TRY(hint_missing(turn));
  if (std::exchange(is_overdue_, true)) return {};
  return ask_fallbacks(turn);
}

Result<void> PendingWrite::hint_missing(Turn& turn) {
  for (const NodeId node : quorum_.nodes()) TRY(hint(node, turn));
  return {};
}

Result<void> PendingWrite::hint(NodeId target, Turn& turn) {
  if (!is_owed_to(target)) return {};
  TRY(hints_.add(turn, target, key_, stamp_));
  hinted_owners_.push_back(target);
  turn.note({request_, target, "will get the write by hinted handoff"});
  return {};
}

bool PendingWrite::is_owed_to(NodeId node) const {
  return node != core_.self() && !quorum_.has(node) && core_.placement.owns(node) && !holds(hinted_owners_, node);
}

bool PendingWrite::is_finished() const {
  return !client_waits_ && std::ranges::none_of(quorum_.nodes(), [this](NodeId node) { return is_owed_to(node); });
}

// In a sloppy keyspace, asks one more fallback replica per acknowledgement that the level lacks.
Result<void> PendingWrite::ask_fallbacks(Turn& turn) {
  if (!core_.placement.sloppy() || !client_waits_) return {};
  const std::size_t missing = quorum_.needed() - std::min(quorum_.needed(), quorum_.count());
  for (const NodeId node : core_.placement.fallbacks_beside(quorum_.nodes(), missing)) {
    quorum_.add_fallback(node);
    TRY(send_held(node, turn));
  }
  return {};
}

// A lane is a queue. If the hint has been delivered and the owner is still silent, the copy or its
// acknowledgement was lost. The replies to hints do not name the owner's map, so they cannot count.
Result<bool> PendingWrite::is_copy_lost(NodeId owner, Turn& turn) const {
  if (quorum_.has(owner) || holds(sent_again_, owner)) return false;
  if (!core_.placement.reaches(owner) || !core_.placement.owns(owner)) return false;
  return !TRY(hints_.has_hint(turn, owner, key_));
}

Result<std::size_t> PendingWrite::send_again(NodeId owner, Turn& turn) {
  MARK(turn.recorder(), "ap.copy_sent_again");
  sent_again_.push_back(owner);
  return send_held(owner, turn);
}

// The stored version stands for the write, unless this copy has lost records since.
Result<std::size_t> PendingWrite::send_held(NodeId node, Turn& turn) {
  const auto slot = TRY(core_.records.load(turn, key_));
  if (!slot.held || losses_ != core_.losses) return std::size_t{0};
  const auto reason = core_.placement.owns(node) ? wire::StoreReason::repair : wire::StoreReason::stand_in;
  const Bytes message =
      wire::encode_message(wire::Store{.token = call_id_, .reason = reason, .key = key_, .envelope = *slot.held});
  core_.synced(key_) ? turn.send(node, env::Lane::data, message)
                     : turn.send_when_durable(node, env::Lane::data, message);
  return message.size();
}

Result<void> PendingWrite::follow_move(Turn& turn) {
  if (placement_ == core_.placement.number()) return {};
  MARK(turn.recorder(), "ap.write_follows_move");
  const PutQuorum before = std::exchange(quorum_, new_quorum());
  placement_ = core_.placement.number();
  for (const NodeId node : before.acknowledged()) quorum_.acknowledge(node);
  for (const NodeId owner : *core_.placement.owners()) {
    if (holds(before.nodes(), owner) || owner == core_.self()) continue;
    TRY(hint(owner, turn));  // the time for hints may have passed
    if (core_.placement.reaches(owner)) TRY(send_held(owner, turn));
  }
  return respond_if_decided(turn);
}

// An owner that knows of a later move may have been left out of it. The write then waits for the
// new map.
bool PendingWrite::meets_level() const {
  const Placement& placement = core_.placement;
  if (!quorum_.met()) return false;
  if (highest_placement_ > placement.number() && placement.needs_overlap(level_)) return false;
  if (placement.number() == 0 && !is_regional(level_)) return true;
  return placement.owners_meet(level_, [this](NodeId node) { return quorum_.has(node); });
}

Level PendingWrite::reached_level() const {
  const Placement& placement = core_.placement;
  const auto has = [this](NodeId node) { return quorum_.has(node); };
  const bool is_outdated = highest_placement_ > placement.number();
  const Level plain = quorum_.reached(placement.sloppy());
  if (is_regional(level_) && !is_weaker(plain, Level::one))
    return is_outdated ? Level::one : placement.regional_level_reached(level_, has);
  const bool has_moved = placement.number() > 0 || highest_placement_ > 0;
  if (!has_moved || placement.sloppy() || plain == Level::any || plain == Level::unspecified) return plain;
  for (const Level level : {Level::all, Level::majority}) {
    if (placement.owners_meet(level, has) && !is_outdated) return level;
  }
  return Level::one;
}

Result<void> PendingWrite::respond_if_decided(Turn& turn) {
  if (!client_waits_) return {};
  if (meets_level()) return respond(Code::ok, {}, turn);
  const auto may_have = [this](NodeId node) { return quorum_.may_have(node); };
  const bool lacks_region = is_regional(level_) && core_.placement.regions().shortfall(level_, may_have);
  if (!quorum_.impossible() && !lacks_region) return {};
  std::vector<NodeId> rejecting = quorum_.nodes();
  std::erase_if(rejecting, may_have);
  std::string why = fmt::format(
      "level {} needs {} replicas, but {} rejected the write (clock skew or a full disk); it is stored on {}",
      to_string(level_), quorum_.needed(), rejecting.empty() ? "too many" : names_of(rejecting),
      to_string(core_.self()));
  return respond(Code::level_missed, std::move(why), turn);
}

Result<void> PendingWrite::time_out(Turn& turn) {
  if (!client_waits_) return {};
  return respond(Code::level_missed, why_late() + "; the write may still take effect", turn);
}

std::string PendingWrite::why_late() const {
  const auto has = [this](NodeId node) { return quorum_.has(node); };
  if (const auto few = core_.placement.regions().shortfall(level_, has); few && is_regional(level_)) {
    return fmt::format("{} of the replicas in {} acknowledged in time, but level {} needs {}", few->counted,
                       few->region, to_string(level_), few->needed);
  }
  std::vector<NodeId> late = *core_.placement.owners();
  std::erase_if(late, has);
  const std::string others = late.empty() ? "" : fmt::format(" ({} did not)", names_of(late));
  return fmt::format("{} of {} replicas acknowledged in time{}, but level {} needs {}", quorum_.count(),
                     core_.placement.copies(), others, to_string(level_), quorum_.needed());
}

Result<void> PendingWrite::let_go(Turn& turn) {
  if (!client_waits_) return {};
  std::string why =
      fmt::format("{} is no longer a replica of the key; the write may have taken effect on the other replicas",
                  to_string(core_.self()));
  return respond(Code::level_missed, std::move(why), turn);
}

Result<void> PendingWrite::respond(Code code, std::string why, Turn& turn) {
  // A newer version may have arrived here since, in whatever way.
  if (core_.write_counts.of(xxh3_64(key_)) != for_client_.write_count) {
    const auto slot = TRY(core_.records.load(turn, key_));
    for_client_.newest = std::max(for_client_.newest, slot.stamp());
  }
  client_waits_ = false;
  Response response;
  response.id = request_;
  response.code = code;
  response.outcome = outcome_of(code);
  response.why = std::move(why);
  if (code != Code::ok) {
    ++core_.counters.levels_missed;
    response.hint = "read the key before you retry; hinted handoff will deliver the write to the other replicas";
  }
  response.version = version_of(stamp_);
  response.found = !for_client_.value.empty();
  response.value = for_client_.value;
  response.receipt = make_receipt();
  // With durability `none`, the reply does not even wait until the store has the batch.
  core_.placement.durable() ? turn.reply_when_stored(std::move(response)) : turn.reply(std::move(response));
  return {};
}

Receipt PendingWrite::make_receipt() const {
  Receipt receipt = core_.receipt(for_client_.asked);
  receipt.reached = reached_level();
  receipt.duplicate = for_client_.is_repeated;
  receipt.acknowledged_by = quorum_.acknowledged();
  receipt.stand_ins = quorum_.stand_ins();
  for (const NodeId owner : hinted_owners_) {
    if (!quorum_.has(owner)) receipt.hinted.push_back(owner);
  }
  receipt.hints_left = static_cast<std::uint32_t>(receipt.hinted.size());
  receipt.superseded = for_client_.newest > stamp_ && core_.placement.keyspace().merge == topology::Merge::lww;
  if (receipt.superseded) receipt.superseded_by = version_of(for_client_.newest);
  return receipt;
}

void PendingWrite::check_invariants() const {
  ASSERT(placement_ <= core_.placement.number());
  ASSERT(issued_after_ <= core_.options.stamper->latest());
}

}  // namespace rift::ap
