// Compares this copy with the other owners, all the time. Part of ApReplica.
//
// In each round an owner asks the others for the root of their sums. Where it differs, the owner
// asks for the leaves that differ and fetches what it lacks (pull.h), from one owner at a time. It
// never sends records unasked: the other owner fetches them in its own round. A round also starts
// at once when the node starts, a peer comes back, or the partition begins to move.
//
// The same messages carry what the purge horizon and the end of a move depend on (horizon.h). A
// replica that is no owner only answers.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "ap/repair/pull.h"

namespace rift::ap {

class AntiEntropy {
 public:
  AntiEntropy(Core& core, HintBook& hints) : core_(core), hints_(hints) {}

  void observe(Turn& turn);  // call when ownership or reachability may have changed
  void tell_standing(Turn& turn) {
    if (is_on()) hasten(Duration::zero(), turn);
  }
  Result<void> tick(Turn& turn);
  Time next() const;

  void on_query(NodeId from, const wire::SumsQuery& query, Turn& turn);
  // `bytes`: the size of the message.
  Result<void> on_sums(NodeId from, const wire::SumsReply& reply, std::size_t bytes, Turn& turn);
  Result<void> on_page(NodeId from, const wire::PullReply& reply, std::size_t bytes, Turn& turn);

  std::vector<Comparison> comparisons() const;
  std::uint64_t filled_percent() const;

 private:
  struct Peer {
    bool differs = false;         // by its last root
    std::uint32_t postponed = 0;  // rounds in a row in which it had hints for this copy
    std::optional<Comparison> last;
    Time rests_until{};  // rounds that come sooner than usual begin no session before
  };
  // The comparison with one owner whose root differs.
  struct Session {
    NodeId peer;
    std::uint64_t call_id = 0;      // of the query for the leaves
    std::uint64_t question_id = 0;  // of the query that shows whether a message was lost
    std::optional<Pull> pull{};     // once the leaves are known
    Time question_due = Time::max();
    std::vector<Time> pages_due{};  // one for each answered page that the throttle holds up
    Duration patience{};
    QueueTime queue{};
    std::uint64_t bytes = 0;
    std::uint64_t losses = 0;  // Core::losses at the beginning
  };

  bool is_on() const { return core_.options.tuning.compare_every > Duration::zero() && core_.placement.owner(); }
  bool needs_data() const;
  bool is_urgent() const;
  void hasten(Duration delay, Turn& turn) { round_due_ = std::min(round_due_, turn.now().steady + delay); }
  void begin_round(Turn& turn);
  void ask(NodeId peer, std::uint64_t token, std::vector<std::uint64_t> branches, Turn& turn);
  void on_root(NodeId from, const wire::SumsReply& reply, std::size_t bytes, Turn& turn);
  void begin_session(Turn& turn);
  Result<void> on_leaves(const wire::SumsReply& reply, Turn& turn);
  Result<void> next_page(Turn& turn);
  Result<void> send_due_pages(Turn& turn);
  void wait_for_reply(Turn& turn);
  void finish(const Comparison& comparison, const wire::Standing& standing, Turn& turn);
  void end_session(Turn& turn);

  Core& core_;
  HintBook& hints_;
  std::map<NodeId, Peer> peers_;  // the other owners
  std::set<NodeId> in_reach_;
  std::uint32_t placement_seen_ = 0;
  Time round_due_ = Time::max();
  NodeId last_peer_;  // of a session
  std::optional<Session> session_;
};

}  // namespace rift::ap
