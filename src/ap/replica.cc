#include "ap/replica.h"

#include <algorithm>

#include "ap/admission.h"
#include "ap/read/scan_page.h"
#include "ap/repair/gaps.h"
#include "ap/storage/states.h"
#include "base/overloaded.h"

namespace rift::ap {

ApReplica::ApReplica(const Options& options)
    : core_(options),
      hints_(core_),
      writes_(core_, hints_),
      low_water_(core_, writes_),
      queries_(core_, writes_),
      staleness_(core_),
      reads_(core_, hints_, staleness_),
      delivery_(core_, hints_),
      resync_(core_, hints_),
      answers_(core_),
      anti_entropy_(core_, hints_),
      sweeper_(core_),
      mender_(core_, hints_) {}

Result<std::unique_ptr<ApReplica>> ApReplica::create(const Options& options, const topology::ViewPtr& view,
                                                     Turn& turn) {
  ASSERT(options.stamper && options.handoff && options.repair && options.scrub && options.hedging);
  ASSERT(options.ledger != nullptr && options.hint_targets != nullptr && options.waiting_reads != nullptr);
  auto replica = std::unique_ptr<ApReplica>(new ApReplica(options));
  replica->core_.observe(view, turn.now());
  if (!replica->core_.placement.serves()) return fail(Code::wrong_node, "this node is not a replica of the partition");
  ASSERT(options.stamper->node() == view->self);
  TRY(replica->open(turn));
  return replica;
}

Result<void> ApReplica::open(Turn& turn) {
  core_.next_call_id = turn.random().next();
  TRY(low_water_.open(turn));
  TRY(core_.horizon.open(turn));
  TRY(core_.records.sums().open(turn));
  TRY(core_.records.damage().open(turn));
  TRY(sweeper_.open(turn));
  TRY(hints_.open(turn));
  // A fallback replica needs neither of these: it writes hints in the same batch as the record,
  // and no owner relies on what its disk may have lost.
  if (core_.placement.owner()) {
    if (core_.options.unclean_start) hint_everything(turn);
    TRY(resync_.open(low_water_.unsure_since(), turn));
  }
  TRY(take_gap(core_, turn));
  if (std::exchange(core_.has_new_damage, false)) resync_.recover(turn);
  TRY(mender_.open(turn));
  delivery_.observe(turn);
  anti_entropy_.observe(turn);
  mark_round(turn);
  arm(turn);
  return {};
}

// The pending table is lost, so it is unknown which owners lack which writes. Add a bulk hint for
// every owner. Then the low-water stamp may rise, so the next unclean stop need not repeat the
// work.
void ApReplica::hint_everything(Turn& turn) {
  for (const NodeId owner : *core_.placement.owners()) {
    if (owner != core_.self()) hints_.add_bulk_hint(turn, owner, low_water_.unsure_since());
  }
  core_.changed_at = core_.options.stamper->latest();
}

void ApReplica::submit(std::span<Request> requests, Turn& turn) {
  core_.options.repair->note_client(turn.now().steady);
  core_.records.prefetch(turn, requests);
  Result<void> result;
  // An error stops the replica. The node then answers all requests that are still open.
  for (const Request& request : requests) {
    if (result) result = submit_one(request, turn);
  }
  finish(result, turn);
}

Result<void> ApReplica::submit_one(const Request& request, Turn& turn) {
  if (stopped_) {
    turn.reply(refuse(request.id, Code::not_ready, "this replica has stopped: " + *stopped_, "use another replica"));
    return {};
  }
  if (auto refused = refuse_request(core_, request)) {
    turn.reply(std::move(*refused));
    return {};
  }
  switch (request.verb) {
    case Verb::get:
    case Verb::multi_get:
      // A question that overtook the copy of an earlier write would cause a needless repair.
      if (!core_.synced(request.key)) writes_.flush_copies(turn);
      return reads_.submit(request, turn);
    case Verb::put:
    case Verb::del:
    case Verb::add:
    case Verb::remove:
    case Verb::increment:
      return submit_write(request, turn);
    case Verb::scan:
      return scan_page(core_, request, turn);
    case Verb::cas:
    case Verb::resolve:
    case Verb::del_range:
    case Verb::txn:
    case Verb::lock:
    case Verb::unlock:
    case Verb::watch:
    case Verb::compact:
    case Verb::expire:
    case Verb::verify:
    case Verb::two_phase:
      turn.reply(refuse_verb(request));
      return {};
  }
  return {};
}

// A remove takes away what this copy has seen. A client that has added at MAJORITY, or names its
// add by a token, expects that to be among it.
Result<void> ApReplica::submit_write(const Request& request, Turn& turn) {
  // There is nothing to gather. Even a counter can be deleted then: it starts again at zero.
  const topology::Merge policy = core_.placement.keyspace().merge;
  if (request.verb == Verb::del && policy != topology::Merge::lww && !core_.records.damage().empty() &&
      core_.is_beyond_repair(TRY(core_.records.load(turn, request.key))))
    return writes_.submit(request, causal::Stamp(), turn);
  if (auto refused = refuse_for_policy(request, core_)) {
    turn.reply(std::move(*refused));
    return {};
  }
  if (core_.placement.keyspace().atomic) return queries_.submit(request, turn);
  const bool removes = request.verb == Verb::remove || (request.verb == Verb::del && !has_context(request));
  const bool gathers = removes && policy != topology::Merge::lww;
  return gathers ? reads_.gather(request, turn) : writes_.submit(request, causal::Stamp(), turn);
}

Result<void> ApReplica::submit_gathered(Turn& turn) {
  for (const Request& request : reads_.take_gathered()) TRY(writes_.submit(request, causal::Stamp(), turn));
  return {};
}

void ApReplica::receive(NodeId from, env::Lane, const Bytes& message, Turn& turn) {
  if (stopped_ || !core_.placement.serves()) return;
  const auto decoded = wire::decode<wire::ApMessage>(message);
  if (!decoded || !core_.placement.may_speak(from)) {
    ++core_.counters.messages_dropped;
    return;
  }
  finish(handle(from, *decoded, message.size(), turn), turn);
}

Result<void> ApReplica::handle(NodeId from, const wire::ApMessage& message, std::size_t bytes, Turn& turn) {
  const auto drop = [this]() -> Result<void> {
    ++core_.counters.messages_dropped;
    return {};
  };
  if (!core_.placement.owner() && !is_for_fallbacks(message)) return drop();
  if (is_for_client(message)) core_.options.repair->note_client(turn.now().steady);
  return std::visit(overloaded{
                        [&](const wire::Store& store) {
                          return on_stores(from, {&store, 1}, turn);
                        },
                        [&](const wire::Stores& batch) { return on_stores(from, batch.stores, turn); },
                        [&](const wire::StoreAcks& batch) -> Result<void> {
                          for (const wire::StoreAck& ack : batch.acks) TRY(on_ack(from, ack, turn));
                          return {};
                        },
                        [&](const wire::StoreAck& ack) { return on_ack(from, ack, turn); },
                        [&](const wire::Versions& versions) { return answers_.on_versions(from, versions, turn); },
                        [&](const wire::VersionsReply& reply) {
                          const bool is_sound = reply.found ? plausible(reply.stamp)
                                                            : has_room_above({.hlc = reply.purged_to, .dot = {}});
                          return is_sound ? on_versions_answer(from, reply, turn) : drop();
                        },
                        [&](const wire::Fetch& fetch) { return answers_.on_fetch(from, fetch, turn); },
                        [&](const wire::FetchReply& reply) {
                          const bool is_sound = !reply.found || fits(reply.envelope, core_.placement.keyspace().merge);
                          if (!is_sound) return drop();
                          return mender_.waits(reply.token) ? mender_.on_fetched(from, reply, turn)
                                                            : reads_.on_fetched(from, reply, turn);
                        },
                        [&](const wire::HintOffer& offer) { return answers_.on_offer(from, offer, turn); },
                        [&](const wire::HintWant& want) { return delivery_.on_want(from, want, turn); },
                        [&](const wire::Resync& resync) -> Result<void> {
                          if (!core_.placement.owns(from)) return drop();
                          resync_.on_resync(from, resync, turn);
                          return {};
                        },
                        [&](const wire::ResyncAck& ack) -> Result<void> {
                          resync_.on_ack(from, ack, turn);
                          return {};
                        },
                        [&](const wire::ResyncDone& done) -> Result<void> {
                          resync_.on_done(from, done, turn);
                          if (core_.has_resynced()) anti_entropy_.tell_standing(turn);
                          return {};
                        },
                        [&](const wire::SumsQuery& query) -> Result<void> {
                          anti_entropy_.on_query(from, query, turn);
                          return {};
                        },
                        [&](const wire::SumsReply& reply) { return anti_entropy_.on_sums(from, reply, bytes, turn); },
                        [&](const wire::Pull& pull) { return answer_pull(core_, from, pull, turn); },
                        [&](const wire::PullReply& reply) {
                          mender_.on_page(from, reply, turn);
                          return anti_entropy_.on_page(from, reply, bytes, turn);
                        },
                        [&](const wire::Probe& probe) { return staleness_.on_probe(from, probe, turn); },
                        [&](const wire::ProbeReply& reply) -> Result<void> {
                          staleness_.on_reply(from, reply);
                          return {};
                        },
                    },
                    message);
}

// The call id tells whether a write or a read has asked for the version.
Result<void> ApReplica::on_versions_answer(NodeId from, const wire::VersionsReply& reply, Turn& turn) {
  if (queries_.waits(reply.token)) return queries_.on_versions(from, reply, turn);
  return reads_.on_versions(from, reply, turn);
}

Result<void> ApReplica::on_stores(NodeId from, std::span<const wire::Store> stores, Turn& turn) {
  core_.records.prefetch(turn, stores);
  for (const wire::Store& store : stores) {
    if (!TRY(answers_.on_store(store, turn))) continue;
    // A coordinator that repairs after a read may not have the copy on its own disk yet.
    const HintBook::Source source{.node = from, .may_lose_it = store.reason == wire::StoreReason::repair};
    TRY(hints_.hint_other_owners(turn, source, store.key, store.envelope.stamp));
  }
  answers_.send_acks(from, turn);
  return {};
}

// The call id tells whether the acknowledgement belongs to a write, a read's repair, or a hint
// delivery.
Result<void> ApReplica::on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn) {
  if (writes_.waits(ack.token)) return writes_.on_ack(from, ack, turn);
  if (reads_.waits(ack.token)) return reads_.on_ack(from, ack, turn);
  return delivery_.on_ack(from, ack, turn);
}

void ApReplica::durable(const Mark& mark, Turn& turn) {
  if (!stopped_ && core_.placement.serves()) finish(on_durable(mark, turn), turn);
}

// The mark is that of mark_round().
Result<void> ApReplica::on_durable(const Mark& mark, Turn& turn) {
  core_.rounds.on_durable(mark[0]);
  if (const causal::Hlc ceiling(mark[1]); ceiling > causal::Hlc()) core_.options.stamper->ceiling_durable(ceiling);
  TRY(writes_.on_durable(turn));
  return reads_.on_durable(turn);
}

void ApReplica::tick(Turn& turn) {
  armed_ = Time::max();
  if (stopped_ || !core_.placement.serves()) return;
  finish(run_deadlines(turn), turn);
}

Result<void> ApReplica::run_deadlines(Turn& turn) {
  while (const auto call_id = core_.deadlines.take_due(turn.now().steady)) {
    if (writes_.waits(*call_id)) TRY(writes_.on_deadline(*call_id, turn));
    if (queries_.waits(*call_id)) TRY(queries_.on_deadline(*call_id, turn));
    if (reads_.waits(*call_id)) TRY(reads_.on_deadline(*call_id, turn));
  }
  resync_.tick(turn);
  staleness_.tick(turn);
  TRY(anti_entropy_.tick(turn));
  TRY(sweeper_.tick(turn));
  TRY(mender_.tick(turn));
  return delivery_.tick(turn);
}

void ApReplica::observe(const topology::ViewPtr& view, Turn& turn) {
  if (stopped_) return;
  const bool was_serving = core_.placement.serves();
  const auto result = follow_view(view, turn);
  if (was_serving || core_.placement.serves()) finish(result, turn);
}

Result<void> ApReplica::follow_view(const topology::ViewPtr& view, Turn& turn) {
  const Placement& placement = core_.placement;
  const auto is_present = [&] { return placement.owner() && !placement.joins(core_.self()); };
  const bool was_serving = placement.serves();
  const bool was_present = is_present();
  const std::uint32_t number = placement.number();
  core_.observe(view, turn.now());
  if (!placement.serves()) return was_serving ? let_go(turn) : Result<void>();
  core_.horizon.observe(turn);
  hints_.observe(turn);
  delivery_.observe(turn);
  resync_.observe(turn);
  anti_entropy_.observe(turn);
  // Only a disk that has lost its tail can be an owner without having fetched the data, or one that
  // has taken over from lost owners.
  if (is_present() && !was_present && !core_.horizon.was_filled()) resync_.recover(turn);
  TRY(writes_.observe(turn));
  if (placement.number() == number) return {};
  if (!is_present()) {
    queries_.let_go(turn);
    reads_.let_go(turn);
    return {};
  }
  TRY(queries_.restart(turn));
  return reads_.restart(turn);
}

bool ApReplica::may_finish_move() const {
  const Placement& placement = core_.placement;
  return !stopped_ && placement.owner() && placement.is_moving() && placement.next_owners().front() == core_.self() &&
         core_.horizon.are_all_filled();
}

std::optional<topology::Resynced> ApReplica::resynced() const {
  const Placement& placement = core_.placement;
  if (stopped_ || !placement.owner() || placement.owners()->front() != core_.self()) return std::nullopt;
  if (!core_.has_resynced() || !core_.horizon.have_others_resynced()) return std::nullopt;
  return topology::Resynced{core_.options.partition, placement.number(),
                            static_cast<std::uint32_t>(placement.copies())};
}

Result<void> ApReplica::let_go(Turn& turn) {
  TRY(writes_.let_go(turn));
  queries_.let_go(turn);
  reads_.let_go(turn);
  return {};
}

void ApReplica::cancel(std::span<const RequestId> requests, Turn& turn) {
  std::vector<RequestId> sorted(requests.begin(), requests.end());
  std::sort(sorted.begin(), sorted.end());
  writes_.cancel(sorted);
  queries_.cancel(sorted);
  reads_.cancel(sorted);
  if (!stopped_) finish({}, turn);
}

void ApReplica::drain(Turn& turn) {
  if (stopped_) return;
  const auto result = writes_.drain(turn);
  if (result) low_water_.save(turn);
  finish(result, turn);
}

void ApReplica::finish(Result<void> result, Turn& turn) {
  if (stopped_) return;
  if (result) result = submit_gathered(turn);
  if (!result) {
    stopped_ = result.error().detail;
    LOG_ERROR(turn.log(), "ap.stopped", "partition={} code={} reason={}", core_.options.partition.value(),
              to_string(result.error().code), *stopped_);
    // The loop drops what this Turn wrote, perhaps a clock ceiling and changes of the ledger.
    core_.options.stamper->ceiling_dropped();
    (void)turn.serially([ledger = core_.options.ledger](Turn&) {
      ledger->rows_dropped();
      return Result<void>();
    });
    turn.fail(*stopped_);
    return;
  }
  if (std::exchange(core_.has_new_damage, false)) resync_.recover(turn);
  writes_.flush_copies(turn);
  resync_.tell_done(turn);
  low_water_.save_if_due(turn);
  mark_round(turn);
  arm(turn);
  if (core_.options.check_invariants && core_.placement.serves()) check_invariants();
}

void ApReplica::mark_round(Turn& turn) {
  const auto round = core_.rounds.close();
  if (!round) return;
  const causal::Hlc ceiling = std::exchange(core_.ceiling_in_round, std::nullopt).value_or(causal::Hlc());
  turn.when_durable({*round, ceiling.bits()});
}

void ApReplica::arm(Turn& turn) {
  const auto alive = [this](std::uint64_t call_id) {
    return writes_.waits(call_id) || queries_.waits(call_id) || reads_.waits(call_id);
  };
  const Time now = turn.now().steady;
  const Time first = std::min({core_.deadlines.next(alive), delivery_.next(now), resync_.next(), anti_entropy_.next(),
                               sweeper_.next(turn.now()), staleness_.next(), mender_.next(now), low_water_.next(now)});
  if (first >= armed_) return;
  armed_ = first;
  turn.wake_at(first);
}

void ApReplica::check_invariants() const {
  low_water_.check_invariants();
  core_.horizon.check_invariants();
  hints_.check_invariants();
  writes_.check_invariants();
  queries_.check_invariants();
  reads_.check_invariants();
  delivery_.check_invariants();
}

}  // namespace rift::ap
