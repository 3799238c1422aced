// What a node does for a client that knows no map: reads and watches over all partitions, also
// those of which it has no copy, and request ids.
#include <gtest/gtest.h>

#include <algorithm>

#include "kv/position.h"
#include "kv/request_id.h"
#include "tests/kit/node_ids.h"
#include "tests/unit/node/node_world.h"

namespace rift::node {
namespace {

using Keys = std::vector<std::string>;

Request asking(const std::string& keyspace, Verb verb, Operands operands = {}) {
  Request request = in(keyspace, kit::get(""));
  request.verb = verb;
  request.operands = std::move(operands);
  return request;
}

// Clients ask n1, which has a copy of only one partition of each keyspace.
struct Spread : NodeWorld {
  Spread() : NodeWorld(3) {
    topology::Catalog catalog = first_catalog(3);
    add(catalog, "bank", Mode::cp, {{n1}, {n2}, {n3}, {n2}});
    add(catalog, "carts", Mode::ap, {{n1}, {n2}, {n3}, {n2}});
    add(catalog, "far", Mode::cp, {{n2}});
    found(catalog);
    for (const std::uint32_t n : {1U, 2U, 3U}) await_leaders(n);
  }
  Keys fill(const std::string& keyspace, int from, int to, const std::string& value = "v") {
    Keys keys;
    for (int i = from; i < to; ++i) {
      keys.push_back("k" + std::to_string(100'000 + i));
      EXPECT_EQ(call(in(keyspace, kit::put(keys.back(), value))).outcome, Outcome::done);
    }
    return keys;
  }
  Keys scan(const std::string& keyspace, std::uint32_t keys_max) {
    Keys keys;
    Bytes cursor;
    for (int pages = 0; pages < 1000; ++pages) {
      const Response page = call(asking(keyspace, Verb::scan, {.keys_max = keys_max, .cursor = cursor}));
      EXPECT_EQ(page.outcome, Outcome::done) << describe(page);
      if (!page.results) break;
      EXPECT_LE(page.results->items.size(), keys_max);
      for (const Item& item : page.results->items) keys.push_back(item.key.to_string());
      cursor = page.results->next_key;
      if (cursor.empty()) break;
    }
    return keys;
  }
  // The keys of the events that arrive within a second, sorted. Keeps the last answer.
  Keys changed(RequestId watch) {
    pass(std::chrono::seconds(1));
    Keys keys;
    while (auto reply = take_reply(watch)) {
      last = *reply;
      for (const Event& event : last.results.ensure().events) keys.push_back(event.key.to_string());
    }
    std::sort(keys.begin(), keys.end());
    return keys;
  }
  std::uint64_t watches() {
    std::uint64_t open = 0;
    for (const std::uint32_t n : {1U, 2U, 3U}) {
      for (const ReplicaStatus& replica : status(n).replicas) {
        if (replica.mode == Mode::cp) open += replica.counters.at(Counter::watches);
      }
    }
    return open;
  }
  Response last;
};

TEST(FanOut, ScansACpKeyspaceInOrderWhateverThePageSize) {
  Spread world;
  const Keys keys = world.fill("bank", 0, 60);
  for (const std::uint32_t keys_max : {1U, 7U, 30U, 1000U}) EXPECT_EQ(world.scan("bank", keys_max), keys) << keys_max;
}

TEST(FanOut, AScanOfOnePartitionGoesOnFromItsCursorToo) {
  Spread world;
  const Keys keys = world.fill("far", 0, 5);
  EXPECT_EQ(world.scan("far", 2), keys);
}

TEST(FanOut, APageOfLargeValuesStaysWithinWhatAnyClientAccepts) {
  Spread world;
  const Keys keys = world.fill("bank", 0, 12, std::string(400 * limits::kibi, 'v'));
  EXPECT_EQ(world.call(asking("bank", Verb::scan)).results->items.size(), 3U);
  EXPECT_EQ(world.scan("bank", 1000), keys);
}

TEST(FanOut, ScansEveryKeyOfAnApKeyspaceOnce) {
  Spread world;
  const Keys keys = world.fill("carts", 0, 40);
  Keys found = world.scan("carts", 7);
  std::sort(found.begin(), found.end());
  EXPECT_EQ(found, keys);
  EXPECT_EQ(world.call(asking("carts", Verb::scan, {.cursor = "x"})).code, Code::invalid);
}

TEST(FanOut, ReadsKeysOfSeveralPartitionsInTheOrderAsked) {
  Spread world;
  for (const char* keyspace : {"bank", "carts"}) {
    Keys keys = world.fill(keyspace, 0, 12);
    keys.insert(keys.begin() + 3, "absent");
    keys.push_back(keys.front());
    Request request = asking(keyspace, Verb::multi_get);
    request.key = keys.front();
    for (const std::string& key : keys) request.operands->then_steps.push_back({.key = key});
    const Response response = world.call(request);
    ASSERT_EQ(response.outcome, Outcome::done) << describe(response);
    ASSERT_EQ(response.results->items.size(), keys.size());
    for (std::size_t i = 0; i < keys.size(); ++i) {
      EXPECT_EQ(response.results->items[i].key.view(), keys[i]);
      EXPECT_EQ(response.results->items[i].found, i != 3);
    }
    EXPECT_EQ(response.receipt.index, LogIndex()) << "no token is good for all partitions";
  }
}

TEST(FanOut, AScanThatMissesAPartitionIsRefusedAndNotShort) {
  Spread world;
  world.fill("bank", 0, 12);
  world.cut(1, 3);
  world.pass(std::chrono::seconds(5));
  EXPECT_EQ(world.call(asking("bank", Verb::scan)).outcome, Outcome::not_done);
}

TEST(FanOut, KeepsOnlySoManyAnswersWhileOtherPartsAreLate) {
  Spread world;
  world.fill("bank", 0, 12, std::string(limits::mebi, 'v'));
  world.cut(1, 2);
  world.cut(1, 3);
  const std::size_t kept_max = fan_out_bytes_max / limits::mebi;
  std::vector<RequestId> scans;
  for (std::size_t i = 0; i < kept_max + 20; ++i) {
    scans.push_back(world.submit(asking("bank", Verb::scan)));
    world.settle();
  }
  std::map<std::string, std::size_t> ends;
  for (const RequestId id : scans) {
    const auto reply = world.take_reply(id);
    ++ends[reply ? std::string(to_string(reply->code)) : "waiting"];
  }
  // Each answer weighs a little more than its value.
  EXPECT_EQ(ends, (std::map<std::string, std::size_t>{{"waiting", kept_max - 1}, {"overloaded", 21}}));
}

TEST(FanOut, WatchesAllPartitionsAndGoesOnFromItsPosition) {
  Spread world;
  world.fill("bank", 0, 8);
  const RequestId first = world.submit(asking("bank", Verb::watch));
  EXPECT_EQ(world.changed(first), Keys());
  EXPECT_EQ(MUST(parse_watch_position(world.last.results->next_key)).size(), 4U);
  const Keys seen = world.fill("bank", 8, 24);
  EXPECT_EQ(world.changed(first), seen);
  world.pass(std::chrono::seconds(20));
  EXPECT_EQ(world.changed(first), Keys());
  EXPECT_TRUE(world.last.more) << "an idle watch stays open";
  world.node().cancel(NodeWorld::sink, {first});
  const Keys missed = world.fill("bank", 24, 40);
  EXPECT_EQ(world.changed(world.submit(asking("bank", Verb::watch, {.cursor = world.last.results->next_key}))), missed);
  world.node().detach(NodeWorld::sink);
  world.pass(std::chrono::seconds(3));
  EXPECT_EQ(world.watches(), 0U);
}

TEST(FanOut, AnIdleWatchOfAnotherNodeIsAskedOncePerProgressReport) {
  Spread world;
  world.changed(world.submit(asking("far", Verb::watch)));
  const std::uint64_t before = world.counter(NodeCounter::forwarded);
  world.pass(std::chrono::seconds(10));
  EXPECT_LE(world.counter(NodeCounter::forwarded) - before, 6U);
}

TEST(FanOut, AWatchEndsWithItsPositionWhenAPartitionIsOutOfReach) {
  Spread world;
  const RequestId watch = world.submit(asking("bank", Verb::watch));
  world.changed(watch);
  const Bytes position = world.last.results->next_key;
  world.cut(1, 3);
  world.pass(std::chrono::seconds(6));
  world.changed(watch);
  EXPECT_FALSE(world.last.more);
  EXPECT_EQ(world.last.outcome, Outcome::not_done);
  EXPECT_EQ(world.last.results->next_key, position);
}

TEST(FanOut, RefusesAPositionThatIsNoneOrOfAnotherKeyspace) {
  Spread world;
  for (const char* cursor : {"x", "1", "1:", ":1", "2:1,", "2:1,2:1", "2:-1", "999:1", "2:18446744073709551615"})
    EXPECT_EQ(world.call(asking("bank", Verb::watch, {.cursor = cursor})).code, Code::invalid) << cursor;
}

Request with_id(Request request, const std::string& id) {
  request.op = MUST(op_of_request_id(id, request));
  return request;
}

TEST(RequestIdOfAClient, MakesAWriteTakeEffectOnceThroughAnyNode) {
  Spread world;
  Request add = asking("bank", Verb::increment, {.delta = 5});
  add.key = "n";
  for (const std::uint32_t n : {1U, 2U, 3U}) {
    const Response response = world.call(with_id(add, "first"), n);
    EXPECT_EQ(response.value, Bytes("5")) << describe(response);
    EXPECT_EQ(response.receipt.duplicate, n > 1);
  }
  EXPECT_EQ(world.call(with_id(add, "second")).value, Bytes("10"));
  EXPECT_EQ(world.call(with_id(in("carts", kit::put("a", "1")), "first")).code, Code::unsupported);
}

TEST(RequestIdOfAClient, HasALimit) {
  EXPECT_TRUE(op_of_request_id(std::string(request_id_bytes_max, 'i'), kit::put("k", "v")));
  EXPECT_EQ(op_of_request_id(std::string(request_id_bytes_max + 1, 'i'), kit::put("k", "v")).error().code,
            Code::too_large);
}

// Nodes of different releases must derive the same operation.
TEST(RequestIdOfAClient, HasAFixedOperationId) {
  EXPECT_EQ(to_string(with_id(kit::put("k", "v"), "order-1").op->client), "e241bef677d5d0a42b4b50435c9d99c7");
}

TEST(DeleteInCp, SaysWhetherTheKeyHadAValueAlsoWhenRepeated) {
  Spread world;
  world.call(in("bank", kit::put("a", "1")));
  const Request erase = in("bank", kit::del("a"));
  EXPECT_TRUE(world.call(with_id(erase, "1")).found);
  EXPECT_TRUE(world.call(with_id(erase, "1")).found);
  EXPECT_FALSE(world.call(with_id(erase, "2")).found);
}

TEST(FanOut, EachPartitionSendsOnlyItsShareOfAPage) {
  Spread world;
  world.fill("bank", 0, 80, std::string(100 * limits::kibi, 'v'));
  world.cut(1, 2);
  world.cut(1, 3);
  // Whole pages of n1's partition would not fit while the other parts are late.
  std::vector<RequestId> scans;
  for (std::size_t i = 0; i < fan_out_bytes_max / limits::mebi + 20; ++i) {
    scans.push_back(world.submit(asking("bank", Verb::scan)));
    world.pass(std::chrono::microseconds(100));
  }
  for (const RequestId scan : scans) EXPECT_FALSE(world.take_reply(scan));
}

}  // namespace
}  // namespace rift::node
