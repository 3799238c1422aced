#include "ap/read/read_quorum.h"

#include <algorithm>
#include <utility>

#include "ap/repair/sums.h"
#include "ap/storage/states.h"
#include "base/assert.h"

namespace rift::ap {

ReadQuorum::ReadQuorum(const Core& core, Level level, Slot own)
    : core_(core),
      level_(level),
      needed_(core.owners_to_hear(level)),
      is_unreadable_(own.is_unreadable),
      is_in_gap_(own.is_in_gap) {
  set_best(std::move(own.held));
  if (!best_ && !is_own_copy_damaged()) purged_to_ = core_.horizon.settled();
  const bool is_behind = core_.catching_up() && !(level == Level::local_majority && core_.has_region_data());
  const Owners nodes = core_.placement.counted_nodes();
  for (const NodeId node : *nodes) {
    const bool here = node == core_.self();
    answers_.push_back(Answer{.node = node,
                              .answered = here,
                              .catching_up = here && (is_behind || is_own_copy_damaged()),
                              .stamp = here ? best_stamp() : causal::Stamp(),
                              .digest = here ? best_digest_ : 0,
                              .is_merged = here});
  }
}

void ReadQuorum::set_best(std::optional<causal::Envelope> best) {
  best_ = std::move(best);
  best_digest_ = best_ ? digest_of(*best_) : 0;
  if (best_) memory_ = core_.options.waiting_reads->hold(best_->payload.size());
}

const ReadQuorum::Answer* ReadQuorum::find(NodeId node) const {
  const auto found = std::ranges::find(answers_, node, &Answer::node);
  return found == answers_.end() ? nullptr : &*found;
}

ReadQuorum::Answer& ReadQuorum::answer_of(NodeId node) {
  const auto found = std::ranges::find(answers_, node, &Answer::node);
  ASSERT(found != answers_.end());
  return *found;
}

void ReadQuorum::narrow_to_level() {
  std::erase_if(answers_, [this](const Answer& answer) {
    return answer.node != core_.self() && !core_.placement.concerns(level_, answer.node);
  });
}

void ReadQuorum::on_versions(NodeId from, const wire::VersionsReply& reply) {
  Answer& answer = answer_of(from);
  // A later digest of a node that has acknowledged the merged state includes that state.
  if (!answer.answered || lacks_winner(answer)) answer.digest = reply.digest;
  answer.answered = true;
  const RegionQuorums& regions = core_.placement.regions();
  const bool is_local = level_ == Level::local_majority && regions.is_local(from) && regions.is_local(core_.self());
  answer.catching_up = reply.catching_up && !(is_local && reply.has_region_data);
  if (reply.found) answer.stamp = std::max(answer.stamp, reply.stamp);
  purged_to_ = std::max(purged_to_, reply.purged_to);
}

void ReadQuorum::on_fetched(NodeId from, const causal::Envelope& envelope) {
  Answer& source = answer_of(from);
  source.stamp = std::max(source.stamp, envelope.stamp);
  source.digest = digest_of(envelope);
  for (Answer& answer : answers_) {
    if (answer.answered && answer.digest == source.digest) answer.is_merged = true;
  }
}

void ReadQuorum::on_repaired(NodeId from, const causal::Stamp& held) {
  Answer& answer = answer_of(from);
  answer.answered = true;
  answer.stamp = std::max(answer.stamp, held);
  answer.digest = best_digest_;
}

Result<void> ReadQuorum::adopt(const causal::Envelope& fetched) {
  const topology::Merge policy = core_.placement.keyspace().merge;
  causal::Envelope best = merges() && best_ ? TRY(merge_states(*best_, fetched, policy)).envelope : fetched;
  winner_ = best.stamp;
  set_best(std::move(best));
  return {};
}

void ReadQuorum::on_own_copy(const causal::Stamp& held, bool has_winner) {
  Answer& own = answer_of(core_.self());
  own.stamp = held;
  if (!has_winner) return;
  own.stamp = std::max(held, winner_);
  own.digest = best_digest_;
}

void ReadQuorum::reread(Slot own) {
  set_best(std::move(own.held));
  Answer& answer = answer_of(core_.self());
  answer.stamp = best_stamp();
  answer.digest = best_digest_;
}

void ReadQuorum::add_fallbacks() {
  if (!core_.placement.sloppy()) return;
  std::vector<NodeId> nodes;
  for (const Answer& answer : answers_) nodes.push_back(answer.node);
  const std::size_t missing = needed_ - std::min(needed_, counted());
  for (const NodeId node : core_.placement.fallbacks_beside(nodes, missing)) {
    answers_.push_back(Answer{.node = node, .stamp = {}});
  }
}

// A copy that is catching up may hold a value whose tombstone the others have purged.
void ReadQuorum::forget_purged() {
  if (seen_.hlc <= purged_to_) seen_ = {};
  for (Answer& answer : answers_) {
    if (!answer.catching_up || answer.stamp.hlc > purged_to_) continue;
    answer.stamp = {};
    answer.digest = 0;
    if (answer.node == core_.self()) set_best(std::nullopt);
  }
}

bool ReadQuorum::is_true_of(NodeId node, Test test) const {
  return std::ranges::any_of(answers_, [&](const Answer& a) { return a.node == node && (this->*test)(a); });
}

bool ReadQuorum::holds_durably(const Answer& answer) const {
  return answer.answered && (answer.node != core_.self() || core_.rounds.durable(own_round_));
}

// The owner's answer proves that it holds nothing newer, so it counts toward the level.
bool ReadQuorum::counts(const Answer& answer) const {
  return !answer.catching_up && holds_durably(answer) && !core_.placement.joins(answer.node);
}

bool ReadQuorum::may_count(const Answer& answer) const {
  if (core_.placement.joins(answer.node)) return false;
  return !answer.catching_up && (answer.answered || core_.placement.reaches(answer.node));
}

std::size_t ReadQuorum::counted() const {
  return static_cast<std::size_t>(std::ranges::count_if(answers_, [this](const Answer& a) { return counts(a); }));
}

std::size_t ReadQuorum::may_be_counted() const {
  return static_cast<std::size_t>(std::ranges::count_if(answers_, [this](const Answer& a) { return may_count(a); }));
}

ReadQuorum::Shortfall ReadQuorum::unheard_region() const {
  return core_.unheard_region(level_, [this](NodeId node) { return is_true_of(node, &ReadQuorum::counts); });
}

ReadQuorum::Shortfall ReadQuorum::hopeless_region() const {
  return core_.unheard_region(level_, [this](NodeId node) { return is_true_of(node, &ReadQuorum::may_count); });
}

// A read at ONE can always return what is known, once no answer is left to wait for.
bool ReadQuorum::meets_level() const {
  if (unheard_region()) return false;
  // The present owners vouch for the writes from before the move, so a next owner need not have
  // them.
  const auto has_answered = [this](NodeId node) { return is_true_of(node, &ReadQuorum::holds_durably); };
  if (counted() >= needed_) return core_.placement.next_owners_meet(level_, has_answered);
  if (level_ != Level::one) return false;
  return is_hurried_ || may_be_counted() == 0;
}

bool ReadQuorum::is_hopeless() const {
  if (std::ranges::none_of(answers_, &Answer::catching_up)) return false;
  return may_be_counted() < needed_ || hopeless_region().has_value();
}

// Whether to keep looking for the version that the client has seen: it may be on its way to an
// owner that lacked it.
bool ReadQuorum::seeks() const {
  const bool is_found = merges() ? seen_ == causal::Stamp() : newest() >= seen_;
  if (has_sought_enough_ || is_found) return false;
  // Stop once every reachable node has answered.
  const auto is_awaited = [this](const Answer& a) { return !a.answered && core_.placement.reaches(a.node); };
  return std::ranges::any_of(answers_, is_awaited);
}

// Whether the read has found nothing, and damage may be the reason. In a sloppy keyspace, fallback
// replicas may have answered in place of damaged owners.
bool ReadQuorum::may_miss_damaged() const {
  if (best_) return false;
  if (is_unreadable_) return true;
  const auto is_sound_owner = [this](const Answer& a) { return counts(a) && core_.placement.owns(a.node); };
  if (std::ranges::any_of(answers_, is_sound_owner)) return false;
  return is_in_gap_ || (!core_.placement.owner() && std::ranges::any_of(answers_, &Answer::catching_up));
}

causal::Stamp ReadQuorum::newest() const {
  causal::Stamp stamp;
  for (const Answer& answer : answers_) stamp = std::max(stamp, answer.stamp);
  return stamp;
}

causal::Stamp ReadQuorum::newest_on_disk() const {
  causal::Stamp stamp;
  for (const Answer& answer : answers_) {
    if (holds_durably(answer)) stamp = std::max(stamp, answer.stamp);
  }
  return stamp;
}

bool ReadQuorum::agrees_with_own_copy(const Answer& answer) const {
  return answer.stamp == find(core_.self())->stamp && answer.digest == best_digest_;
}

bool ReadQuorum::has_news(const Answer& answer) const {
  if (!answer.answered || answer.stamp == causal::Stamp()) return false;
  return merges() ? !answer.is_merged && answer.digest != best_digest_ : answer.stamp >= winner_;
}

bool ReadQuorum::must_fetch() const {
  if (!merges()) return winner_ > best_stamp();
  return std::ranges::any_of(answers_, [this](const Answer& a) { return has_news(a); });
}

std::vector<NodeId> ReadQuorum::sources() const {
  std::vector<NodeId> nodes;
  for (const Answer& answer : answers_) {
    if (!has_news(answer) || answer.node == core_.self()) continue;
    if (core_.placement.reaches(answer.node)) nodes.push_back(answer.node);
  }
  std::ranges::stable_sort(nodes, {}, [this](NodeId node) { return core_.placement.round_trip(node); });
  return nodes;
}

bool ReadQuorum::lacks_winner(const Answer& answer) const {
  return merges() && best_ ? answer.digest != best_digest_ : answer.stamp < winner_;
}

// If the key is absent everywhere, every owner that answered counts as a holder.
bool ReadQuorum::holds_winner(const Answer& answer) const { return holds_durably(answer) && !lacks_winner(answer); }

std::size_t ReadQuorum::holders() const {
  const auto is_holder = [this](const Answer& a) { return holds_winner(a) && !core_.placement.joins(a.node); };
  return static_cast<std::size_t>(std::ranges::count_if(answers_, is_holder));
}

bool ReadQuorum::next_owners_hold_winner(Level level) const {
  const auto holds_it = [this](NodeId node) { return is_true_of(node, &ReadQuorum::holds_winner); };
  return core_.placement.next_owners_meet(level, holds_it);
}

bool ReadQuorum::is_winner_held() const {
  if (holders() < needed_ || !next_owners_hold_winner(level_)) return false;
  return !core_.unheard_region(level_, [this](NodeId node) { return is_true_of(node, &ReadQuorum::holds_winner); });
}

void ReadQuorum::check_invariants() const {
  ASSERT(needed_ > 0);
  for (const Answer& answer : answers_) ASSERT(std::ranges::count(answers_, answer.node, &Answer::node) == 1);
}

}  // namespace rift::ap
