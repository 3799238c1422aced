// The protocol of a Coordinator. coordinator_answers.cc has what it tells the client.
#include "node/txn/coordinator.h"

#include <algorithm>

#include <fmt/format.h>

#include "kv/weight.h"

namespace rift::node {
namespace {

using wire::TxnBranch;
using wire::TxnPhase;

constexpr Duration decide_again_after = std::chrono::milliseconds(25);
constexpr Duration txn_pause_poll = std::chrono::milliseconds(10);

bool was_applied(const Response& response) { return response.receipt.reached != Level::unspecified; }

// Of several refusals, the one with the highest rank counts. Rank 0 is worth another attempt.
int rank_of(const Response& refusal) {
  if (refusal.receipt.duplicate || refusal.code == Code::dedup_expired) return 2;
  if (was_applied(refusal) && refusal.outcome == Outcome::unknown) return 2;
  return refusal.code == Code::overloaded || refusal.outcome == Outcome::unknown ? 0 : 1;
}

wire::DedupOutcome to_outcome(std::uint64_t sequence, Response answer) {
  const bool is_large = weight(answer) > 2 * limits::dedup_seen_value_bytes_max;
  if (is_large && answer.results) answer.results->items.clear();
  return {.sequence = sequence,
          .code = answer.code,
          .revision = answer.version.modify_revision,
          .seen_found = answer.found,
          .seen_omitted = is_large,
          .seen = is_large ? Bytes() : answer.value,
          .create_revision = answer.version.create_revision,
          .version = answer.version.version,
          .results = std::move(answer.results)};
}

}  // namespace

Coordinator::Coordinator(Coordination& shared, Request request, const topology::Keyspace& keyspace)
    : shared_(shared),
      request_(std::move(request)),
      txn_(request_, keyspace),
      keyspace_(keyspace.id),
      may_write_(has_write(*request_.operands)),
      deadline_(now() + budget_to_pass_on(budget_of(request_))) {
  hold(footprint(request_));
}

void Coordinator::start() { begin_attempt(false); }

bool Coordinator::is_paused() const {
  const auto applies = [this](const auto& pause) { return pause.first.first == keyspace_ && now() < pause.second; };
  return may_write_ && std::ranges::any_of(shared_.paused_until, applies);
}

void Coordinator::begin_attempt(bool is_in_order) {
  if (is_paused()) {
    if (now() + 2 * txn_pause_poll >= deadline_)
      return refuse(Code::overloaded, "a backup has paused transactions across partitions", "retry");
    return shared_.loop.call_at(now() + txn_pause_poll,
                                [self = shared_from_this(), is_in_order] { self->begin_attempt(is_in_order); });
  }
  const std::size_t parts = txn_.parts().size();
  const auto rounds = static_cast<int>(is_in_order ? parts + 1 : 2);
  const Duration patience = std::min(
      (is_in_order ? txn_patience_in_order : txn_patience) + 2 * rounds * shared_.round_trip, txn_patience_max);
  attempt_ = {.id = shared_.loop.random().uuid(),
              .is_in_order = is_in_order,
              .patience = patience,
              .end = std::min(deadline_, now() + patience)};
  if (is_in_order) shared_.counters.add(NodeCounter::txn_retries);
  for (SplitTxn::Part& part : txn_.parts()) part.vote.reset();
  for (std::size_t part = 0; part < (is_in_order ? 1 : parts); ++part) prepare(part, TxnBranch::none);
}

void Coordinator::prepare(std::size_t part, TxnBranch only) {
  TxnCall call = call_to(part,
                         {.phase = TxnPhase::prepare,
                          .home = txn_.parts()[may_write_ ? txn_.home() : part].partition,
                          .patience = attempt_.patience,
                          .waits = attempt_.is_in_order,
                          .branch = only},
                         attempt_.end);
  call.level = request_.level;
  if (only == TxnBranch::none) call.part = txn_.parts()[part].operands;
  if (part == txn_.home()) call.op = request_.op;
  send(part, std::move(call), &Coordinator::on_vote);
}

void Coordinator::on_vote(std::size_t part, Response response) {
  if (response.outcome != Outcome::not_done) attempt_.locked.insert(part);
  if (shared_.held_bytes + response.value.size() > coordinated_bytes_max)
    response = rift::refuse({}, Code::overloaded, "too many large transactions are pending on this node");
  std::vector<SplitTxn::Part>& parts = txn_.parts();
  parts[part].vote = reply_in(response);
  note(response, part,
       parts[part].vote                        ? "has locked its keys"
       : response.outcome == Outcome::not_done ? "could not lock its keys"
                                               : "did not vote in time");
  if (parts[part].vote) {
    hold(response.value.size());
    attempt_.reached = std::min(attempt_.reached, response.receipt.reached, is_weaker);
  } else if (!attempt_.refusal || rank_of(response) > rank_of(attempt_.refusal->response)) {
    attempt_.refusal = {.part = part, .response = std::move(response)};
  }
  if (attempt_.awaited > 0) return;
  if (!attempt_.refusal && now() >= deadline_)
    attempt_.refusal = {.part = part, .response = rift::refuse({}, Code::overloaded, "its vote came too late")};
  if (attempt_.refusal) return give_up_attempt();
  for (std::size_t next = 0; next < parts.size(); ++next) {
    if (!parts[next].vote) return prepare(next, TxnBranch::none);
  }
  for (std::size_t next = 0; next < parts.size(); ++next) {
    if (!txn_.trial_of(parts[next])) prepare(next, txn_.branch());
  }
  if (attempt_.awaited == 0) decide();
}

// No decide that writes was sent, so this attempt can never take effect.
void Coordinator::give_up_attempt() {
  release();
  if (rank_of(attempt_.refusal->response) == 0 && !attempt_.is_in_order && has_time()) return begin_attempt(true);
  pass_on(std::move(*attempt_.refusal));
}

// A transaction that writes nothing is decided too. That proves that it held all its locks at once,
// and keeps a later copy of the request from taking the other branch.
void Coordinator::decide() {
  SplitTxn::Part& home = txn_.parts()[txn_.home()];
  home.revision = wire::pending_revision;
  Response response = txn_.answer();
  const TxnBranch branch = response.code == Code::ok ? txn_.branch() : TxnBranch::none;
  attempt_.decision = {.phase = TxnPhase::decide,
                       .branch = branch,
                       .participants = txn_.participants(branch),
                       .write_bytes = wire::write_bytes_of(home.operands)};
  if (request_.op) attempt_.decision.outcome = to_outcome(request_.op->sequence, std::move(response));
  may_write_ ? send_decision() : confirm_reads();
}

// Each participant commits by itself, if it still has its locks. The home partition records the
// answer to an operation with an id, so in that case it comes last.
void Coordinator::confirm_reads() {
  for (std::size_t part = 0; part < txn_.parts().size(); ++part) {
    if (part == txn_.home() && request_.op) continue;
    TxnCall call = call_to(part, {.phase = TxnPhase::decide, .participants = {attempt_.decision.participants[part]}},
                           std::min(deadline_, now() + attempt_.patience));
    if (part == txn_.home()) call.level = request_.level;
    send(part, std::move(call), &Coordinator::on_confirmed);
  }
  if (attempt_.awaited == 0) send_decision();
}

void Coordinator::on_confirmed(std::size_t part, Response response) {
  const auto reply = reply_in(response);
  if (reply) attempt_.locked.erase(part);
  if (reply && reply->is_committed) {
    note(response, part, "has confirmed its reads");
    txn_.parts()[part].revision = reply->revision;
    if (part == txn_.home()) receipt_ = std::move(response.receipt);
  } else if (!attempt_.refusal) {
    if (reply) response = rift::refuse({}, Code::overloaded, "it had held its locks for too long", "retry");
    attempt_.refusal = {.part = part, .response = std::move(response)};
  }
  if (attempt_.awaited > 0) return;
  if (attempt_.refusal) return give_up_attempt();
  request_.op ? send_decision() : answer_decided();
}

// The leader may be cut off, and never answer. So one call gets only the attempt's patience.
void Coordinator::send_decision() {
  TxnCall call = call_to(txn_.home(), attempt_.decision, std::min(deadline_, now() + attempt_.patience));
  call.level = attempt_.may_be_decided ? Level::majority : request_.level;
  call.op = request_.op;
  if (call.op && attempt_.may_be_decided) call.op->retry = true;
  send(txn_.home(), std::move(call), &Coordinator::on_decided);
}

void Coordinator::on_decided(std::size_t home, Response response) {
  if (!was_applied(response)) return on_undecided(std::move(response));
  attempt_.locked.erase(home);
  const auto reply = reply_in(response);
  if (reply && reply->is_committed) {
    note(response, home, "has committed the transaction");
    txn_.parts()[home].revision = reply->revision;
    receipt_ = std::move(response.receipt);
    return finish();
  }
  // The home partition has no decision. If it had one earlier, every writer has applied it.
  release();
  if (!reply) return pass_on({.part = home, .response = std::move(response)});
  const std::string& name = txn_.parts()[home].name;
  if (attempt_.may_be_decided && !request_.op) {
    return refuse(Code::leadership_lost, name + " did not confirm the commit; the transaction may have taken effect",
                  "send transactions with a request id, so that they can be retried");
  }
  note(response, home, "has aborted the attempt, which took too long");
  if (has_time()) return begin_attempt(true);
  refuse(Code::overloaded, name + " aborted the transaction, which held its locks for too long", "retry");
}

// Once a decide may be in the log, only the home partition can tell whether to release the locks.
// That is no matter if the chosen branch writes nothing.
void Coordinator::on_undecided(Response response) {
  attempt_.may_be_decided = attempt_.may_be_decided || response.outcome != Outcome::not_done;
  if (!attempt_.may_be_decided) {
    release();
    return pass_on({.part = txn_.home(), .response = std::move(response)});
  }
  if (wire::count_writers(attempt_.decision.participants) == 0) {
    const bool has_home = attempt_.locked.erase(txn_.home()) > 0;
    release();
    if (has_home) attempt_.locked.insert(txn_.home());
  }
  if (has_time())
    return shared_.loop.call_at(now() + decide_again_after, [self = shared_from_this()] { self->send_decision(); });
  refuse(Code::timeout,
         fmt::format("the transaction waits for the decision of {}, and may still take effect: {}",
                     txn_.parts()[txn_.home()].name, response.why),
         "retry with the same operation id, or look up the outcome with resolve()");
}

// The client's answer waits for the writers only to learn their revisions.
void Coordinator::finish() {
  const bool waits = has_time();
  const Time deadline = std::min(now() + attempt_.patience, waits ? deadline_ : Time::max());
  const wire::TxnMessage& decision = attempt_.decision;
  for (std::size_t part = 0; part < txn_.parts().size(); ++part) {
    if (!decision.participants[part].writes() || attempt_.locked.erase(part) == 0) continue;
    wire::TxnMessage message{.phase = TxnPhase::finish,
                             .branch = decision.branch,
                             .participants = decision.participants,
                             .write_bytes = wire::write_bytes_of(txn_.parts()[part].operands)};
    send(part, call_to(part, std::move(message), deadline), &Coordinator::on_finished);
  }
  release();
  if (attempt_.awaited == 0 || !waits) answer_decided();
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): it must be a Handler
void Coordinator::on_finished(std::size_t part, Response response) {
  const auto reply = reply_in(response);
  note(response, part, reply ? "has applied its writes" : "will apply its writes later");
  if (reply) txn_.parts()[part].revision = reply->revision;
  attempt_.is_confirmed = attempt_.is_confirmed && reply;
  if (attempt_.awaited > 0) return;
  if (attempt_.is_confirmed) shared_.calls.forget(request_.keyspace, txn_.parts()[txn_.home()].partition, attempt_.id);
  answer_decided();
}

// Drops the remaining intents. Recovery drops those that this misses.
void Coordinator::release() {
  for (const std::size_t part : std::exchange(attempt_.locked, {}))
    shared_.calls.send(call_to(part, {.phase = TxnPhase::finish}, now() + attempt_.patience));
}

TxnCall Coordinator::call_to(std::size_t part, wire::TxnMessage message, Time deadline) {
  message.id = attempt_.id;
  return {.keyspace = request_.keyspace,
          .partition = txn_.parts()[part].partition,
          .message = std::move(message),
          .deadline = deadline};
}

void Coordinator::send(std::size_t part, TxnCall call, Handler handler) {
  ++attempt_.awaited;
  shared_.calls.send(std::move(call), [self = shared_from_this(), part, handler](Response response) {
    --self->attempt_.awaited;
    (self.get()->*handler)(part, std::move(response));
  });
}

// True if another call can be answered before the client's time is over.
bool Coordinator::has_time() const { return deadline_ - now() > 2 * (decide_again_after + shared_.round_trip); }

}  // namespace rift::node
