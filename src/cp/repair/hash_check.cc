#include "cp/repair/hash_check.h"

#include <fmt/format.h>

#include "base/node_list.h"

namespace rift::cp {
namespace {

constexpr Duration hash_ask_interval = std::chrono::milliseconds(500);
// About the same index, in a dispute: the first question or its answers may be lost, or reach a
// voter that has not applied the index yet.
constexpr int questions_max = 2;

}  // namespace

// The voters no longer know their hashes of that time, so this compares the current states.
Result<void> HashCheck::resume(Turn& turn) {
  if (!TRY(read_disputed(core_.options.partition, turn)) || core_.health != Health::good) return {};
  begin(current(), turn.now().steady);
  checks_.dispute();
  next_ask_ = turn.now().steady;
  return {};
}

void HashCheck::compare(const raft::Entry& entry, Round& round) {
  const auto expected = verified_hash(entry);
  if (!expected) return;
  const auto own = checks_.at(expected->index);
  if (!own) return;
  if (*own != expected->hash) {
    MARK(round.turn.recorder(), "cp.state_differs");
    LOG_ERROR(round.turn.log(), "cp.state_differs", "group={} index={} own={:x} said={:x}", core_.options.name,
              expected->index.value(), *own, expected->hash);
  } else if (!checks_.is_disputed()) {
    return;
  }
  // In a dispute, an equal hash counts too: all voters know theirs at this index, and can compare.
  begin({.index = expected->index, .hash = *own}, round.context.now);
  next_ask_ = round.context.now;
}

void HashCheck::applied(LogIndex index) {
  if (checks_.applied(index, core_.applier.applied().hash)) is_due_ = core_.raft.is_leader();
}

std::optional<std::uint64_t> HashCheck::hash_at(LogIndex index) const {
  return index == core_.applier.index() ? core_.applier.applied().hash : checks_.at(index);
}

Result<bool> HashCheck::propose(Round& round) {
  if (!is_due_ || !core_.raft.is_leader() || core_.raft.is_transferring()) return false;
  is_due_ = false;
  TRY(core_.propose_internal(verify_command(checks_.newest()), round));
  return true;
}

void HashCheck::on_report(NodeId from, const wire::StateReport& report, Round& round) {
  const auto own = hash_at(report.index);
  if (!report.is_answer && core_.health == Health::good) {
    core_.send(
        from, env::Lane::data,
        wire::StateReport{.index = report.index, .hash = own.value_or(0), .known = own.has_value(), .is_answer = true},
        round.turn);
  }
  // Only voters judge. A learner whose state differs has to ask them.
  const raft::Config* config = core_.raft.config();
  if (!own || !report.known || config == nullptr || !config->is_voter(from)) return;
  // One of the two is wrong.
  if (*own != report.hash) begin({.index = report.index, .hash = *own}, round.context.now);
  checks_.answer(from, {.index = report.index, .hash = report.hash});
}

Result<HashCheck::Finding> HashCheck::judge(Round& round) {
  if (!checks_.is_open() || core_.raft.config() == nullptr) return Finding::none;
  switch (checks_.judge(*core_.raft.config())) {
    case StateChecks::Verdict::open:
      if (!checks_.become_disputed(round.context.now)) return Finding::none;
      begin_dispute(round.turn);
      return Finding::new_dispute;
    case StateChecks::Verdict::sound:
      for (const NodeId node : checks_.diverged())
        LOG_ERROR(round.turn.log(), "cp.state_odd", "group={} node={}", core_.options.name, to_string(node));
      end_dispute(round.turn);
      checks_.end();
      return Finding::none;
    case StateChecks::Verdict::odd:
      return Finding::diverged;
    case StateChecks::Verdict::no_majority:
      // Store the dispute first, for a restart must remember it. The next verdict stops the
      // replica.
      if (checks_.is_disputed())
        return fail(Code::io, "the state hashes of the voters differ, and no hash has a majority");
      checks_.dispute();
      begin_dispute(round.turn);
      next_ask_ = round.context.now;
      return Finding::new_dispute;
  }
  return Finding::none;
}

// First asks about the index at which compare() found a hash in the log, because every voter keeps
// its own hash of that index for a while. In a dispute, this may bring no verdict. If the leader's
// state is disputed too, the log stands still and brings no further hash, but then all voters reach
// the same index. So after questions_max questions this asks about the current state instead.
void HashCheck::ask_voters(Round& round) {
  const raft::Config* config = core_.raft.config();
  if (!checks_.is_open() || config == nullptr || round.context.now < next_ask_) return;
  if (checks_.judge(*config) != StateChecks::Verdict::open) return;
  next_ask_ = round.context.now + hash_ask_interval;
  if (checks_.is_disputed() && checks_.asked().index == last_asked_ && questions_ >= questions_max)
    begin(current(), round.context.now);
  questions_ = checks_.asked().index == last_asked_ ? questions_ + 1 : 1;
  last_asked_ = checks_.asked().index;
  const wire::StateReport request{
      .index = checks_.asked().index, .hash = checks_.asked().hash, .known = true, .is_answer = false};
  for (const NodeId voter : config->all_voters()) {
    if (voter != core_.options.self) core_.send(voter, env::Lane::data, request, round.turn);
  }
}

void HashCheck::begin_dispute(Turn& turn) {
  LOG_ERROR(turn.log(), "cp.state_disputed", "group={} index={}: {}", core_.options.name, checks_.asked().index.value(),
            why_disputed());
  MARK(turn.recorder(), "cp.state_disputed");
  put_disputed(core_.options.partition, true, turn);
}

void HashCheck::end_dispute(Turn& turn) {
  if (checks_.is_disputed()) put_disputed(core_.options.partition, false, turn);
}

// A dispute may be stored without being open in memory: a recovering replica does not resume it.
void HashCheck::forget(Turn& turn) {
  put_disputed(core_.options.partition, false, turn);
  checks_.forget();
  is_due_ = false;
}

// As in "the state of bank/0 is disputed: n1 differs from n2, and no majority is known to have
// either; it waits for n3".
std::string HashCheck::why_disputed() const {
  const auto others = names_of(checks_.diverged(), ", ");
  const raft::Config* config = core_.raft.config();
  const auto silent = config != nullptr ? names_of(checks_.silent_voters(*config), ", ") : std::string();
  return fmt::format(
      "the replicas of {} have diverged: the state hash of {} differs from that of {}, and no hash is yet confirmed by "
      "a majority{}",
      core_.options.name, to_string(core_.options.self), others.empty() ? "another" : others,
      silent.empty() ? "" : "; waiting for " + silent);
}

}  // namespace rift::cp
