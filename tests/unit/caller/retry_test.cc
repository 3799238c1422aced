// How often and when a caller sends again: back-off, retry policies, sure writes, request ids.
#include "kv/request_id.h"
#include "tests/unit/caller/world.h"

namespace rift::caller {
namespace {

using std::chrono::seconds;

Operation put_with(Duration deadline) {
  return {.keyspace = "bank", .verb = Verb::put, .key = "k", .value = "v", .deadline = deadline};
}

// Refuses every copy as `no_leader` until the time has passed. Returns their number.
std::size_t refuse_for(World& w, Duration span) {
  std::size_t copies = 0;
  for (const Time end = w.now + span; w.now < end; w.pass(milliseconds(1))) {
    for (const Send& send : w.caller.take_sends()) {
      ++copies;
      w.answer(send, Code::no_leader);
    }
  }
  return copies;
}

// Serves every copy until all operations have ended. Returns how long that took.
Duration serve_all(World& w) {
  const Time begun = w.now;
  while (w.caller.open_count() > 0) {
    for (const Send& send : w.caller.take_sends()) w.answer(send, Code::ok, NodeId(2));
    if (w.caller.open_count() > 0) w.pass(milliseconds(1));
  }
  return w.now - begun;
}

TEST(BackOff, KeepsManyWritesFromFloodingAPartitionWithoutALeader) {
  World w;
  w.open_window();
  for (std::uint64_t id = 1; id <= 400; ++id) w.put(id, "bank");
  EXPECT_LT(refuse_for(w, seconds(5)), 400U * 15) << "at ten a second, it would be 400 * 66";
}

TEST(BackOff, AllWritesGoOnWithinATenthOfASecondOfAnElection) {
  for (const int outage_ms : {600, 1500, 2900}) {
    World w;
    w.open_window();
    for (std::uint64_t id = 1; id <= 100; ++id) w.put(id, "bank", milliseconds(20'000));
    refuse_for(w, milliseconds(outage_ms));
    EXPECT_LE(serve_all(w), milliseconds(102)) << outage_ms;
  }
}

TEST(BackOff, AnotherWriteScoutsWhenTheFirstHasEnded) {
  World w;
  w.open_window();
  w.put(1, "bank", milliseconds(1500));
  for (std::uint64_t id = 2; id <= 4; ++id) w.put(id, "bank", milliseconds(20'000));
  refuse_for(w, milliseconds(2000));
  EXPECT_GE(refuse_for(w, milliseconds(900)), 9U);
}

TEST(BackOff, GrowsToASecondInALongOutage) {
  World w;
  w.put(1, "bank", milliseconds(60'000));
  refuse_for(w, seconds(20));
  const std::size_t copies = refuse_for(w, seconds(20));
  EXPECT_GE(copies, 19U);
  EXPECT_LE(copies, 40U);
}

TEST(BackOff, EndsWithANewMap) {
  World w;
  w.open_window();
  for (std::uint64_t id = 1; id <= 50; ++id) w.put(id, "bank", milliseconds(60'000));
  refuse_for(w, seconds(20));
  auto newer = *three_nodes();
  newer.epoch = MapEpoch(newer.epoch.value() + 1);
  w.caller.observe(std::make_shared<const topology::Catalog>(newer), w.now);
  EXPECT_GE(refuse_for(w, milliseconds(102)), 50U);
}

TEST(RetryPolicy, OfACallOverridesThatOfTheCaller) {
  World w({.retry_policy = {.attempts_max = 2}});
  w.put(1, "bank");
  EXPECT_EQ(refuse_for(w, seconds(1)), 2U);
  EXPECT_EQ(w.ended().response.code, Code::no_leader);
  Operation patient = put_with(seconds(5));
  patient.retry = {.attempts_max = 4, .back_off_min = milliseconds(400)};
  w.caller.submit(RequestId(2), patient, w.now);
  EXPECT_EQ(refuse_for(w, milliseconds(199)), 1U);
  EXPECT_EQ(refuse_for(w, seconds(4)), 3U);
  EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
}

TEST(RetryPolicy, TheRefusalOfTheLastCopyWaitsForAnEarlierOne) {
  World w({.retry_policy = {.attempts_max = 2}});
  w.put(1, "bank");
  const Send first = w.sent();
  w.pass(milliseconds(1100));
  w.answer(w.sent(), Code::no_leader);
  EXPECT_TRUE(w.nothing_ended());
  w.answer(first, Code::ok);
  EXPECT_EQ(w.ended().response.outcome, Outcome::done);
}

TEST(RetryPolicy, OfOneAttemptStillOpensANewWindowForTheNextWrite) {
  World w({.retry_policy = {.attempts_max = 1}});
  w.open_window();
  w.put(1, "bank");
  w.answer(w.sent(), Code::dedup_expired, Outcome::not_done);
  EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
  w.put(2, "bank");
  EXPECT_TRUE(w.sent().request.op->first);
}

Operation sure_put() {
  Operation operation = put_with(milliseconds(500));
  operation.sure_within = seconds(30);
  return operation;
}

TEST(SureWrite, AsksForItsOutcomeAfterItsDeadline) {
  for (const Code code : {Code::ok, Code::refused}) {
    World w({.retry = false});
    w.open_window();
    w.caller.submit(RequestId(1), sure_put(), w.now);
    const Send write = w.sent();
    w.pass(milliseconds(500));
    const Send question = w.sent();
    EXPECT_EQ(question.request.verb, Verb::resolve);
    EXPECT_EQ(question.request.op->sequence, write.request.op->sequence);
    EXPECT_TRUE(validate(question.request));
    w.answer(question, Code::no_leader);
    w.pass(milliseconds(100));
    w.answer(w.sent(), code);
    EXPECT_EQ(w.ended().response.outcome, outcome_of(code));
  }
}

TEST(SureWrite, AtLevelAllAsksAMajorityAndOutlastsRefusals) {
  World w;
  w.open_window();
  Operation operation = sure_put();
  operation.level = Level::all;
  w.caller.submit(RequestId(1), operation, w.now);
  w.answer(w.sent(), Code::leadership_lost);
  for (int i = 0; i < 3; ++i) {
    w.wait();
    const Send send = w.sent();
    EXPECT_EQ(send.request.level, i == 0 ? Level::all : Level::majority);
    w.answer(send, Code::level_unreachable);
  }
  EXPECT_TRUE(w.nothing_ended());
}

TEST(SureWrite, IsNotGivenUpWhileOtherWritesPass) {
  World w;
  w.open_window();
  w.caller.submit(RequestId(1), sure_put(), w.now);
  const std::uint64_t sequence = w.sent().request.op->sequence;
  w.pass(milliseconds(500));
  w.sent();
  for (std::uint64_t id = 2; id < 2 + 2 * unresolved_for; ++id) {
    w.put(id, "bank");
    const Send send = w.sent();
    EXPECT_EQ(send.request.op->floor, sequence);
    w.answer(send, Code::ok);
  }
}

TEST(SureWrite, ThatOpensTheWindowIsRepeatedBecauseAResolveCouldTellNothing) {
  World w;
  w.caller.submit(RequestId(1), sure_put(), w.now);
  w.sent();
  w.pass(milliseconds(500));
  EXPECT_EQ(w.sent().request.verb, Verb::put);
}

TEST(SureWrite, EndsAtItsDeadlineIfItWasOnlyRefused) {
  World w;
  w.caller.submit(RequestId(1), sure_put(), w.now);
  refuse_for(w, milliseconds(501));
  EXPECT_EQ(w.ended().response.outcome, Outcome::not_done);
}

TEST(SureWrite, StaysUnknownIfNobodyCanTellOrTheCallerStops) {
  for (const bool stops : {false, true}) {
    World w;
    w.open_window();
    w.caller.submit(RequestId(1), sure_put(), w.now);
    w.sent();
    stops ? w.caller.stop(w.now) : void(refuse_for(w, seconds(31)));
    const Completion ended = w.ended();
    EXPECT_EQ(ended.response.outcome, Outcome::unknown);
    EXPECT_TRUE(ended.op.has_value());
  }
}

TEST(RequestIdOfTheCaller, IsTheSameOperationInEveryCaller) {
  const auto op_of = [](const char* id, const char* key) {
    World w;
    Operation operation = put_with(seconds(5));
    operation.request_id = id;
    operation.key = key;
    w.caller.submit(RequestId(1), operation, w.now);
    return *w.sent().request.op;
  };
  EXPECT_EQ(op_of("order-1", "k"), op_of("order-1", "k"));
  EXPECT_NE(op_of("order-1", "k").client, op_of("order-2", "k").client);
  EXPECT_NE(op_of("a", "bc").client, op_of("ab", "c").client);
  EXPECT_TRUE(is_of_request_id(op_of("order-1", "k")));
}

TEST(ApKeyspace, RefusesSureWritesAndRequestIdsBeforeAnythingIsSent) {
  Operation with_id = put_with(seconds(5));
  with_id.request_id = "order-1";
  for (Operation operation : {sure_put(), with_id}) {
    World w;
    operation.keyspace = "carts";
    w.caller.submit(RequestId(1), operation, w.now);
    EXPECT_TRUE(w.silent());
    EXPECT_EQ(w.ended().response.code, Code::unsupported);
  }
}

TEST(LostConnection, SendsACpCallToTheOtherReplicasWithoutAPause) {
  World w;
  w.open_window();
  w.put(1, "bank");
  std::set<NodeId> asked;
  for (const Code code : {Code::disconnected, Code::unreachable, Code::unreachable}) {
    const Send copy = w.sent();
    asked.insert(copy.node);
    w.answer(copy, code);
    w.pass(milliseconds(0));
  }
  EXPECT_EQ(asked.size(), 3U);
  EXPECT_TRUE(w.silent());
}

TEST(LostConnection, KeepsThePausesOfALimitedNumberOfCopies) {
  World w;
  w.caller.submit(RequestId(1), {.keyspace = "bank", .key = "k", .retry = RetryPolicy{.attempts_max = 3}}, w.now);
  w.answer(w.sent(), Code::disconnected);
  w.pass(milliseconds(0));
  EXPECT_TRUE(w.silent());
}

TEST(StepOfATransaction, ThatCarriesWhatItsVerbIgnoresIsRefused) {
  const std::vector<Step> steps = {{.key = "k", .value = "v"},
                                   {.key = "k", .delta = 1},
                                   {.verb = Verb::put, .key = "k", .delta = 1},
                                   {.verb = Verb::del, .key = "k", .ttl = seconds(1)}};
  for (const Step& step : steps) {
    World w;
    w.caller.submit(RequestId(1),
                    {.keyspace = "bank", .verb = Verb::txn, .key = "k", .operands = Operands{.then_steps = {step}}},
                    w.now);
    EXPECT_EQ(w.ended().response.code, Code::invalid);
  }
}

}  // namespace
}  // namespace rift::caller
