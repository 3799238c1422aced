// One replica of a Raft group, as a state machine without I/O, clock, threads or hidden
// randomness (Ongaro's thesis). The core decides and cp carries out: on the shard's thread, cp
// calls any number of verbs and then take() once.
//
// Errors of a verb:
// - invalid: the message or argument was malformed and dropped. Nothing has changed, except that
//   a later term in the message may have been followed.
// - not_leader, overloaded, too_large: refused without effect.
// - Any other error comes from the LogReader and is fatal for the replica.
#pragma once

#include <map>
#include <span>
#include <variant>

#include "raft/effects.h"
#include "raft/election_timer.h"
#include "raft/log.h"
#include "raft/progress.h"

namespace rift::raft {

// Limits for what peers may claim. Real terms and indexes grow slowly, so a value far beyond
// this replica's own comes from a damaged message. Following it would use up the terms or
// indexes of the group.
constexpr Term term_max{std::uint64_t{1} << 62};
// 73 years; the sum of two does not overflow.
constexpr Duration log_time_max{std::int64_t{1} << 61};
constexpr LogIndex index_max{std::uint64_t{1} << 62};
// The largest credible step of the term. Quorum recovery takes one of up to cp::recovery_stride.
constexpr std::uint64_t term_step_max = std::uint64_t{1} << 48;
// Further reads wait and share the next round.
constexpr std::size_t read_rounds_in_flight_max = 2;
constexpr std::size_t reads_pending_max = 64;  // rounds of reads that wait for a quorum
// How many entries a learner may lack when it becomes a voter.
constexpr std::uint64_t promotion_lag_max = 1000;
// How long the leader still sends to a removed peer once the removal is committed, so that the
// peer learns of it.
constexpr Duration leaving_time = std::chrono::seconds(2);

struct PeerStatus {
  NodeId node{};
  bool voter = false;
  LogIndex match{};  // durable on the peer
  LogIndex next{};
  LogIndex added{};  // see Progress::added()
  Progress::State state = Progress::State::probe;
  std::uint64_t read_position = 0;  // the newest read round of this term that the peer confirmed
  Time last_contact{};
  bool has_answered = false;           // in this term
  std::optional<Duration> ack_time{};  // see Progress::ack_time()

  bool answers(Time now, Duration within) const { return has_answered && now - last_contact < within; }
};

// The messages that a replica of an idle group repeats (idle.cc).
struct Idle {
  struct Exchange {
    NodeId peer{};
    Message sends{};
    Message expects{};
    Time heard{};
  };
  std::vector<Exchange> exchanges{};
  Time next_heartbeat = Time::max();  // max: a follower, which only replies
};

class Raft {
 public:
  static Result<Raft> create(Options options, Restored restored, Rng rng, Time now);

  // Verbs.
  Result<void> step(NodeId from, Message message, const Context& context);
  // Accepts all or none.
  Result<Proposed> propose(std::span<const Proposal> proposals, const Context& context);
  // Joins the open ReadIndex round, or starts one. All calls between two take() get the same round.
  Result<ReadRound> read(const Context& context);
  // Returns the read index at once if this leader and `asker` are a quorum. `term` is the one that
  // the asker was in when it sent its query, after its reads had arrived.
  std::optional<LogIndex> read_with(NodeId asker, Term term) const;
  // The round trip to the most distant member, or 0. Timeouts grow by it; safety does not need it.
  void set_round_trip(Duration round_trip) { election_timer_.set_round_trip(round_trip); }
  // Somebody waits for this peer (0: for every peer), not only for a quorum. So it gets the entries
  // and the read round so far without a standby's delay.
  void hurry(NodeId peer = NodeId(0));
  Result<void> tick(const Context& context);  // due at next_wake(); earlier calls do no harm
  bool is_credible(Term term) const;          // whether a peer of this group can be in that term
  Result<void> log_durable(const SelfAck& ack, const Context& context);
  // The leader's process seems to have ended. This follower forgets it, and asks for pre-votes once
  // `ahead` other voters have had their turn. Safety does not need the hint to be true.
  Result<void> replace_leader(std::size_t ahead, const Context& context);
  // Starts a leadership transfer to a voter. The leader tells it to campaign once it has the
  // whole log, and gives up after one minimum election timeout. Until then proposals are refused
  // with not_leader, and reads go on. `why` becomes the reason of the role change.
  // Code::invalid: `to` cannot lead.
  Result<void> transfer(NodeId to, const Context& context, Reason why = Reason::transferred);
  // Takes one step towards these voters and learners. Call it again whenever config_settled(),
  // until config() is as requested. New voters join as learners first. Voters change through a
  // joint configuration, which the leader leaves by itself. A leader that is no voter of the
  // result transfers its leadership. Returns the index of the newest config entry.
  // Code::overloaded: try again later, because a change is under way, the leader has committed
  // nothing in its term, or a new voter lags.
  Result<LogIndex> change_config(const Config& target, const Context& context);
  // Moves the start of the log. Call it before the entries below first_index are erased: the term
  // of the last one is still read. Code::invalid: not all of them are applied.
  Result<void> compacted(LogIndex first_index, const Context& context);
  // Replaces the log by a snapshot that `from`, the leader of `term`, has sent. Call it in the
  // Turn that switches the state to the snapshot. Code::invalid: this replica leads, or already
  // holds as much. Its state and log then stay, but the snapshot may prove that more of the log
  // is committed.
  Result<void> install(NodeId from, Term term, const SnapshotMeta& meta, const Context& context);
  // The snapshot for this peer was given up: probe what the peer has.
  void snapshot_failed(NodeId node);
  // In reply to this follower's ReadIndex request, which cp sends, the leader of `term` has
  // reported that everything up to `index` is committed.
  Result<void> learn_commit(Term term, LogIndex index, const Context& context);
  // The state machine holds everything up to `index`, which is at most applicable().
  void applied(LogIndex index);
  void limit_log_memory(std::size_t bytes) { options_.log_memory_bytes_max = bytes; }
  Result<Effects> take(const Context& context);  // returns and clears what the verbs asked for

  // Nothing: the group is not idle. Otherwise the owner may exchange these messages itself, until a
  // peer has been silent for election_timeout_min. Before the next verb, it must report each peer's
  // last message, and a leader's next heartbeat.
  std::optional<Idle> idle(Time now) const;
  void heard_while_idle(NodeId peer, const Context& then);
  void sent_while_idle(Time next_heartbeat);

  // Returns entries from `from` to at most `to`, committed or not, from memory or the store: at
  // least one. Precondition: first_index() <= from <= to <= last_index().
  Result<std::vector<Entry>> entries(LogIndex from, LogIndex to, std::size_t bytes_max, LogReader& reader) const;

  // Describes a snapshot of the applied state. For tests: cp reads this from its store, together
  // with the state. Code::not_ready: nothing is applied, or a restart has left the configuration at
  // that index unknown.
  Result<SnapshotMeta> snapshot_meta(LogReader& log) const;

  // When to call tick() and then take(), which sends delayed entries and commit notices.
  // Time::max(): nothing is due.
  Time next_wake() const;
  Role role() const;
  bool is_leader() const { return role() == Role::leader; }
  Term term() const { return hard_state_.term; }
  NodeId vote() const { return hard_state_.vote; }         // in term(); 0: none
  NodeId leader() const;                                   // 0: unknown
  Reason last_reason() const { return reported_.reason; }  // of the last RoleChange
  // How long the last timed write took to become durable.
  Duration disk_time() const { return election_timer_.disk_time(); }
  Duration round_trip() const { return election_timer_.round_trip(); }
  // How many more entries or read rounds may be in flight, so that none waits for a distant voter.
  std::size_t extra_in_flight() const;
  LogIndex commit() const { return commit_; }
  LogIndex durable() const { return durable_; }
  LogIndex applicable() const { return commit_ < durable_ ? commit_ : durable_; }
  LogIndex first_index() const { return log_.first_index(); }  // oldest entry still stored
  const LogPosition& floor() const { return log_.floor(); }    // the entry before it
  LogIndex last_index() const { return log_.last_index(); }
  Term last_term() const { return log_.last_term(); }
  Duration last_log_time() const { return log_.last_log_time(); }
  // The newest configuration of the log, committed or not; null if there is none.
  const Config* config() const { return configs_.empty() ? nullptr : &configs_.back().config; }
  LogIndex config_index() const { return configs_.empty() ? LogIndex(0) : configs_.back().index; }
  bool config_settled() const;  // committed, and not joint
  bool is_transferring() const;
  std::vector<PeerStatus> peers() const;   // without this replica; empty unless it leads
  LogIndex durable_on_all_voters() const;  // 0 unless this replica leads
  // This replica leads, and a quorum has answered within one minimum election timeout.
  bool has_quorum_contact(Time now) const;

 private:
  struct RefusedPreVote {
    PreVote request{};
    Time at{};
  };
  struct Follower {
    NodeId leader{};
    bool ack_due = false;
    Heartbeat last_heartbeat{};                  // of this leader
    std::map<NodeId, RefusedPreVote> refused{};  // because the leader seemed to live
  };
  struct PreCandidate {
    Term campaign{};  // the term in which it would campaign
    std::map<NodeId, bool> answers{};
  };
  struct Candidate {
    // Durable before any vote can arrive, because the requests leave only when durable.
    LogIndex last_index{};
    // The requests were handed out. Votes that arrive earlier are ignored.
    bool requests_sent = false;
    std::map<NodeId, bool> answers{};
  };
  struct PendingRead {
    std::uint64_t number = 0;
    LogIndex index{};
  };
  // A removed peer that still has to learn of its removal.
  struct Leaving {
    LogIndex last{};  // the entry that removes it
    Time until{};
  };
  struct Leader {
    LogIndex term_start{};  // index of this term's no-op
    std::map<NodeId, Progress> peers{};
    std::size_t uncommitted_bytes = 0;
    Time next_heartbeat{};
    bool heartbeat_due = false;
    std::uint64_t read_position = 0;  // the number of the newest read round
    // The newest read round has not been sent yet, so reads may still join it.
    bool read_open = false;
    std::vector<PendingRead> reads{};
    NodeId transfer_to{};
    Time transfer_deadline{};
    bool transfer_sent = false;       // TimeoutNow was sent since the last heartbeat
    bool transfer_ever_sent = false;  // TimeoutNow was sent at least once
    Reason transfer_why = Reason::transferred;
    std::map<NodeId, Leaving> leaving{};
    // When the delayed messages of a standby must be sent.
    Time standby_due = Time::max();

    // The newest read round that no further read can join.
    std::uint64_t sent_position() const { return read_position - (read_open ? 1 : 0); }
  };
  // Proposals of this replica in a term that it led, whose outcome is still open.
  struct OwnRange {
    Term term{};
    LogIndex first{};
    LogIndex last{};
  };

  Raft(Options options, Restored restored, Rng rng, Time now);

  // raft.cc
  void maybe_check_invariants() const;  // ends each verb; tests and the simulator switch it on
  void set_hard_state(HardState state);
  void report_change(Reason reason);  // unless role, term and leader are as last reported
  void restart_election_timer(Time now);
  void schedule_heartbeat(Leader& leader, Time now) const;
  bool may_campaign() const;
  bool leader_is_live(Time now) const;  // in election.cc

  // election.cc
  void become_follower(Term term, NodeId leader, Reason reason, Time now);
  void give_way_to(NodeId other, const PreVote& request, Time now);
  void become_pre_candidate(Reason reason, const Context& context);
  void become_candidate(Reason reason, const Context& context);
  void become_leader(const Context& context);
  void ask_for_vote(NodeId voter, bool transfer);
  void count_pre_votes(const Context& context);
  Result<void> count_votes(const Context& context);
  bool is_log_fresh(LogIndex last_index, Term last_term) const;
  Result<void> on(NodeId from, const PreVote& message, const Context& context);
  Result<void> on(NodeId from, const PreVoteReply& message, const Context& context);
  Result<void> on(NodeId from, const Vote& message, const Context& context);
  Result<void> on(NodeId from, const VoteReply& message, const Context& context);
  Result<void> on(NodeId from, const TimeoutNow& message, const Context& context);
  bool is_silent(const Progress& peer, Time now) const;
  void check_quorum(const Context& context);

  // follower.cc
  Result<void> on(NodeId from, Append& message, const Context& context);
  Result<void> accept(Append& message, const Context& context);
  Result<void> reject(NodeId from, const Append& message, const Context& context);
  Result<void> truncate(LogIndex from, const Context& context);
  Result<void> validate_against_log(const Append& message, const Context& context) const;
  Result<void> validate_configs(const Append& message) const;
  void append_entry(Entry entry);
  Result<void> on(NodeId from, const Heartbeat& message, const Context& context);
  Result<void> follow(NodeId from, Term term, const Context& context);

  // replication.cc
  Result<void> on(NodeId from, const AppendAck& message, const Context& context);
  Result<void> on_rejected(NodeId from, Progress& progress, const AppendAck& message, const Context& context);
  Result<void> send_to_peers(const Context& context);
  // True: at least one was sent.
  Result<bool> send_appends(NodeId to, Progress& progress, const Context& context);
  enum class Fill : std::uint8_t { entries, nothing };
  void want_snapshot(NodeId peer);
  Result<bool> send_append(NodeId to, Progress& progress, Fill fill, const Context& context);
  Result<void> advance_commit(const Context& context);
  Result<void> commit_to(LogIndex index, const Context& context);
  Result<void> settle_proposals(const Context& context);
  void append_own(EntryKind kind, Duration log_time, Bytes payload);
  void send_heartbeat(NodeId to, Progress& progress, const Context& context);
  // Time::max(): the peer knows of everything committed that it holds.
  Time commit_notice_due(const Progress& progress) const;
  LogIndex durable_at(const Leader& leader, NodeId voter) const;

  // standby.cc
  bool is_standby(NodeId node, const Progress& progress) const;
  bool is_owed_round(const Progress& progress) const;
  void let_rest(Progress& progress, Time until) const;

  // idle.cc
  std::optional<Idle> idle_leader(const Leader& leader, Time now) const;

  // handover.cc
  void start_transfer(NodeId to, Reason why, Time now);
  void continue_transfer(const Context& context);
  void watch_transfer(const Context& context);
  bool is_retired() const;
  NodeId successor(Time now) const;

  // membership.cc
  Result<Config> step_towards(const Config& target, const Context& context) const;
  void append_config(const Config& config, const Context& context);
  void continue_change(const Context& context);
  void follow_members(Time now);
  void forget_leaving(Time now);
  LogIndex last_index_for(NodeId peer) const;
  const Config* config_at(LogIndex index) const;
  void forget_old_configs();

  // snapshot.cc
  void reset_to(const SnapshotMeta& meta);
  Result<void> settle_installed(const Context& context);

  // reads.cc
  Result<void> on(NodeId from, const HeartbeatAck& message, const Context& context);
  void release_reads();
  void fail_reads();

  // invariants.cc
  void check_invariants() const;
  void check_configs() const;
  void check_leader(const Leader& leader) const;
  void check_peers(const Leader& leader) const;

  Options options_;
  HardState hard_state_;
  Log log_;
  std::vector<ConfigAt> configs_;  // as in Restored; the last one is in force
  LogIndex commit_;
  LogIndex durable_;
  LogIndex applied_;
  // The log up to here equals that of this term's leader, also if this replica has changed its
  // role since.
  LogIndex verified_;
  std::variant<Follower, PreCandidate, Candidate, Leader> state_;
  ElectionTimer election_timer_;
  bool hard_state_pending_ = false;  // the newest term or vote is not yet durable
  Time leader_heard_{};
  // Whether this replica lets another one that asks for pre-votes go first. It does so once,
  // until it hears a leader or its own campaign has failed.
  bool gives_way_ = true;
  // The highest term of a peer that refused this replica's pre-vote. Pre-votes must not change the
  // term here, so only the next campaign goes above it.
  Term campaign_floor_;
  std::vector<OwnRange> open_proposals_;
  // Entries up to here were part of some Effects.
  LogIndex handed_out_;
  Effects pending_;
  RoleChange reported_;
};

}  // namespace rift::raft
