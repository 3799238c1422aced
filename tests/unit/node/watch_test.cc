// A watch inside a node: many answers to one request, where the watch is served, and how it ends.
#include <gtest/gtest.h>

#include "tests/kit/node_ids.h"
#include "tests/unit/node/node_world.h"

namespace rift::node {
namespace {

Request watch_from(const std::string& keyspace, std::uint64_t revision) {
  Request request = in(keyspace, kit::get(""));
  request.verb = Verb::watch;
  request.operands.ensure().revision = Revision(revision);
  return request;
}

struct WatchedNode : NodeWorld {
  WatchedNode() {
    topology::Catalog catalog = first_catalog(1);
    add(catalog, "bank", Mode::cp, {{n1}});
    add(catalog, "carts", Mode::ap, {{n1}});
    found(catalog);
  }
  std::uint64_t watches() {
    std::uint64_t open = 0;
    for (const ReplicaStatus& replica : status().replicas) {
      if (replica.mode == Mode::cp) open += replica.counters.at(Counter::watches);
    }
    return open;
  }
  // Counts the events that have arrived since the last call, and keeps the last answer.
  std::size_t events(RequestId id) {
    std::size_t count = 0;
    while (auto reply = take_reply(id)) {
      if (reply->results) count += reply->results->events.size();
      last = *reply;
    }
    return count;
  }
  Response last;
};

TEST(NodeWatch, StaysOpenFromAnswerToAnswerPastAnyDeadline) {
  WatchedNode world;
  const RequestId id = world.submit(watch_from("bank", 1));
  world.settle();
  EXPECT_EQ(world.events(id), 0U);
  EXPECT_TRUE(world.last.more);
  EXPECT_EQ(world.last.results->revision, Revision(0));
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(world.call(in("bank", kit::put("k", "v"))).outcome, Outcome::done);
    world.pass(std::chrono::seconds(4));  // longer than the deadline of other requests
    EXPECT_EQ(world.events(id), 1U);
    EXPECT_TRUE(world.last.more);
    EXPECT_EQ(world.last.receipt.served_by, n1);
  }
  world.pass(std::chrono::seconds(70));
  EXPECT_EQ(world.events(id), 0U);
  EXPECT_TRUE(world.last.more);  // tells how far the watch has come
}

TEST(NodeWatch, ACancelledOneAndThoseOfASinkThatLeavesAreForgotten) {
  WatchedNode world;
  const RequestId first = world.submit(watch_from("bank", 1));
  const RequestId second = world.submit(watch_from("bank", 1));
  world.settle();
  world.events(first);
  world.events(second);
  EXPECT_EQ(world.watches(), 2U);
  world.node().cancel(NodeWorld::sink, {first});
  world.settle();
  EXPECT_EQ(world.watches(), 1U);
  world.call(in("bank", kit::put("k", "v")));
  EXPECT_EQ(world.events(first), 0U);
  EXPECT_EQ(world.events(second), 1U);
  world.node().detach(NodeWorld::sink);
  world.settle();
  EXPECT_EQ(world.watches(), 0U);
}

// The watch and its cancellation are both in the inbox. The replica must see neither.
TEST(NodeWatch, OneThatIsCancelledBeforeItsReplicaHasSeenItLeavesNothing) {
  WatchedNode world;
  const RequestId first = world.submit(watch_from("bank", 1));
  world.node().cancel(NodeWorld::sink, {first});
  world.settle();
  EXPECT_EQ(world.watches(), 0U);
  world.submit(watch_from("bank", 1));
  const RequestId third = world.submit(watch_from("bank", 1));
  world.node().cancel(NodeWorld::sink, {third});
  world.settle();
  EXPECT_EQ(world.watches(), 1U) << "the one that was not named";
  world.submit(watch_from("bank", 1));
  world.node().detach(NodeWorld::sink);
  world.settle();
  EXPECT_EQ(world.watches(), 0U);
  EXPECT_EQ(world.seat().recorder.marks().at("node.cancelled_in_inbox"), 3U);
}

TEST(NodeWatch, ANodeThatStopsEndsThemAndIsNotKeptByThem) {
  WatchedNode world;
  const RequestId id = world.submit(watch_from("bank", 1));
  world.settle();
  EXPECT_TRUE(world.stop());
  world.events(id);
  EXPECT_FALSE(world.last.more);
  EXPECT_EQ(world.last.code, Code::not_ready);
  EXPECT_EQ(world.last.outcome, Outcome::not_done);
}

TEST(NodeWatch, AnApKeyspaceHasNone) {
  WatchedNode world;
  EXPECT_EQ(world.call(watch_from("carts", 1)).code, Code::unsupported);
}

TEST(NodeWatch, ADroppedKeyspaceEndsIt) {
  WatchedNode world;
  const RequestId id = world.submit(watch_from("bank", 1));
  world.settle();
  world.events(id);
  world.node().drop_keyspace("bank", [](const Result<topology::Catalog>&) {});
  ASSERT_TRUE(world.pass_until([&] {
    world.events(id);
    return !world.last.more;
  }));
  EXPECT_EQ(world.last.code, Code::unknown_keyspace);
}

}  // namespace
}  // namespace rift::node
