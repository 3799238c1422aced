#include "cp/read/reads.h"

#include <algorithm>

#include <fmt/format.h>

#include "cp/write/proposals.h"

#include "cp/storage/prefetch.h"

namespace rift::cp {
namespace {

// Reads that wait for a majority.
constexpr std::size_t waiting_reads_max = limits::shard_inbox_requests_max;
// Reads of level ONE that wait for an index, which may never come.
constexpr std::size_t waiting_local_reads_max = 8 * limits::kibi;

PendingRead pending(Request& request, Time now) {
  return {.id = request.id,
          .verb = request.verb,
          .key = std::move(request.key),
          .operands = std::move(request.operands),
          .level = request.level,
          .deadline = deadline_of(request, now),
          .awaits_up_to = LogIndex(request.token)};
}

}  // namespace

Result<void> Reads::submit(std::vector<Request> reads, Round& round) {
  std::vector<PendingRead> local;
  std::vector<PendingRead> majority;
  std::vector<PendingRead> all;
  bool wants_freshness = false;
  for (Request& request : reads) {
    const LogIndex min_index(request.token);
    PendingRead read = pending(request, round.context.now);
    if (request.max_staleness > Duration::zero()) {
      read.staleness_bound = bound_within(request, round.context.now);
      MARK(round.turn.recorder(), read.staleness_bound ? "cp.read_fresh_enough" : "cp.read_too_stale");
      (read.staleness_bound ? local : majority).push_back(std::move(read));
    } else if (read.level == Level::all) {
      all.push_back(std::move(read));
    } else if (read.level != Level::one) {
      majority.push_back(std::move(read));
    } else if (!core_.has_copy()) {
      refuse({std::move(read)}, Code::not_ready, core_.why_no_copy(), round.turn);
    } else {
      wants_freshness = true;
      if (min_index > core_.applier.index()) {
        MARK(round.turn.recorder(), "cp.read_waits_for_token");
        add_local({std::move(read)}, min_index, round.turn);
      } else {
        local.push_back(std::move(read));
      }
    }
  }
  add_local(std::move(local), core_.applier.index(), round.turn);
  Result<void> done;
  if (!majority.empty()) done = start(std::move(majority), false, round);
  if (!all.empty()) {
    auto started = start_all(std::move(all), round);
    if (done) done = std::move(started);
  }
  if (done) done = keep_fresh(round);
  if (done && wants_freshness && freshness_.wants_probe(round.context.now)) done = probe_freshness(round);
  return done;
}

// The age of the applied state, if it is young enough for the request. This clock may be slow.
std::optional<Duration> Reads::bound_within(const Request& request, Time now) {
  freshness_.demand(request.max_staleness, now);
  const auto bound = freshness_.bound(core_.applier.index(), now);
  if (!bound || !core_.has_copy() || LogIndex(request.token) > core_.applier.index()) return std::nullopt;
  return *bound + 2 * *bound / limits::clock_drift_one_in <= request.max_staleness ? bound : std::nullopt;
}

bool Reads::needs_proof(Time now) const {
  return core_.options.keeps_proof && freshness_.is_routine_due(core_.applier.index(), now);
}

Result<void> Reads::keep_fresh(Round& round) {
  const Time now = round.context.now;
  const bool is_due = freshness_.take_refresh(core_.applier.index(), now) || needs_proof(now);
  if (!is_due || core_.health != Health::good) return {};
  (void)freshness_.bound(core_.applier.index(), now);  // makes room for further proofs
  freshness_.note_routine(core_.applier.index());
  return probe_freshness(round);
}

// Adds reads of level ONE. They are served once `index` is applied: what this replica had applied
// when they came, or the later index that the client has seen elsewhere, named by its token.
void Reads::add_local(std::vector<PendingRead> reads, LogIndex index, Turn& turn) {
  if (queue_.waiting_local() + reads.size() > waiting_local_reads_max)
    return refuse(reads, Code::overloaded, "too many reads at level ONE are pending on this replica", turn);
  queue_.add(ReadBatch{.reads = std::move(reads), .is_local = true, .index = index});
  // This replica may be a standby. A query makes the leader send what it has held back.
  const bool has_other_leader = !core_.raft.is_leader() && core_.raft.leader() != NodeId(0);
  if (has_other_leader && index > core_.raft.commit() && std::exchange(hurried_for_, index) != index)
    ask_leader(next_call_id(), turn);
}

Result<void> Reads::start_all(std::vector<PendingRead> reads, Round& round) {
  if (!core_.raft.is_leader() && core_.raft.leader() != NodeId(0)) {
    // Only the leader hears from every voter.
    refuse(reads, Code::not_leader, core_.why_not_leader(), round.turn);
    return {};
  }
  if (const auto missing = core_.unreachable_voter(); missing && core_.raft.is_leader()) {
    refuse(reads, Code::level_unreachable,
           fmt::format("{} is unreachable, and level ALL needs every voter", to_string(*missing)), round.turn);
    return {};
  }
  return start(std::move(reads), true, round);
}

// Measures how old the applied state is (freshness.h).
Result<void> Reads::probe_freshness(Round& round) {
  const Time now = round.context.now;
  if (core_.raft.is_leader()) {
    const auto read_round = core_.raft.read(round.context);
    if (read_round) {
      freshness_.sent(*read_round, now);
    } else if (!took_no_effect(read_round.error().code)) {
      return fail(read_round.error().code, read_round.error().detail);
    }
  } else if (core_.raft.leader() != NodeId(0)) {
    const std::uint64_t call_id = next_call_id();
    freshness_.sent(core_.raft.leader(), call_id, now);
    ask_leader(call_id, round.turn);
  }
  return {};
}

// Starts one read round (on the leader) or one query (on a follower) for all of these reads.
Result<void> Reads::start(std::vector<PendingRead> reads, bool needs_all, Round& round) {
  if (queue_.waiting() - queue_.waiting_local() + reads.size() > waiting_reads_max) {
    refuse(reads, Code::overloaded, "too many reads are waiting for a quorum", round.turn);
    return {};
  }
  const NodeId leader = core_.raft.leader();
  if (!core_.raft.is_leader() && leader == NodeId(0)) {
    refuse(reads, Code::no_leader, core_.why_no_leader(round.context.now), round.turn);
    return {};
  }
  if (!core_.raft.is_leader() && !core_.has_copy()) {
    // The state may take hours to arrive. The node forwards the reads to the leader.
    refuse(reads, Code::not_leader, core_.why_not_leader(), round.turn);
    return {};
  }
  if (!core_.raft.is_leader()) {
    ++core_.counters.read_rounds;
    const std::uint64_t call_id = next_call_id();
    queue_.add({.reads = std::move(reads),
                .call_id = call_id,
                .queried = leader,
                .sent_at = round.context.now,
                .patience = query_patience_min + 2 * core_.raft.round_trip()});
    ask_leader(call_id, round.turn);
    return {};
  }
  const auto read_round = core_.raft.read(round.context);
  if (!read_round) {
    refuse(reads, read_round.error().code, read_round.error().detail, round.turn);
    if (!took_no_effect(read_round.error().code)) return fail(read_round.error().code, read_round.error().detail);
    return {};
  }
  ++core_.counters.read_rounds;
  if (needs_all) core_.raft.hurry();
  queue_.add(ReadBatch{.reads = std::move(reads), .read_round = *read_round, .needs_all = needs_all});
  return {};
}

// Never 0, which means that no query is open.
std::uint64_t Reads::next_call_id() {
  if (++last_call_id_ == 0) ++last_call_id_;
  return last_call_id_;
}

void Reads::ask_leader(std::uint64_t call_id, Turn& turn) {
  core_.send(core_.raft.leader(), env::Lane::data, wire::ReadIndexRequest{.term = core_.raft.term(), .token = call_id},
             turn);
}

// Behind a one-way cut, a follower hears its leader, but no query arrives there. Another node may
// reach the leader, so the reads must not wait here.
void Reads::repeat_queries(Round& round) {
  const NodeId leader = core_.raft.leader();
  const auto unanswered = queue_.repeat_queries(leader, round.context.now);
  const bool is_heard = round.context.now - core_.roles.leader_heard() < 2 * core_.options.raft.heartbeat_interval;
  if (!unanswered.empty() && is_heard && core_.view && !core_.view->reaches(leader)) {
    return refuse(queue_.take_queried(), Code::not_leader,
                  fmt::format("{}, but {} cannot reach it", core_.why_not_leader(), to_string(core_.options.self)),
                  round.turn);
  }
  for (const std::uint64_t call_id : unanswered) {
    ++core_.counters.read_retries;
    MARK(round.turn.recorder(), "cp.read_question_repeated");
    ask_leader(call_id, round.turn);
  }
}

void Reads::on_leader_changed(NodeId leader, Turn& turn) {
  if (leader != NodeId(0)) {
    must_restart_ = true;
  } else {
    refuse(queue_.take_queried(), Code::no_leader, core_.why_no_leader(turn.now().steady), turn);
  }
}

Result<bool> Reads::restart_queries(Round& round) {
  if (!std::exchange(must_restart_, false)) return false;
  auto reads = queue_.take_queried();
  if (reads.empty()) return true;
  ++core_.counters.read_retries;
  MARK(round.turn.recorder(), "cp.read_question_moved");
  TRY(start(std::move(reads), false, round));  // none is of level ALL: see take_queried()
  return true;
}

// An index that was granted after the query was sent stays valid, even if the leader has changed.
// A refusal is ignored, because the query is repeated anyway. The leader has committed the index:
// learn_commit() lets this replica apply up to it without waiting for the next heartbeat. If a
// snapshot, or much of the log up to there, has yet to arrive, the reads do not wait for it: the
// node forwards them to the leader.
Result<void> Reads::on_reply(NodeId from, const wire::ReadIndexReply& reply, Round& round) {
  if (!reply.granted) return {};
  freshness_.answered(from, reply.token, reply.index);
  const bool lacks_much = reply.index.value() > core_.raft.last_index().value() + caught_up_entries_max;
  if (lacks_much && from == core_.raft.leader()) {
    MARK(round.turn.recorder(), "cp.read_passed_on");
    refuse(queue_.take_queried(), Code::not_leader, core_.why_not_leader(), round.turn);
  }
  if (round.turn.takes_notes()) {
    for (const ReadBatch& batch : queue_.batches()) {
      if (batch.call_id != reply.token) continue;
      for (const PendingRead& read : batch.reads) round.turn.note({read.id, from, "returned the read index"});
    }
  }
  queue_.answer(from, reply.token, reply.index);
  if (from != core_.raft.leader()) return {};
  return core_.raft.learn_commit(reply.term, reply.index, round.context);
}

void Reads::note_confirmed(NodeId from, raft::ReadRound read_round, Turn& turn) const {
  if (!turn.takes_notes()) return;
  for (const ReadBatch& batch : queue_.batches()) {
    if (batch.read_round.term != read_round.term || batch.read_round > read_round) continue;
    for (const PendingRead& read : batch.reads) turn.note({read.id, from, "confirmed the leader"});
  }
}

void Reads::confirm(const raft::ReadReady& ready) {
  freshness_.confirmed(ready.position, ready.index);
  queue_.confirm(ready.position, ready.index);
}

// No open read round can be confirmed any more.
void Reads::lose_leadership(Turn& turn) {
  refuse(queue_.take_unconfirmed(), Code::no_leader, core_.why_no_leader(turn.now().steady), turn);
}

// The newest read round that every voter has confirmed in this term.
raft::ReadRound Reads::echoed_by_all() const {
  raft::ReadRound lowest{.term = core_.raft.term(), .number = ~std::uint64_t{0}};
  for (const auto& peer : core_.raft.peers()) {
    if (peer.voter) lowest.number = std::min(lowest.number, peer.read_position);
  }
  return lowest;
}

Result<void> Reads::serve(Turn& turn) {
  has_more_ = false;
  if (turn.now().steady != served_at_) served_bytes_ = 0;
  served_at_ = turn.now().steady;
  if (queue_.waiting() == 0 && !has_overtaken_) return {};
  const auto echoed = queue_.waits_for_all() ? echoed_by_all() : raft::ReadRound{};
  auto batches = queue_.take_servable(core_.applier.index(), echoed);
  Result<void> done;
  for (ReadBatch& batch : batches) {
    ReadBatch held{.is_local = batch.is_local, .index = next(core_.applier.index())};
    if (served_bytes_ < read_bytes_per_round_max) prefetch_values(core_.space, batch.reads, turn);
    auto read = batch.reads.begin();
    while (done && read != batch.reads.end() && served_bytes_ < read_bytes_per_round_max) {
      done = answer_or_hold(*read, batch, held, turn);
      if (done) ++read;
    }
    has_more_ = has_more_ || read != batch.reads.end();
    batch.reads.erase(batch.reads.begin(), read);
    queue_.add(std::move(held));
  }
  if (has_more_) queue_.put_back(std::move(batches));
  claim_keys();
  return done;
}

}  // namespace rift::cp
