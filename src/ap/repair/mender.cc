#include "ap/repair/mender.h"

#include <algorithm>

#include "ap/repair/pull.h"
#include "base/quoted_key.h"

namespace rift::ap {
namespace {

constexpr std::size_t mended_at_once_max = 8;  // each answer may hold a value of the largest size
constexpr Duration mend_patience_max = std::chrono::minutes(1);

}  // namespace

Result<void> Mender::open(Turn& turn) {
  const env::Range all = core_.records.damage().aside_range();
  for (env::Range rest = all;;) {
    const auto page = TRY(turn.scan(env::Table::meta, rest, limits::scan_page_keys_max, limits::scan_page_bytes_max));
    if (page.empty()) return {};
    for (const env::KeyValue& row : page) TRY(restore(ByteView(row.key).substr(all.first.size()), row, turn));
    rest.first = page.back().key + '\0';
  }
}

// The bytes count as a copy that arrives late, so they bring no deleted value back.
Result<void> Mender::restore(ByteView key, const env::KeyValue& aside, Turn& turn) {
  const auto envelope = wire::decode_envelope(aside.value);
  if (!envelope) return {};
  Slot slot = TRY(core_.records.load(turn, key));
  const bool is_late = !slot.held && envelope->stamp.hlc <= core_.horizon.known();
  if (is_late && envelope->kind == causal::Kind::value) {
    LOG_WARN(turn.log(), "ap.not_restored",
             "partition={} key={}: the record decodes again, but may have been deleted since",
             core_.options.partition.value(), quoted_key(key));
  }
  if (is_late || !core_.has_room_for(slot, *envelope, turn)) return {};
  core_.options.stamper->observe(envelope->stamp.hlc, core_.placement.time(turn.now()));
  if (TRY(core_.take(turn, key, slot, *envelope))) TRY(pass_on(slot, turn));
  // The merge of a state drops entries below the horizon, so these bytes may still be unique.
  if (!envelope->is_state) turn.erase(env::Table::meta, aside.key);
  return {};
}

Time Mender::next(Time now) const {
  return core_.records.damage().empty() ? Time::max() : std::max(due_, now + Duration(1));
}

Result<void> Mender::tick(Turn& turn) {
  if (core_.records.damage().empty() || turn.now().steady < due_) return {};
  const auto& owners = *core_.placement.owners();
  const bool is_slow = (!keys_.empty() || !gaps_.empty()) && core_.placement.reachable(owners) == owners.size();
  patience_ = is_slow ? std::min(2 * patience_, mend_patience_max) : core_.options.timers.delivery_stall;
  due_ = turn.now().steady + patience_;
  keys_.clear();
  gaps_.clear();
  TRY(choose_questions(turn));
  for (const auto& [call_id, question] : keys_) ask_owners(wire::Fetch{.token = call_id, .key = question.key}, turn);
  for (const auto& [call_id, gap] : gaps_)
    ask_owners(wire::Pull{.token = call_id, .first = gap.first, .last = gap.last, .bytes_max = 1}, turn);
  return {};
}

Result<void> Mender::choose_questions(Turn& turn) {
  Damage& damage = core_.records.damage();
  for (std::size_t left = std::min(damage.marks().size(), mended_at_once_max); left > 0; --left) {
    const auto after = damage.marks().upper_bound(last_key_);
    last_key_ = (after == damage.marks().end() ? damage.marks().begin() : after)->first;
    const Slot slot = TRY(core_.records.load(turn, last_key_));
    if (slot.is_unreadable) {
      Question question{.key = Bytes(slot.key())};
      if (!TRY(conclude(question, turn))) keys_.emplace(core_.new_call_id(), std::move(question));
      continue;
    }
    MARK(turn.recorder(), "ap.readable_again");
    LOG_INFO(turn.log(), "ap.readable", "partition={} key={}", core_.options.partition.value(), quoted_key(last_key_));
    damage.unmark(turn, last_key_);
    TRY(pass_on(slot, turn));
  }
  if (keys_.empty() && !damage.marks().empty() && !damage.is_last_copy(last_key_)) due_ = turn.now().steady;
  // A node that is no owner never claims that a key is absent.
  if (!core_.placement.owner() && !damage.gaps().empty()) {
    LOG_ERROR(turn.log(), "ap.damaged",
              "partition={}: writes that this node held for other nodes may be lost in corrupt blocks",
              core_.options.partition.value());
    damage.close_all_gaps(turn);
    hints_.offer_records(turn);
  }
  if (core_.catching_up()) return {};
  for (std::size_t left = std::min(damage.gaps().size(), mended_at_once_max); left > 0; --left)
    gaps_.emplace(core_.new_call_id(), damage.gaps()[next_gap_++ % damage.gaps().size()]);
  return {};
}

void Mender::ask_owners(const wire::ApMessage& message, Turn& turn) {
  for (const NodeId owner : *core_.placement.owners()) {
    if (owner != core_.self() && core_.placement.reaches(owner))
      turn.send(owner, env::Lane::data, wire::encode_message(message));
  }
}

// A joining owner may hold only the latest part of a state.
Result<void> Mender::on_fetched(NodeId from, const wire::FetchReply& reply, Turn& turn) {
  const auto entry = keys_.find(reply.token);
  if (entry == keys_.end() || !core_.placement.owns(from)) return {};
  Question& question = entry->second;
  if (reply.found && !(reply.envelope.is_state && core_.placement.joins(from))) {
    TRY(replace(question.key, &reply.envelope, turn));
  } else {
    question.lacks[from] = !reply.found && !reply.catching_up;
    if (!TRY(conclude(question, turn))) return {};
  }
  const bool is_mended = core_.records.damage().find(question.key) == nullptr;
  keys_.erase(entry);
  if (!is_mended) return {};
  const Time paid = core_.options.repair->charge(turn.now().steady, reply.envelope.payload.size() + copy_cost_bytes);
  if (keys_.empty()) due_ = paid;
  return {};
}

Result<bool> Mender::conclude(const Question& question, Turn& turn) {
  std::size_t asked = 0;
  std::size_t sure = 0;
  for (const NodeId owner : *core_.placement.owners()) {
    if (owner == core_.self() || core_.placement.joins(owner)) continue;
    const auto answer = question.lacks.find(owner);
    if (answer == question.lacks.end()) return false;
    ++asked;
    sure += answer->second ? 1U : 0U;
  }
  Damage::Record* record = core_.records.damage().find(question.key);
  if (record == nullptr || record->is_readable) return true;
  if (record->may_be_purged && asked > 0 && sure == asked) {
    TRY(replace(question.key, nullptr, turn));
    return true;
  }
  MARK(turn.recorder(), "ap.last_copy_kept");
  record->is_last_copy = true;
  return true;
}

// `copy` is null if the key is absent on all other owners.
Result<void> Mender::replace(ByteView key, const causal::Envelope* copy, Turn& turn) {
  Slot slot = TRY(core_.records.load(turn, key));
  if (!slot.is_unreadable || turn.pressure() != env::Pressure::none) return {};
  MARK(turn.recorder(), "ap.damage_mended");
  LOG_INFO(turn.log(), "ap.mended", "partition={} key={}: {}", core_.options.partition.value(), quoted_key(key),
           copy != nullptr ? "another replica has a sound copy" : "the key is absent on all other replicas");
  TRY(core_.records.set_aside(turn, slot));
  core_.lose_writes(turn);
  core_.note_written(key);
  if (copy != nullptr && core_.placement.owner()) {
    core_.options.stamper->observe(copy->stamp.hlc, core_.placement.time(turn.now()));
    TRY(core_.merge(turn, key, slot, *copy));
  }
  return pass_on(slot, turn);
}

// Deliveries have skipped the key while it was unreadable.
Result<void> Mender::pass_on(const Slot& slot, Turn& turn) {
  hints_.offer_records(turn);
  if (!slot.held || !core_.placement.owner()) return {};
  for (const NodeId owner : *core_.placement.owners()) {
    if (owner != core_.self()) TRY(hints_.add(turn, owner, slot.key(), slot.stamp()));
  }
  return {};
}

void Mender::on_page(NodeId from, const wire::PullReply& reply, Turn& turn) {
  const auto entry = gaps_.find(reply.token);
  if (entry == gaps_.end() || !core_.placement.owns(from) || core_.placement.joins(from)) return;
  if (reply.standing.catching_up || core_.catching_up()) return;
  MARK(turn.recorder(), "ap.gap_closed");
  core_.records.damage().close_gap(turn, entry->second);
  gaps_.erase(entry);
}

}  // namespace rift::ap
