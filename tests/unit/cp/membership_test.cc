// How a leader reconciles the group's configuration with the spec in the catalog, step by step, and
// when it transfers leadership to the preferred node.
#include "cp/members/membership.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/kit/requests.h"
#include "topology/changes.h"

namespace rift::cp {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Nodes = std::vector<NodeId>;

Nodes nodes(std::initializer_list<std::uint32_t> numbers) {
  Nodes result;
  for (const std::uint32_t n : numbers) result.emplace_back(n);
  return result;
}

constexpr std::uint64_t log_end = 1000;
constexpr std::uint64_t near = log_end - caught_up_entries_max;

struct PeerRow {
  std::uint32_t node;
  std::uint64_t match = log_end;
  bool lives = true;
};

// The state of a group that n1 leads.
GroupState state(std::initializer_list<std::uint32_t> voters, std::initializer_list<std::uint32_t> learners,
                 std::initializer_list<PeerRow> odd = {}) {
  GroupState result{.self = NodeId(1),
                    .config = {.voters = nodes(voters), .outgoing = {}, .learners = nodes(learners)},
                    .last = LogIndex(log_end),
                    .peers = {}};
  for (const Nodes* list : {&result.config.voters, &result.config.learners}) {
    for (const NodeId node : *list) {
      if (node != result.self) result.peers.push_back({.node = node, .match = LogIndex(log_end), .lives = true});
    }
  }
  for (const PeerRow& row : odd) {
    for (GroupPeer& peer : result.peers) {
      if (peer.node == NodeId(row.node)) peer = {.node = peer.node, .match = LogIndex(row.match), .lives = row.lives};
    }
  }
  return result;
}

topology::GroupSpec spec(std::initializer_list<std::uint32_t> voters,
                         std::initializer_list<std::uint32_t> learners = {},
                         std::initializer_list<std::uint32_t> gone = {}) {
  return {.voters = nodes(voters), .learners = nodes(learners), .gone = nodes(gone)};
}

std::string text(const std::optional<raft::Config>& config) {
  if (!config) return "-";
  std::string line;
  for (const NodeId node : config->voters) line += std::to_string(node.value()) + " ";
  line += "/";
  for (const NodeId node : config->learners) line += " " + std::to_string(node.value());
  return line;
}

struct Row {
  std::string what;
  GroupState state;
  topology::GroupSpec spec;
  std::string next;
};

TEST(NextChange, IsOneStepOfTheWay) {
  const std::vector<Row> rows = {
      {"the spec is reached", state({1, 2, 3}, {}), spec({3, 1, 2}), "-"},
      {"a newcomer learns first", state({1, 2, 3}, {}), spec({1, 2, 3, 4}), "1 2 3 / 4"},
      {"all newcomers at once", state({1, 2, 3}, {}), spec({1, 2, 3, 4, 5}), "1 2 3 / 4 5"},
      {"it waits until it has caught up", state({1, 2, 3}, {4}, {{4, near - 1}}), spec({1, 2, 3, 4}), "-"},
      {"then it votes", state({1, 2, 3}, {4}, {{4, near}}), spec({1, 2, 3, 4}), "1 2 3 4 /"},
      {"not while it is silent", state({1, 2, 3}, {4}, {{4, log_end, false}}), spec({1, 2, 3, 4}), "-"},
      {"not before it holds anything", state({1, 2, 3}, {4}, {{4, 0}}), spec({1, 2, 3, 4}), "-"},
      {"the swap: the old one stays until the new one is there", state({1, 2, 3}, {4}, {{4, 1}}), spec({1, 2, 4}), "-"},
      {"the swap in one joint step", state({1, 2, 3}, {4}), spec({1, 2, 4}), "1 2 4 /"},
      {"of two newcomers one is ready: nobody goes yet", state({1, 2, 3}, {4, 5}, {{5, 1}}), spec({1, 4, 5}),
       "1 2 3 4 /5"},
      {"but a silent voter goes for it", state({1, 2, 3}, {4, 5}, {{3, 5, false}, {5, 1}}), spec({1, 4, 5}),
       "1 2 4 /5"},
      {"unless that replaces a disk that is gone",
       state({1, 2, 3, 4, 5}, {6, 7}, {{4, 5, false}, {5, 5, false}, {7, 1}}), spec({1, 2, 3, 6, 7}, {}, {4}),
       "1 2 3 5 6 /7"},
      {"one too many goes", state({1, 2, 3}, {}), spec({1, 2}), "1 2 /"},
      {"the leader goes too", state({1, 2, 3}, {}), spec({2, 3}), "2 3 /"},
      {"an unwanted learner goes", state({1, 2, 3}, {4}), spec({1, 2, 3}), "1 2 3 /"},
      {"a wanted learner stays one", state({1, 2, 3}, {4}), spec({1, 2, 3}, {4}), "-"},
      {"a voter becomes a learner", state({1, 2, 3, 4, 5, 6}, {}), spec({1, 2, 3, 4, 5}, {6}), "1 2 3 4 5 /6"},
      {"voter and learner change places", state({1, 2, 3}, {4}), spec({1, 2, 4}, {3}), "1 2 4 /3"},
      {"a disk that is gone goes at once", state({1, 2, 3}, {}, {{3, 5, false}}), spec({1, 2}, {}, {3}), "1 2 /"},
      {"even while a newcomer is not ready", state({1, 2, 3}, {4}, {{3, 5, false}, {4, 1}}), spec({1, 2, 4}, {}, {3}),
       "1 2 /4"},
      {"never to voters that cannot decide", state({1, 2, 3, 4, 5}, {}, {{4, 5, false}, {5, 5, false}}),
       spec({1, 2, 4, 5}), "-"},
      {"never to a majority that has yet to catch up", state({1, 2, 3, 4, 5}, {}, {{3, near - 1}}), spec({3, 4}), "-"},
      {"never on a minority", state({1, 2, 3}, {4}, {{2, 5, false}, {3, 5, false}}), spec({1, 4}), "-"},
      {"no spec, no change", state({1, 2, 3}, {4}), spec({}), "-"},
  };
  for (const Row& row : rows) {
    std::string expected = row.next;
    if (const auto slash = expected.find('/');
        slash != std::string::npos && slash + 1 < expected.size() && expected[slash + 1] != ' ')
      expected.insert(slash + 1, " ");
    EXPECT_EQ(text(next_change(row.state, row.spec)), expected) << row.what;
  }
}

TEST(NextChange, NothingWhileTheConfigurationIsJoint) {
  GroupState joint = state({1, 2, 4}, {});
  joint.config.outgoing = nodes({1, 2, 3});
  EXPECT_EQ(next_change(joint, spec({1, 2, 3})), std::nullopt);
}

// From any configuration to any spec: each step must be legal for Raft, and the reachable members
// must be able to decide in every configuration on the way.
TEST(NextChange, ReachesEveryWishOfLivingNodes) {
  for (std::uint32_t from = 1; from < 64; ++from) {
    for (std::uint32_t to = 1; to < 64; ++to) {
      if ((from & 1U) == 0) continue;  // n1 leads, so it votes
      raft::Config config;
      topology::GroupSpec target;
      for (std::uint32_t n = 1; n <= 6; ++n) {
        if ((from >> (n - 1)) & 1U) config.voters.emplace_back(n);
        if ((to >> (n - 1)) & 1U) target.voters.emplace_back(n);
      }
      int steps = 0;
      for (; steps < 4; ++steps) {
        GroupState now{.self = NodeId(1), .config = config, .last = LogIndex(log_end), .peers = {}};
        for (std::uint32_t n = 2; n <= 6; ++n)
          now.peers.push_back({.node = NodeId(n), .match = LogIndex(log_end), .lives = true});
        const auto next = next_change(now, target);
        if (!next) break;
        ASSERT_TRUE(raft::validate(*next).has_value()) << text(next);
        config = *next;
        if (!config.is_voter(NodeId(1))) break;  // another leader continues
      }
      EXPECT_LT(steps, 4) << from << " to " << to;
      if (config.is_voter(NodeId(1))) {
        EXPECT_EQ(config.voters, target.voters) << from << " to " << to;
        EXPECT_TRUE(config.learners.empty()) << from << " to " << to;
      }
    }
  }
}

// --- leadership ----------------------------------------------------------------------------------

struct Spread {
  Spread() {
    catalog.keyspaces.at("k").partitions[0].owners = nodes({2, 1, 3});
    see(nodes({1, 2, 3}));
    stewardship.restart_calm(now);
  }
  void see(Nodes reachable, std::set<NodeId> full = {}, std::set<NodeId> worse_connected = {}) {
    stewardship.observe(topology::View{.catalog = std::make_shared<const topology::Catalog>(catalog),
                                       .self = NodeId(1),
                                       .reachable = std::move(reachable),
                                       .full = std::move(full),
                                       .worse_connected = std::move(worse_connected)},
                        now);
  }
  // n1 leads, n2 is preferred.
  std::optional<NodeId> after(Duration time, GroupState group = state({1, 2, 3}, {})) {
    now += time;
    const auto successor = stewardship.successor(group, now);
    if (successor) stewardship.delay_next_spread(now);
    return successor;
  }

  topology::Catalog catalog = kit::catalog_of(3, Mode::cp);
  MembershipReconciler stewardship{{.partition = catalog.find("k")->partitions[0].id, .self = NodeId(1)}};
  Time now{seconds(100)};
};

TEST(MembershipReconciler, LeadershipGoesToThePreferredNodeAfterACalmTime) {
  Spread spread;
  EXPECT_EQ(spread.after(milliseconds(9999)), std::nullopt);
  EXPECT_EQ(spread.after(milliseconds(1)), NodeId(2));
}

TEST(MembershipReconciler, NotSoonAfterAnElection) {
  Spread spread;
  EXPECT_EQ(spread.after(seconds(9)), std::nullopt);
  spread.stewardship.restart_calm(spread.now);
  EXPECT_EQ(spread.after(milliseconds(9999)), std::nullopt);
  EXPECT_EQ(spread.after(milliseconds(1)), NodeId(2));
}

TEST(MembershipReconciler, NotToOneWhoHasOnlyJustComeBack) {
  Spread spread;
  spread.see(nodes({1, 3}));
  EXPECT_EQ(spread.after(seconds(20)), std::nullopt);
  spread.see(nodes({1, 2, 3}));
  EXPECT_EQ(spread.after(milliseconds(9999)), std::nullopt);
  spread.see(nodes({1, 2}));  // another node becomes unreachable, which does not matter here
  EXPECT_EQ(spread.after(milliseconds(1)), NodeId(2));
}

// The clients of the nodes that it does not reach would be refused.
TEST(MembershipReconciler, NotToOneWhoIsWorseConnected) {
  Spread spread;
  spread.see(nodes({1, 2, 3}), {}, {NodeId(2), NodeId(3)});
  EXPECT_EQ(spread.after(seconds(60)), std::nullopt);
  spread.see(nodes({1, 2, 3}));
  EXPECT_EQ(spread.after(milliseconds(9999)), std::nullopt);
  EXPECT_EQ(spread.after(milliseconds(1)), NodeId(2));
}

// It would refuse puts, and hand the leadership over again.
TEST(MembershipReconciler, NotToOneWhoseDiskIsFull) {
  Spread spread;
  spread.see(nodes({1, 2, 3}), {NodeId(2)});
  EXPECT_EQ(spread.after(seconds(60)), std::nullopt);
  spread.see(nodes({1, 2, 3}), {NodeId(3)});  // another disk is full, which does not matter here
  EXPECT_EQ(spread.after(milliseconds(9999)), std::nullopt);
  EXPECT_EQ(spread.after(milliseconds(1)), NodeId(2));
}

TEST(MembershipReconciler, NotToOneWhoLagsOrDoesNotVote) {
  Spread spread;
  EXPECT_EQ(spread.after(seconds(11), state({1, 2, 3}, {}, {{2, near - 1}})), std::nullopt);
  EXPECT_EQ(spread.after(seconds(1), state({1, 2, 3}, {}, {{2, log_end, false}})), std::nullopt);
  EXPECT_EQ(spread.after(seconds(1), state({1, 3}, {2})), std::nullopt);
  EXPECT_EQ(spread.after(seconds(1)), NodeId(2));
}

TEST(MembershipReconciler, InVainMoreAndMoreRarely) {
  Spread spread;
  EXPECT_EQ(spread.after(seconds(10)), NodeId(2));
  EXPECT_EQ(spread.after(milliseconds(19'999)), std::nullopt);
  EXPECT_EQ(spread.after(milliseconds(1)), NodeId(2));
  EXPECT_EQ(spread.after(milliseconds(39'999)), std::nullopt);
  EXPECT_EQ(spread.after(milliseconds(1)), NodeId(2));
  for (int i = 0; i < 20; ++i) spread.after(std::chrono::minutes(10));
  EXPECT_EQ(spread.after(std::chrono::minutes(10)), NodeId(2)) << "at last every ten minutes";
}

TEST(MembershipReconciler, ThePreferredLeaderKeepsItsPlace) {
  Spread spread;
  spread.catalog.keyspaces.at("k").partitions[0].owners = nodes({1, 2, 3});
  spread.catalog.epoch = MapEpoch(50);
  spread.see(nodes({1, 2, 3}));
  EXPECT_EQ(spread.after(seconds(60)), std::nullopt);
}

// --- the end of a replica ------------------------------------------------------------------------

TEST(MembershipReconciler, AsksOnceASecondWhileTheMapLeavesItOut) {
  Spread spread;
  EXPECT_FALSE(spread.stewardship.is_unwanted());
  EXPECT_FALSE(spread.stewardship.check_removal_due(spread.now));
  EXPECT_EQ(spread.stewardship.next_due(), Time::max());
  spread.catalog.keyspaces.at("k").partitions[0].owners = nodes({2, 3});
  spread.catalog.epoch = MapEpoch(50);
  spread.see(nodes({1, 2, 3}));
  EXPECT_TRUE(spread.stewardship.is_unwanted());
  EXPECT_EQ(spread.stewardship.next_due(), spread.now);
  EXPECT_TRUE(spread.stewardship.check_removal_due(spread.now));
  EXPECT_EQ(spread.stewardship.owners(), nodes({2, 3}));
  EXPECT_FALSE(spread.stewardship.check_removal_due(spread.now + milliseconds(999)));
  EXPECT_TRUE(spread.stewardship.check_removal_due(spread.now + seconds(1)));
}

TEST(MembershipReconciler, AMapWithoutThePartitionSaysNothingAboutIt) {
  Spread spread;
  spread.catalog.keyspaces.erase("k");
  spread.catalog.epoch = MapEpoch(50);
  spread.see(nodes({1, 2, 3}));
  EXPECT_FALSE(spread.stewardship.is_unwanted()) << "the node buries what was dropped";
  EXPECT_FALSE(spread.stewardship.check_due(spread.now));
}

}  // namespace
}  // namespace rift::cp
