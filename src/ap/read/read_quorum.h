// What one read knows of the replicas of its key, and what follows from that: whether its level is
// met, which version wins, and which replicas lack it. It sends nothing. Part of PendingRead.
//
// Merged states have no order. The read needs each one that differs from what it has, and the
// winner is their merge.
//
// An owner that is catching up counts toward no level: its versions are used, its absences are not.
// It counts toward LOCAL_MAJORITY as soon as it has caught up with its own region. This node's own
// copy counts only once it is on disk.
//
// Invariants: the level needs at least one replica, and no node has two answers.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "ap/core.h"
#include "kv/answer_room.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class ReadQuorum {
 public:
  // What is known about one replica's copy.
  struct Answer {
    NodeId node;
    bool answered = false;
    bool catching_up = false;
    causal::Stamp stamp;  // zero: absent
    // Merged states.
    std::uint64_t digest = 0;
    bool is_merged = false;  // into best()
  };
  using Shortfall = std::optional<RegionQuorums::Shortfall>;

  // `own` is this node's copy of the key.
  ReadQuorum(const Core& core, Level level, Slot own);

  // Call one of these two first. The client has seen `seen`, so the read may return no older
  // version. That version may be in another region only.
  void seek(const causal::Stamp& seen) { seen_ = seen; }
  // Drops the replicas in the regions that the level does not concern.
  void narrow_to_level();

  // `from` must have an entry in answers().
  void on_versions(NodeId from, const wire::VersionsReply& reply);
  void on_fetched(NodeId from, const causal::Envelope& envelope);
  void on_repaired(NodeId from, const causal::Stamp& held);
  // `fetched` becomes best(), or is merged into it, and is then the winner.
  Result<void> adopt(const causal::Envelope& fetched);
  // Call after adopt(), with the version that this node's copy has now.
  void on_own_copy(const causal::Stamp& held, bool has_winner);
  // This node's copy was read again, and becomes best().
  void reread(Slot own);
  // This node's copy counts once `round` is durable.
  void await_round(std::uint64_t round) { own_round_ = round; }
  // In a sloppy keyspace, adds one more fallback replica per answer that the level lacks.
  void add_fallbacks();
  void forget_purged();
  void choose_winner() { winner_ = newest(); }
  // At ONE: stops waiting for other owners.
  void hurry() { is_hurried_ = true; }
  void stop_seeking() { has_sought_enough_ = true; }

  Level level() const { return level_; }  // the effective level: as asked, or higher
  std::size_t needed() const { return needed_; }
  // One per owner, then one per fallback replica.
  const std::vector<Answer>& answers() const { return answers_; }
  const Answer* find(NodeId node) const;
  // This node's copy, then the one fetched.
  const std::optional<causal::Envelope>& best() const { return best_; }
  causal::Stamp best_stamp() const { return best_ ? best_->stamp : causal::Stamp(); }
  const causal::Stamp& winner() const { return winner_; }
  const causal::Stamp& seen() const { return seen_; }
  std::uint64_t own_round() const { return own_round_; }
  bool merges() const { return core_.placement.keyspace().merge != topology::Merge::lww; }
  bool is_own_copy_damaged() const { return is_unreadable_ || is_in_gap_; }

  // The level.
  bool counts(const Answer& answer) const;
  bool may_count(const Answer& answer) const;
  std::size_t counted() const;
  std::size_t may_be_counted() const;
  Shortfall unheard_region() const;
  Shortfall hopeless_region() const;  // one in which too few replicas may count
  bool meets_level() const;
  // Owners that are catching up leave too few for the level.
  bool is_hopeless() const;
  bool seeks() const;
  bool may_miss_damaged() const;

  // The winner.
  causal::Stamp newest() const;  // of all versions reported
  causal::Stamp newest_on_disk() const;
  bool agrees_with_own_copy(const Answer& answer) const;
  // Whether this replica has something that the read has yet to fetch.
  bool has_news(const Answer& answer) const;
  bool must_fetch() const;
  // The other nodes in reach that have news, the nearest first.
  std::vector<NodeId> sources() const;
  bool lacks_winner(const Answer& answer) const;
  bool holds_winner(const Answer& answer) const;
  std::size_t holders() const;
  bool next_owners_hold_winner(Level level) const;
  bool is_winner_held() const;  // by as many replicas as the level needs

  void check_invariants() const;

 private:
  using Test = bool (ReadQuorum::*)(const Answer&) const;
  bool is_true_of(NodeId node, Test test) const;
  Answer& answer_of(NodeId node);
  bool holds_durably(const Answer& answer) const;
  void set_best(std::optional<causal::Envelope> best);

  const Core& core_;
  Level level_;
  std::size_t needed_;
  std::vector<Answer> answers_;
  std::optional<causal::Envelope> best_;
  std::uint64_t best_digest_ = 0;
  AnswerReservation memory_;  // held for the value of `best_`
  causal::Stamp winner_;
  causal::Stamp seen_;
  causal::Hlc purged_to_;  // an owner that lacks the key has purged its versions up to here
  std::uint64_t own_round_ = 0;
  bool is_unreadable_;  // these two: the slot on this node
  bool is_in_gap_;
  bool is_hurried_ = false;
  bool has_sought_enough_ = false;
};

}  // namespace rift::ap
