// The copies of two voters differ, and the third voter, the judge, is unreachable. The two must
// neither serve their state nor send it to others until the judge has answered (state_checks.h).
#include <set>
#include <utility>

#include "health_story.h"

namespace rift::cp {
namespace {

using kit::get;
using kit::put;

class Disputed : public HealthStory {
 protected:
  explicit Disputed(const CpReplica::Options& base = options())
      : HealthStory(base), leader(group.elect()), odd(group.others(leader)[0]), judge(group.others(leader)[1]) {
    change_hash(odd);
    leader = group.elect();
    // Whichever leads: the leader and the diverged one remain.
    if (leader == odd) std::swap(leader, judge);
  }
  void begin() {
    const NodeId leads = group.elect();
    for (int i = 0; i < 16; ++i) group.call(leads, put("k1", "v" + std::to_string(i)), 2s);
  }
  // The judge cannot read its log any more, so it will request a snapshot.
  void crash_and_damage_the_judge() {
    group.crash(judge, Crash::kill);
    const auto last = MUST(store(judge).scan(env::Table::log, env::Range{}, 10'000, 1 << 24)).back();
    store(judge).poke(env::Table::log, last.key, Bytes("\x7f???"));
  }
  bool is_disputed(NodeId node) { return group.replica(node).status().role == ReplicaRole::disputed; }
  NodeId leader;
  NodeId odd;
  NodeId judge;
};

TEST_F(Disputed, NeitherCopyIsServedUntilTheThirdVoterHasSpoken) {
  group.crash(judge, Crash::kill);
  begin();
  EXPECT_EQ(group.write(put("k2", "soon")).outcome, Outcome::done)
      << "for a moment it goes on: the third may only be slow";
  Request watch = kit::with_budget(get(""), 60s);
  watch.verb = Verb::watch;
  watch.operands.ensure().revision = Revision(1);
  const RequestId watching = group.submit(odd, watch);
  ASSERT_TRUE(group.run_until([&] { return is_disputed(leader) && is_disputed(odd); }, 5s));
  EXPECT_EQ(group.at(odd).final_reply_count(watching), 1U) << "it has ended";
  group.run_for(1s);
  for (const NodeId node : {leader, odd}) {
    for (const Request& request : {put("k1", "w"), get("k1"), kit::with_level(get("k1"), Level::one)}) {
      const auto refused = group.must_call(node, request);
      EXPECT_EQ(refused.code, Code::not_ready);
      EXPECT_EQ(refused.outcome, Outcome::not_done);
      EXPECT_NE(refused.why.find("the replicas of k/0 have diverged"), std::string::npos) << refused.why;
      EXPECT_NE(refused.why.find("waiting for " + to_string(judge)), std::string::npos) << refused.why;
    }
    EXPECT_EQ(group.replica(node).status().last_change, group.must_call(node, get("k1")).why);
  }
  group.run_for(60s);
  EXPECT_TRUE(is_disputed(leader) && is_disputed(odd));
  MUST(group.restart(judge));
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }, 10s));
  EXPECT_EQ(group.write(put("k1", "again")).outcome, Outcome::done);
  expect_same_state();
}

// The judge has applied the disputed index and restarted since. It has forgotten the hash at that
// index, but it can compare its current state.
TEST_F(Disputed, IsSettledByAVoterThatHasForgottenTheHashOfThen) {
  group.set_filter([this](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    return from == judge && decoded && std::holds_alternative<wire::StateReport>(*decoded);
  });
  begin();
  ASSERT_TRUE(group.run_until([&] { return is_disputed(leader) && is_disputed(odd); }, 5s));
  group.crash(judge, Crash::kill);
  MUST(group.restart(judge));
  group.set_filter(nullptr);
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }, 10s));
  expect_same_state();
}

// If one of the two sent its state to the judge, the judge would confirm that copy as a third
// voter.
TEST_F(Disputed, TheStateIsGivenToNobody) {
  crash_and_damage_the_judge();
  begin();
  ASSERT_TRUE(group.run_until([&] { return is_disputed(leader) && is_disputed(odd); }, 5s));
  MUST(group.restart(judge));
  group.run_for(20s);
  EXPECT_EQ(group.replica(judge).status().role, ReplicaRole::repair);
  EXPECT_TRUE(is_disputed(leader) && is_disputed(odd));
  EXPECT_EQ(counter(leader, Counter::snapshots_sent) + counter(odd, Counter::snapshots_sent), 0U);
}

// The leader learns of the difference when a part of its state has already left for the judge. If
// the rest followed, the judge would confirm that copy as well.
TEST_F(Disputed, ATransferThatHasBegunIsNotFinished) {
  crash_and_damage_the_judge();
  bool has_begun = false;
  bool is_known = false;  // the leader has asked the voters for their hashes
  group.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    const auto* report = decoded ? std::get_if<wire::StateReport>(&*decoded) : nullptr;
    const bool is_chunk = decoded && std::holds_alternative<wire::SnapshotChunk>(*decoded);
    has_begun |= is_chunk;
    is_known |= from == leader && report != nullptr && !report->is_answer;
    return is_chunk ? !is_known : report != nullptr && !has_begun;
  });
  begin();
  MUST(group.restart(judge));
  ASSERT_TRUE(group.run_until([&] { return is_known; }, 5s));
  EXPECT_TRUE(has_begun);
  ASSERT_TRUE(group.run_until([&] { return is_disputed(leader) && is_disputed(odd); }, 5s));
  group.run_for(20s);
  EXPECT_EQ(group.replica(judge).status().role, ReplicaRole::repair);
  EXPECT_TRUE(is_disputed(leader) && is_disputed(odd));
}

// Both replicas restart and forget the disputed hash. If they also forgot the dispute, the leader
// would send its copy to the judge, and the judge would then vote for that copy.
TEST_F(Disputed, ARestartOfBothSettlesNothing) {
  crash_and_damage_the_judge();
  begin();
  ASSERT_TRUE(group.run_until([&] { return is_disputed(leader) && is_disputed(odd); }, 5s));
  group.run_for(100ms);  // until it is durable
  for (const NodeId node : {leader, odd}) group.crash(node, Crash::power_loss);
  for (const NodeId node : {leader, odd, judge}) MUST(group.restart(node));
  for (const NodeId node : {leader, odd}) EXPECT_EQ(group.must_call(node, get("k1")).code, Code::not_ready);
  group.run_for(20s);
  EXPECT_TRUE(is_disputed(leader) && is_disputed(odd));
  EXPECT_EQ(group.replica(judge).status().role, ReplicaRole::repair);
  EXPECT_EQ(counter(leader, Counter::snapshots_sent) + counter(odd, Counter::snapshots_sent), 0U);
}

// After a dispute is settled, a restart must not revive it.
TEST_F(Disputed, ASettledDisputeIsOver) {
  group.crash(judge, Crash::kill);
  begin();
  ASSERT_TRUE(group.run_until([&] { return is_disputed(leader) && is_disputed(odd); }, 5s));
  MUST(group.restart(judge));
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }, 10s));
  group.run_for(100ms);
  for (const NodeId node : group.all()) {
    group.at(node).round([&](Replica&, Turn& turn) { EXPECT_FALSE(MUST(read_disputed(group.partition(), turn))); });
    group.crash(node, Crash::kill);
  }
  for (const NodeId node : group.all()) MUST(group.restart(node));
  EXPECT_EQ(group.write(put("k1", "again")).outcome, Outcome::done);
  expect_same_state();
}

// One of the two hears of the verdict later than the other, and clients write again by then. The
// voters are never at the same index, so they can compare only the hashes at an index that stands
// in the log. There are so few of these that none is hit by chance.
class DisputedUnderLoad : public Disputed {
 protected:
  static CpReplica::Options few_hashes() {
    CpReplica::Options few = options();
    few.verify_every = 256;
    few.uncommitted_entries_max = 1000;  // one entry for each write
    few.spread_after = std::chrono::hours(1);
    return few;
  }
  DisputedUnderLoad() : Disputed(few_hashes()) {}
  void SetUp() override {
    ASSERT_EQ(group.elect(), leader);
    group.crash(judge, Crash::kill);
    write_on(400);
    ASSERT_TRUE(group.run_until([&] { return is_disputed(leader) && is_disputed(odd); }, 5s));
  }
  // Does not wait for the answers.
  void write_on(int writes, Duration pace = 100us) {
    const NodeId leads = group.with_role(ReplicaRole::leader).value();
    for (int i = 0; i < writes; ++i) {
      group.submit(leads, put("k" + std::to_string(i % 20), "v" + std::to_string(i)));
      group.run_for(pace);
    }
  }
  void keep_reports_from(NodeId late) {
    group.set_filter([late](NodeId, const Outgoing& message) {
      const auto decoded = wire::decode<wire::CpMessage>(message.message);
      return message.to == late && decoded && std::holds_alternative<wire::StateReport>(*decoded);
    });
  }
  // Lets the reports through while the clients go on. Returns false if the dispute does not end.
  bool is_settled_during_writes(NodeId late) {
    write_on(300);
    EXPECT_TRUE(is_disputed(late)) << "or nothing is shown";
    group.set_filter(nullptr);
    for (int i = 0; i < 3000 && is_disputed(late); ++i) write_on(1);
    return !is_disputed(late);
  }
};

TEST_F(DisputedUnderLoad, AWrongStateIsFoundOutWhileTheLeaderServes) {
  keep_reports_from(odd);
  MUST(group.restart(judge));
  ASSERT_TRUE(group.run_until([&] { return !is_disputed(leader); }, 10s));
  EXPECT_TRUE(is_settled_during_writes(odd));
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }, 10s));
  expect_same_state();
}

TEST_F(DisputedUnderLoad, ARightStateIsConfirmedWhileAnotherLeads) {
  keep_reports_from(leader);
  group.crash(odd, Crash::kill);
  MUST(group.restart(judge));
  ASSERT_TRUE(group.run_until([&] { return group.replica(judge).applied() == group.replica(leader).applied(); }));
  group.at(leader).round(
      [&](Replica& replica, Turn& turn) { MUST(static_cast<CpReplica&>(replica).transfer(judge, turn)); });
  ASSERT_TRUE(group.run_until([&] { return group.replica(judge).is_leader(); }));
  EXPECT_TRUE(is_settled_during_writes(leader));
  MUST(group.restart(odd));
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }, 10s));
  expect_same_state();
}

// A voter may not have applied the index yet when the first question about it comes. Here no first
// question arrives, and the next index that all voters know comes later than the second.
TEST_F(DisputedUnderLoad, ALostQuestionIsRepeatedBeforeAnotherOneIsAsked) {
  keep_reports_from(odd);
  MUST(group.restart(judge));
  ASSERT_TRUE(group.run_until([&] { return !is_disputed(leader); }, 10s));
  std::set<std::pair<NodeId, LogIndex>> asked;
  group.set_filter([&](NodeId from, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    const auto* report = decoded ? std::get_if<wire::StateReport>(&*decoded) : nullptr;
    if (report == nullptr) return false;
    if (from == odd && !report->is_answer) return asked.emplace(message.to, report->index).second;
    // Only the answers to questions that this filter has let through.
    return message.to == odd && !(report->is_answer && asked.contains({from, report->index}));
  });
  ASSERT_TRUE(is_disputed(odd));
  for (int i = 0; i < 2000 && is_disputed(odd); ++i) write_on(1, 5ms);
  EXPECT_FALSE(is_disputed(odd));
  group.set_filter(nullptr);
  ASSERT_TRUE(group.run_until([&] { return is_healed(odd); }, 10s));
  expect_same_state();
}

class Undisputed : public HealthStory {};

// A learner has no vote on the state, so its report must not start a dispute. The filter suppresses
// all answers: a dispute, once started, would stay open.
TEST_F(Undisputed, ALearnersQuestionBeginsNoInquiry) {
  const NodeId leader = group.elect();
  const auto applied = group.replica(leader).applied();
  const wire::StateReport question{.index = applied.index, .hash = applied.hash + 1, .known = true, .is_answer = false};
  group.set_filter([](NodeId, const Outgoing& message) {
    const auto decoded = wire::decode<wire::CpMessage>(message.message);
    return decoded && std::holds_alternative<wire::StateReport>(*decoded);
  });
  const auto role_after_question_of = [&](NodeId asker) {
    group.at(leader).receive(asker, env::Lane::data, wire::encode_message(question));
    group.run_for(dispute_patience + 1s);
    return std::string(to_string(group.replica(leader).status().role));
  };
  EXPECT_EQ(role_after_question_of(NodeId(9)), "leader");
  EXPECT_EQ(role_after_question_of(group.follower_of(leader)), "disputed") << "a voter's does";
}

}  // namespace
}  // namespace rift::cp
