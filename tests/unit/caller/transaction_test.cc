// What transactions across partitions ask of the caller: several read tokens, and locked keys.
#include "world.h"

namespace rift::caller {
namespace {

TEST(CallerTxn, ReadsItsOwnWritesInEveryPartition) {
  World w({.read_own = true});
  const auto map = MUST(topology::create_keyspace(*three_nodes(), {.name = "wide", .mode = Mode::cp, .partitions = 4}));
  w.caller.observe(std::make_shared<const topology::Catalog>(map), w.now);
  w.caller.submit(
      RequestId(1),
      {.keyspace = "wide", .verb = Verb::txn, .key = "a", .operands = Operands{.then_steps = {{.key = "a"}}}}, w.now);
  Response done;
  done.id = w.sent().request.id;
  for (const topology::Partition& partition : map.find("wide")->partitions)
    done.results.ensure().parts.push_back({.partition = partition.id, .index = LogIndex(100 + partition.id.value())});
  w.caller.receive(done, w.now);
  for (std::uint64_t id = 2; id < 12; ++id) {
    w.caller.submit(RequestId(id), {.keyspace = "wide", .verb = Verb::get, .key = std::to_string(id)}, w.now);
    const Request read = w.sent().request;
    EXPECT_EQ(read.token, 100 + read.partition.value());
  }
}

TEST(CallerTxn, IsSentAgainOnlyOnceItsNodeIsInDoubt) {
  World w;
  const auto map = MUST(topology::create_keyspace(*three_nodes(), {.name = "wide", .mode = Mode::cp, .partitions = 4}));
  w.caller.observe(std::make_shared<const topology::Catalog>(map), w.now);
  Operation txn{.keyspace = "wide", .verb = Verb::txn, .key = "a", .deadline = std::chrono::seconds(30)};
  for (const char* key : {"a", "b", "c", "d", "e"})
    txn.operands.ensure().then_steps.push_back({.verb = Verb::del, .key = key});
  w.caller.submit(RequestId(1), txn, w.now);
  const Send first = w.sent();
  for (int i = 0; i < 10; ++i) w.pass(milliseconds(500));
  EXPECT_TRUE(w.silent());
  std::vector<Send> again;
  for (int i = 0; i < 100 && again.empty(); ++i, again = w.caller.take_sends()) {
    w.caller.doubt(first.node, w.now);  // the client repeats this while the node is silent
    w.pass(milliseconds(10));
  }
  ASSERT_EQ(again.size(), 1U);
  EXPECT_NE(again.front().node, first.node);
}

// The locked write opens the dedup window, or keeps its floor until it is full.
TEST(CallerTxn, ALockedKeyHoldsUpNoOtherAndKeepsItsOperationId) {
  for (const bool opens : {true, false}) {
    World w;
    if (!opens) w.open_window();
    w.put(1, "bank");
    const Send locked = w.sent();
    for (std::size_t i = 2; !opens && i < limits::dedup_window_max; ++i) w.open_window();
    w.put(2, "bank");
    w.answer(locked, Code::overloaded);
    w.pass(milliseconds(100));
    w.answer(w.sent(), Code::overloaded);  // too early for another window
    w.pass(milliseconds(200));
    const auto sends = w.caller.take_sends();
    ASSERT_EQ(sends.size(), 2U);
    EXPECT_NE(sends[0].request.op->client, locked.request.op->client);
    w.answer(sends[0], Code::ok);
    EXPECT_EQ(w.ended().id, RequestId(2));
    EXPECT_EQ(sends[1].request.op, locked.request.op);
    w.answer(sends[1], Code::disconnected);
    w.wait();
    const Send again = w.sent();
    EXPECT_EQ(again.request.op->client, locked.request.op->client);
    w.answer(again, Code::ok);
    EXPECT_EQ(w.ended().response.outcome, Outcome::done);
    EXPECT_EQ(sends[0].request.op->client.high, locked.request.op->client.high) << "a resolve is routed by it";
  }
}

}  // namespace
}  // namespace rift::caller
