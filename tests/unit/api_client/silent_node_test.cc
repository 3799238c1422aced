// Nodes that stop answering without closing their connections, and addresses that have passed to
// another cluster.
#include "base/limits.h"
#include "tests/integration/router.h"
#include "tests/unit/api_client/fake_node.h"

namespace rift {
namespace {

// Three nodes, each behind a line that can drop everything.
class SilentNode : public testing::Test {
 protected:
  SilentNode() {
    topology::Catalog catalog = MUST(AdminClient(cluster_.address()).catalog());
    for (auto& [node, member] : catalog.members) {
      lines_.push_back(std::make_unique<test::Router>(cluster_.port(node.value()), 1'000'000'000));
      member.client_address = lines_.back()->address();
    }
    for (std::uint32_t n = 1; n <= 3; ++n) cluster_.admin(n).set_catalog(catalog);
    owners_ = catalog.find("carts")->partitions.front().owners;
  }
  test::Router& line(NodeId node) { return *lines_[node.value() - 1]; }
  // A client that knows all nodes from the cluster map, and is connected to the last owner only.
  std::unique_ptr<Client> connect() {
    return cluster_.connect({.endpoints = {line(owners_.back()).address()}, .prefers_one_node = false});
  }

  FakeCluster cluster_{3};
  std::vector<std::unique_ptr<test::Router>> lines_;
  std::vector<NodeId> owners_;
};

TEST_F(SilentNode, IsNoticedWhileNothingIsAsked) {
  const auto client = connect();
  ASSERT_EQ(client->put("carts", "k", "v").receipt.served_by, owners_.front());
  std::this_thread::sleep_for(milliseconds(500));
  line(owners_.front()).go_silent();
  std::this_thread::sleep_for(seconds(3));  // twice as long as the client's pings need
  const Answer answer = client->put("carts", "k", "w", {.deadline = milliseconds(900)});
  EXPECT_TRUE(answer.is_done()) << answer.why;
  EXPECT_NE(answer.receipt.served_by, owners_.front());
}

TEST_F(SilentNode, IsLeftByAWriteThatFindsNoConnection) {
  const auto client = connect();
  line(owners_[0]).go_silent();
  line(owners_[1]).go_silent();
  const Answer answer = client->put("carts", "k", "v");
  EXPECT_TRUE(answer.is_done()) << answer.why;
  EXPECT_EQ(answer.receipt.served_by, owners_[2]);
}

TEST_F(SilentNode, IsLeftByASmallReadWhileMegabytesAreUnderWay) {
  const auto client = connect();
  ASSERT_EQ(client->get("carts", "k").receipt.served_by, owners_.front());
  std::this_thread::sleep_for(milliseconds(500));
  line(owners_.front()).go_silent();
  for (int i = 0; i < 4; ++i) {
    client->submit({.keyspace = "carts",
                    .verb = Verb::put,
                    .key = "large",
                    .value = Bytes(std::string(limits::value_bytes_max, 'v'))},
                   [](const Answer&) {});
  }
  const Answer answer = client->get("carts", "k", {.deadline = seconds(3)});
  EXPECT_TRUE(answer.is_done()) << answer.why;
  EXPECT_NE(answer.receipt.served_by, owners_.front());
}

// n1 is gone, and a node of another cluster has its address. The client has this address several
// times in its list.
TEST(Stranger, AtAnOldAddressIsNoReasonToLeaveTheCluster) {
  FakeCluster cluster(3);
  const std::string old = cluster.address(1);
  const auto client = cluster.connect({.endpoints = {old, old, old}});
  const ClusterId own = client->catalog()->cluster;
  auto other = MUST(topology::found({9, 9}, {{NodeId(1), old, "peer:1", {}}}));
  other = MUST(topology::create_keyspace(other, {.name = "bank", .mode = Mode::cp, .partitions = 1}));
  cluster.admin(1).set_catalog(other);
  for (std::uint32_t n = 2; n <= 3; ++n)
    MUST(AdminClient(cluster.address(n)).create_keyspace({.name = "later", .mode = Mode::cp, .partitions = 1}));

  EXPECT_TRUE(client->multi_get("later", {"k"}).is_done()) << "its own cluster has the keyspace";
  EXPECT_EQ(client->multi_get("never", {"k"}).code, Code::unknown_keyspace);
  std::this_thread::sleep_for(milliseconds(3100));
  EXPECT_EQ(client->multi_get("never", {"k"}).code, Code::unknown_keyspace);
  EXPECT_EQ(client->catalog()->cluster, own);
}

}  // namespace
}  // namespace rift
