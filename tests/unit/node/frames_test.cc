// How many frames requests cost, and that no request waits for a standby (raft/standby.cc).
// Messages and syncs take no time here.
#include <gtest/gtest.h>

#include "tests/kit/node_ids.h"
#include "tests/unit/node/node_world.h"

namespace rift::node {
namespace {

struct Three : NodeWorld {
  Three() : NodeWorld(3) {
    topology::Catalog catalog = first_catalog(3);
    add(catalog, "bank", Mode::cp, {{n1, n2, n3}});
    add(catalog, "carts", Mode::ap, std::vector<std::vector<NodeId>>(16, {n1, n2, n3}));
    found(catalog);
    for (const std::uint32_t n : {1U, 2U, 3U}) await_leaders(n);
    pass(std::chrono::seconds(3));
  }
  // No time passes.
  bool is_done_at_once(Request request, std::uint32_t n) {
    const RequestId id = submit(std::move(request), n);
    settle();
    const auto reply = take_reply(id, n);
    return reply && reply->outcome == Outcome::done;
  }
  std::uint64_t frames() {
    return counter(NodeCounter::frames_sent, 1) + counter(NodeCounter::frames_sent, 2) +
           counter(NodeCounter::frames_sent, 3);
  }
};

TEST(Frames, ThePutsOfARoundShareOneToEachPeerWhateverTheirPartitions) {
  Three world;
  world.call(in("carts", kit::put("first", "raises the ceiling of the clock")));
  const std::uint64_t before = world.frames();
  std::vector<RequestId> puts;
  puts.reserve(100);
  for (int i = 0; i < 100; ++i)
    puts.push_back(world.submit(in("carts", kit::with_level(kit::put(std::to_string(i), "v"), Level::majority))));
  world.settle();
  for (const RequestId id : puts) EXPECT_EQ(world.take_reply(id).value().outcome, Outcome::done);
  EXPECT_EQ(world.frames() - before, 4U) << "to each of two owners, and back";
}

TEST(Frames, AStandbyGetsFewOfThem) {
  Three world;
  const std::uint32_t leader = world.call(in("bank", kit::put("k", "v"))).receipt.leader.value();
  const std::uint64_t before = world.frames();
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(world.is_done_at_once(in("bank", kit::put("k", "v")), leader));
  EXPECT_LE(world.frames() - before, 2 * 50 + 6U);
}

TEST(Frames, NoLinearizableRequestWaitsForAStandby) {
  Three world;
  const std::uint32_t leader = world.call(in("bank", kit::put("k", "v"))).receipt.leader.value();
  for (const Request& request : {kit::put("k", "v"), kit::get("k")}) {
    for (const Level level : {Level::majority, Level::all}) {
      for (const std::uint32_t n : {1U, 2U, 3U, 1U, 2U, 3U}) {
        ASSERT_TRUE(world.is_done_at_once(in("bank", kit::put("k", "v")), leader));
        EXPECT_TRUE(world.is_done_at_once(in("bank", kit::with_level(request, level)), n))
            << (request.verb == Verb::put ? "put at " : "get at ") << to_string(level) << " through n" << n;
      }
    }
  }
}

// Messages and syncs take no time here, so only the outbox can delay a copy. The bursts cross
// the number of requests from which it does, and the bytes that it holds.
TEST(Frames, HeldCopiesOfApWritesArriveByTheNextTickAndDelayNoClient) {
  std::size_t held = 0;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Rng random(seed);
    NodeWorld world(3);
    topology::Catalog catalog = world.first_catalog(3);
    NodeWorld::add(catalog, "k", Mode::ap, {{NodeId(1), NodeId(2), NodeId(3)}});
    world.found(catalog);
    world.pass(std::chrono::seconds(2));
    world.call(kit::with_level(kit::put("first", ""), Level::all));
    const auto keys_on = [&](std::uint32_t node) { return world.status(node).replicas.back()[Counter::keys]; };
    std::uint64_t keys = 1;
    for (int burst = 0; burst < 20; ++burst) {
      SCOPED_TRACE(std::to_string(seed) + " " + std::to_string(burst));
      const std::size_t value_bytes = random.chance(0.2) ? 60'000 : 10;
      std::vector<RequestId> sent(random.between(1, 2 * pacing::large_wave_writes_min));
      bool is_urgent = sent.size() < pacing::large_wave_writes_min || value_bytes > 10;
      for (RequestId& id : sent) {
        const Level level = random.chance(0.1) ? Level::all : Level::one;
        is_urgent = is_urgent || level == Level::all;
        id = world.submit(kit::with_level(kit::put(std::to_string(++keys), std::string(value_bytes, 'v')), level));
      }
      world.settle();
      for (const RequestId id : sent) ASSERT_EQ(world.take_reply(id).value().outcome, Outcome::done);
      held += keys_on(2) < keys ? 1U : 0U;
      if (!is_urgent) world.pass(pacing::idle_tick);
      ASSERT_EQ(keys_on(2), keys);
      ASSERT_EQ(keys_on(3), keys);
    }
  }
  EXPECT_GT(held, 20U);
}

}  // namespace
}  // namespace rift::node
