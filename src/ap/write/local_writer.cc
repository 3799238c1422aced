#include "ap/write/local_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "ap/write/write_refusals.h"
#include "base/assert.h"
#include "causal/merge.h"
#include "kv/token.h"
#include "wire/keys.h"

namespace rift::ap {
namespace {

constexpr auto token_lead_max = std::chrono::duration_cast<std::chrono::milliseconds>(limits::token_ahead_max);

}  // namespace

Result<std::optional<LocalWrite>> LocalWriter::write(const causal::Stamp& newest_reported) {
  if (auto refused = TRY(prepare(newest_reported))) {
    turn_.reply(std::move(*refused));
    return std::optional<LocalWrite>();
  }
  if (slot_.is_unreadable)
    TRY(core_.clear_for_write(turn_, slot_, needs_state() ? Core::OldEntries::discard : Core::OldEntries::keep));
  ++core_.counters.writes;
  const causal::Hlc issued_after = core_.options.stamper->latest();
  LocalWrite written = update_ ? store_update() : TRY(store_value());
  written.issued_after = issued_after;
  written.held = slot_.stamp();
  return std::optional(std::move(written));
}

// Loads the key, and finds the time that the stamp must exceed. Returns the refusal, if any.
Result<std::optional<Response>> LocalWriter::prepare(const causal::Stamp& newest_reported) {
  if (auto refused = refuse_write(core_, request_, turn_)) return refused;
  slot_ = TRY(core_.records.load(turn_, request_.key));
  if (auto refused = refuse_damaged()) return refused;
  const causal::Stamp known = std::max(slot_.stamp(), newest_reported);
  if (auto refused = refuse_seen(known)) return refused;
  const causal::Stamp above = std::max({known, stamp_of(request_.seen), {.hlc = core_.horizon.known(), .dot = {}}});
  if (!has_room_above(above)) {
    return std::optional(refuse(
        request_.id, Code::invalid,
        "the key has a version with the highest possible timestamp, so it cannot be overwritten", "use another key"));
  }
  above_ = above.hlc;
  if (needs_state()) return prepare_update();
  return std::optional<Response>();
}

Result<std::optional<Response>> LocalWriter::prepare_update() {
  auto prepared = Update::prepare(core_, request_, slot_);
  if (prepared) {
    update_ = std::move(*prepared);
    return refuse_context(*update_);
  }
  const Error& error = prepared.error();
  if (!took_no_effect(error.code)) return Failed(error);
  // The key forgets ids and writers as the horizon rises, which never passes the hybrid clock.
  if (error.code == Code::overloaded)
    core_.options.stamper->keep_above(causal::Hlc::from_wall(std::max(core_.placement.time(turn_.now()), WallTime())));
  return std::optional(refuse(request_.id, error.code, error.detail));
}

// A change of a state that is not known would pass for the whole state.
std::optional<Response> LocalWriter::refuse_damaged() const {
  if (!slot_.is_damaged() || !needs_state()) return std::nullopt;
  // A delete with a context must keep the siblings that its client has not seen.
  const bool deletes_all = request_.verb == Verb::del && !has_context(request_);
  if (deletes_all && core_.is_beyond_repair(slot_)) return std::nullopt;
  return core_.refuse_damaged(request_.id);
}

// A version that a client claims to have seen must not drag this node's clock along, nor through
// its writes the clocks of others.
std::optional<Response> LocalWriter::refuse_seen(const causal::Stamp& known) {
  if (request_.seen != Version{} && core_.placement.keyspace().wall_clock) {
    return refuse(request_.id, Code::unsupported,
                  core_.options.name +
                      " orders writes by wall clock only, so it cannot order a write after the version in a read token",
                  "omit the read token, or use a keyspace with hybrid logical clocks");
  }
  const causal::Hlc seen = stamp_of(request_.seen).hlc;
  const causal::Hlc reached = std::max(known.hlc, core_.options.stamper->latest());
  const WallTime wall = core_.placement.time(turn_.now());
  if (seen <= reached || seen.wall() <= wall + token_lead_max) return std::nullopt;
  MARK(turn_.recorder(), "ap.token_from_ahead");
  ++core_.counters.clock_skew_refused;
  return refuse(request_.id, Code::clock_skewed,
                fmt::format("the timestamp in the read token {} is {} ms ahead of the clock of {}; the limit is {} ms",
                            token_text(request_.seen), (seen.wall() - wall).count(), to_string(core_.self()),
                            token_lead_max.count()),
                "write through a node that has that version, or omit the read token");
}

// Like a token, a context must not drag this node's clock along.
std::optional<Response> LocalWriter::refuse_context(const Update& update) {
  const auto ahead = update.above().wall() - core_.placement.time(turn_.now());
  const causal::Hlc reached = std::max(above_, core_.options.stamper->latest());
  if (update.above() <= reached || ahead <= token_lead_max) return std::nullopt;
  ++core_.counters.clock_skew_refused;
  return refuse(request_.id, Code::clock_skewed,
                fmt::format("the causal context refers to a write whose timestamp is {} ms ahead of the clock of {}",
                            ahead.count(), to_string(core_.self())),
                "write through the node that returned the context");
}

causal::Stamper::Issued LocalWriter::issue(causal::Hlc above) {
  const auto issued = core_.options.stamper->issue(core_.placement.time(turn_.now()), above);
  if (issued.raise_ceiling) {
    // Another shard may raise it further in this round. The batch must end with the highest one.
    (void)turn_.serially([stamper = core_.options.stamper](Turn& serial) {
      serial.put(env::Table::meta, wire::node_meta_key("hlc_ceiling"), wire::encode_u64(stamper->ceiling().bits()));
      return Result<void>();
    });
    core_.ceiling_in_round = issued.raise_ceiling;
  }
  return issued;
}

LocalWrite LocalWriter::store_update() {
  auto issued = issue(std::max(above_, update_->above()));
  causal::Envelope envelope = update_->apply(issued.stamp);
  issued.stamp = envelope.stamp;
  core_.records.store(turn_, slot_, envelope);
  core_.note_written(slot_.key());
  // This delete cannot name the entries that it removes, so its copies claim all older writes.
  if (update_->deletes_damage()) envelope.horizon = envelope.stamp.hlc;
  return {.envelope = std::move(envelope),
          .issued = issued,
          .value = update_->answer(),
          .is_repeated = update_->is_repeated()};
}

Result<LocalWrite> LocalWriter::store_value() {
  // One lock for both: a life that another shard renewed in between would begin after the write.
  auto [issued, life] = [this] {
    const auto stamper = core_.options.stamper.lock();
    return std::pair{issue(above_), stamper->key_life(xxh3_64(request_.key))};
  }();
  const bool by_wall = core_.placement.keyspace().wall_clock;
  if (by_wall) issued.stamp.hlc = causal::Hlc::from_wall(turn_.now().wall);
  // Chooses the key's life so that the write does not claim to have seen versions that this node
  // has discarded. A fallback replica discards everything that it has delivered.
  issued.stamp.dot.incarnation =
      core_.placement.owner() ? life : causal::life_without_copy(issued.stamp.dot, slot_.stamp().dot);
  LocalWrite written{.envelope = envelope_of(issued.stamp), .issued = issued};
  if (by_wall) {  // the stored version may be from a fast clock and win
    TRY(core_.take(turn_, request_.key, slot_, written.envelope));
    return written;
  }
  ASSERT(issued.stamp.hlc > slot_.stamp().hlc);
  ASSERT(issued.stamp.hlc > above_);
  core_.records.store(turn_, slot_, written.envelope);
  core_.note_written(request_.key);
  if (issued.beyond_drift) ++core_.counters.beyond_drift;
  return written;
}

causal::Envelope LocalWriter::envelope_of(const causal::Stamp& stamp) const {
  causal::Envelope envelope;
  envelope.kind = request_.verb == Verb::del ? causal::Kind::tombstone : causal::Kind::value;
  envelope.stamp = stamp;
  if (request_.verb == Verb::put) envelope.payload = request_.value;
  if (request_.operands && request_.operands->ttl > Duration::zero()) {
    // A stamp beyond the drift bound does not show when the write was made: it only had to exceed
    // the stamp of a clock that ran ahead. So the time to live starts at the drift bound at the
    // latest.
    const WallTime time = core_.placement.time(turn_.now());
    const bool by_wall = core_.placement.keyspace().wall_clock;
    const WallTime begin = by_wall ? time : std::min(stamp.hlc.wall(), causal::drift_limit(time).wall());
    envelope.expiry = begin + std::chrono::ceil<WallTime::duration>(request_.operands->ttl);
  }
  if (slot_.held) envelope.context = causal::context_of_overwrite(*slot_.held);
  // Other owners may still hold a tombstone that this one has purged.
  envelope.horizon = slot_.held ? slot_.held->horizon : core_.horizon.settled();
  if (request_.seen != Version{})
    envelope.context = causal::context_with(std::move(envelope.context), stamp_of(request_.seen).dot);
  return envelope;
}

}  // namespace rift::ap
