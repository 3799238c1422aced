// Timeouts and retries when large messages delay the responses.
#include "caller/caller.h"

#include "world.h"

namespace rift::caller {
namespace {

TEST(Caller, ALargeWriteHasTheTimeOfASlowLineBeforeAnotherCopyIsSent) {
  World w;
  w.open_window();
  w.caller.submit(RequestId(1),
                  {.keyspace = "bank",
                   .verb = Verb::put,
                   .key = "k",
                   .value = Bytes(std::string(limits::value_bytes_max, 'x')),
                   .deadline = milliseconds(20'000)},
                  w.now);
  w.sent();
  w.pass(milliseconds(8000));
  EXPECT_TRUE(w.silent());
  w.pass(milliseconds(1500));
  EXPECT_FALSE(w.silent());
}

TEST(Caller, AnAnnouncedAnswerIsWaitedForInsteadOfAskedForAgain) {
  World w;
  w.caller.submit(RequestId(1), {.keyspace = "bank", .verb = Verb::get, .key = "k"}, w.now);
  const Send first = w.sent();
  w.pass(milliseconds(900));
  w.caller.expect(first.node, first.request.id, limits::value_bytes_max, w.now);
  w.pass(milliseconds(4000));
  EXPECT_TRUE(w.silent());
  w.answer(first, Code::ok);
  EXPECT_EQ(w.ended().attempts, 1U);
  w.caller.expect(first.node, first.request.id, 1, w.now);  // for an operation that has ended
}

// The second answer waits behind the large one, so it can neither arrive nor be announced before.
TEST(Caller, WhatIsAskedBehindALargeAnswerIsWaitedFor) {
  World w({.pinned = true});
  const auto get = [&w](std::uint64_t id) {
    w.get(id, "bank", milliseconds(30'000));
    return w.sent();
  };
  const Send large = get(1);
  w.caller.expect(large.node, large.request.id, limits::value_bytes_max, w.now);
  const Send second = get(2);
  w.pass(milliseconds(7000));
  EXPECT_TRUE(w.silent());
  w.answer(large, Code::ok);
  w.answer(second, Code::ok);
  get(3);
  w.pass(milliseconds(1100));
  EXPECT_FALSE(w.silent()) << "nothing is on its way any more";
}

TEST(Caller, ALargeWriteHasTheTimeOfThoseBeforeIt) {
  World w({.pinned = true});
  w.open_window();
  for (std::uint64_t id = 1; id <= 3; ++id) {
    w.caller.submit(RequestId(id),
                    {.keyspace = "bank",
                     .verb = Verb::put,
                     .key = "k",
                     .value = Bytes(std::string(limits::value_bytes_max / 2, 'x')),
                     .deadline = milliseconds(60'000)},
                    w.now);
  }
  EXPECT_EQ(w.caller.take_sends().size(), 3U);
  w.pass(milliseconds(5500));
  EXPECT_EQ(w.caller.take_sends().size(), 1U) << "the first only";
}

// Megabytes are in flight to a node that has died. For a while, the caller cannot tell it from a
// node behind a slow line.
TEST(Caller, WhatIsCheapToAskTwiceDoesNotWaitForANodeInDoubt) {
  World w;
  w.open_window();  // n1 leads
  for (std::uint64_t id = 1; id <= 3; ++id) {
    w.caller.submit(
        RequestId(id),
        {.keyspace = "bank", .verb = Verb::put, .key = "k", .value = Bytes(std::string(limits::value_bytes_max, 'x'))},
        w.now);
  }
  EXPECT_EQ(w.caller.take_sends().size(), 3U);
  w.get(4, "bank");
  EXPECT_EQ(w.sent().node, NodeId(1));
  std::vector<Send> again;
  for (int ms = 0; ms < 2900; ms += 100) {
    w.pass(milliseconds(100));
    if (ms >= 1500) w.caller.doubt(NodeId(1), w.now);
    for (Send& send : w.caller.take_sends()) again.push_back(std::move(send));
  }
  ASSERT_EQ(again.size(), 1U);
  EXPECT_EQ(again[0].request.verb, Verb::get);
  EXPECT_NE(again[0].node, NodeId(1));
  w.get(5, "bank");
  EXPECT_NE(w.sent().node, NodeId(1));
}

// The second copy of a read waits for room at a full node when the first copy is refused.
TEST(Caller, WhatEndsIsHeldBackNowhere) {
  World w;
  w.open_window();  // n1 leads
  w.get(1, "bank", milliseconds(20'000));
  const Send first = w.sent();
  // Leaves too little room for the value that a read may return.
  const auto fill_one = [&](std::uint64_t id) {
    for (std::uint64_t i = 0; i < 4; ++i) {
      const std::size_t bytes = limits::value_bytes_max - (i == 3 ? 64 * limits::kibi : 0);
      w.caller.submit(RequestId(id + i),
                      {.keyspace = "carts",
                       .verb = Verb::put,
                       .key = "k",
                       .value = Bytes(std::string(bytes, 'x')),
                       .deadline = milliseconds(60'000)},
                      w.now);
    }
    const auto sends = w.caller.take_sends();
    EXPECT_EQ(sends.size(), 4U);
    return sends.back().node;
  };
  w.caller.doubt(first.node, w.now);
  const NodeId second = fill_one(10);
  w.caller.doubt(second, w.now);
  const NodeId third = fill_one(20);
  ASSERT_NE(third, second);
  w.pass(milliseconds(1000));
  EXPECT_TRUE(w.silent()) << "the second copy is held back";
  w.answer(first, Code::not_ready);
  w.caller.stop(w.now);
  for (const NodeId node : {second, third}) w.caller.doubt(node, w.now);
  EXPECT_EQ(w.caller.open_count(), 0U);
}

TEST(Caller, AnAnnouncedAnswerIsWaitedForFromANodeInDoubtToo) {
  World w;
  w.get(1, "bank", milliseconds(20'000));
  const Send send = w.sent();
  w.caller.expect(send.node, send.request.id, limits::value_bytes_max, w.now);
  for (int i = 0; i < 70; ++i) {
    w.pass(milliseconds(100));
    w.caller.doubt(send.node, w.now);
  }
  EXPECT_TRUE(w.silent());
}

TEST(Caller, AnAnswerThatWasCancelledIsNotWaitedFor) {
  World w;
  const RequestId watch(std::uint64_t{1} << 63);
  w.get(1, "bank");
  const Send send = w.sent();
  w.caller.expect(send.node, watch, 4 * limits::mebi, w.now);
  w.caller.forget_announced(watch);
  w.pass(milliseconds(1000));
  EXPECT_FALSE(w.silent());
}

}  // namespace
}  // namespace rift::caller
