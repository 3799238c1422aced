#include "apply_bench.h"

namespace rift::cp {
namespace {

struct ApplyBulk : testing::Test, ApplyBench {
  static Bytes splice(std::uint64_t position, std::size_t count) {
    std::string out;
    rows::append({.position = position, .rows = std::vector<rows::Row>(count, {"n", "v"})}, out);
    return out;
  }
  Applied run(Verb verb, Operands operands = {}) {
    wire::Command command;
    command.verb = verb;
    command.key = "a";
    command.operands = std::move(operands);
    return apply_one(command);
  }
  Applied bulk(std::vector<Step> steps, Revision since = {}) {
    return run(Verb::txn, {.revision = since, .then_steps = std::move(steps), .is_bulk = true});
  }
  std::size_t pages() {
    const auto key = [](ByteView name) { return wire::cp_page_key(PartitionId(7), Generation(1), name); };
    return MUST(store().scan(env::Table::state_cp, {key(""), key("\xff")}, 1'000'000, 1'000'000'000)).size();
  }
};

TEST_F(ApplyBulk, EveryWayToEndAKeyFreesItsPagesInBoundedSteps) {
  for (const Verb verb : {Verb::del, Verb::put, Verb::del_range, Verb::expire}) {
    bulk({{.verb = Verb::put, .key = "a", .ttl = std::chrono::seconds(1), .rows = splice(0, 100'000)}});
    const std::size_t all = pages();
    ASSERT_GT(all, 2000U);
    log_time += std::chrono::seconds(2);
    run(verb);
    EXPECT_EQ(pages(), all);
    apply({});
    EXPECT_LT(all - pages(), 600U);
    restart();
    while (applied().garbage > 0) apply({});
    EXPECT_EQ(pages(), 0U);
  }
}

TEST_F(ApplyBulk, RowsMoveToAnotherKeyButAreNeverShared) {
  bulk({{.verb = Verb::put, .key = "a", .rows = splice(0, 1000)}});
  const Bytes head = value("a")->rows;
  const Step take{.verb = Verb::put, .key = "b", .rows_of = "a"};
  EXPECT_EQ(bulk({take}).code, Code::invalid);
  EXPECT_EQ(bulk({{.verb = Verb::put, .key = "a", .rows_of = "a"}, take}).code, Code::invalid);
  EXPECT_EQ(bulk({{.verb = Verb::del, .key = "a"}, take}).code, Code::ok);
  EXPECT_EQ(value("b")->rows, head);
  EXPECT_EQ(applied().garbage, 0U);
}

TEST_F(ApplyBulk, AKeyThatCameAndWentFailsTheCheckEvenAfterCompaction) {
  const std::vector<Step> steps = {{.key = "a", .is_checked = true}, {.verb = Verb::put, .key = "b"}};
  run(Verb::put);
  run(Verb::del);
  EXPECT_FALSE(bulk(steps).results->succeeded);
  run(Verb::compact, {.revision = Revision(2)});
  EXPECT_FALSE(bulk(steps).results->succeeded);
  EXPECT_FALSE(value("a"));
  EXPECT_TRUE(bulk(steps, Revision(2)).results->succeeded);
}

TEST_F(ApplyBulk, ManyKeysTakeRevisionsThatEachFitAWatch) {
  std::vector<Step> steps;
  for (int i = 10'000; i < 20'000; ++i) steps.push_back({.verb = Verb::put, .key = std::to_string(i)});
  EXPECT_EQ(bulk(steps).results->revision, Revision(10));
  EXPECT_EQ(history().size(), steps.size());
}

TEST_F(ApplyBulk, RestoredPartsMustBeWellFormedAndInOrder) {
  EXPECT_EQ(run(Verb::put, {.rows = splice(5, 5)}).code, Code::invalid);
  EXPECT_EQ(run(Verb::put, {.rows = "\xff"}).code, Code::invalid);
  EXPECT_EQ(run(Verb::put, {.rows = splice(0, 5)}).code, Code::ok);
  EXPECT_EQ(run(Verb::put, {.rows = splice(5, 5)}).code, Code::ok);
  EXPECT_EQ(run(Verb::put, {.rows = splice(5, 5)}).code, Code::invalid);
}

// Replicas of different releases compare this hash, and it covers the shape of the tree.
TEST_F(ApplyBulk, TheStateHashIsFixed) {
  for (std::uint64_t i = 0; i < 20; ++i) run(Verb::put, {.rows = splice(i * 333, 333)});
  run(Verb::del);
  apply({});
  EXPECT_EQ(applied().hash, 2709627533383507890U);
}

}  // namespace
}  // namespace rift::cp
