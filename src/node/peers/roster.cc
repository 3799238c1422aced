#include "node/peers/roster.h"

#include <algorithm>
#include <utility>

namespace rift::node {
namespace {

constexpr Duration join_patience = std::chrono::seconds(5);          // then the join fails
constexpr Duration offered_map_lifetime = std::chrono::seconds(60);  // then the map is dropped

}  // namespace

Roster::Roster(const Context& context, std::vector<std::uint64_t> starts)
    : env_(context.env),
      loop_(context.loop),
      map_(context.map),
      router_(context.router),
      starts_(std::move(starts)),
      peers_(context.env, context.options) {}

void Roster::introduce(const NodeIdentity& identity) {
  peers_.set_identity(identity, starts_, map_.catalog() ? map_.catalog()->epoch : MapEpoch());
}

void Roster::follow_map() {
  finish_joins();
  dial_members();
}

void Roster::dial_members() {
  if (offered_) {
    topology::Catalog known = *map_.catalog();
    for (const auto& [node, member] : offered_->catalog.members) known.members[node] = member;
    peers_.follow(known);
  } else {
    peers_.follow(*map_.catalog());
  }
  router_.set_expelled_by(peers_.expelled_by());
}

// While this node was away, every member that it knew may have left or been replaced. It then
// takes the present members for strangers, and never hears that they are its cluster now. So for a
// while it also listens to the members of the given map, and pulls from them the map that they
// have applied. It believes nothing else in the given map, which may never have been committed:
// partitions that it leaves out would be removed.
void Roster::listen_to_members_of(topology::Catalog catalog, Admin::Done<void> done) {
  const Time now = loop_.now().steady;
  MARK(env_.recorder, "node.introduced");
  LOG_INFO(env_.log, "node.introduced", "epoch={} known={}", catalog.epoch.value(), map_.catalog()->epoch.value());
  if (!offered_ || offered_->catalog.epoch < catalog.epoch)
    offered_ = OfferedMap{.catalog = std::move(catalog), .until = {}};
  offered_->until = now + offered_map_lifetime;
  waiting_.push_back({.deadline = now + join_patience, .done = std::move(done)});
  dial_members();
  loop_.call_at(now + join_patience, [this] { fail_late_joins(); });
  loop_.call_at(offered_->until, [this] {
    // It was offered again.
    if (!offered_ || loop_.now().steady < offered_->until) return;
    offered_.reset();
    dial_members();
  });
}

void Roster::fail_late_joins() {
  while (!waiting_.empty() && waiting_.front().deadline <= loop_.now().steady) {
    const Admin::Done<void> done = std::move(waiting_.front().done);
    waiting_.pop_front();
    done(fail(Code::timeout, "this node is waiting for an existing member to confirm the cluster map"));
  }
}

// Answers the waiting joins once this node has the map that it was offered, or a newer one.
void Roster::finish_joins() {
  if (!offered_ || offered_->catalog.epoch > map_.catalog()->epoch) return;
  offered_.reset();
  for (auto& join : std::exchange(waiting_, {})) loop_.when_durable([done = std::move(join.done)] { done({}); });
}

bool Roster::set_expelled_by(NodeId peer, bool expels) {
  const bool is_news = peers_.set_expelled_by(peer, expels);
  router_.set_expelled_by(peers_.expelled_by());
  return is_news;
}

Peers::Verdict Roster::judge(const wire::Hello& hello) {
  auto verdict = peers_.judge(hello, map_.catalog().get());
  if (verdict.peer || !offered_) return verdict;
  const bool expels = verdict.expels;  // the offered map alone proves nothing
  verdict = peers_.judge(hello, &offered_->catalog);
  verdict.expels = verdict.expels && expels;
  return verdict;
}

std::optional<NodeId> Roster::peer_of(env::ConnectionId connection) const {
  const auto peer = peers_.peer_of(connection, map_.catalog().get());
  return peer || !offered_ ? peer : peers_.peer_of(connection, &offered_->catalog);
}

void Roster::check_invariants() const {
  if (offered_) ASSERT(offered_->catalog.epoch > map_.catalog()->epoch);
  ASSERT(offered_ || waiting_.empty());
  ASSERT(std::ranges::is_sorted(waiting_, {}, &WaitingJoin::deadline));
  ASSERT(router_.expelled_by() == peers_.expelled_by());
}

}  // namespace rift::node
