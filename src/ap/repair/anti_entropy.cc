#include "ap/repair/anti_entropy.h"

#include <algorithm>
#include <bitset>

#include "base/node_list.h"

namespace rift::ap {
namespace {

// Hints are cheaper than a comparison, and both would ship the same values. So an owner waits for
// them, but not for ever.
constexpr std::uint32_t postponed_max = 20;
constexpr int moments_per_interval = 20;

// Where the peer has nothing, there is nothing to fetch. Only a copy that is behind has to look,
// for records that it must drop.
std::optional<Pull::Leaves> differing_leaves(const Core& core, const wire::SumsReply& reply) {
  if (reply.leaves.size() != reply.branches.size() * Sums::fan_out) return std::nullopt;
  Pull::Leaves leaves;
  for (std::size_t i = 0; i < reply.leaves.size(); ++i) {
    const std::size_t leaf = reply.branches[i / Sums::fan_out] * Sums::fan_out + i % Sums::fan_out;
    if (leaf >= Sums::leaf_count) return std::nullopt;
    const bool differs = reply.leaves[i] != core.records.sums().leaf(leaf).sum;
    leaves[leaf] = differs && (reply.leaves[i] != 0 || core.horizon.is_behind());
  }
  return leaves;
}

// A recount leaves unreadable records out, so equal sums do not prove that the asker has them. If
// it is behind, their leaves are made to differ, and answer_pull() decides.
void describe_sums(const Core& core, const wire::SumsQuery& query, wire::SumsReply& reply) {
  const Sums& sums = core.records.sums();
  const Damage::Marks& marks = core.records.damage().marks();
  Pull::Leaves unsure_leaves;
  std::bitset<Sums::fan_out> unsure_branches;
  if (query.standing.complete < core.horizon.known()) {
    for (const auto& [key, record] : marks) {
      const std::size_t leaf = Sums::leaf_of(xxh3_64(key));
      unsure_leaves.set(leaf);
      unsure_branches.set(leaf / Sums::fan_out);
    }
  } else if (!marks.empty()) {
    reply.standing.sealed = {};  // the asker may be behind when this arrives
  }
  reply.root = unsure_branches.any() ? ~sums.root().sum : sums.root().sum;
  for (std::uint32_t branch = 0; branch < std::min(query.branches.size(), Sums::fan_out); ++branch) {
    if (query.branches[branch] == sums.branch(branch) && !unsure_branches[branch]) continue;
    reply.branches.push_back(branch);
    for (std::size_t leaf = branch * Sums::fan_out; leaf < (branch + 1) * Sums::fan_out; ++leaf)
      reply.leaves.push_back(unsure_leaves[leaf] ? ~sums.leaf(leaf).sum : sums.leaf(leaf).sum);
  }
}

}  // namespace

void AntiEntropy::observe(Turn& turn) {
  const Placement& placement = core_.placement;
  const bool has_moved = std::exchange(placement_seen_, placement.number()) != placement.number();
  std::erase_if(peers_, [&](const auto& known) { return !placement.owner() || !placement.owns(known.first); });
  if (session_ && (has_moved || !peers_.contains(session_->peer) || !placement.reaches(session_->peer)))
    session_.reset();
  if (!is_on()) return;
  std::set<NodeId> in_reach;
  for (const NodeId member : placement.other_speakers()) {
    if (placement.reaches(member)) in_reach.insert(member);
  }
  const bool has_returned = !std::includes(in_reach_.begin(), in_reach_.end(), in_reach.begin(), in_reach.end());
  in_reach_ = std::move(in_reach);
  for (auto& [node, peer] : peers_) {
    if (has_returned) peer.rests_until = {};
  }
  if (has_moved || has_returned || round_due_ == Time::max()) hasten(core_.options.timers.delivery_delay, turn);
}

bool AntiEntropy::needs_data() const {
  const bool is_next_owner = holds(core_.placement.next_owners(), core_.self());
  return core_.horizon.is_behind() || (is_next_owner && !core_.horizon.is_filled());
}

// Somebody waits for the result.
bool AntiEntropy::is_urgent() const { return needs_data() || core_.horizon.is_filled(); }

Time AntiEntropy::next() const {
  if (!is_on()) return Time::max();
  if (!session_) return round_due_;
  const Time page_due = session_->pages_due.empty() ? Time::max() : session_->pages_due.front();
  return std::min({round_due_, session_->question_due, page_due});
}

Result<void> AntiEntropy::tick(Turn& turn) {
  const Time now = turn.now().steady;
  if (is_on() && now >= round_due_) begin_round(turn);
  TRY(send_due_pages(turn));
  if (!session_ || now < session_->question_due) return {};
  // A page is not asked for again because of silence alone. The reply to this small question comes
  // behind it in the same lane.
  if (session_->question_id == 0) session_->question_id = core_.new_call_id();
  session_->patience = std::min(2 * session_->patience, core_.options.timers.delivery_backoff_max);
  session_->question_due = now + session_->patience;
  ask(session_->peer, session_->question_id, {}, turn);
  return {};
}

void AntiEntropy::begin_round(Turn& turn) {
  const Duration usual = core_.options.tuning.compare_every;
  // The jitter keeps the partitions of a node from comparing all at once. They still use only a few
  // moments, so that their questions share frames.
  round_due_ = turn.now().steady + turn.random().between(usual * 3 / 4, usual * 5 / 4);
  round_due_ -= round_due_.time_since_epoch() % std::max(usual / moments_per_interval, Duration(1));
  if (is_urgent()) hasten(core_.options.timers.delivery_stall, turn);
  core_.horizon.promise_own(core_.records.sums().root().due, turn);
  if (!core_.catching_up()) core_.horizon.check_filled(turn);
  for (const NodeId member : in_reach_) {
    const bool is_needed = core_.placement.owns(member) || core_.horizon.awaits_promise(member);
    if (is_needed && core_.can_ask(member)) ask(member, 0, {}, turn);
  }
}

void AntiEntropy::ask(NodeId peer, std::uint64_t token, std::vector<std::uint64_t> branches, Turn& turn) {
  core_.send_for_repair(
      peer, wire::SumsQuery{.token = token, .standing = core_.standing(), .branches = std::move(branches)}, turn);
}

void AntiEntropy::on_query(NodeId from, const wire::SumsQuery& query, Turn& turn) {
  const bool keeps_writes = !core_.placement.owner() && (hints_.total() > 0 || !core_.records.damage().empty());
  if (!keeps_writes) core_.horizon.promise(query.standing.promised, turn);
  core_.horizon.hear(from, query.standing, turn);
  if (is_on() && core_.horizon.is_behind()) hasten(core_.options.timers.delivery_stall, turn);
  const Sums& sums = core_.records.sums();
  wire::SumsReply reply{.token = query.token,
                        .standing = core_.standing(),
                        .has_sums = core_.placement.owner() && sums.is_known(),
                        .has_hints = hints_.has_hints(from)};
  reply.standing.keeps_writes = keeps_writes;
  if (keeps_writes) reply.standing.promised = {};
  describe_sums(core_, query, reply);
  core_.send_for_repair(from, reply, turn);
}

Result<void> AntiEntropy::on_sums(NodeId from, const wire::SumsReply& reply, std::size_t bytes, Turn& turn) {
  if (!is_on()) return {};
  core_.horizon.hear(from, reply.standing, turn);
  if (is_urgent()) hasten(core_.options.timers.delivery_stall, turn);
  if (!core_.placement.owns(from)) return {};
  const bool is_of_session = session_ && session_->peer == from && reply.token != 0;
  if (is_of_session && reply.token == session_->call_id && !session_->pull) {
    session_->bytes += bytes;
    return on_leaves(reply, turn);
  }
  if (is_of_session && reply.token == session_->question_id) {
    MARK(turn.recorder(), "ap.comparison_message_lost");
    session_.reset();
  }
  on_root(from, reply, bytes, turn);
  return {};
}

// Equal roots prove that this copy holds what the peer held, however old the reply is.
void AntiEntropy::on_root(NodeId from, const wire::SumsReply& reply, std::size_t bytes, Turn& turn) {
  const Sums& sums = core_.records.sums();
  if (!reply.has_sums || !sums.is_known() || reply.standing.placement != core_.placement.number()) return;
  Peer& peer = peers_[from];
  if (reply.root == sums.root().sum) {
    if (!session_ || session_->peer != from) finish({.peer = from, .bytes = bytes}, reply.standing, turn);
  } else if (reply.has_hints && !needs_data() && ++peer.postponed <= postponed_max) {
    hasten(core_.options.timers.delivery_stall, turn);
  } else if (!session_ || session_->peer != from) {
    // A joining owner has nothing to give before it is filled. But if all copies are behind, each
    // must fetch from all others, and none can fill it until then.
    const bool is_stranded = core_.horizon.is_behind() && !core_.placement.joins(core_.self());
    const bool is_empty = core_.placement.joins(from) && !reply.standing.is_filled && !is_stranded;
    peer.differs = !is_empty && (needs_data() || turn.now().steady >= peer.rests_until);
  }
  begin_session(turn);
}

// Takes the owners in turn, so that one that always differs does not starve the others.
void AntiEntropy::begin_session(Turn& turn) {
  const Sums& sums = core_.records.sums();
  if (session_ || !sums.is_known() || turn.pressure() != env::Pressure::none) return;
  const auto is_due = [this](const auto& known) { return known.second.differs && in_reach_.contains(known.first); };
  auto chosen = std::find_if(peers_.upper_bound(last_peer_), peers_.end(), is_due);
  if (chosen == peers_.end()) chosen = std::find_if(peers_.begin(), peers_.end(), is_due);
  if (chosen == peers_.end()) return;
  chosen->second.differs = false;
  last_peer_ = chosen->first;
  session_.emplace(Session{.peer = last_peer_, .call_id = core_.new_call_id(), .losses = core_.losses});
  std::vector<std::uint64_t> branches;
  for (std::size_t branch = 0; branch < Sums::fan_out; ++branch) branches.push_back(sums.branch(branch));
  ask(last_peer_, session_->call_id, std::move(branches), turn);
  wait_for_reply(turn);
}

void AntiEntropy::wait_for_reply(Turn& turn) {
  session_->question_id = 0;
  session_->patience = core_.options.timers.delivery_stall;
  const bool waits = !session_->pull || session_->pull->pages_under_way() > 0;
  session_->question_due = waits ? turn.now().steady + session_->patience : Time::max();
}

Result<void> AntiEntropy::on_leaves(const wire::SumsReply& reply, Turn& turn) {
  const auto leaves = differing_leaves(core_, reply);
  if (!leaves || !reply.has_sums || reply.standing.placement != core_.placement.number()) {
    end_session(turn);
    return {};
  }
  session_->pull.emplace(core_, hints_, session_->peer, reply.standing, *leaves);
  return next_page(turn);
}

Result<void> AntiEntropy::next_page(Turn& turn) {
  Session& session = *session_;
  const std::uint64_t sent_before = core_.counters.compare_bytes;
  const bool has_more = TRY(session.pull->ask(turn));
  session.bytes += core_.counters.compare_bytes - sent_before;
  // After a loss of records, the leaves that seemed equal may not be.
  const bool is_whole = session.losses == core_.losses;
  if (has_more && is_whole) {
    wait_for_reply(turn);
    return {};
  }
  const Comparison done{.peer = session.peer, .keys_differed = session.pull->keys_fetched(), .bytes = session.bytes};
  if (is_whole) finish(done, session.pull->standing(), turn);
  end_session(turn);
  return {};
}

Result<void> AntiEntropy::send_due_pages(Turn& turn) {
  while (session_ && !session_->pages_due.empty() && session_->pages_due.front() <= turn.now().steady) {
    session_->pages_due.erase(session_->pages_due.begin());
    TRY(next_page(turn));
  }
  return {};
}

Result<void> AntiEntropy::on_page(NodeId from, const wire::PullReply& reply, std::size_t bytes, Turn& turn) {
  if (!session_ || session_->peer != from || !session_->pull || !session_->pull->waits_for(reply.token)) return {};
  session_->bytes += bytes;
  const auto cost = TRY(session_->pull->on_reply(reply, bytes, turn));
  if (!cost) {
    end_session(turn);
    return {};
  }
  wait_for_reply(turn);
  // Pages that are under way together share their wait.
  const auto sharing = static_cast<Duration::rep>(session_->pull->pages_under_way() + 1);
  const Duration queued = session_->queue.of_page(cost->round_trip) / sharing;
  session_->pages_due.push_back(core_.options.repair->charge(turn.now().steady, cost->bytes, queued));
  if (session_->pages_due.back() > turn.now().steady) MARK(turn.recorder(), "ap.comparison_throttled");
  return send_due_pages(turn);
}

void AntiEntropy::finish(const Comparison& comparison, const wire::Standing& standing, Turn& turn) {
  Peer& peer = peers_[comparison.peer];
  peer = Peer{.last = comparison, .rests_until = peer.rests_until};
  peer.last->at = turn.now().wall;
  ++core_.counters.comparisons;
  if (comparison.keys_differed > 0) {
    LOG_DEBUG(turn.log(), "ap.compared", "partition={} with={} fetched={}", core_.options.partition.value(),
              to_string(comparison.peer), comparison.keys_differed);
  }
  const bool was_filled = core_.horizon.is_filled();
  core_.horizon.fetched_all(comparison.peer, standing, turn);
  if (!core_.catching_up()) core_.horizon.check_filled(turn);
  if (core_.horizon.is_filled() && !was_filled) hasten(Duration::zero(), turn);  // tells the others
}

void AntiEntropy::end_session(Turn& turn) {
  peers_[session_->peer].rests_until = turn.now().steady + core_.options.tuning.compare_every / 2;
  session_.reset();
  begin_session(turn);
}

std::vector<Comparison> AntiEntropy::comparisons() const {
  std::vector<Comparison> all;
  for (const auto& [node, peer] : peers_) {
    if (peer.last) all.push_back(*peer.last);
  }
  return all;
}

// The first owner that a new copy fetches from supplies nearly everything.
std::uint64_t AntiEntropy::filled_percent() const {
  if (!core_.placement.joins(core_.self()) || core_.horizon.is_filled()) return 100;
  if (!comparisons().empty()) return 99;
  return session_ && session_->pull ? std::min<std::uint64_t>(session_->pull->percent(), 99) : 0;
}

}  // namespace rift::ap
