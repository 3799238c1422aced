// When an operation gets many refusals, the state of the cluster must decide how it ends, not the
// node that was asked last.
#include "caller/caller.h"
#include "kv/map_age.h"
#include "world.h"

namespace rift::caller {
namespace {

// Ends a put to which only `alive` answers, with the refusal `code`. If `alive` is 0, no node
// answers.
Response end_of_put(World& w, const std::string& keyspace, milliseconds deadline, NodeId alive, Code code) {
  w.put(1, keyspace, deadline);
  while (w.caller.open_count() > 0) {
    const auto sends = w.caller.take_sends();
    for (const Send& send : sends) w.answer(send, send.node == alive ? code : Code::unreachable);
    if (sends.empty()) w.wait();
  }
  return w.ended().response;
}

TEST(Refusals, OfTheNodeThatAnswersOutliveTheSilenceOfTheOthers) {
  for (int ms = 1000; ms < 1500; ms += 20) {
    for (const std::uint32_t alive : {1U, 2U, 3U}) {
      World w;
      const Response cp = end_of_put(w, "bank", milliseconds(ms), NodeId(alive), Code::no_leader);
      EXPECT_EQ(cp.code, Code::no_leader) << ms << " ms, n" << alive;
      const Response ap = end_of_put(w, "carts", milliseconds(ms), NodeId(alive), Code::level_unreachable);
      EXPECT_EQ(ap.code, Code::level_unreachable) << ms << " ms, n" << alive;
    }
  }
}

// A copy that is sent shortly before the deadline gets no answer in time. The earlier refusals must
// still decide.
TEST(Refusals, AreNotForgottenForACopyWithoutTimeForItsAnswer) {
  constexpr milliseconds round_trip(40);
  for (int ms = 1000; ms < 1500; ms += 20) {
    World w;
    w.put(1, "bank", milliseconds(ms));
    while (w.caller.open_count() > 0) {
      const auto sends = w.caller.take_sends();
      if (sends.empty()) w.wait();
      for (const Send& send : sends) {
        w.pass(round_trip);
        w.answer(send, Code::no_leader);
      }
    }
    const Response end = w.ended().response;
    EXPECT_EQ(end.code, Code::no_leader) << ms << " ms";
    EXPECT_EQ(end.outcome, Outcome::not_done) << ms << " ms";
  }
}

TEST(Refusals, AreUnreachableWhereNoNodeAnswers) {
  for (const char* keyspace : {"bank", "carts"}) {
    World w;
    EXPECT_EQ(end_of_put(w, keyspace, milliseconds(1000), NodeId(), Code::ok).code, Code::unreachable);
  }
}

// The owners of the key are unreachable, but another node has sent the cluster map. So the cluster
// itself is not unreachable.
TEST(Refusals, AreNotUnreachableWhereAnotherNodeAnswers) {
  const std::map<std::string, Code> wanted = {{"bank", Code::no_leader}, {"carts", Code::level_unreachable}};
  for (const auto& [keyspace, code] : wanted) {
    World w;
    w.put(1, keyspace, milliseconds(1000));
    while (w.caller.open_count() > 0) {
      const auto sends = w.caller.take_sends();
      for (const Send& send : sends) w.answer(send, Code::unreachable);
      if (sends.empty()) w.wait();
      if (w.caller.take_map_request()) w.caller.observe(three_nodes(), w.now);
    }
    const Response end = w.ended().response;
    EXPECT_EQ(end.code, code);
    EXPECT_EQ(end.outcome, Outcome::not_done);
  }
}

TEST(Refusals, OfAnUnknownKeyspaceNameTheAgeOfAnOldMap) {
  World w({}, false);
  w.caller.observe(three_nodes(), w.now, std::chrono::seconds(12));
  w.put(1, "late");
  w.caller.observe(three_nodes(), w.now, std::chrono::seconds(12));
  const Response old = w.ended().response;
  EXPECT_NE(old.why.find("by a quorum for 12 s"), std::string::npos) << old.why;
  EXPECT_FALSE(old.hint.empty());
  EXPECT_EQ(old.receipt.map_age, std::chrono::seconds(12));
  w.put(2, "late");
  w.caller.observe(three_nodes(), w.now);
  const Response fresh = w.ended().response;
  EXPECT_EQ(fresh.why, "there is no keyspace 'late'");
  EXPECT_TRUE(fresh.hint.empty());
}

TEST(Refusals, OfAnUnknownKeyspaceTrustTheNodeThatConfirmedTheMapLast) {
  for (const Duration age_at_cut_off_node : {Duration(std::chrono::hours(1)), map_age_unknown}) {
    World w;  // a node has just confirmed the map
    w.put(1, "late");
    w.caller.observe(three_nodes(), w.now, age_at_cut_off_node);
    const Response end = w.ended().response;
    EXPECT_EQ(end.why, "there is no keyspace 'late'");
    w.pass(std::chrono::seconds(12));
    EXPECT_EQ(w.caller.map_age(w.now), std::chrono::seconds(12)) << "nobody has confirmed it since";
    w.caller.observe(three_nodes(), w.now, std::chrono::seconds(2));
    EXPECT_EQ(w.caller.map_age(w.now), std::chrono::seconds(2));
  }
}

}  // namespace
}  // namespace rift::caller
