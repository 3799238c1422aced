// Requests that a node forwards to another one, and those that it receives that way.
#include "tests/unit/node/routing_worlds.h"

namespace rift::node {
namespace {

TEST(Forwarding, CarriesEveryVerbOnceToAnOwnerAndItsAnswerBack) {
  WithOthers world;
  for (const char* keyspace : {"bank", "carts"}) {
    for (const Request& request : {kit::get("a"), kit::put("a", "1"), kit::del("a"), kit::cas_absent("a", "1"),
                                   kit::resolve("a", kit::op_of(1, 1))}) {
      const Request sent = world.forwarded(n2, in(keyspace, request));
      EXPECT_EQ(sent.verb, request.verb);
      EXPECT_EQ(sent.keyspace, keyspace);
      EXPECT_EQ(sent.key, Bytes("a"));
      EXPECT_NE(sent.id, world.last) << "the node's own id";
      EXPECT_LE(sent.budget, limits::request_budget_default);
      EXPECT_GT(sent.budget, limits::request_budget_default / 2);
      world.answer(n2, sent.id);
      const auto response = world.take_reply(world.last);
      ASSERT_TRUE(response.has_value()) << keyspace;
      EXPECT_EQ(response->code, Code::ok);
      EXPECT_EQ(response->receipt.served_by, n2);
    }
  }
  EXPECT_EQ(world.counter(NodeCounter::forwarded), 10u);
  EXPECT_TRUE(world.forwards_to(n3).empty());
  EXPECT_EQ(world.counter(NodeCounter::open_requests), 0u);
}

// The leader rounds deadlines up, and its answer needs time to return. If it got all the remaining
// time, a proven "not done" would arrive too late.
TEST(Forwarding, LeavesTimeForTheAnswer) {
  WithOthers world;
  for (const int budget : {100, 400, 5000}) {
    const Duration left = std::chrono::milliseconds(budget);
    const Request sent = world.forwarded(n2, in("bank", kit::with_budget(kit::put("a", "1"), left)));
    EXPECT_LT(cp::deadline_of(sent, Time{}), Time{} + left);
    EXPECT_GT(sent.budget, left * 8 / 10);
  }
}

TEST(Forwarding, TakesNoAnswerButThatOfTheNodeItAsked) {
  WithOthers world;
  const Request sent = world.forwarded(n2, in("carts", kit::put("a", "1")));
  world.answer(n3, sent.id);
  world.answer(n2, RequestId(sent.id.value() + 1));
  EXPECT_FALSE(world.take_reply(world.last));
  world.answer(n2, sent.id);
  EXPECT_TRUE(world.take_reply(world.last));
  world.answer(n2, sent.id);  // repeated by the network
  EXPECT_FALSE(world.take_reply(world.last));
}

TEST(Forwarding, GoesToAnOwnerThatAnswersPings) {
  WithOthers world;
  world.silence(n2);
  ASSERT_TRUE(world.pass_until([&] { return world.status().reachable.size() == 2; }));
  world.forwarded(n3, in("carts", kit::get("a")));
  world.silence(n3);
  ASSERT_TRUE(world.pass_until([&] { return world.status().reachable.size() == 1; }));
  const Response response = world.call(in("carts", kit::put("a", "1")));
  EXPECT_EQ(response.code, Code::level_unreachable) << describe(response);
  EXPECT_EQ(response.outcome, Outcome::not_done);
}

// After this code, the client asks other nodes until its deadline.
TEST(Forwarding, KnowsNoLeaderOfACpKeyspaceWhenNoOwnerIsInReach) {
  WithOthers world;
  world.silence(n2);
  world.silence(n3);
  ASSERT_TRUE(world.pass_until([&] { return world.status().reachable.size() == 1; }));
  const Response response = world.call(in("bank", kit::put("a", "1")));
  EXPECT_EQ(response.code, Code::no_leader) << describe(response);
  EXPECT_EQ(response.outcome, Outcome::not_done);
}

// An ap owner that refuses because of its clock, its disk or its load is only one of several, so
// the node must ask the next one. An owner whose replica is damaged says `wrong_node`.
TEST(Forwarding, T62AsksTheNextOwnerOfAnApKeyspaceWhereOneRefuses) {
  for (const Code code : {Code::clock_skewed, Code::disk_full, Code::overloaded, Code::wrong_node}) {
    WithOthers world;
    const Request first = world.forwarded(n2, in("carts", kit::put("a", "1")));
    world.answer(n2, first.id, code);
    EXPECT_FALSE(world.take_reply(world.last));
    ASSERT_EQ(world.forwards_to(n3).size(), 1U);
    const Request second = world.forwards_to(n3).back();
    EXPECT_EQ(second.value, Bytes("1"));
    world.answer(n2, first.id, code);  // repeated by the network
    EXPECT_FALSE(world.take_reply(world.last));
    world.answer(n3, second.id, code);
    EXPECT_EQ(world.take_reply(world.last)->code, code) << "each was asked once";
    EXPECT_EQ(world.forwards_to(n2).size(), 1U);
  }
}

TEST(Forwarding, T62AWriteThatMayHaveBegunIsOfferedToNobodyElse) {
  WithOthers world;
  const Request sent = world.forwarded(n2, in("carts", kit::put("a", "1")));
  world.answer(n2, sent.id, Code::level_missed);
  EXPECT_EQ(world.take_reply(world.last)->outcome, Outcome::unknown);
  EXPECT_TRUE(world.forwards_to(n3).empty());
}

TEST(Forwarding, T62WhatEveryOwnerWouldRefuseIsOfferedToOne) {
  for (const Code code : {Code::invalid, Code::too_large, Code::unsupported}) {
    WithOthers world;
    const Request sent = world.forwarded(n2, in("carts", kit::put("a", "1")));
    world.answer(n2, sent.id, code);
    EXPECT_EQ(world.take_reply(world.last)->code, code);
    EXPECT_TRUE(world.forwards_to(n3).empty());
  }
}

TEST(Forwarding, T62AsksTheNextOwnerWhereNothingWasSentOrAReadWasLost) {
  WithOthers world;
  const Request lost = world.forwarded(n2, in("carts", kit::get("a")));
  world.seat().network.events->link_down(n2, env::Lane::data);
  world.settle();
  ASSERT_EQ(world.forwards_to(n3).size(), 1U);
  world.answer(n3, lost.id);
  EXPECT_EQ(world.take_reply(world.last)->code, Code::ok);
  world.seat().network.refused = {n2};
  const RequestId write = world.submit(in("carts", kit::put("a", "1")));
  world.settle();
  ASSERT_EQ(world.forwards_to(n3).size(), 2U);
  world.answer(n3, world.forwards_to(n3).back().id);
  EXPECT_EQ(world.take_reply(write)->code, Code::ok);
}

TEST(Forwarding, RemembersWhoLeads) {
  WithOthers world;
  const Request first = world.forwarded(n2, in("bank", kit::put("a", "1")));
  world.answer(n2, first.id, Code::ok, n3);
  EXPECT_EQ(world.take_reply(world.last)->receipt.leader, n3);
  world.forwarded(n3, in("bank", kit::put("b", "1")));
  world.forwarded(n2, in("carts", kit::put("b", "1")));  // ap has no leader
  world.silence(n3);
  ASSERT_TRUE(world.pass_until([&] { return world.status().reachable.size() == 2; }));
  world.forwarded(n2, in("bank", kit::put("c", "1")));
}

// The leader has left the group or is cut off from it, or its replica has stopped. It names no
// other leader, however often it is asked.
TEST(Forwarding, AsksAnotherOwnerAfterANodeThatCanNameNoLeader) {
  for (const Code code : {Code::wrong_node, Code::not_ready, Code::no_leader}) {
    WithOthers world;
    const Request first = world.forwarded(n2, in("bank", kit::put("a", "1")));
    world.answer(n2, first.id, Code::ok, n3);
    const Request second = world.forwarded(n3, in("bank", kit::put("b", "1")));
    world.answer(n3, second.id, code);
    EXPECT_EQ(world.take_reply(world.last)->code, code);
    const Request third = world.forwarded(n2, in("bank", kit::put("c", "1")));
    world.answer(n2, third.id, code);
    world.forwarded(n3, in("bank", kit::put("d", "1")));
  }
}

// n2 is cut off from the others, and n3 is down. If n3 were next, n2 would be asked in its place,
// for ever.
TEST(Forwarding, AsksAnotherOwnerAfterThatOneOnlyIfItIsInReach) {
  WithOthers world({n2, n3, n4});
  world.silence(n3);
  ASSERT_TRUE(world.pass_until([&] { return world.status().reachable.size() == 3; }));
  const Request first = world.forwarded(n2, in("bank", kit::put("a", "1")));
  world.answer(n2, first.id, Code::no_leader);
  world.forwarded(n4, in("bank", kit::put("b", "1")));
}

TEST(Forwarding, FailsAsNotDoneWhenNothingWasSent) {
  WithOthers world;
  world.seat().network.refused = {n2, n3};
  const Response of_dead_leader = world.call(in("bank", kit::put("a", "1")));
  EXPECT_EQ(of_dead_leader.code, Code::no_leader) << describe(of_dead_leader);
  EXPECT_EQ(of_dead_leader.outcome, Outcome::not_done);
  const Response response = world.call(in("carts", kit::put("a", "1")));
  EXPECT_EQ(response.code, Code::level_unreachable) << describe(response);
  EXPECT_EQ(response.outcome, Outcome::not_done);
}

// The client may have chosen this node by a map in which it was the only owner.
TEST(Forwarding, EveryRefusalNamesTheMap) {
  WithOthers world;
  const MapEpoch epoch = world.status().epoch;
  ASSERT_NE(epoch, MapEpoch());
  world.seat().network.refused = {n2, n3};
  EXPECT_EQ(world.call(in("carts", kit::get("a"))).receipt.epoch, epoch);
  world.silence(n2);
  world.silence(n3);
  ASSERT_TRUE(world.pass_until([&] { return world.status().reachable.size() == 1; }));
  for (const char* keyspace : {"carts", "bank"})
    EXPECT_EQ(world.call(in(keyspace, kit::put("a", "1"))).receipt.epoch, epoch) << keyspace;
}

// A request that was sent before the link broke may have arrived. So a write is unknown, but a
// read, which has no effect, is not done.
TEST(Forwarding, ABrokenLinkLeavesWritesUnknownAndReadsNotDone) {
  WithOthers world;
  world.forwarded(n2, in("bank", kit::put("a", "1")));
  const RequestId write = world.last;
  world.forwarded(n2, in("bank", kit::get("a")));
  const RequestId read = world.last;
  world.seat().network.events->link_down(n2, env::Lane::control);
  world.seat().network.events->link_down(n3, env::Lane::data);
  world.settle();
  EXPECT_FALSE(world.take_reply(write)) << "the link that it went over stands";
  world.seat().network.events->link_down(n2, env::Lane::data);
  world.settle();
  const auto of_write = world.take_reply(write);
  ASSERT_TRUE(of_write);
  EXPECT_EQ(of_write->code, Code::disconnected);
  EXPECT_EQ(of_write->outcome, Outcome::unknown);
  EXPECT_EQ(of_write->receipt.served_by, n2) << "the client avoids n2, and not n1, which is well";
  EXPECT_EQ(world.take_reply(read)->outcome, Outcome::not_done);
}

// The client avoids a node that is not ready. That must not be the one that forwarded the request.
TEST(Forwarding, ARefusalNamesTheNodeThatRefused) {
  WithOthers world;
  const Request sent = world.forwarded(n2, in("bank", kit::put("a", "1")));
  world.say(n2, PartitionId(), wire::ForwardReply{.response = refuse(sent.id, Code::not_ready, "it has stood still")});
  world.settle();
  const auto response = world.take_reply(world.last);
  ASSERT_TRUE(response);
  EXPECT_EQ(response->code, Code::not_ready);
  EXPECT_EQ(response->receipt.served_by, n2);
}

// The answer arrives on a connection that the other node has opened, on the bulk lane if it is
// large. If that connection breaks, the request must end too.
TEST(Forwarding, AnAnswerMayBeLostWithTheConnectionThatItTakes) {
  WithOthers world;
  env::NetworkEvents& events = *world.seat().network.events;
  const Bytes hello = wire::encode_hello(world.hello_of(n2));
  const env::ConnectionId control(70), first(71), second(72);
  ASSERT_EQ(events.accept(control, env::Lane::control, hello), env::Admission::accepted);
  ASSERT_EQ(events.accept(first, env::Lane::bulk, hello), env::Admission::accepted);
  const auto ask = [&] {
    world.forwarded(n2, in("bank", kit::get("a")));
    return world.last;
  };
  const auto answer = [&](RequestId request) {
    world.settle();
    const auto response = world.take_reply(request);
    return response ? response->code : Code::ok;
  };
  RequestId request = ask();
  events.closed(control);
  EXPECT_EQ(answer(request), Code::ok) << "it carries no answers";
  ASSERT_EQ(events.accept(second, env::Lane::bulk, hello), env::Admission::accepted);
  EXPECT_EQ(answer(request), Code::disconnected) << "n2 has given the first one up";
  request = ask();
  events.closed(first);
  EXPECT_EQ(answer(request), Code::ok) << "nothing took it since";
  events.closed(second);
  EXPECT_EQ(answer(request), Code::disconnected);
}

TEST(Forwarding, ASilentOwnerEndsInATimeoutAndNotBefore) {
  WithOthers world;
  const Duration budget = std::chrono::milliseconds(400);
  world.forwarded(n2, in("carts", kit::with_budget(kit::put("a", "1"), budget)));
  const RequestId write = world.last;
  world.forwarded(n2, in("carts", kit::with_budget(kit::get("a"), budget)));
  const RequestId read = world.last;
  world.pass(budget - std::chrono::milliseconds(10));
  EXPECT_FALSE(world.take_reply(write));
  world.pass(std::chrono::milliseconds(20));
  const auto of_write = world.take_reply(write);
  ASSERT_TRUE(of_write);
  EXPECT_EQ(of_write->code, Code::timeout);
  EXPECT_EQ(of_write->outcome, Outcome::unknown);
  EXPECT_EQ(world.take_reply(read)->outcome, Outcome::not_done);
  EXPECT_EQ(world.counter(NodeCounter::open_requests), 0u);
}

// Each deadline earlier than all others sets a timer. A timer that fires must not set new ones for
// deadlines that already have theirs.
TEST(Forwarding, HoldsOneTimerPerDeadlineAtMost) {
  WithOthers world;
  constexpr int count = 100;
  const std::uint64_t before = world.counter(NodeCounter::timers);
  for (int i = count; i > 0; --i) {
    world.submit(in("carts", kit::with_budget(kit::put("a", "1"), std::chrono::milliseconds(1000 + 10 * i))));
  }
  world.pass(std::chrono::milliseconds(1000 + 10 * count / 2));
  EXPECT_EQ(world.seat().replies.size(), count / 2);
  EXPECT_LE(world.counter(NodeCounter::timers), before + count / 2);
  world.pass(std::chrono::seconds(1));
  EXPECT_EQ(world.seat().replies.size(), count);
  EXPECT_LE(world.counter(NodeCounter::timers), before);
}

TEST(Forwarding, ACancelledForwardIsForgotten) {
  WithOthers world;
  const Request sent = world.forwarded(n2, in("carts", kit::put("a", "1")));
  world.node().cancel(NodeWorld::sink, {world.last});
  world.answer(n2, sent.id);
  world.pass(std::chrono::seconds(6));
  EXPECT_TRUE(world.seat().replies.empty());
}

TEST(Forwarding, RefusesPastTheBoundOfOpenRequests) {
  WithOthers world;
  world.seat().network.keeps_letters = false;
  for (std::size_t i = 0; i < open_requests_max; ++i) world.submit(in("carts", kit::get("a")));
  world.settle();
  ASSERT_EQ(world.counter(NodeCounter::open_requests), open_requests_max);
  EXPECT_TRUE(world.seat().replies.empty());
  const RequestId refused = world.submit(in("carts", kit::put("a", "1")));
  world.settle();
  const auto response = world.take_reply(refused);
  ASSERT_TRUE(response);
  EXPECT_EQ(response->code, Code::overloaded);
  EXPECT_EQ(response->outcome, Outcome::not_done);
  EXPECT_EQ(world.counter(NodeCounter::refused_overloaded), 1u);
  EXPECT_EQ(world.counter(NodeCounter::open_requests), open_requests_max);
}

// --- one hop to the leader -----------------------------------------------------------------------

TEST(ForwardingToTheLeader, AFollowerPassesAWriteOnOnce) {
  WithOthers world;
  world.hear_leader();
  world.settle();
  const Request sent = world.forwarded(n2, in("all", kit::put("a", "1")));
  EXPECT_EQ(sent.value, Bytes("1"));
  // n2 has just lost its leadership. The client decides whom to ask next; the request is not
  // forwarded again.
  world.answer(n2, sent.id, Code::not_leader, n3);
  const auto response = world.take_reply(world.last);
  ASSERT_TRUE(response);
  EXPECT_EQ(response->code, Code::not_leader);
  EXPECT_TRUE(world.forwards_to(n3).empty());
}

// The map leaves n1 out of "all". Its group may have removed it without a word.
TEST(ForwardingToTheLeader, AReplicaThatTheMapLeavesOutPassesOnWhatItCannotServe) {
  WithOthers world;
  topology::Catalog next = world.map;
  next.epoch = MapEpoch(next.epoch.value() + 1);
  next.keyspaces.at("all").partitions.front().owners = {n2, n3};
  world.say(n2, PartitionId(), wire::MapPush{.revision = 1, .catalog = wire::encode(next)});
  world.settle();
  const RequestId put = world.submit(in("all", kit::with_budget(kit::put("a", "1"), std::chrono::seconds(20))));
  ASSERT_TRUE(world.pass_until([&] { return !world.forwards_to(n2).empty(); }));
  world.answer(n2, world.forwards_to(n2).front().id, Code::not_leader, n3);
  const auto response = world.take_reply(put);
  ASSERT_TRUE(response);
  EXPECT_EQ(response->receipt.served_by, n2);
  // Now it knows who leads.
  world.submit(in("all", kit::with_budget(kit::put("a", "1"), std::chrono::seconds(20))));
  ASSERT_TRUE(world.pass_until([&] { return !world.forwards_to(n3).empty(); }));
  EXPECT_EQ(world.forwards_to(n2).size(), 1U);
}

TEST(ForwardingToTheLeader, NotWhenTheLeaderIsOutOfReach) {
  WithOthers world;
  world.silence(n2);
  ASSERT_TRUE(world.pass_until([&] { return world.status().reachable.size() == 2; }));
  world.hear_leader();
  const Response response = world.call(in("all", kit::put("a", "1")));
  EXPECT_EQ(response.code, Code::not_leader) << describe(response);
  EXPECT_EQ(response.outcome, Outcome::not_done);
  EXPECT_EQ(response.receipt.leader, n2);
}

TEST(ForwardingToTheLeader, NotWhatHasMadeItsHop) {
  WithOthers world;
  world.hear_leader();
  world.settle();
  Request request = kit::with_id(in("all", kit::put("a", "1")), (std::uint64_t{9} << 32) | 1);
  world.say(n3, PartitionId(), wire::Forward{.request = request});
  world.pass(std::chrono::milliseconds(50));
  EXPECT_TRUE(world.forwards_to(n2).empty());
  ASSERT_FALSE(world.seat().network.letters.empty());
  const auto reply = world.seat().network.letters.back().as<wire::ForwardReply>();
  ASSERT_TRUE(reply.has_value());
  EXPECT_EQ(reply->response.code, Code::not_leader);
  EXPECT_EQ(reply->response.id, request.id);
}

// --- forwards that arrive ------------------------------------------------------------------------

struct Owner : NodeWorld {
  Owner() {
    topology::Catalog catalog = first_catalog(2);
    add(catalog, "carts", Mode::ap, {{n1}});
    add(catalog, "theirs", Mode::ap, {{n2}});
    play(n2);
    found(catalog);
  }
  static Request forward(Request request, std::uint32_t run, std::uint32_t number) {
    return kit::with_id(std::move(request), (std::uint64_t{run} << 32) | number);
  }
  std::vector<Response> replies() {
    std::vector<Response> list;
    for (const Letter& letter : seat().network.letters) {
      if (const auto reply = letter.as<wire::ForwardReply>()) list.push_back(reply->response);
    }
    return list;
  }
  void arrive(const Request& request) {
    say(n2, PartitionId(), wire::Forward{.request = request});
    pass(std::chrono::milliseconds(20));
  }
};

TEST(AForward, IsAnsweredToThePeerThatSentIt) {
  Owner world;
  world.arrive(Owner::forward(in("carts", kit::put("a", "1")), 7, 1));
  ASSERT_EQ(world.replies().size(), 1u);
  EXPECT_EQ(world.replies()[0].code, Code::ok);
  EXPECT_EQ(world.replies()[0].id, RequestId((std::uint64_t{7} << 32) | 1));
  EXPECT_EQ(world.seat().network.letters.back().to, n2);
  EXPECT_TRUE(world.seat().replies.empty());
}

// The network may repeat a frame after a reconnect. An ap write that was executed twice would
// supersede the writes in between.
TEST(AForward, IsExecutedOnceThoughItComesTwice) {
  Owner world;
  const Request first = Owner::forward(in("carts", kit::put("a", "1")), 7, 1);
  world.arrive(first);
  world.arrive(Owner::forward(in("carts", kit::put("a", "2")), 7, 2));
  world.arrive(first);
  EXPECT_EQ(world.counter(NodeCounter::forwards_repeated), 1u);
  EXPECT_EQ(world.replies().size(), 2u);
  EXPECT_EQ(world.call(in("carts", kit::get("a"))).value, Bytes("2"));
}

TEST(AForward, OfAnEndedLifeComesTooLate) {
  Owner world;
  world.arrive(Owner::forward(in("carts", kit::put("a", "1")), 7, 1));
  world.arrive(Owner::forward(in("carts", kit::put("a", "2")), 9, 1));
  world.arrive(Owner::forward(in("carts", kit::put("a", "3")), 7, 2));
  EXPECT_EQ(world.call(in("carts", kit::get("a"))).value, Bytes("2"));
}

TEST(AForward, GoesNoFurther) {
  Owner world;
  world.arrive(Owner::forward(in("theirs", kit::put("a", "1")), 7, 1));
  ASSERT_EQ(world.replies().size(), 1u);
  EXPECT_EQ(world.replies()[0].code, Code::wrong_node);
  EXPECT_EQ(world.replies()[0].outcome, Outcome::not_done);
  EXPECT_TRUE(world.forwards_to(n2).empty());
}

TEST(AForward, IsValidatedLikeEverythingFromOutside) {
  Owner world;
  world.arrive(Owner::forward(in("carts", kit::put("", "1")), 7, 1));
  world.arrive(Owner::forward(in("nobody", kit::put("a", "1")), 7, 2));
  ASSERT_EQ(world.replies().size(), 2u);
  EXPECT_EQ(world.replies()[0].code, Code::invalid);
  EXPECT_EQ(world.replies()[1].code, Code::unknown_keyspace);
}

// --- real nodes ----------------------------------------------------------------------------------

}  // namespace
}  // namespace rift::node
