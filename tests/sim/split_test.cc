// Random transactions on whole nodes. A keyspace with one partition is the model for one with five.
#include <gtest/gtest.h>

#include "chaos/run/sim_store.h"

namespace rift::chaos::sim::split_test {
namespace {

using namespace std::chrono_literals;

class Split : public testing::Test {
 protected:
  void SetUp() override {
    MUST(cluster.found());
    MUST(cluster.create_keyspace({.name = "whole", .partitions = 1}));
    MUST(cluster.create_keyspace({.name = "split", .partitions = 5}));
    world.run_for(3s);
  }
  Response call(const std::string& keyspace, caller::Operation operation) {
    operation.keyspace = keyspace;
    std::optional<Response> answer;
    store.submit({.client = 1, .node = NodeId(1), .request = operation},
                 [&](const Response& response, Time) { answer = response; });
    EXPECT_TRUE(cluster.wait([&] { return answer.has_value(); }, 10s));
    return answer.value();
  }
  static std::string without_revisions(const Response& response) {
    std::string text = std::string(to_string(response.code)) + response.value.to_string();
    if (!response.results) return text;
    text += response.results->succeeded ? " then" : " else";
    for (const Item& item : response.results->items) {
      text += " " + item.key.to_string() + (item.found ? "=" : "!") + item.value.to_string() + "@" +
              std::to_string(item.version.version);
    }
    return text;
  }
  Response on_both(const caller::Operation& operation) {
    const Response model = call("whole", operation);
    Response response = call("split", operation);
    EXPECT_EQ(without_revisions(response), without_revisions(model));
    EXPECT_EQ(response.why, model.why);
    return response;
  }
  Bytes any_key() { return "k" + std::to_string(random.below(12)); }
  std::vector<Step> any_steps(std::size_t count) {
    std::vector<Step> steps(count);
    for (Step& step : steps) {
      step.verb = std::array{Verb::get, Verb::put, Verb::del, Verb::increment}[random.below(4)];
      step.key = any_key();
      if (step.verb == Verb::put) step.value = random.chance(0.2) ? "text" : "1";
      if (step.verb == Verb::increment) step.delta = 1;
    }
    return steps;
  }

  World world{1};
  Rng random{2};
  Cluster cluster{world, Cluster::Options()};
  run::SimStore store{cluster, {.keeps_answers = false}, Time()};
};

TEST_F(Split, AnswersLikeOnePartition) {
  on_both({.verb = Verb::lock, .key = "k0", .value = "holder", .operands = Operands{.ttl = 1h}});
  std::set<Code> codes;
  for (int i = 0; i < 500 && !HasFailure(); ++i) {
    Operands txn;
    for (auto count = random.below(3); count > 0; --count)
      txn.compares.push_back({any_key(), {.kind = Condition::Kind::exists, .value = {}}});
    txn.then_steps = any_steps(1 + random.below(5));
    txn.else_steps = any_steps(random.below(4));
    const caller::Operation operation{
        .verb = Verb::txn, .key = txn.then_steps[0].key, .operands = txn, .request_id = std::to_string(i)};
    const Response first = on_both(operation);
    codes.insert(first.code);
    EXPECT_EQ(without_revisions(on_both(operation)), without_revisions(first));
    if (!first.results || first.results->items.empty()) continue;
    const Item& last = first.results->items.back();
    EXPECT_EQ(call("split", {.key = last.key}).version, last.version);
  }
  EXPECT_EQ(codes, (std::set{Code::ok, Code::invalid, Code::condition_failed}));
}

TEST_F(Split, EachBranchMayReadAsMuchAsOneResponseHolds) {
  for (const char* key : {"a", "b", "c"}) on_both({.verb = Verb::put, .key = key, .value = std::string(600'000, *key)});
  Operands txn{.then_steps = {{.key = "a"}}, .else_steps = {{.key = "a"}}};
  for (int i = 0; i < 6; ++i) {
    txn.compares = {{any_key(), {.kind = i % 2 == 0 ? Condition::Kind::exists : Condition::Kind::absent, .value = {}}}};
    EXPECT_EQ(on_both({.verb = Verb::txn, .key = "a", .operands = txn}).code, Code::ok);
  }
  txn = {.then_steps = {{.verb = Verb::put, .key = "d"}, {.key = "a"}, {.key = "b"}, {.key = "c"}}};
  EXPECT_EQ(on_both({.verb = Verb::txn, .key = "d", .operands = txn}).code, Code::too_large);
  txn.then_steps.assign(txn_gets_max, {.key = "d"});
  EXPECT_FALSE(on_both({.verb = Verb::txn, .key = "d", .operands = txn}).results->items.at(txn_gets_max - 1).found);
}

}  // namespace
}  // namespace rift::chaos::sim::split_test
