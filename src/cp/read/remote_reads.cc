#include "cp/read/remote_reads.h"

#include <algorithm>
#include "base/assert.h"

namespace rift::cp {
namespace {

constexpr std::size_t queries_max = 4096;

wire::ReadIndexReply refusal_of(Term term, std::uint64_t call_id) {
  return {.term = term, .token = call_id, .granted = false, .index = {}};
}

}  // namespace

Result<void> RemoteReads::on_query(NodeId from, const wire::ReadIndexRequest& query, Round& round) {
  const auto same = [&](const Query& open) { return open.from == from && open.call_id == query.token; };
  // A copy of a query that is already being answered.
  if (std::any_of(open_.begin(), open_.end(), same)) return {};
  // In a dispute nobody knows which copy is wrong. The follower's may be, so it gets no index.
  if (core_.raft.is_leader() && !hash_check_.is_disputed() && open_.size() < queries_max) {
    if (const auto index = core_.raft.read_with(from, query.term)) {
      MARK(round.turn.recorder(), "cp.read_granted_at_once");
      core_.raft.hurry(from);
      const wire::ReadIndexReply reply{
          .term = core_.raft.term(), .token = query.token, .granted = true, .index = *index};
      core_.send(from, env::Lane::data, reply, round.turn);
      return {};
    }
    const auto read_round = core_.raft.read(round.context);
    if (read_round) {
      core_.raft.hurry(from);  // it must apply the committed entries before it answers
      open_.push_back({.read_round = *read_round, .from = from, .call_id = query.token});
      return {};
    }
    if (!took_no_effect(read_round.error().code)) return fail(read_round.error().code, read_round.error().detail);
  }
  core_.send(from, env::Lane::data, refusal_of(core_.raft.term(), query.token), round.turn);
  return {};
}

void RemoteReads::confirm(const raft::ReadReady& ready, Turn& turn) {
  std::erase_if(open_, [&](const Query& query) {
    if (query.read_round != ready.position) return false;
    core_.send(query.from, env::Lane::data,
               wire::ReadIndexReply{
                   .term = ready.position.term, .token = query.call_id, .granted = true, .index = ready.index},
               turn);
    return true;
  });
}

void RemoteReads::refuse_all(Turn& turn) {
  for (const Query& query : open_)
    core_.send(query.from, env::Lane::data, refusal_of(query.read_round.term, query.call_id), turn);
  open_.clear();
}

void RemoteReads::check_invariants() const {
  ASSERT(open_.size() <= queries_max);
  ASSERT(open_.empty() || core_.raft.is_leader());
  for (const Query& query : open_) ASSERT(query.read_round.term == core_.raft.term());
}

}  // namespace rift::cp
