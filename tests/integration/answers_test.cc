// What `rift` answers while nodes are dead, cut off or just started. The same state must always get
// the same answer, and old or unknown facts must be marked as such.
#include <csignal>

#include "tests/integration/nodes.h"

namespace rift::answers_test {
namespace {

using test::Finished;
using test::json;
using testing::HasSubstr;
using testing::Not;

enum : int { done = 0, not_done = 2 };

class Answers : public testing::Test {
 protected:
  Answers() {
    must({"keyspace", "create", "bank", "--mode", "cp"});
    must({"keyspace", "create", "carts", "--mode", "ap"});
  }

  Finished run(std::vector<std::string> words) const { return nodes_.run(std::move(words)); }
  Finished must(const std::vector<std::string>& words) const { return nodes_.must(words); }
  json run_json(std::vector<std::string> words) const {
    words.insert(words.end(), {"-o", "json"});
    return json::parse(run(std::move(words)).out, nullptr, false);
  }
  AdminClient node(NodeId id) const { return AdminClient(nodes_.node(id).listen, test::patience); }
  bool leads_map(NodeId id) const {
    const auto status = node(id).status();
    if (!status) return false;
    const auto& replicas = status->status.replicas;
    return std::any_of(replicas.begin(), replicas.end(), [](const ReplicaStatus& it) {
      return it.name == "_system/0" && it.role == ReplicaRole::leader;
    });
  }
  bool knows_no_leader_of_bank(NodeId id) const {
    const auto status = node(id).status();
    if (!status || status->status.reachable != std::vector<NodeId>{id}) return false;
    const auto& replicas = status->status.replicas;
    return std::any_of(replicas.begin(), replicas.end(),
                       [](const ReplicaStatus& it) { return it.name == "bank/0" && it.leader == NodeId(); });
  }
  NodeId leader_of_bank() const {
    return NodeId(run_json({"status"}).at("keyspaces").at(0).at("leaders").at(0).get<std::uint32_t>());
  }

  test::Nodes nodes_{test::Nodes::ByCommand{}};
};

TEST_F(Answers, TheSamePutEndsAlikeWhileTwoOfThreeNodesAreDead) {
  const NodeId leader = leader_of_bank();
  const NodeId other = leader == NodeId(1) ? NodeId(2) : NodeId(1);
  must({"cluster", "kill", to_string(leader)});
  must({"cluster", "kill", to_string(other)});
  // The last node may lead for a moment after the first death. A put that it has logged by then may
  // still be done later, which is another state with another answer.
  ASSERT_TRUE(test::eventually([&] { return knows_no_leader_of_bank(NodeId(6 - leader.value() - other.value())); }));
  // Different deadlines, so that a different node is asked last each time.
  for (int ms = 1500; ms < 2000; ms += 60) {
    const json put = run_json({"put", "--ks", "bank", "k", "v", "--deadline", std::to_string(ms) + "ms"});
    EXPECT_EQ(put.at("outcome"), "not_done") << put;
    EXPECT_EQ(put.at("code"), "no_leader") << put;
  }
}

// A node that starts alone knows no leader of the cluster map, so it cannot tell how old its map
// is.
TEST_F(Answers, TheAgeOfAMapThatNobodyKnowsIsNoNumber) {
  must({"put", "--ks", "carts", "k", "v", "-c", "all"});
  for (const std::string id : {"n1", "n2", "n3"}) must({"cluster", "kill", id});
  (void)run({"cluster", "restart", "n1"});  // waits in vain for the others
  const json read = run_json({"get", "--ks", "carts", "k", "--via", "n1", "-c", "one"});
  EXPECT_EQ(read.at("value"), "v");
  EXPECT_TRUE(read.at("receipt").at("map_age_ms").is_null()) << read;
}

TEST_F(Answers, ANodeThatAnswersIsFoundBehindTwoThatAreSilent) {
  for (const std::string id : {"n1", "n2"}) must({"cluster", "pause", id});
  EXPECT_EQ(run({"get", "--ks", "carts", "k", "-c", "one"}).exit, done);
  for (const std::string id : {"n1", "n2"}) must({"cluster", "resume", id});
}

TEST_F(Answers, WhatIsShownRightAfterACutKnowsOfIt) {
  must({"net", "cut", "n3", "/", "n1,n2"});
  must({"put", "--ks", "carts", "k", "v", "-c", "one"});
  EXPECT_THAT(must({"hints"}).out, HasSubstr(" has pending hints for n"));
  must({"net", "heal"});
  must({"hints", "--await", "30s"});
  ASSERT_TRUE(test::eventually([&] { return MUST(node(NodeId(1)).status()).status.reachable.size() == 3; }));
  must({"net", "cut", "n3", "/", "n1,n2"});
  const std::string text = must({"status"}).out;
  EXPECT_THAT(text, testing::AllOf(HasSubstr("reaches n1 n2\n"), HasSubstr("reaches n3\n"),
                                   HasSubstr("bank: 2 of 3 replicas available"), Not(HasSubstr("n1 n2 n3"))));
}

TEST_F(Answers, ANodeThatHasNotHeardOfAKeyspaceSaysHowOldItsMapIs) {
  must({"net", "cut", "n3", "/", "n1,n2"});
  ASSERT_TRUE(test::eventually([&] { return leads_map(NodeId(1)) || leads_map(NodeId(2)); }));
  must({"keyspace", "create", "late", "--mode", "ap", "--copies", "2"});
  const auto age = [&] { return MUST(node(NodeId(3)).status()).status.map_age.value_or(Duration::zero()); };
  ASSERT_TRUE(test::eventually([&] { return age() > std::chrono::seconds(2); }));
  const Finished put = run({"put", "--ks", "late", "k", "v", "--via", "n3"});
  EXPECT_EQ(put.exit, not_done);
  EXPECT_THAT(put.err, testing::AllOf(HasSubstr("there is no keyspace 'late'"), HasSubstr("confirmed by a quorum for"),
                                      Not(HasSubstr("--mode cp"))));
}

}  // namespace
}  // namespace rift::answers_test
