#include "cp/write/writes.h"

#include <algorithm>

#include <fmt/format.h>

#include "cp/apply/absence.h"

namespace rift::cp {
namespace {

constexpr std::size_t waiting_writes_max = limits::shard_inbox_requests_max;

std::vector<RequestId> ids_of(const std::vector<Request>& requests) {
  std::vector<RequestId> ids;
  ids.reserve(requests.size());
  for (const Request& request : requests) ids.push_back(request.id);
  return ids;
}

}  // namespace

Result<void> Writes::submit(std::vector<Request> writes, Round& round) {
  core_.counters.writes += writes.size();
  if (!core_.raft.is_leader() || core_.raft.is_transferring()) {
    const bool other_leads = !core_.raft.is_leader() && core_.raft.leader() != NodeId(0);
    refuse_all(ids_of(writes), other_leads ? Code::not_leader : Code::no_leader,
               other_leads || core_.raft.is_leader() ? core_.why_not_leader() : core_.why_no_leader(round.context.now),
               "", round.turn);
    return {};
  }
  writes = admit(std::move(writes), round.turn);
  std::size_t bytes = queue_.bytes();
  for (const Request& request : writes) bytes += footprint(request);
  follow_commits(round.turn);
  const bool must_wait = queue_.size() > 0 || must_gather(bytes, round.turn);  // keeps the order
  if (!writes.empty() && must_wait) {
    hold_or_refuse(std::move(writes), round);
  } else if (!writes.empty()) {
    TRY(propose_unlocked(std::move(writes), round));
  }
  return {};
}

pacing::Pace Writes::pace(std::size_t queued_bytes, const Turn& turn) const {
  const Time now = turn.now().steady;
  const Duration waited = uncommitted_.empty() ? Duration() : now - uncommitted_.front().second;
  return pacing::pace({.now = now,
                       .waves = turn.waves(),
                       .queued_bytes = queued_bytes,
                       .uncommitted_entries = core_.raft.last_index() - core_.raft.commit(),
                       .window = core_.options.uncommitted_entries_max + core_.raft.extra_in_flight(),
                       .commit_time = std::max(last_commit_time_, waited),
                       .disk_time = core_.raft.disk_time()});
}

// Whether writes of this size wait for more.
bool Writes::must_gather(std::size_t bytes, Turn& turn) const {
  const Time at = pace(bytes, turn).propose_at;
  if (at <= turn.now().steady) return false;
  if (at != Time::max()) turn.gate_news().waiters.push_back(core_.options.partition);
  return true;
}

void Writes::follow_commits(Turn& turn) {
  for (; !uncommitted_.empty() && uncommitted_.front().first <= core_.raft.commit(); uncommitted_.pop_front()) {
    turn.gate_news().committed = std::max(turn.gate_news().committed, uncommitted_.front().second);
    last_commit_time_ = turn.now().steady - uncommitted_.front().second;
  }
}

void Writes::hold_or_refuse(std::vector<Request> writes, Round& round) {
  const bool full = proposals_.waiting() + queue_.size() + writes.size() > waiting_writes_max ||
                    queue_.bytes() > core_.options.raft.uncommitted_bytes_max;
  if (full) {
    refuse_all(ids_of(writes), Code::overloaded, "too many writes are waiting for a quorum", "retry later", round.turn);
    return;
  }
  MARK(round.turn.recorder(), "cp.writes_held");
  queue_.hold(std::move(writes), round.context.now);
}

Result<bool> Writes::release_queued(Round& round) {
  follow_commits(round.turn);
  if (!core_.raft.is_leader() || core_.raft.is_transferring()) return false;
  const bool is_due = locks_.is_due() || (queue_.size() > 0 && !must_gather(queue_.bytes(), round.turn));
  if (!is_due) return false;
  // Check again: voters and disks may have failed while they were queued.
  auto writes = admit(queue_.take(round.context.now), round.turn);
  if (writes.empty() && !locks_.is_due()) return false;
  TRY(propose_unlocked(std::move(writes), round));
  return true;
}

void Writes::lose_leadership(Turn& turn) {
  uncommitted_.clear();
  const bool other_leads = core_.raft.leader() != NodeId(0) && !core_.raft.is_leader();
  refuse_queued(other_leads ? Code::not_leader : Code::no_leader,
                other_leads ? core_.why_not_leader() : core_.why_no_leader(turn.now().steady), turn);
}

Result<void> Writes::propose_unlocked(std::vector<Request> writes, Round& round) {
  const bool wakes = locks_.is_due();
  writes = locks_.pass(std::move(writes), round.turn);
  if (wakes) writes = admit(std::move(writes), round.turn);
  auto proposed = writes.empty() ? Result<void>() : propose(std::move(writes), round);
  locks_.note_proposed();
  return proposed;
}

Result<void> Writes::propose(std::vector<Request> writes, Round& round) {
  const auto ids = ids_of(writes);
  // The core limits only uncommitted entries, so this limits the unapplied ones.
  if (core_.unapplied.bytes() > core_.options.raft.uncommitted_bytes_max) {
    MARK(round.turn.recorder(), "cp.unapplied_full");
    refuse_all(ids, Code::overloaded, fmt::format("the disk of {} cannot keep up", to_string(core_.options.self)),
               "retry later", round.turn);
    return {};
  }
  if (proposals_.waiting() + writes.size() > waiting_writes_max) {
    refuse_all(ids, Code::overloaded, "too many writes are waiting for a quorum", "retry later", round.turn);
    return {};
  }
  const bool needs_all =
      std::any_of(writes.begin(), writes.end(), [](const Request& it) { return it.level == Level::all; });
  TRY(decide_absences(writes, core_, round.turn));
  TRY(skip_deleted_keys(writes, core_, round.turn));
  auto packed = pack(writes, round.context.now);
  std::vector<raft::Proposal> entries;
  entries.reserve(packed.size());
  for (const PackedEntry& entry : packed) {
    entries.push_back(raft::Proposal{.payload = entry.payload, .log_time = core_.log_clock.at(round.context.now)});
  }
  const auto proposed = core_.propose(entries, round);
  if (!proposed) {
    const Error& error = proposed.error();
    refuse_all(ids, error.code, error.detail, "retry later", round.turn);
    if (!took_no_effect(error.code)) return fail(error.code, error.detail);
    return {};
  }
  uncommitted_.emplace_back(core_.raft.last_index(), round.context.now);
  if (pace(0, round.turn).joins_waves) round.turn.gate_news().proposed += ids.size();
  if (needs_all) core_.raft.hurry();
  LogIndex index = proposed->first;
  for (PackedEntry& entry : packed) {
    proposals_.add(proposed->term, index, std::move(entry.waiters));
    index = next(index);
  }
  return {};
}

void Writes::refuse_queued(Code code, const std::string& why, Turn& turn) {
  refuse_all(queue_.take_all(), code, why, "", turn);
  refuse_all(locks_.take_all(), code, why, "", turn);
}

void Writes::refuse_all(const std::vector<RequestId>& ids, Code code, const std::string& why, const std::string& hint,
                        Turn& turn) {
  core_.counters.refused += ids.size();
  for (const RequestId id : ids) turn.reply(core_.refusal(id, code, why, hint));
}

}  // namespace rift::cp
