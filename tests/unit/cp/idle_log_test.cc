// What a group erases without further writes.
#include "group.h"

namespace rift::cp {
namespace {

struct CpIdleGroup : testing::TestWithParam<std::uint64_t> {
  void fill(int count, std::size_t bytes) {
    for (int i = 0; i < count; ++i) {
      Request put = kit::put(std::to_string(i), std::string(bytes, 'v'));
      put.operands.emplace().ttl = i == 0 ? 1h : 2s;  // the first keeps log time running
      EXPECT_EQ(group.must_call(leader, put).code, Code::ok);
    }
  }
  std::size_t log_bytes(NodeId node) {
    std::size_t bytes = 0;
    for (const auto& row : MUST(group.at(node).store().scan(env::Table::log, {}, SIZE_MAX, SIZE_MAX)))
      bytes += row.value.size();
    return bytes;
  }

  Group group{{.seed = GetParam()}, {.spread_after = 1h}};
  NodeId leader = group.elect();
  NodeId follower = group.follower_of(leader);
};

TEST_P(CpIdleGroup, DropsItsLogAlsoAfterARestart) {
  fill(10, 50'000);
  group.run_for(100ms);
  group.crash(follower, kit::TurnHarness::Crash::kill);
  MUST(group.restart(follower));
  group.run_for(25s);
  for (const NodeId node : group.all()) EXPECT_LT(log_bytes(node), 5000U);
  group.crash(leader);
  MUST(group.restart(leader));
  EXPECT_EQ(group.write(kit::put("k", "v")).code, Code::ok);
  group.expect_convergence();
}

TEST_P(CpIdleGroup, KeepsItsLogForAMemberThatIsAway) {
  group.split({follower});
  fill(10, 50'000);
  group.run_for(25s);
  for (const NodeId node : group.others(follower)) EXPECT_GT(log_bytes(node), 500'000U);
  group.rejoin();
  group.run_for(25s);
  for (const NodeId node : group.all()) EXPECT_LT(log_bytes(node), 5000U);
}

TEST_P(CpIdleGroup, ErasesCompactedHistoryWithoutWaitingForHeartbeats) {
  fill(12, 300'000);
  Request compact = kit::get("");
  compact.verb = Verb::compact;
  compact.operands.emplace().revision = Revision(12);
  EXPECT_EQ(group.must_call(leader, compact).code, Code::ok);
  group.run_for(3 * limits::heartbeat_interval);
  EXPECT_EQ(group.replica(leader).applied().history_bytes, 0U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, CpIdleGroup, testing::Values(1, 2));

}  // namespace
}  // namespace rift::cp
