// The part of Caller that takes answers: it ends an operation or sends it again, by the rules in
// policy.h, and decides the outcome of every operation.
#include <algorithm>

#include <fmt/format.h>

#include "base/assert.h"
#include "base/node_list.h"
#include "caller/caller.h"

namespace rift::caller {
namespace {

constexpr std::uint32_t redirects_max = 3;  // in a row; then the operation backs off

// The second copy may still be forwarded to the dead leader.
constexpr std::uint32_t prompt_copies_max = 3;

// True if a connection has failed, and another replica is worth asking without a pause. If the
// leader has died, that replica holds the request until there is a new one.
bool has_lost_one_node(const Response& response, const topology::Partition* partition, const Router& router, Time now) {
  if (partition == nullptr || (response.code != Code::unreachable && response.code != Code::disconnected)) return false;
  return std::ranges::any_of(partition->owners, [&](NodeId owner) { return !router.is_suspect(owner, now); });
}

// Only a partition that keeps a dedup window for this client gives such an answer to its writes.
bool proves_window(const Response& response) {
  return response.outcome == Outcome::done || response.code == Code::condition_failed || response.receipt.duplicate;
}

// Rewords the refusal of a release without regional levels. No code or outcome depends on the text.
void explain_unknown_level(Level level, Response& response) {
  if (!is_regional(level) || response.code != Code::invalid || !response.why.starts_with("unknown consistency level"))
    return;
  response.why = fmt::format("the node runs an earlier release, which has no consistency level {}", to_string(level));
  response.hint = "upgrade all nodes, or use MAJORITY";
}

}  // namespace

void Caller::receive(Response response, Time now) {
  forget_announced(response.id);
  take(std::move(response), now);
  send_held(now);
}

void Caller::forget_announced(RequestId id) {
  for (auto& [node, line] : lines_) line.arrive(id);
}

// A large answer is on its way. It and those behind it are not late yet: see is_late().
void Caller::expect(NodeId from, RequestId id, std::size_t bytes, Time now) {
  lines_[from].announce(id, bytes, now);
  const auto known = attempts_.find(id.value());
  if (known == attempts_.end()) return;
  for (Attempt& attempt : operations_.at(known->second).attempts) {
    if (attempt.id == id.value()) attempt.is_announced = true;
  }
}

void Caller::take(Response response, Time now) {
  const auto attempt = attempts_.find(response.id.value());
  if (attempt == attempts_.end()) return;  // the operation has ended
  Open& open = operations_.at(attempt->second);
  attempts_.erase(attempt);
  const auto mine = std::find_if(open.attempts.begin(), open.attempts.end(),
                                 [&](const Attempt& a) { return a.id == response.id.value(); });
  ASSERT(mine != open.attempts.end());
  const NodeId node = mine->node;
  const Duration took = now - mine->sent_at;
  release(open, *mine);
  outflow_.learn(open.request.verb, response);
  open.attempts.erase(mine);
  // The node may have moved, or the map may have changed.
  const bool is_newer = catalog() != nullptr && response.receipt.epoch > catalog()->epoch;
  if (is_newer || is_absent(response.code)) needs_map_ = true;

  explain_unknown_level(open.request.level, response);
  router_.learn(open.partition, node, response);
  wake(back_off_.hear(open.partition, response), now);
  if (is_absent(response.code)) {
    // For a forwarded request, this is not the node that was asked.
    const NodeId absent = response.receipt.served_by;
    router_.suspect(open.partition, absent != NodeId() ? absent : node, now);
  }
  if (open.op && proves_window(response) && session_of(open).client() == open.op->client) session_of(open).open();
  if (response.outcome == Outcome::unknown) {
    ++open.unknown_copies;
    // Unknown with the code of a refusal: this copy was refused, but an earlier one may have run.
    if (!took_no_effect(response.code)) open.unknown_code = response.code;
  }
  if (response.outcome == Outcome::not_done) {
    note_refusal(open, response);
    open.refused_in = std::max(open.refused_in, took);
  }
  read_own_.note(open.partition, open, open.mode, response);

  Next next = judge(open.nature, response);
  if (next == Next::renew) renew_session(open);  // for later writes too, if this one ends here
  if (next == Next::elsewhere && open.is_resolving) next = Next::back_off;
  if (!may_send_again(open)) next = Next::finish;
  // The last copy is used up, but an earlier one may still tell more.
  const bool awaits_earlier = !may_send_again(open) && !open.attempts.empty() && !is_conclusive(open.nature, response);
  if (awaits_earlier) return;
  // Only ap has other nodes to choose from. In cp, ask_another() ends what the leader cannot serve.
  if (open.mode == Mode::ap) note_unable(open, node, next == Next::elsewhere || is_absent(response.code));
  const bool is_temporary = next != Next::finish && response.outcome == Outcome::not_done;
  if (is_temporary && open.op && session(open.partition).client() == open.op->client)
    session(open.partition).note_refusal(response);
  if (next == Next::redirect) return redirect(open, node, now);
  // A limited number of copies may need its pauses to outlast an election.
  const bool may_hurry = !options_.pinned && open.retry.attempts_max == 0 && open.sent < prompt_copies_max;
  if (next == Next::back_off && may_hurry && open.mode == Mode::cp &&
      has_lost_one_node(response, catalog()->partition(open.partition), router_, now)) {
    open.state = State::backing_off;
    return set_wake(open, now);
  }
  apply(open, next, std::move(response), now);
}

void Caller::apply(Open& open, Next next, Response response, Time now) {
  switch (next) {
    case Next::finish:
      return finish(open, std::move(response), now);
    case Next::renew:
      return renew(open, now);
    case Next::redirect:  // take() has handled it
    case Next::back_off:
      return resend_later(open, now);
    case Next::reload:
      needs_map_ = true;
      return resend_later(open, now);
    case Next::elsewhere:
      return ask_another(open, std::move(response), now);
  }
}

void Caller::redirect(Open& open, NodeId from, Time now) {
  const auto leader = router_.leader(open.partition);
  if (options_.pinned || !leader || *leader == from || open.redirects >= redirects_max) return resend_later(open, now);
  ++open.redirects;
  send(open, now);
}

// The node that has answered cannot serve the operation. Ends it only if the others cannot, either.
void Caller::ask_another(Open& open, Response response, Time now) {
  const std::vector<NodeId> left = able_nodes(open, response.code, now);
  // The partition may have moved to nodes that only the newer map names. take() has asked for it.
  if (left.empty() && open.mode == Mode::ap && !options_.pinned && response.receipt.epoch > catalog()->epoch) {
    open.unable.clear();
    return resend_later(open, now);
  }
  if (left.empty()) return finish(open, std::move(response), now);
  const auto is_asked = [&open](NodeId node) {
    return std::any_of(open.attempts.begin(), open.attempts.end(), [node](const Attempt& a) { return a.node == node; });
  };
  if (!std::all_of(left.begin(), left.end(), is_asked)) return send(open, now);
  open.state = State::in_flight;  // their answers are still under way
  set_wake(open, std::min(open.deadline, now + options_.attempt_timeout));
}

// The partition has dropped this client's dedup window. Continues under a new client id.
void Caller::renew(Open& open, Time now) {
  // An earlier copy may still be executed under the old client id. `refusal` is the latest answer.
  if (may_have_taken_effect(open)) return finish(open, *open.refusal, now);
  open.op.reset();
  resend_later(open, now);
}

void Caller::renew_session(const Open& open) {
  Session& mine = session(open.partition);
  if (open.op && mine.client() == open.op->client && !may_have_taken_effect(open)) mine.renew(rng_.uuid());
}

// Gives up if the operation has got nothing but refusals for refusal_patience.
void Caller::resend_later(Open& open, Time now) {
  const bool was_refused = open.refusal && !may_have_taken_effect(open);
  if (was_refused) open.refused_since = std::min(open.refused_since, now);
  if (was_refused && now - open.refused_since >= options_.refusal_patience)
    return finish(open, last_refusal(open), now);
  open.redirects = 0;
  open.state = State::backing_off;
  const BackOff::Refused refused{.partition = open.partition, .operation = open.arrival, .sent = open.sent};
  set_wake(open, std::min(open.deadline, back_off_.wait(refused, open.retry, now, rng_)));
}

void Caller::wake(const BackOff::Woken& woken, Time now) {
  for (const auto& [arrival, at] : woken) {
    Open& open = operations_.at(arrival);
    if (open.state == State::backing_off) set_wake(open, std::min(open.wake, std::max(at, now)));
  }
}

bool Caller::may_send_again(const Open& open) {
  return open.is_resolving || open.retry.attempts_max == 0 || open.sent < open.retry.attempts_max;
}

// A write that must be sure does not end as unknown while there is time to ask for its outcome. It
// stays open meanwhile, so that the session does not give its sequence number up.
bool Caller::begin_resolving(Open& open, const Response& response, Time now) {
  const bool is_unknown = !is_conclusive(open.nature, response) && may_have_taken_effect(open);
  if (open.nature != Nature::deduplicated || !is_unknown || open.is_resolving || now >= open.sure_until) return false;
  open.is_resolving = true;
  open.deadline = open.sure_until;
  open.state = State::backing_off;
  set_wake(open, now);
  return true;
}

// Names the node that has the last unanswered copy, if the map knows it.
std::string Caller::awaited(const Open& open) const {
  const topology::Member* member = open.attempts.empty() ? nullptr : catalog()->member(open.attempts.back().node);
  return member == nullptr ? "" : fmt::format(" from {} at {}", to_string(member->node), member->client_address);
}

void Caller::expire(Open& open, Time now) {
  for (const Attempt& attempt : open.attempts) {
    if (now >= attempt.late_at) router_.suspect(open.partition, attempt.node, now);
  }
  if (open.refusal && !may_have_taken_effect(open)) return finish(open, last_refusal(open), now);
  // It waited for the operation that opens the dedup window, and that one was refused.
  const bool waits = open.state == State::queued && !session(open.partition).opened();
  if (waits && session(open.partition).refusal()) {
    open.refusal = session(open.partition).refusal();
    return finish(open, last_refusal(open), now);
  }
  const bool sent = open.sent > 0;
  // refuse() takes the outcome from the code: unknown for a timeout, not done for not_ready.
  Response response =
      refuse(open.id, sent ? Code::timeout : Code::not_ready,
             sent ? fmt::format("no response{} in time (attempts: {})", awaited(open), open.sent)
                  : "the request was never sent: the client has no cluster map yet, or too many requests are queued");
  if (open.refusal) {
    // A refusal may say that nothing was written, which holds for its own attempt only.
    response.why +=
        open.nature == Nature::read
            ? "; last refusal: " + open.refusal->why
            : fmt::format("; one attempt was refused ({}), but another may still take effect", open.refusal->why);
  }
  finish(open, std::move(response), now);
}

// Every operation ends here, and only here is its outcome decided.
void Caller::finish(Open& open, Response response, Time now) {
  if (begin_resolving(open, response, now)) return;
  const bool conclusive = is_conclusive(open.nature, response);
  switch (open.nature) {
    case Nature::read:
      if (!conclusive) response.outcome = Outcome::not_done;  // a read changes nothing
      break;
    case Nature::resolve:  // the outcome of a resolve is that of the operation asked about
      if (!conclusive) response.outcome = Outcome::unknown;
      break;
    case Nature::deduplicated:
    case Nature::counted:
    case Nature::plain:
      // The refusal of one copy says nothing about earlier copies.
      if (!conclusive && may_have_taken_effect(open)) make_unknown(open, response);
      break;
  }
  if (response.receipt.asked == Level::unspecified) response.receipt.asked = open.request.level;
  if (open.nature == Nature::resolve && conclusive && open.request.op) {
    Session& mine = session(open.partition);
    if (mine.client() == open.request.op->client) mine.settle(open.request.op->sequence);
  }
  response.id = open.id;
  completions_.push_back({.id = open.id, .response = std::move(response), .op = open.op, .attempts = open.sent});
  leave_session(open, completions_.back().response.outcome);

  outflow_.forget(open.arrival);
  wake(back_off_.forget(open.partition, open.arrival), now);
  for (const Attempt& attempt : open.attempts) {
    attempts_.erase(attempt.id);
    release(open, attempt);
  }
  wakes_.erase({open.wake, open.arrival});
  open_bytes_ -= open.bytes;
  const PartitionId partition = open.partition;
  operations_.erase(open.arrival);
  start_queued(partition, now);
}

// Makes the outcome unknown, with a code that says why. The code of a refusal would promise that
// nothing happened.
void Caller::make_unknown(const Open& open, Response& response) {
  if (response.outcome == Outcome::not_done) {
    response.why = fmt::format("an earlier attempt may have taken effect; the last one was refused: {}: {}",
                               to_string(response.code), response.why);
    response.code = open.unknown_code;
  }
  response.outcome = Outcome::unknown;
}

// Keeps the refusal of a node that answered, even if a later node is unreachable.
void Caller::note_refusal(Open& open, const Response& response) {
  const bool is_answer = response.code != Code::unreachable;
  if (is_answer || !open.refusal || open.refusal->code == Code::unreachable) open.refusal = response;
}

// A refusal for a passing reason begins a new round, in which all nodes may be asked again.
void Caller::note_unable(Open& open, NodeId node, bool is_unable) {
  if (!is_unable) return open.unable.clear();
  if (!holds(open.unable, node)) open.unable.push_back(node);
}

// `unreachable` means that no node of the cluster answers. If one has returned a map meanwhile,
// only the nodes that hold this key are out of reach.
Response Caller::last_refusal(const Open& open) const {
  const bool is_cluster_there = !options_.pinned && map_.heard_at() > open.begun;
  if (open.refusal->code != Code::unreachable || !is_cluster_there) return *open.refusal;
  const topology::Keyspace* keyspace = catalog()->find(open.request.keyspace);
  const std::string where =
      keyspace != nullptr && stays_in_region(open, *keyspace) ? " in region " + router_.region().name() : "";
  return refuse(open.id, open.mode == Mode::cp ? Code::no_leader : Code::level_unreachable,
                "no replica of the key" + where + " is reachable: " + open.refusal->why);
}

void Caller::leave_session(Open& open, Outcome outcome) {
  if (!open.op) return;
  Session& mine = session_of(open);
  if (mine.client() == open.op->client) mine.finish(open.op->sequence, outcome);
  open.op.reset();
}

// The attempt was answered or given up. Takes back what send() has counted. outflow_ limits what is
// under way at a node, and counts the request with its expected answer. lines_ extends the timeouts
// by what a slow connection needs for the data under way, and counts only the request.
void Caller::release(const Open& open, const Attempt& attempt) {
  outflow_.release(attempt.node, attempt.bytes);
  lines_.at(attempt.node).settle(open.bytes);
}

}  // namespace rift::caller
