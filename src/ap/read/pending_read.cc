#include "ap/read/pending_read.h"

#include <algorithm>
#include <utility>

#include "ap/storage/states.h"
#include "base/assert.h"
#include "base/node_list.h"

namespace rift::ap {

PendingRead::PendingRead(const Services& services, ReadTerms terms, ReadQuorum quorum)
    : core_(services.core),
      hints_(services.hints),
      quick_owners_(services.quick_owners),
      own_disk_(services.own_disk),
      call_id_(core_.new_call_id(questions_max)),
      terms_(std::move(terms)),
      quorum_(std::move(quorum)) {}

PendingRead::Progress PendingRead::start(Turn& turn) {
  follow_disk();
  asked_first_ = whom_to_ask_first();
  if (!asked_first_.empty()) {
    const Duration patience = QuickOwners::patience + core_.placement.distance(asked_first_);
    core_.deadlines.add(turn.now().steady + patience, call_id_);
  }
  ask_versions(turn);
  core_.options.hedging->note_read();
  ask_again_later(turn);
  return advance(turn);
}

PendingRead::Progress PendingRead::advance(Turn& turn) {
  if (phase_ == Phase::collect) return collect(turn);
  return phase_ == Phase::fetch ? Progress::waiting : write_back(turn);
}

PendingRead::Progress PendingRead::collect(Turn& turn) {
  quorum_.forget_purged();
  if (!quorum_.meets_level() || quorum_.seeks()) return quorum_.is_hopeless() ? Progress::hopeless : Progress::waiting;
  note_race();
  quorum_.choose_winner();
  if (quorum_.winner() < quorum_.seen()) return Progress::token_not_met;
  // Only this node has the winner, and not on its disk yet, so a power loss could undo what the
  // client has read. on_durable() continues.
  const bool must_last = quorum_.level() != Level::one || terms_.mints_token;
  if (must_last && quorum_.newest_on_disk() < quorum_.winner()) return Progress::waiting;
  if (!quorum_.must_fetch()) return write_back(turn);
  phase_ = Phase::fetch;
  fetch(turn);
  hedge_at_ = fetched_at_ + core_.options.hedging->delay() + core_.placement.distance({fetched_from_});
  core_.deadlines.add(hedge_at_, call_id_);
  return Progress::waiting;
}

PendingRead::Progress PendingRead::write_back(Turn& turn) {
  phase_ = Phase::repair;
  if (!includes(quorum_.best(), quorum_.seen())) return Progress::token_not_met;
  if (quorum_.is_winner_held()) return Progress::done;
  repair(turn);
  return terms_.write_back ? Progress::waiting : Progress::done;
}

PendingRead::Progress PendingRead::on_versions(NodeId from, const wire::VersionsReply& reply, Turn& turn) {
  if (quorum_.find(from) == nullptr) return Progress::waiting;
  // The writes since that move may have passed this owner by. The new map restarts the read.
  if (reply.placement > core_.placement.number() && core_.placement.needs_overlap(quorum_.level())) {
    MARK(turn.recorder(), "ap.answer_of_later_placement");
    return Progress::waiting;
  }
  quorum_.on_versions(from, reply);
  turn.note({terms_.request, from, "reported its version"});
  const Answer& answer = *quorum_.find(from);
  const std::uint64_t question = reply.token - call_id_;
  if (awaits_value(answer) && question >= transfers_[from].questions_before) {
    MARK(turn.recorder(), "ap.read_message_lost");
    if (phase_ == Phase::fetch) fetch(turn);
    transfers_[from].is_repair_sent = false;  // advance() sends it again
  }
  if (!quorum_.agrees_with_own_copy(answer) || answer.catching_up) ask_the_rest(turn);
  return advance(turn);
}

Result<PendingRead::Progress> PendingRead::on_fetched(NodeId from, const wire::FetchReply& reply, Turn& turn) {
  const Answer* source = quorum_.find(from);
  if (phase_ != Phase::fetch || source == nullptr || !source->answered) return Progress::waiting;
  // It has purged the version since, or has handed it over. Its next answer tells what is true now.
  if (!reply.found) return Progress::outdated;
  if (reply.envelope.stamp < (quorum_.merges() ? source->stamp : quorum_.winner())) return Progress::waiting;
  if (!is_hedged_ && from == fetched_from_)
    core_.options.hedging->note_fetch(turn.now().steady - fetched_at_ - core_.placement.round_trip(from));
  quorum_.on_fetched(from, reply.envelope);
  if (core_.options.waiting_reads->is_full()) return Progress::out_of_memory;
  TRY(take_fetched(from, reply.envelope, turn));
  follow_disk();
  has_repaired_ = true;
  if (!quorum_.must_fetch()) return write_back(turn);
  fetch(turn);
  return Progress::waiting;
}

PendingRead::Progress PendingRead::on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn) {
  if (quorum_.find(from) == nullptr) return Progress::waiting;
  if (ack.placement > core_.placement.number() && core_.placement.needs_overlap(quorum_.level()))
    return Progress::waiting;
  switch (ack.result) {
    case wire::StoreResult::stored:
    case wire::StoreResult::had_it:
    case wire::StoreResult::superseded:
      quorum_.on_repaired(from, ack.winner);
      turn.note({terms_.request, from, "stored the newest version"});
      break;
    case wire::StoreResult::clock_skew:
    case wire::StoreResult::refused:
      return Progress::waiting;  // the repair is sent again until the deadline
  }
  return advance(turn);
}

Result<PendingRead::Progress> PendingRead::on_deadline(Turn& turn) {
  const Time now = turn.now().steady;
  if (now >= terms_.deadline) return end_late(now);
  ask_the_rest(turn);
  if (now >= retry_at_) return retry(turn);
  if (now >= hedge_at_) hedge(turn);
  return Progress::waiting;
}

Result<PendingRead::Progress> PendingRead::retry(Turn& turn) {
  const Time now = turn.now().steady;
  if (now >= terms_.patient_until) quorum_.hurry();
  if (now >= terms_.sought_until) quorum_.stop_seeking();
  if (phase_ == Phase::collect) {
    TRY(look_again(turn));
    quorum_.add_fallbacks();
  }
  ask_versions(turn);
  if (phase_ == Phase::fetch && !core_.placement.reaches(fetched_from_)) {
    fetch(turn);
  } else if (now >= fetched_at_ + core_.placement.distance({fetched_from_})) {
    hedge(turn);
  }
  if (phase_ == Phase::repair) repair(turn);  // to nodes that are in reach again
  ask_again_later(turn);
  return phase_ == Phase::collect ? collect(turn) : Progress::waiting;
}

PendingRead::Progress PendingRead::end_late(Time now) const {
  if (phase_ == Phase::collect && quorum_.meets_level() && quorum_.newest() < quorum_.seen())
    return Progress::token_not_met;
  if (quorum_.level() == Level::one) {
    // Such a read ends as soon as a value is fetched, so best() is still this node's copy. If the
    // client will name that version later, an owner must have it, or a newer one, on disk.
    const bool will_last = !terms_.mints_token || quorum_.newest_on_disk() >= quorum_.best_stamp();
    return includes(quorum_.best(), quorum_.seen()) && will_last ? Progress::done : Progress::timed_out;
  }
  // If this node was paused until long after the deadline, the value may be older than writes that
  // a majority has acknowledged since.
  const bool is_late = now > terms_.deadline + core_.options.timers.read_retry;
  const bool may_degrade =
      phase_ == Phase::repair && !core_.placement.keyspace().atomic && !is_late && !quorum_.may_miss_damaged();
  return may_degrade ? Progress::degraded : Progress::timed_out;
}

// The version that the client has seen may have arrived here in the meantime.
Result<void> PendingRead::look_again(Turn& turn) {
  if (quorum_.find(core_.self()) == nullptr || includes(quorum_.best(), quorum_.seen())) return {};
  auto slot = TRY(core_.records.load(turn, terms_.key));
  if (slot.is_damaged()) return {};
  quorum_.reread(std::move(slot));
  follow_disk();
  return {};
}

void PendingRead::follow_disk() {
  own_disk_.remove(quorum_.own_round(), call_id_);
  const std::uint64_t round = core_.rounds.round_of(xxh3_64(terms_.key));
  quorum_.await_round(round);
  if (!core_.rounds.durable(round)) own_disk_.add(round, call_id_);
}

// Empty, for all owners, unless this node's own copy counts and any other answers would do.
std::vector<NodeId> PendingRead::whom_to_ask_first() {
  const Placement& placement = core_.placement;
  if (quorum_.level() != Level::majority || quorum_.counted() == 0) return {};
  if (quorum_.seen() != causal::Stamp() || placement.is_moving()) return {};
  std::vector<NodeId> chosen = quick_owners_.choose(quorum_.needed() - 1);
  if (!std::ranges::all_of(chosen, [&](NodeId node) { return placement.owns(node) && placement.reaches(node); }))
    chosen.clear();
  return chosen;
}

void PendingRead::ask_versions(Turn& turn) {
  const Bytes message = wire::encode_message(wire::Versions{.token = call_id_ + questions_, .key = terms_.key});
  ++questions_;
  // The question must not overtake a repair that still waits for the disk.
  const bool waits = phase_ == Phase::repair && repair_waits_for_disk();
  for (const Answer& answer : quorum_.answers()) {
    const bool wanted = !answer.answered || answer.stamp < quorum_.seen() || awaits_value(answer);
    if (!wanted || answer.node == core_.self() || !core_.placement.reaches(answer.node)) continue;
    if (!asked_first_.empty() && !holds(asked_first_, answer.node)) continue;
    waits ? turn.send_when_durable(answer.node, env::Lane::data, message)
          : turn.send(answer.node, env::Lane::data, message);
  }
}

// They get the first question, as if it had been delayed.
void PendingRead::ask_the_rest(Turn& turn) {
  if (asked_first_.empty()) return;
  MARK(turn.recorder(), "ap.read_asked_the_rest");
  const Bytes message = wire::encode_message(wire::Versions{.token = call_id_, .key = terms_.key});
  for (const Answer& answer : quorum_.answers()) {
    if (!answer.answered && !holds(asked_first_, answer.node) && core_.placement.reaches(answer.node))
      turn.send(answer.node, env::Lane::data, message);
  }
  asked_first_.clear();
}

void PendingRead::ask_again_later(Turn& turn) {
  retry_at_ = std::min(terms_.deadline, turn.now().steady + core_.options.timers.read_retry);
  if (quorum_.seeks()) retry_at_ = std::min(retry_at_, terms_.sought_until);
  core_.deadlines.add(retry_at_, call_id_);
}

// Call it when the read has enough answers.
void PendingRead::note_race() {
  if (quorum_.level() != Level::majority || !asked_first_.empty()) return;
  std::vector<NodeId> winners;
  for (const Answer& answer : quorum_.answers()) {
    if (answer.node != core_.self() && quorum_.counts(answer)) winners.push_back(answer.node);
  }
  quick_owners_.set(std::move(winners));
}

bool PendingRead::awaits_value(const Answer& answer) const {
  if (phase_ == Phase::fetch) return answer.node == fetched_from_;
  const auto transfer = transfers_.find(answer.node);
  return transfer != transfers_.end() && transfer->second.is_repair_sent && quorum_.lacks_winner(answer);
}

void PendingRead::fetch(Turn& turn) {
  const std::vector<NodeId> sources = quorum_.sources();
  if (sources.empty()) return;
  const auto last = std::ranges::find(sources, fetched_from_);
  const bool begins = last == sources.end() || std::next(last) == sources.end();
  const NodeId source = begins ? sources.front() : *std::next(last);
  const bool is_first = fetched_from_ == NodeId();
  if (is_first) fetched_at_ = turn.now().steady;
  is_hedged_ = !is_first && source != fetched_from_;
  fetched_from_ = source;
  transfers_[source].questions_before = questions_;
  turn.send(source, env::Lane::data, wire::encode_message(wire::Fetch{.token = call_id_, .key = terms_.key}));
}

// Asks a second owner for the value if the first takes longer than nearly all recent fetches.
void PendingRead::hedge(Turn& turn) {
  if (phase_ != Phase::fetch || is_hedged_ || quorum_.sources().size() < 2) return;
  if (!core_.options.hedging->take()) return;
  MARK(turn.recorder(), "ap.read_hedged");
  ++core_.counters.reads_hedged;
  fetch(turn);
}

// Repairs this node's own stale copy like any other. Without room for it, the read still returns
// the value, and relies on the copies of others.
Result<void> PendingRead::take_fetched(NodeId from, const causal::Envelope& fetched, Turn& turn) {
  core_.options.stamper->observe(fetched.stamp.hlc, core_.placement.time(turn.now()));
  auto slot = TRY(core_.records.load(turn, terms_.key));
  const bool has_room = core_.has_room_for(slot, fetched, turn);
  const bool stored = has_room && TRY(core_.take(turn, terms_.key, slot, fetched));
  if (stored) TRY(hints_.hint_other_owners(turn, {.node = from}, terms_.key, fetched.stamp));
  TRY(quorum_.adopt(quorum_.merges() && has_room && slot.held ? *slot.held : fetched));
  // If take() has not stored it, it is below the horizon. That is enough, except to remove from it.
  quorum_.on_own_copy(slot.stamp(), has_room && (slot.held || !terms_.write));
  return {};
}

void PendingRead::repair(Turn& turn) {
  if (!quorum_.best()) return;
  const auto encode = [this](wire::StoreReason reason) {
    return wire::encode_message(
        wire::Store{.token = call_id_, .reason = reason, .key = terms_.key, .envelope = *quorum_.best()});
  };
  Bytes to_owner;  // encoded on first use: most calls send nothing
  for (const Answer& answer : quorum_.answers()) {
    const bool stale = answer.answered && quorum_.lacks_winner(answer) && answer.node != core_.self();
    if (!stale || transfers_[answer.node].is_repair_sent || !core_.placement.reaches(answer.node)) continue;
    transfers_[answer.node] = {.questions_before = questions_, .is_repair_sent = true};
    has_repaired_ = true;
    ++core_.counters.repairs_sent;
    const bool is_owner = core_.placement.owns(answer.node);
    if (is_owner && to_owner.empty()) to_owner = encode(wire::StoreReason::repair);
    const Bytes message = is_owner ? to_owner : encode(wire::StoreReason::stand_in);
    repair_waits_for_disk() ? turn.send_when_durable(answer.node, env::Lane::data, message)
                            : turn.send(answer.node, env::Lane::data, message);
  }
}

// The stamp of this node's own write may be above the durable clock ceiling until the write is on
// disk. No other node may see it before.
bool PendingRead::repair_waits_for_disk() const {
  return (quorum_.winner().dot.node == core_.self() || quorum_.merges()) && !core_.synced(terms_.key);
}

void PendingRead::check_invariants() const {
  ASSERT(questions_ <= questions_max);
  ASSERT(retry_at_ <= terms_.deadline);
  ASSERT(fetched_from_ != core_.self());
  ASSERT(phase_ != Phase::repair || terms_.write_back);
  ASSERT(quorum_.level() != Level::one || !terms_.write_back);
  quorum_.check_invariants();
}

}  // namespace rift::ap
