// Coordinates gets and multi_gets. Part of ApReplica; reads.cc has the phases, read_answers.cc
// the replies to clients.
//
// ONE answers from the local copy. MAJORITY and ALL ask the other owners for versions, and fetch
// the value only if another owner has a newer one. Before they answer, they make as many owners as
// the level needs hold the returned version, this node included. If that takes too long, the client
// gets the value marked as degraded, with the level that holds it. An atomic keyspace refuses,
// because its keys are linearizable.
//
// A read first asks only as many owners as it needs (quick_owners.h). It asks the others too if
// those are slow, or if their answers do not settle it.
//
// Merged states have no order. The read fetches each one that differs from what it has, and returns
// and writes back their merge.
//
// An owner that is catching up counts toward no level: its versions are used, its absences are not.
// As coordinator at ONE, such an owner asks the others. It counts toward LOCAL_MAJORITY as soon as
// it has caught up with its own region.
//
// A message that carries a value is not repeated because of silence alone: on a slow line, the
// repeats would keep it busy for ever. A retry asks silent nodes for their versions again. A lane
// is a queue, so the reply shows whether the earlier message was lost. Only then it is sent again.
//
// If the client names a version that it has seen (Request::seen), no level returns an older one.
// If no reachable owner holds that version, the read fails soon. A read has no effect, so one
// that misses its level is not done. The same holds if the node lacks memory for the values of
// waiting reads.
#pragma once

#include <map>

#include "ap/core.h"
#include "ap/hints/hint_book.h"
#include "ap/read/joint_reads.h"
#include "ap/read/quick_owners.h"
#include "ap/read/staleness.h"
#include "wire/ap_messages.h"

namespace rift::ap {

class Reads {
 public:
  Reads(Core& core, HintBook& hints, Staleness& staleness)
      : core_(core), hints_(hints), staleness_(staleness), joints_(*core.options.waiting_reads) {}

  Result<void> submit(const Request& request, Turn& turn);  // get, multi_get
  // Brings to this copy what the owners of the write's level hold, so that the write can remove it.
  // take_gathered() then returns the write, with the time that is left. If the read fails, the
  // client gets its refusal.
  Result<void> gather(Request write, Turn& turn);
  std::vector<Request> take_gathered() { return std::exchange(gathered_, {}); }
  // Call after a step of a move: begins all reads again, because their answers were for other
  // owners.
  Result<void> restart(Turn& turn);
  bool waits(std::uint64_t call_id) const { return pending_.contains(call_id); }
  Result<void> on_versions(NodeId from, const wire::VersionsReply& reply, Turn& turn);
  Result<void> on_fetched(NodeId from, const wire::FetchReply& reply, Turn& turn);
  Result<void> on_ack(NodeId from, const wire::StoreAck& ack, Turn& turn);
  Result<void> on_durable(Turn& turn);  // call when more of Core::rounds are durable
  Result<void> on_deadline(std::uint64_t call_id, Turn& turn);
  void cancel(Cancelled cancelled);
  // Call when this node no longer serves the partition: refuses all pending reads.
  void let_go(Turn& turn);
  std::size_t size() const { return pending_.size(); }
  // Whether the version's time to live has passed, so that its key counts as absent.
  bool has_ended(const causal::Envelope& envelope, const Turn& turn) const;
  void check_invariants() const;

 private:
  // What is known about one owner's copy.
  struct Answer {
    NodeId node;
    bool answered = false;
    bool catching_up = false;
    causal::Stamp stamp;  // zero: absent
    bool repair_sent = false;
    // Pending::questions when this node was last asked for the value, or sent it.
    std::uint64_t questions_before = 0;
    // Merged states.
    std::uint64_t digest = 0;
    bool is_merged = false;  // into Pending::best
  };
  // collect: wait for versions; fetch: get a newer value from another owner; repair: wait until
  // enough owners hold the winner.
  enum class Phase : std::uint8_t { collect, fetch, repair };
  // Names the multi_get to which a read belongs, and the key's position in it.
  struct Part {
    std::uint64_t joint = 0;  // 0: a single get
    std::size_t position = 0;
  };
  struct Pending {
    RequestId request;
    Part part{};
    Bytes key;
    Level asked = Level::one;
    Level level = Level::one;  // the effective level: as asked, or higher
    std::size_t needed = 1;
    bool write_back = true;  // reply only once as many owners as needed hold the winner
    causal::Stamp seen;      // the client has seen this version: return no older one
    // The client will name the answer's version later, so that must be on an owner's disk.
    bool mints_token = false;
    Time sought_until{};  // how long to look for `seen` in silent owners
    bool sought_enough = false;
    // At ONE, a node that is catching up waits until then for owners that may be far away. After
    // that it answers from its own copy.
    Time patient_until{};
    bool hurried = false;  // that time has passed
    Time deadline{};
    Phase phase = Phase::collect;
    std::vector<Answer> answers;           // one per owner, then per fallback replica (sloppy)
    std::optional<causal::Envelope> best;  // this node's copy, then the one fetched
    AnswerReservation memory{};            // memory held for the value
    causal::Stamp winner;                  // the newest version reported; set after `collect`
    std::uint64_t own_round = 0;           // this node's copy counts once this round is durable
    NodeId fetched_from{};                 // the last owner asked for the value
    Time fetched_at{};                     // when the first owner was asked for it
    Time hedge_at{};
    bool hedged = false;                // a second owner was asked
    Time retry_at{};                    // when silent owners are asked again
    std::uint64_t questions = 0;        // how often the versions were asked
    std::vector<NodeId> asked_first{};  // only these were asked so far; empty: all
    bool repaired = false;
    std::uint64_t best_digest = 0;
    causal::Hlc purged_to{};     // an owner that lacks the key has purged its versions up to here
    bool is_unreadable = false;  // these two: the slot on this node
    bool is_in_gap = false;
    Boxed<Request> write{};  // for gather()
  };
  using Entry = std::map<std::uint64_t, Pending>::iterator;
  // Question i of a read has the read's call id + i, so that a reply tells when it was asked. A
  // read reserves this many ids, which is more than it can have retries.
  static constexpr std::uint64_t questions_max = 1024;
  static_assert(limits::request_budget_max / Timers().read_retry < questions_max / 2);

  void fill_value(Response& response, ByteView key, const std::optional<causal::Envelope>& envelope,
                  const Turn& turn) const;
  Result<void> submit_joint(const Request& request, Turn& turn);
  Result<void> read_key(const Request& request, Part part, Turn& turn);
  void answer_here(const Request& request, Part part, const Slot& slot, Turn& turn);
  // Replies to a get, or hands the answer for one key to its multi_get.
  void answer(Part part, Response response, bool wait_for_disk, Turn& turn);
  // Refuses the read if waiting reads already hold too many bytes of values. Returns true if it
  // did.
  bool refuse_if_full(RequestId request, Part part, Turn& turn);
  Pending begin(const Request& request, Level level, Slot slot, Turn& turn) const;
  // Goes on as far as the answers allow. This may end the read: do not use `entry` afterwards.
  Result<void> advance(Entry entry, Turn& turn);
  Result<void> restart_one(Entry entry, Turn& turn);
  // Removes a read that needs no further reply. Returns the next entry.
  Entry end(Entry entry);
  bool holds_durably(const Pending& read, const Answer& answer) const;
  bool counts(const Pending& read, const Answer& answer) const;
  std::size_t counted(const Pending& read) const;
  bool may_count(const Answer& answer) const;
  using Test = bool (Reads::*)(const Pending&, const Answer&) const;
  bool is_true_of(const Pending& read, NodeId node, Test test) const;
  bool has_collected(const Pending& read) const;
  bool meets_level(const Pending& read) const;
  static causal::Stamp newest_of(const Pending& read);  // the newest version reported
  causal::Stamp newest_on_disk(const Pending& read) const;
  bool merges() const { return core_.placement.keyspace().merge != topology::Merge::lww; }
  void forget_purged(Pending& read) const;
  // Whether this node has something that the read has yet to fetch.
  bool has_news(const Pending& read, const Answer& answer) const;
  bool lacks_winner(const Pending& read, const Answer& answer) const;
  Result<void> take_fetched(Pending& read, NodeId from, const causal::Envelope& fetched, Turn& turn);
  // Hands the write of gather() on. Returns false if this is a client's read.
  bool pass_write_on(const Pending& read, Turn& turn);
  bool seeks(const Pending& read) const;
  Result<void> look_again(std::uint64_t call_id, Pending& read, Turn& turn);
  // Call after this node's copy of the key was read: on_durable() continues the read once that
  // copy is durable.
  void follow_disk(std::uint64_t call_id, Pending& read);
  bool may_miss_damaged(const Pending& read) const;
  bool refuse_if_hopeless(const Pending& read, Turn& turn);
  bool holds_winner(const Pending& read, const Answer& answer) const;
  std::size_t holders(const Pending& read) const;
  void ask_again_later(std::uint64_t call_id, Pending& read, Turn& turn);
  void ask_versions(std::uint64_t call_id, Pending& read, Turn& turn);
  std::vector<NodeId> whom_to_ask_first(const Pending& read);
  void ask_the_rest(std::uint64_t call_id, Pending& read, Turn& turn);
  void note_race(const Pending& read);
  Entry find_by_question(std::uint64_t token);
  // Whether a message with the value is under way to or from this node, or was lost.
  bool awaits_value(const Pending& read, const Answer& answer) const;
  bool repair_waits_for_disk(const Pending& read) const;
  // The other nodes in reach that hold the winner.
  std::vector<NodeId> sources_of(const Pending& read) const;
  // Asks the next source for the value, if there is one. Each call asks another one, as a source
  // may have failed since it reported its version.
  void fetch(std::uint64_t call_id, Pending& read, Turn& turn);
  void hedge(std::uint64_t call_id, Pending& read, Turn& turn);
  // Sends the winner to the nodes that have answered with an older version, unless it may be on its
  // way to them.
  void repair(std::uint64_t call_id, Pending& read, Turn& turn);
  void ask_fallbacks(Pending& read);
  void reply(const Pending& read, Turn& turn);
  void reply_degraded(const Pending& read, Turn& turn);
  void end_late(const Pending& read, Turn& turn);
  void give_up(const Pending& read, Turn& turn);
  void refuse_token(const Pending& read, Turn& turn);
  static Answer* answer_of(Pending& read, NodeId node);

  Core& core_;
  HintBook& hints_;
  Staleness& staleness_;
  std::map<std::uint64_t, Pending> pending_;
  DiskWaits own_disk_;
  JointReads joints_;
  QuickOwners quick_;
  std::vector<Request> gathered_;
};

}  // namespace rift::ap
