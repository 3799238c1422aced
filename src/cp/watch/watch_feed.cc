#include "cp/watch/watch_feed.h"

#include <algorithm>

namespace rift::cp {
namespace {

// After this time without a leader, a replica ends its watches: it gets no new events, but
// another node may.
constexpr Duration leaderless_patience = std::chrono::seconds(3);
constexpr std::string_view resume_elsewhere = "resume the watch on another node, from the reported revision";

}  // namespace

// A replica forgets a silent leader after an election timeout, but a voter does not while its term
// or vote waits for the disk. So the time since it last heard from the leader counts too.
Time WatchFeed::given_up_at() const {
  if (core_.raft.is_leader()) return Time::max();
  return std::min(core_.roles.no_leader_since(), core_.roles.leader_heard()) + leaderless_patience;
}

void WatchFeed::open(const Request& request, Round& round) {
  if (round.context.now >= given_up_at()) {
    Response response = core_.refusal(request.id, Code::no_leader, core_.why_no_leader(round.context.now),
                                      std::string(resume_elsewhere));
    round.turn.reply(std::move(response));
    return;
  }
  // Without a copy, "from now on" would mean from the group's first revision on.
  if (!core_.has_copy()) {
    round.turn.reply(
        core_.refusal(request.id, Code::not_ready, core_.why_no_copy(), "watch on another node, or retry later"));
    return;
  }
  // Revision 1 means "from the beginning", even if this group's revisions start later.
  const bool from_the_beginning = request.operands && request.operands->revision == Revision(1);
  if (!from_the_beginning || core_.options.before == Revision())
    return watches_.open(request, core_.applier.applied(), round.context.now);
  Request whole = request;
  whole.operands->revision = next(core_.options.before);
  watches_.open(whole, core_.applier.applied(), round.context.now);
}

void WatchFeed::cancel(std::span<const RequestId> requests) {
  for (const RequestId id : requests) watches_.cancel(id);
}

Result<void> WatchFeed::serve(Round& round) {
  if (round.context.now >= given_up_at() && watches_.size() > 0)
    end_all(Code::no_leader, core_.why_no_leader(round.context.now), round.turn);
  TRY(watches_.serve(core_.space, core_.applier.applied(), round.turn));
  answer(round.turn);
  return {};
}

void WatchFeed::end_all(Code code, const std::string& why, Turn& turn) {
  watches_.end_all(code, why, std::string(resume_elsewhere));
  answer(turn);
}

void WatchFeed::answer(Turn& turn) {
  for (Reply& reply : watches_.take_answers()) {
    reply.response.receipt = core_.receipt(Level::one);
    reply.response.receipt.term = core_.applier.applied().term;
    reply.response.receipt.read_path = ReadPath::local;
    if (reply.response.outcome == Outcome::done) reply.response.receipt.reached = Level::one;
    ++core_.counters.watch_answers;
    turn.reply(std::move(reply.response), reply.last);
  }
}

Time WatchFeed::next_wake() const {
  return watches_.size() == 0 ? Time::max() : std::min(watches_.next_wake(), given_up_at());
}

}  // namespace rift::cp
