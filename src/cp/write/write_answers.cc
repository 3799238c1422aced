// The part of Writes that answers them.
#include <algorithm>

#include <fmt/format.h>

#include "base/assert.h"
#include "cp/write/writes.h"

namespace rift::cp {
namespace {

constexpr std::string_view not_on_all_voters = "the write is committed, but not every voter acknowledged it in time";

std::string why_not(const Applied& result) {
  if (!result.why.empty()) return std::string(result.why);
  if (result.code == Code::refused) return "this operation was never applied, and will be rejected if it arrives later";
  if (result.code == Code::dedup_expired)
    return "the operation is too old: its outcome is no longer in the deduplication table";
  if (result.code == Code::overloaded)
    return "the deduplication table is full: too many new clients have written recently";
  if (result.code != Code::condition_failed)
    return "the operation reached the Raft log, but the state machine rejected it";
  return result.seen_omitted
             ? "the condition did not hold; this response to a retry omits the key's value, which was too large to keep"
             : "the condition did not hold";
}

// Like a get, such a txn reports the compacted revision. The replicated result cannot include it,
// because earlier releases apply the same log.
bool has_only_read_absence(const Applied& txn) {
  return txn.results && txn.results->revision == Revision() && !txn.duplicate &&
         !std::ranges::all_of(txn.results->items, &Item::found);
}

}  // namespace

// An applied entry with the term and index of a proposal is that proposal.
void Writes::answer(const raft::Entry& entry, std::span<const Applied> results, Turn& turn) {
  const auto waiters = proposals_.take(entry.term, entry.index);
  for (std::size_t i = 0; i < waiters.size(); ++i) {
    const Waiter& waiter = waiters[i];
    if (waiter.id == RequestId()) continue;
    if (i >= results.size()) {  // the entry was malformed, a no-op on every replica
      turn.reply(core_.refusal(waiter.id, Code::invalid, "the log entry could not be read"));
      continue;
    }
    Response response = response_to(waiter, entry, results[i]);
    const bool needs_more_acks =
        waiter.asked == Level::all && core_.raft.is_leader() && core_.raft.durable_on_all_voters() < entry.index;
    if (needs_more_acks) {
      next_ack_deadline_ = std::min(next_ack_deadline_, waiter.deadline);
      ack_waits_.push_back(AckWait{.index = entry.index, .deadline = waiter.deadline, .response = std::move(response)});
    } else {
      if (waiter.asked == Level::all && core_.raft.is_leader()) response.receipt.reached = Level::all;
      turn.reply(std::move(response));
    }
  }
}

Response Writes::response_to(const Waiter& waiter, const raft::Entry& entry, const Applied& result) const {
  Response response;
  response.id = waiter.id;
  response.code = result.code;
  response.outcome = result.outcome;
  response.found = result.found;
  response.value = result.value;
  response.version = result.version;
  response.results = result.results;
  response.receipt = core_.receipt(waiter.asked);
  response.receipt.reached = Level::majority;
  response.receipt.acknowledged_by = holders_of(entry.index);
  response.receipt.index = entry.index;
  response.receipt.term = entry.term;
  response.receipt.duplicate = result.duplicate;
  if (waiter.verb == Verb::del_range && result.duplicate && response.results)
    response.results->succeeded = !result.seen_omitted;
  if (waiter.verb == Verb::txn && has_only_read_absence(result))
    response.results->compacted = core_.applier.applied().compacted;
  if (result.code != Code::ok) {
    response.why = why_not(result);
  } else if (result.seen_omitted) {
    response.why =
        "the operation was already applied; this response to a retry omits its results, which were too large to keep";
  }
  return response;
}

void Writes::answer_superseded(const raft::Superseded& superseded, Turn& turn) {
  for (const Waiter& waiter : proposals_.take_range(superseded.term, superseded.first, superseded.last)) {
    if (waiter.id == RequestId()) continue;
    ++core_.counters.superseded;
    MARK(turn.recorder(), "cp.superseded");
    turn.reply(core_.refusal(waiter.id, Code::superseded_entry,
                             "the write was not applied: a new leader overwrote its log entry", "retry"));
  }
}

void Writes::expire_proposed(Turn& turn) {
  if (turn.now().steady < proposals_.next_deadline()) return;
  for (const auto& [term, waiter] : proposals_.take_expired(turn.now().steady)) {
    ++core_.counters.unknown;
    const bool lost = !core_.raft.is_leader() || core_.raft.term() != term;
    const Code code = lost ? Code::leadership_lost : Code::timeout;
    const std::string why = lost ? fmt::format(
                                       "{} lost the leadership of {} while the write was waiting for a quorum; the "
                                       "write may still take effect",
                                       to_string(core_.options.self), core_.options.name)
                                 : "timed out waiting for a quorum; the write may still take effect";
    turn.reply(
        core_.refusal(waiter.id, code, why, "retry with the same operation id, or look up the outcome with resolve()"));
  }
}

// If time or leadership runs out before every voter has the entry, the write is still done, but the
// receipt says MAJORITY.
void Writes::release_ack_waits(Turn& turn) {
  if (ack_waits_.empty()) return;
  const LogIndex everywhere = core_.raft.durable_on_all_voters();
  const bool leads = core_.raft.is_leader();
  const bool is_due = turn.now().steady >= next_ack_deadline_;
  // The first wait has the lowest index.
  if (leads && !is_due && ack_waits_.front().index > everywhere) return;
  next_ack_deadline_ = Time::max();
  peers_ = core_.raft.peers();
  std::erase_if(ack_waits_, [&](AckWait& wait) {
    const bool reached = leads && everywhere >= wait.index;
    if (leads && !reached && turn.now().steady < wait.deadline) {
      next_ack_deadline_ = std::min(next_ack_deadline_, wait.deadline);
      return false;
    }
    if (leads) wait.response.receipt.acknowledged_by = holders_of(wait.index);
    if (reached) {
      wait.response.receipt.reached = Level::all;
    } else {
      wait.response.why = std::string(not_on_all_voters);
    }
    turn.reply(std::move(wait.response));
    return true;
  });
}

void Writes::end_ack_waits(Turn& turn) {
  for (AckWait& wait : ack_waits_) {
    wait.response.why = std::string(not_on_all_voters);
    turn.reply(std::move(wait.response));
  }
  ack_waits_.clear();
}

void Writes::expire_queued(Turn& turn) {
  locks_.refuse_expired(turn);
  for (const RequestId id : queue_.take_expired(turn.now().steady)) {
    Response response =
        core_.refusal(id, Code::timeout,
                      "the write was never proposed: it timed out behind earlier writes that are waiting for a quorum");
    response.outcome = Outcome::not_done;
    turn.reply(std::move(response));
  }
}

Time Writes::next_deadline() const {
  return std::min({proposals_.next_deadline(), queue_.next_deadline(), locks_.next_deadline(),
                   ack_waits_.empty() ? Time::max() : next_ack_deadline_});
}

void Writes::check_invariants() const {
  ASSERT(core_.raft.is_leader() || ack_waits_.empty());
  ASSERT(core_.raft.is_leader() || queue_.size() == 0);
  ASSERT(core_.raft.is_leader() || locks_.size() == 0);
  for (const AckWait& wait : ack_waits_) {
    ASSERT(wait.index <= core_.applier.index());
    ASSERT(wait.deadline >= next_ack_deadline_);
  }
  proposals_.check_invariants();
  queue_.check_invariants();
}

// The voters that are known to hold `index` durably, sorted. A follower only knows about itself.
std::vector<NodeId> Writes::holders_of(LogIndex index) const {
  std::vector<NodeId> holders;
  holders.reserve(peers_.size() + 1);
  if (core_.raft.durable() >= index) holders.push_back(core_.options.self);
  for (const auto& peer : peers_) {
    if (peer.voter && peer.match >= index) holders.push_back(peer.node);
  }
  std::sort(holders.begin(), holders.end());
  return holders;
}

void Writes::note_stored(NodeId node, Term term, LogIndex match, Turn& turn) const {
  if (!turn.takes_notes()) return;
  std::vector<RequestId> requests = proposals_.up_to(term, match);
  for (const AckWait& wait : ack_waits_) {
    if (wait.index <= match) requests.push_back(wait.response.id);
  }
  for (const RequestId request : requests) turn.note({request, node, "has the log entry on disk"});
}

}  // namespace rift::cp
