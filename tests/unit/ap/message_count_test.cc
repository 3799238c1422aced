// How many messages writes and reads cost.
#include "tests/unit/ap/ap_cluster.h"

namespace rift::ap {
namespace {

TEST(ApMessageCount, CopiesShareAMessageUnlessThePeerIsOlder) {
  const std::set<NodeId> upgraded{NodeId(2)};
  ApCluster c(3, 1, [&](NodeId, Options& options) { options.batching_members = &upgraded; });
  ASSERT_TRUE(c.call(NodeId(1), at_level(kit::put("first", "v"), Level::all)));
  std::map<std::uint32_t, int> with;
  c.set_filter([&](NodeId from, const Outgoing& m) {
    if (is<wire::Store>(m) || is<wire::Stores>(m)) ++with[m.to.value()];
    if (is<wire::StoreAck>(m) || is<wire::StoreAcks>(m)) ++with[from.value()];
    return false;
  });
  std::vector<Request> puts;
  puts.reserve(20);
  for (int i = 0; i < 20; ++i) puts.push_back(at_level(kit::put(key(i), "v"), Level::all));
  c.hold_disk(NodeId(2));
  const auto ids = c.submit(NodeId(1), puts);
  c.run_for(milliseconds(20));
  EXPECT_EQ(with[2], 1) << "no acknowledgement before the sync";
  c.release_disk(NodeId(2));
  c.run_for(milliseconds(20));
  for (const RequestId id : ids) EXPECT_EQ(c.take_reply(NodeId(1), id).value().outcome, Outcome::done);
  EXPECT_EQ(with[2], 2);
  EXPECT_EQ(with[3], 40);
}

TEST(ApMessageCount, AReadAsksTheQuickOwnerAndTheOtherIfThatIsSilent) {
  ApCluster c;
  c.set_delay(NodeId(2), NodeId(1), milliseconds(4));
  ASSERT_TRUE(c.call(NodeId(1), at_level(kit::put("k", "v"), Level::all)));
  std::map<std::uint32_t, int> asked;
  c.set_filter([&](NodeId, const Outgoing& m) {
    if (is<wire::Versions>(m)) ++asked[m.to.value()];
    return false;
  });
  const auto read = [&] {
    const Time begin = c.now();
    EXPECT_EQ(c.call(NodeId(1), at_level(kit::get("k"), Level::majority)).value().value, Bytes("v"));
    return c.now() - begin;
  };
  for (int i = 0; i < 10; ++i) read();
  EXPECT_EQ(asked[2], 1);
  EXPECT_EQ(asked[3], 10);
  c.isolate(NodeId(3));
  EXPECT_LT(read(), QuickOwners::patience + Deadlines::grid + milliseconds(5));
  EXPECT_LT(read(), milliseconds(5)) << "now it asks n2 first";
}

}  // namespace
}  // namespace rift::ap
