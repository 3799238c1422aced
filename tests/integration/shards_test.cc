// Nodes with several shards on real threads, however few cores this machine has.
#include "tests/integration/load.h"

namespace rift::shards_test {
namespace {

using test::eventually;
using test::Writer;

TEST(Shards, NoAcknowledgedWriteIsMissingAfterAKill) {
  test::Nodes nodes({.before_start = "export RIFT_NODE_SHARDS=4", .seeded = {{.name = "bank", .mode = Mode::cp}}});
  AdminClient admin(nodes.node(NodeId(1)).listen, test::patience);
  MUST(admin.create_keyspace({.name = "wide", .mode = Mode::cp, .partitions = 8}));
  MUST(admin.create_keyspace({.name = "carts", .mode = Mode::ap, .partitions = 4}));
  std::vector<std::unique_ptr<Writer>> cp;
  std::vector<std::unique_ptr<Writer>> ap;
  for (const std::string name : {"a", "b", "c", "d"}) {
    cp.push_back(std::make_unique<Writer>(nodes.client(), Writer::Options{.keyspace = "wide", .prefix = name}));
    ap.push_back(std::make_unique<Writer>(nodes.client(), Writer::Options{.keyspace = "carts", .prefix = name}));
  }
  const auto both_grow = [&] {
    const std::size_t cp_wanted = test::total(cp) + 400;
    const std::size_t ap_wanted = test::total(ap) + 400;
    return eventually([&] { return test::total(cp) >= cp_wanted && test::total(ap) >= ap_wanted; });
  };
  ASSERT_TRUE(both_grow());
  ASSERT_TRUE(nodes.supervisor().kill(NodeId(2)));
  ASSERT_TRUE(both_grow());
  ASSERT_TRUE(nodes.supervisor().start(NodeId(2)));
  ASSERT_TRUE(both_grow());
  for (const auto& writer : cp) writer->stop();
  for (const auto& writer : ap) writer->stop();

  EXPECT_THAT(test::missing(*nodes.client_of(NodeId(2)), "wide", test::all_acknowledged(cp)), testing::IsEmpty());
  EXPECT_THAT(test::missing(*nodes.client(), "carts", test::all_acknowledged(ap), Level::all), testing::IsEmpty());
  for (const std::string& address : nodes.addresses()) {
    const auto counters = MUST(AdminClient(address, test::patience).status()).status.counters;
    EXPECT_EQ(counters.at(NodeCounter::shards), 4U);
    EXPECT_GT(counters.at(NodeCounter::parallel_rounds), 0U);
  }
}

}  // namespace
}  // namespace rift::shards_test
