#include "cp/replica.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/assert.h"
#include "cp/members/succession.h"
#include "cp/storage/start.h"
#include "topology/regions.h"

namespace rift::cp {
namespace {

constexpr int settle_passes_max = 8;

// A heartbeat does not tell, because it names only what its receiver already has.
LogIndex committed_by(const wire::CpMessage& message) {
  if (const auto* offer = std::get_if<wire::SnapshotOffer>(&message)) return offer->meta.index;
  const auto* append = std::get_if<raft::Append>(std::get_if<raft::Message>(&message));
  return append != nullptr ? append->commit : LogIndex();
}

// In a new group, the leader region gets to campaign first.
Duration first_campaign_delay(const Options& options, Term term) {
  if (!options.view || !options.view->catalog || term != Term(1)) return {};
  const topology::Catalog& map = *options.view->catalog;
  for (const auto& [name, keyspace] : map.keyspaces) {
    if (keyspace.leader_region.empty() || keyspace.leader_region == region_of(map, options.self)) continue;
    if (std::ranges::count(keyspace.partitions, options.partition, &topology::Partition::id) > 0)
      return options.raft.election_timeout_max;
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<CpReplica>> CpReplica::create(Options options, Turn& turn) {
  const Space space = TRY(find_space(options.partition, turn));
  if (options.name.empty()) options.name = fmt::format("partition {}", options.partition.value());
  auto [found, applier, health, checks_state] = TRY(load_start(space, options, turn));
  options.raft.self = options.self;
  options.raft.check_invariants = options.check_invariants;
  const Time now = turn.now().steady;
  const LogMeter meter(options.compaction, found.floor.index, found.applied.index);
  const Time timer_start = now + first_campaign_delay(options, found.raft.hard_state.term);
  auto raft = TRY(raft::Raft::create(options.raft, std::move(found.raft), turn.random().fork(), timer_start));
  const bool has_leftovers = TRY(has_other_generations(space, turn));
  const topology::ViewPtr view = options.view;
  std::unique_ptr<CpReplica> replica(new CpReplica(Core{.options = std::move(options),
                                                        .space = space,
                                                        .raft = std::move(raft),
                                                        .applier = std::move(applier),
                                                        .roles = RoleLog(now),
                                                        .view = view},
                                                   LogWriter(space, found.config_indexes, found.floor), meter,
                                                   has_leftovers));
  if (health != Health::good) replica->distrust(health, turn);
  if (checks_state) replica->core_.unreadable = {.is_found = true, .checked_to = std::string()};
  TRY(replica->hash_check_.resume(turn));
  replica->reads_.start_call_ids(turn.random().next());
  replica->share_memory(turn);
  if (replica->core_.view) replica->membership_.observe(*replica->core_.view, now);
  replica->run(turn, [](Round&) { return Result<void>(); });
  if (replica->stopped_) return fail(Code::corruption, "the replica failed to start");
  return replica;
}

CpReplica::CpReplica(Core core, LogWriter writer, LogMeter meter, bool has_leftovers)
    : core_(std::move(core)),
      writer_(std::move(writer)),
      meter_(std::move(meter)),
      writes_(core_),
      reads_(core_),
      watches_(core_),
      hash_check_(core_),
      remote_reads_(core_, hash_check_),
      outgoing_(core_, hash_check_),
      incoming_(core_, has_leftovers),
      repair_(core_),
      leadership_(core_),
      upkeep_(core_, hash_check_),
      membership_(core_, outgoing_, upkeep_) {}

// Runs a verb, carries out what the Raft core wants afterwards, and requests the next wake-up. An
// error makes the replica start again from nothing, or stop.
template <class Verb>
void CpReplica::run(Turn& turn, Verb verb) {
  if (stopped_) return;
  core_.last_run = turn.now().steady;
  StoredLog log(core_.space, turn);
  const pacing::Pace pace = writes_.pace(0, turn);
  Round round{.turn = turn,
              .context = {.now = turn.now().steady,
                          .log = log,
                          .recorder = turn.recorder(),
                          .pause_end = pace.next_tick,
                          .standbys_rest_until = pace.standbys_rest_until}};
  if (const raft::Config* config = core_.raft.config(); config != nullptr && core_.view) {
    const topology::View& view = *core_.view;
    core_.raft.set_round_trip(
        std::max(view.longest_round_trip(config->voters), view.longest_round_trip(config->learners)));
  }
  Result<void> done = verb(round);
  if (done) done = settle(round);
  if (!done && !become_recovering(done.error(), turn)) return stop(done.error(), turn);
  if (core_.raft.is_leader()) core_.lag.heard_commit(core_.raft.commit());
  core_.lag.update(core_.applier.index(), round.context.now);
  request_wake(turn);
  if (core_.options.check_invariants) check_invariants();
}

void CpReplica::submit(std::span<Request> requests, Turn& turn) {
  if (stopped_) {
    for (const Request& request : requests)
      turn.reply(refuse(request.id, Code::not_ready, core_.options.name + " has stopped on this node"));
    return;
  }
  if (core_.health != Health::good) {
    for (const Request& request : requests) turn.reply(refuse(request.id, Code::not_ready, why_distrusted()));
    return;
  }
  if (hash_check_.is_disputed()) {
    for (const Request& request : requests)
      turn.reply(core_.refusal(request.id, Code::not_ready, hash_check_.why_disputed()));
    return;
  }
  std::vector<Request> writes;
  std::vector<Request> reads;
  const auto write_count = static_cast<std::size_t>(std::ranges::count_if(requests, is_write, &Request::verb));
  writes.reserve(write_count);
  reads.reserve(requests.size() - write_count);
  for (Request& request : requests) (is_write(request.verb) ? writes : reads).push_back(std::move(request));
  run(turn, [&](Round& round) -> Result<void> {
    if (!writes.empty()) {
      TRY(writes_.submit(std::move(writes), round));
      // After proposing, because a leader that transfers leadership accepts no writes.
      leadership_.relieve_pressure(round);
    }
    if (reads.empty()) return {};
    // Apply what was gathered, so that a read sees everything that is committed.
    if (apply_due_ != Time::max()) apply_due_ = Time::min();
    TRY(apply_committed(round));
    auto accepted = std::exchange(reads, {});
    std::erase_if(accepted, [&](const Request& request) {
      if (request.verb == Verb::watch) watches_.open(request, round);
      return request.verb == Verb::watch;
    });
    return reads_.submit(std::move(accepted), round);
  });
  // The verb has failed before it took the reads.
  for (const Request& read : reads) turn.reply(refuse(read.id, Code::not_ready, why_distrusted()));
}

void CpReplica::receive(NodeId from, env::Lane, const Bytes& bytes, Turn& turn) {
  if (bytes.empty()) return run(turn, [&](Round& round) { return replace_if_leader(from, core_, round); });
  auto message = wire::decode<wire::CpMessage>(bytes);
  if (!message) {
    ++core_.counters.messages_dropped;
    MARK(turn.recorder(), "cp.malformed_message");
    return;
  }
  run(turn, [&](Round& round) -> Result<void> {
    const LogIndex committed = committed_by(*message);
    auto done = handle(from, *message, round);
    if (done && from == core_.raft.leader()) core_.lag.heard_commit(committed);
    if (from == core_.raft.leader()) core_.roles.heard_leader(round.context.now);
    if (done || done.error().code != Code::invalid) return done;
    ++core_.counters.messages_dropped;  // a peer may not say this; it has changed nothing
    return {};
  });
  core_.log_clock.follow(core_.raft, from, turn.now().steady);
}

void CpReplica::durable(const Mark& mark, Turn& turn) {
  run(turn, [&](Round& round) -> Result<void> {
    TRY(log_durable(mark, round));
    if (core_.raft.is_leader()) core_.roles.heard_leader(round.context.now);
    return {};
  });
  core_.log_clock.follow(core_.raft, core_.options.self, turn.now().steady);
}

void CpReplica::tick(Turn& turn) {
  wake_ = Time::max();
  reads_.begin_tick();
  run(turn, [&](Round& round) -> Result<void> {
    if (core_.health != Health::recovering) TRY(core_.raft.tick(round.context));
    reads_.repeat_queries(round);
    TRY(reads_.keep_fresh(round));
    leadership_.relieve_stalled_disk(round);
    leadership_.relieve_pressure(round);
    incoming_.erase_leftovers(round.turn);
    check_state(round.turn);
    request_repair(round);
    TRY(judge_state(round));
    if (!core_.raft.is_leader()) membership_.query_removal(round);
    if (core_.health != Health::good) return {};
    if (core_.raft.is_leader()) membership_.reconcile(round);
    leadership_.keep_leaving(round);
    return upkeep_.propose(round);
  });
}

void CpReplica::resume(Turn& turn) {
  run(turn, [](Round&) { return Result<void>(); });
}

void CpReplica::observe(const topology::ViewPtr& view, Turn& turn) {
  run(turn, [&](Round& round) -> Result<void> {
    core_.view = view;
    share_memory(turn);
    membership_.observe(*view, round.context.now);
    reads_.refuse_unreachable(turn);
    return {};
  });
}

void CpReplica::cancel(std::span<const RequestId> requests, Turn&) {
  reads_.cancel(requests);
  watches_.cancel(requests);
}

Result<void> CpReplica::transfer(NodeId to, Turn& turn) {
  if (stopped_) return fail(Code::not_ready, core_.options.name + " has stopped on this node");
  Result<void> transferred;
  run(turn, [&](Round& round) -> Result<void> {
    transferred = leadership_.transfer_to(to, round);
    if (transferred && to == core_.options.self) membership_.restart_calm(round.context.now);
    return {};
  });
  return transferred;
}

void CpReplica::hand_over(Turn& turn) {
  run(turn, [&](Round& round) -> Result<void> {
    watches_.end_all(Code::not_ready, core_.options.name + " is stopping on this node", turn);
    leadership_.leave(round);
    return {};
  });
}

// Carries out the core's effects. That may cause new ones, for example when reads restart under a
// new leader. What is left after the last pass waits for the next verb.
Result<void> CpReplica::settle(Round& round) {
  for (int pass = 0; pass < settle_passes_max; ++pass) {
    auto effects = TRY(core_.raft.take(round.context));
    TRY(carry_out(std::move(effects), round));
    const bool released = TRY(writes_.release_queued(round));
    const bool proposed = TRY(hash_check_.propose(round));
    const bool restarted = TRY(reads_.restart_queries(round));
    if (!released && !proposed && !restarted) break;
  }
  TRY(incoming_.drive(round));
  TRY(outgoing_.drive(round));
  expire(round.turn);
  return {};
}

Result<void> CpReplica::carry_out(raft::Effects effects, Round& round) {
  Turn& turn = round.turn;
  writer_.write(effects, turn);
  send(effects, turn);
  for (const raft::RoleChange& change : effects.changes) follow_change(change, turn);
  for (const raft::ReadReady& ready : effects.reads_ready) {
    reads_.confirm(ready);
    remote_reads_.confirm(ready, turn);
  }
  for (const raft::Superseded& superseded : effects.superseded) writes_.answer_superseded(superseded, turn);
  for (const raft::SnapshotWanted& wanted : effects.snapshot_wanted)
    outgoing_.want({.peer = wanted.peer, .at_least = wanted.at_least});
  TRY(apply_committed(round));
  TRY(compact_log(round));
  writes_.release_ack_waits(turn);
  TRY(reads_.serve(turn));
  return watches_.serve(round);
}

void CpReplica::follow_change(const raft::RoleChange& change, Turn& turn) {
  ++core_.counters.role_changes;
  repair_.forget_barriers();
  hash_check_.drop_proposal();
  core_.roles.record(change, turn.now());
  LOG_INFO(turn.log(), "cp.role", "group={} role={} term={} leader={} reason={}", core_.options.name,
           raft::to_string(change.role), change.term.value(),
           change.leader == NodeId(0) ? "none" : to_string(change.leader), core_.roles.last_reason());
  if (change.role == raft::Role::leader) {
    membership_.restart_calm(turn.now().steady);
    core_.log_clock.lead(core_.raft, turn.now().steady);
  } else {
    // If this replica did not lead before, there is nothing to refuse.
    reads_.lose_leadership(turn);
    remote_reads_.refuse_all(turn);
    writes_.lose_leadership(turn);
    // All of them: the log may already be shorter than it was when this replica led.
    core_.unapplied = {};
  }
  reads_.on_leader_changed(change.leader, turn);
}

void CpReplica::expire(Turn& turn) {
  writes_.expire_proposed(turn);
  if (turn.now().steady >= reads_.next_deadline()) reads_.refuse_expired(turn);
  writes_.expire_queued(turn);
}

// When a part other than the Raft core needs a tick.
Time CpReplica::next_duty(Time now) const {
  Time next = std::min(writes_.next_deadline(), reads_.next_deadline());
  if (core_.health == Health::good && core_.applier.index() < core_.raft.applicable())
    next = apply_due_ == Time::max() ? now : std::min(next, std::max(now, apply_due_));
  // The leader's own duties (leadership_, membership_) need no time here: each heartbeat is a tick.
  // sleep() ends those ticks, so it must know of every such duty.
  next = std::min({next, reads_.next_repeat(), watches_.next_wake(), upkeep_.next_wake(now), outgoing_.next_wake(now),
                   incoming_.next_wake(now), hash_check_.next_wake(), repair_.next_wake(), membership_.next_wake()});
  return reads_.has_more() || core_.unreadable.checked_to ? now : next;
}

void CpReplica::request_wake(Turn& turn) {
  const bool is_silent = core_.health == Health::recovering;
  const Time next = std::min(is_silent ? Time::max() : core_.raft.next_wake(), next_duty(turn.now().steady));
  if (next >= wake_) return;
  wake_ = next;
  turn.wake_at(next);
}

void CpReplica::stop(const Error& error, Turn& turn) {
  stopped_ = true;
  outgoing_.clear();
  incoming_.give_up();
  turn.fail(fmt::format("{}: {}: {}", core_.options.name, to_string(error.code), error.detail));
}

void CpReplica::check_invariants() const {
  ASSERT(core_.applier.index() <= core_.raft.commit());
  ASSERT(core_.applier.index() <= core_.raft.durable());
  core_.applier.check_invariants();
  watches_.check_invariants();
  writes_.check_invariants();
  reads_.check_invariants();
  remote_reads_.check_invariants();
  outgoing_.check_invariants();
}

}  // namespace rift::cp
