// The dedup floor, and resolving writes whose outcome is unknown.
#include "caller/caller.h"

#include "world.h"

namespace rift::caller {
namespace {

TEST(Caller, TheFloorFollowsTheLowestUnfinishedWrite) {
  World w;
  w.open_window();  // has sequence 1
  w.put(2, "bank");
  const Send two = w.sent();
  w.put(3, "bank");
  const Send three = w.sent();
  EXPECT_EQ(two.request.op->floor, 2U);
  EXPECT_EQ(three.request.op->floor, 2U);
  w.answer(three, Code::ok);
  w.put(4, "bank");
  EXPECT_EQ(w.sent().request.op->floor, 2U);
  w.answer(two, Code::ok);
  w.put(5, "bank");
  EXPECT_EQ(w.sent().request.op->floor, 4U);
}

TEST(Caller, AnUnknownWriteHoldsTheFloorUntilItIsResolved) {
  World w;
  w.open_window();
  w.put(2, "bank", milliseconds(100));
  ASSERT_EQ(w.caller.take_sends().size(), 1U);
  w.pass(milliseconds(100));
  const Completion end = w.ended();
  ASSERT_EQ(end.response.outcome, Outcome::unknown);
  ASSERT_TRUE(end.op.has_value());
  w.put(3, "bank");
  EXPECT_EQ(w.sent().request.op->floor, 2U);

  w.caller.submit(RequestId(4), {.keyspace = "bank", .verb = Verb::resolve, .key = "k", .about = end.op}, w.now);
  const Send resolve = w.sent();
  EXPECT_EQ(resolve.request.verb, Verb::resolve);
  EXPECT_EQ(resolve.request.op->sequence, 2U);
  w.answer(resolve, Code::refused);
  EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
  w.put(5, "bank");
  EXPECT_EQ(w.sent().request.op->floor, 3U);
}

// The partition where the range operation ran may not be the one of the range's first key.
TEST(Caller, AResolveOfARangeGoesToThePartitionOfTheOperation) {
  World w;
  auto catalog = *three_nodes();
  catalog = MUST(topology::create_keyspace(catalog, {.name = "two", .mode = Mode::cp, .partitions = 2}));
  w.caller.observe(std::make_shared<const topology::Catalog>(catalog), w.now);
  for (const topology::Partition& partition : catalog.find("two")->partitions) {
    caller::Operation range{.keyspace = "two", .verb = Verb::del_range, .partition = partition.id};
    range.operands.ensure().range_end = "z";
    w.caller.submit(RequestId(1), range, w.now);
    w.answer(w.sent(), Code::ok);
    w.ended();
    range.deadline = milliseconds(100);
    w.caller.submit(RequestId(2), range, w.now);
    w.sent();
    w.pass(milliseconds(100));
    const Completion end = w.ended();
    ASSERT_EQ(end.response.outcome, Outcome::unknown);
    ASSERT_TRUE(end.op.has_value());
    w.caller.submit(RequestId(3), {.keyspace = "two", .verb = Verb::resolve, .about = end.op}, w.now);
    const Send resolve = w.sent();
    EXPECT_EQ(resolve.request.partition, partition.id);
    w.answer(resolve, Code::refused);
    EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
  }
}

TEST(Caller, AResolveByKeySaysWhichPartitionItMeans) {
  World w;
  w.caller.submit(
      RequestId(1),
      {.keyspace = "bank", .verb = Verb::resolve, .key = "k", .about = OpId{.client = {1, 1}, .sequence = 1}}, w.now);
  EXPECT_EQ(w.sent().request.partition, three_nodes()->find("bank")->partitions.front().id);
}

TEST(Caller, AResolveThatGetsNoAnswerLeavesTheOperationUnknown) {
  World w;
  w.caller.submit(RequestId(1),
                  {.keyspace = "bank",
                   .verb = Verb::resolve,
                   .key = "k",
                   .about = OpId{.client = {1, 1}, .sequence = 1},
                   .deadline = milliseconds(200)},
                  w.now);
  for (int i = 0; i < 50 && w.caller.open_count() > 0; ++i) {
    for (const Send& send : w.caller.take_sends()) w.answer(send, Code::no_leader);
    w.wait();
  }
  const Completion end = w.ended();
  EXPECT_EQ(end.response.code, Code::no_leader);
  EXPECT_EQ(end.response.outcome, Outcome::unknown);
}

// Nobody was asked, so nothing is known of the write. It may have been carried out long ago.
TEST(Caller, AResolveThatAsksNobodyLeavesTheOperationUnknown) {
  const Operation resolve{.keyspace = "bank",
                          .verb = Verb::resolve,
                          .key = "k",
                          .about = OpId{.client = {1, 1}, .sequence = 1},
                          .deadline = milliseconds(200)};
  {
    World w({}, false);
    w.caller.submit(RequestId(1), resolve, w.now);
    while (w.caller.open_count() > 0) w.wait();
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, Code::not_ready) << "there is no map";
    EXPECT_EQ(end.response.outcome, Outcome::unknown);
  }
  {
    World w({.open_max = 1});
    w.get(1, "bank");
    w.caller.submit(RequestId(2), resolve, w.now);
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, Code::overloaded) << "too much is open";
    EXPECT_EQ(end.response.outcome, Outcome::unknown);
  }
  {
    World w;
    Operation dropped = resolve;
    dropped.keyspace = "dropped";
    w.caller.submit(RequestId(1), dropped, w.now);
    w.caller.observe(three_nodes(), w.now);
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, Code::unknown_keyspace);
    EXPECT_EQ(end.response.outcome, Outcome::unknown);
  }
  {
    World w;
    Operation of_another = resolve;
    of_another.partition = PartitionId(999);
    w.caller.submit(RequestId(1), of_another, w.now);
    const Completion end = w.ended();
    EXPECT_EQ(end.response.code, Code::unknown_keyspace) << "the keyspace was created again";
    EXPECT_EQ(end.response.outcome, Outcome::unknown);
  }
}

}  // namespace
}  // namespace rift::caller
