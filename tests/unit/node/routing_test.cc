// Where a node routes a request, and which answer the client gets, for every verb and both modes.
#include "tests/unit/node/routing_worlds.h"

namespace rift::node {
namespace {

TEST(RoutingHere, CpAnswersEveryVerb) {
  Alone world;
  const OpId op = kit::op_of(1, 1);
  EXPECT_EQ(world.call(in("bank", kit::with_op(kit::put("a", "1"), op))).code, Code::ok);
  const Response read = world.call(in("bank", kit::get("a")));
  EXPECT_EQ(read.value, Bytes("1"));
  EXPECT_EQ(read.receipt.asked, Level::majority) << "the keyspace's default";
  EXPECT_EQ(read.receipt.served_by, n1);
  EXPECT_EQ(read.receipt.epoch, MapEpoch(3));
  // Reads twice, because a ping may confirm the map at the very moment of one read.
  world.pass(std::chrono::milliseconds(1005));
  Duration age = world.call(in("bank", kit::get("a"))).receipt.map_age;
  world.pass(std::chrono::milliseconds(1));
  age += world.call(in("bank", kit::get("a"))).receipt.map_age;
  EXPECT_GT(age, Duration::zero()) << "the replica has filled in the epoch, and knows no age";
  EXPECT_LT(age, std::chrono::seconds(2));
  EXPECT_EQ(world.call(in("bank", kit::cas_value("a", "1", "2"))).code, Code::ok);
  EXPECT_EQ(world.call(in("bank", kit::cas_value("a", "1", "3"))).code, Code::condition_failed);
  EXPECT_EQ(world.call(in("bank", kit::resolve("a", op))).outcome, Outcome::done);
  EXPECT_EQ(world.call(in("bank", kit::del("a"))).code, Code::ok);
  EXPECT_FALSE(world.call(in("bank", kit::get("a"))).found);
}

// Another partition does not know the operation. It would answer "never" and record a refusal.
TEST(RoutingHere, AResolveGoesToThePartitionThatItNames) {
  NodeWorld world;
  topology::Catalog catalog = world.first_catalog(1);
  NodeWorld::add(catalog, "two", Mode::cp, {{n1}, {n1}});
  world.found(catalog);
  const auto& partitions = catalog.find("two")->partitions;
  for (std::uint64_t i = 0; i < 2; ++i) {
    Request range = in("two", kit::with_op(kit::del("a"), kit::op_of(i + 1, 1)));
    range.verb = Verb::del_range;
    range.operands.ensure().range_end = Bytes("b");
    range.partition = partitions[i].id;
    ASSERT_EQ(world.call(range).outcome, Outcome::done);
    for (const char* key : {"", "a"}) {
      Request resolve = in("two", kit::resolve(key, kit::op_of(i + 1, 1)));
      resolve.partition = partitions[i].id;
      const Response answer = world.call(resolve);
      EXPECT_EQ(answer.outcome, Outcome::done) << describe(answer);
      EXPECT_TRUE(answer.receipt.duplicate);
    }
  }
  EXPECT_EQ(world.call(in("two", kit::resolve("", kit::op_of(1, 1)))).code, Code::invalid) << "which partition?";
}

TEST(RoutingHere, ApAnswersEveryVerbOrRefusesItByName) {
  Alone world;
  EXPECT_EQ(world.call(in("carts", kit::put("a", "1"))).code, Code::ok);
  const Response read = world.call(in("carts", kit::get("a")));
  EXPECT_EQ(read.value, Bytes("1"));
  EXPECT_EQ(read.receipt.asked, Level::one);
  EXPECT_EQ(world.call(in("carts", kit::cas_absent("a", "2"))).code, Code::unsupported);
  EXPECT_EQ(world.call(in("carts", kit::resolve("a", kit::op_of(1, 1)))).code, Code::unsupported);
  EXPECT_EQ(world.call(in("carts", kit::del("a"))).code, Code::ok);
  EXPECT_FALSE(world.call(in("carts", kit::get("a"))).found);
}

TEST(RoutingHere, AnAtomicApKeyspaceServesSingleKeysAndNoCondition) {
  struct Seats : NodeWorld {
    Seats() {
      topology::Catalog catalog = first_catalog(1);
      add(catalog, "seats", Mode::ap, {{n1}});
      topology::Keyspace& seats = catalog.keyspaces.at("seats");
      seats.atomic = true;
      seats.read = seats.write = Level::majority;
      found(catalog);
    }
  } world;
  EXPECT_EQ(world.call(in("seats", kit::put("a", "1"))).code, Code::ok);
  EXPECT_EQ(world.call(in("seats", kit::get("a"))).value, Bytes("1"));
  EXPECT_EQ(world.call(in("seats", kit::cas_absent("b", "2"))).code, Code::unsupported);
  EXPECT_EQ(world.call(in("seats", kit::del("a"))).code, Code::ok);
  EXPECT_FALSE(world.call(in("seats", kit::get("a"))).found);
}

// The process was stopped for an hour with this request in its queue. Meanwhile the client has
// repeated the write elsewhere, and its dedup window has expired. Executing the request again would
// be a second write.
TEST(RoutingHere, AFirstWriteThatWaitedInAStoppedProcessIsRefused) {
  Alone world;
  Request first = in("bank", kit::with_op(kit::put("a", "1"), kit::op_of(1, 1)));
  first.op->first = true;
  world.seat().executor.pause(std::chrono::hours(1));
  const RequestId old = world.submit(first);
  world.settle();
  const auto refused = world.take_reply(old);
  ASSERT_TRUE(refused.has_value());
  EXPECT_EQ(refused->code, Code::not_ready);
  EXPECT_EQ(refused->outcome, Outcome::not_done);
  world.pass(std::chrono::milliseconds(100));
  EXPECT_EQ(world.call(first).code, Code::not_ready) << "more of it may come";
  world.pass(std::chrono::seconds(2));
  EXPECT_EQ(world.call(first).outcome, Outcome::done);
}

// A keyspace of this name was dropped and created again, and either the client or the node does not
// know it yet.
TEST(RoutingHere, AKeyPlacedByAnotherMapIsRefused) {
  Alone world;
  for (const char* keyspace : {"bank", "carts"}) {
    Request request = in(keyspace, kit::put("a", "1"));
    request.partition = PartitionId(77);
    const Response refused = world.call(request);
    EXPECT_EQ(refused.code, Code::wrong_node);
    EXPECT_EQ(refused.outcome, Outcome::not_done);
    EXPECT_FALSE(world.call(in(keyspace, kit::get("a"))).found);
  }
}

TEST(RoutingHere, AVersionSeenIsRefusedWhereTokensAreOfAnotherKind) {
  Alone world;
  const auto having_seen = [](Request request) {
    request.seen = Version{.hlc = 5, .dot_node = n2, .dot_incarnation = 1, .dot_sequence = 2};
    return request;
  };
  EXPECT_EQ(world.call(in("bank", having_seen(kit::get("a")))).code, Code::invalid);
  EXPECT_EQ(world.call(in("carts", having_seen(kit::get("a")))).code, Code::token_not_met);
  EXPECT_EQ(world.call(in("carts", having_seen(kit::put("a", "1")))).code, Code::ok);
  EXPECT_EQ(world.call(in("carts", having_seen(kit::get("a")))).value, Bytes("1"));
}

TEST(RoutingHere, ACursorIsOfApAndAnyToo) {
  Alone world;
  Request scan = kit::get("");
  scan.verb = Verb::scan;
  scan.operands.ensure().cursor = "k";
  EXPECT_EQ(world.call(in("carts", scan)).code, Code::ok);
  EXPECT_EQ(world.call(in("bank", scan)).code, Code::ok) << "the node finds the partitions";
  scan.partition = world.partition_of(world.map, "bank");
  const Response refused = world.call(in("bank", scan));
  EXPECT_EQ(refused.code, Code::invalid);
  EXPECT_NE(refused.why.find("from a key"), std::string::npos) << refused.why;
  EXPECT_EQ(world.call(in("carts", kit::with_level(kit::put("a", "1"), Level::any))).code, Code::ok);
  EXPECT_EQ(world.call(in("bank", kit::with_level(kit::put("a", "1"), Level::any))).code, Code::invalid);
}

TEST(RoutingHere, AScanOfApIsAtOneWhateverSingleReadsAreOf) {
  struct Careful : NodeWorld {
    Careful() {
      topology::Catalog catalog = first_catalog(1);
      add(catalog, "careful", Mode::ap, {{n1}});
      catalog.keyspaces.at("careful").read = Level::majority;
      found(catalog);
    }
  } world;
  Request scan = kit::get("");
  scan.verb = Verb::scan;
  EXPECT_EQ(world.call(in("careful", scan)).receipt.reached, Level::one);
  EXPECT_EQ(world.call(in("careful", kit::get("k"))).receipt.reached, Level::majority);
  EXPECT_EQ(world.call(in("careful", kit::with_level(scan, Level::majority))).code, Code::unsupported);
}

TEST(RoutingHere, AnswersOfOneRoundLeaveTogether) {
  Alone world;
  for (const char* key : {"a", "b", "c"}) world.submit(in("carts", kit::put(key, "1")));
  const std::size_t before = world.seat().deliveries.size();
  world.pass(std::chrono::milliseconds(20));
  EXPECT_EQ(std::vector<std::size_t>(world.seat().deliveries.begin() + static_cast<std::ptrdiff_t>(before),
                                     world.seat().deliveries.end()),
            std::vector<std::size_t>{3});
}

TEST(Routing, RefusesWhatIsMalformedBeforeAnythingElse) {
  NodeWorld world;  // belongs to no cluster
  EXPECT_EQ(world.call(in("bank", kit::put("", "v"))).code, Code::invalid);
  EXPECT_EQ(world.call(in("bank", kit::put(std::string(limits::key_bytes_max + 1, 'k'), "v"))).code, Code::too_large);
}

TEST(Routing, RefusesBeforeItIsFoundedAndSaysWhatToTry) {
  NodeWorld world;
  const Response response = world.call(in("bank", kit::put("a", "1")));
  EXPECT_EQ(response.code, Code::not_ready);
  EXPECT_EQ(response.outcome, Outcome::not_done);
  EXPECT_THAT(response.hint, testing::HasSubstr("rift cluster init"));
}

TEST(Routing, RefusesWhileItStarts) {
  Alone world;
  world.kill();
  world.seat().hold_disk = true;
  MUST(world.start());
  EXPECT_EQ(world.call(in("bank", kit::get("a"))).code, Code::not_ready);
}

TEST(Routing, RefusesAnUnknownKeyspaceUnlessTheAskersMapIsNewer) {
  Alone world;
  Request request = in("nobody", kit::get("a"));
  EXPECT_EQ(world.call(request).code, Code::unknown_keyspace);
  request.epoch = MapEpoch(3);
  EXPECT_EQ(world.call(request).code, Code::unknown_keyspace);
  request.epoch = MapEpoch(4);
  EXPECT_EQ(world.call(request).code, Code::wrong_node) << "it may exist: this node has not heard";
}

TEST(Routing, LetsNoClientWriteTheMap) {
  Alone world;
  for (const Request& request : {kit::put("catalog", "mine"), kit::del("catalog"), kit::cas_absent("x", "1")}) {
    const Response response = world.call(in("_system", request));
    EXPECT_EQ(response.code, Code::invalid);
    EXPECT_EQ(response.outcome, Outcome::not_done);
  }
  EXPECT_TRUE(world.call(in("_system", kit::get("catalog"))).found) << "reading it is fine";
}

TEST(Routing, AnswersNobodyWhoHasLeftOrCancelled) {
  Alone world;
  world.submit(in("bank", kit::put("a", "1")));
  const RequestId cancelled = world.submit(in("bank", kit::put("b", "1")));
  world.node().cancel(NodeWorld::sink, {cancelled, RequestId(999)});
  world.pass(std::chrono::seconds(1));
  EXPECT_EQ(world.seat().replies.size(), 1u);
  EXPECT_EQ(world.counter(NodeCounter::open_requests), 0u);
  world.submit(in("bank", kit::put("c", "1")));
  world.node().detach(NodeWorld::sink);
  world.pass(std::chrono::seconds(1));
  EXPECT_EQ(world.seat().replies.size(), 1u);
  EXPECT_EQ(world.counter(NodeCounter::open_requests), 0u);
}

TEST(Routing, CancelsManyAtOnceAndNoOther) {
  Alone world;
  std::vector<RequestId> cancelled;
  for (int i = 0; i < 10; ++i) {
    const RequestId id = world.submit(in("bank", kit::get("a")));
    if (i % 2 == 0) cancelled.push_back(id);
  }
  std::reverse(cancelled.begin(), cancelled.end());
  world.node().cancel(NodeWorld::sink, cancelled);
  world.pass(std::chrono::seconds(1));
  EXPECT_EQ(world.seat().replies.size(), 5u);
  EXPECT_EQ(world.counter(NodeCounter::open_requests), 0u);
}

// --- forwards ------------------------------------------------------------------------------------

TEST(Routing, EveryNodeOfAClusterServesEveryKeyspace) {
  NodeWorld world(3);
  topology::Catalog catalog = world.first_catalog(3);
  NodeWorld::add(catalog, "bank", Mode::cp, {{n1, n2, n3}});
  NodeWorld::add(catalog, "solo", Mode::cp, {{n2}});
  NodeWorld::add(catalog, "carts", Mode::ap, {{n3}});
  world.found(catalog);
  for (const std::string keyspace : {"bank", "solo", "carts"}) {
    for (std::uint32_t n = 1; n <= 3; ++n) {
      const std::string key = "k" + std::to_string(n);
      const Response written = world.call(in(keyspace, kit::put(key, "v")), n);
      EXPECT_EQ(written.code, Code::ok) << keyspace << " by n" << n << ": " << describe(written);
      for (std::uint32_t reader = 1; reader <= 3; ++reader) {
        EXPECT_EQ(world.call(in(keyspace, kit::get(key)), reader).value, Bytes("v"))
            << keyspace << " n" << n << " n" << reader;
      }
    }
  }
}

}  // namespace
}  // namespace rift::node
