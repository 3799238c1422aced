// Partitions of ap keyspaces move between real processes, tombstones go, and `rift` tells the
// operator about both.
#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "admin/members.h"
#include "base/node_list.h"
#include "benchmarks/steady_load.h"
#include "health/tolerance.h"
#include "tests/integration/load.h"
#include "tests/integration/program.h"

namespace rift::rebalance_test {
namespace {

using bench::SteadyLoad;
using test::eventually;
using test::json;
using testing::HasSubstr;
using testing::IsEmpty;

const NodeId n1{1}, n2{2}, n3{3}, n4{4}, n6{6};

class Operated : public testing::Test {
 protected:
  // Starts `count` nodes, of which the first `founders` form the cluster.
  void start(std::uint32_t count, std::uint32_t founders, const char* repair_rate = "16MiB") {
    ::setenv("RIFT_NODE_COMPARE_EVERY", "500ms", 1);
    ::setenv("RIFT_NODE_PURGE_AFTER", "500ms", 1);
    ::setenv("RIFT_NODE_REPAIR_RATE", repair_rate, 1);
    nodes = std::make_unique<test::Nodes>(count, founders);
  }
  test::Finished run(std::vector<std::string> words) { return nodes->run(std::move(words)); }
  std::string must(const std::vector<std::string>& words) { return nodes->must(words).out; }
  std::vector<test::Acknowledged> fill(std::size_t keys, std::size_t value_bytes = 100) {
    std::vector<test::Acknowledged> writes;
    std::vector<std::pair<std::string, std::string>> pairs;
    for (std::size_t i = 0; i < keys; ++i) {
      pairs.emplace_back(fmt::format("old/{}", i), fmt::format("{:v<{}}", i, value_bytes));
      writes.push_back({.key = pairs.back().first, .value = pairs.back().second, .version = {}});
    }
    for (const Answer& answer : nodes->client()->put_all("carts", pairs, {.level = Level::majority}))
      EXPECT_TRUE(answer.is_done()) << test::describe(answer);
    return writes;
  }
  std::size_t copies_on(NodeId node) {
    const auto keyspace = nodes->keyspace("carts");
    return static_cast<std::size_t>(
        std::count_if(keyspace->partitions.begin(), keyspace->partitions.end(),
                      [&](const auto& partition) { return holds(partition.owners, node); }));
  }
  bool is_every_owner_up() {
    const auto survey = admin::Members({nodes->node(n1).listen}).survey();
    return survey && health::margins_of(*survey, *survey->catalog.find("carts")).all == 0;
  }

  std::unique_ptr<test::Nodes> nodes;
};

double p99_ms(const std::vector<bench::Sample>& samples, Time from, Time to) {
  std::vector<Duration> latencies;
  for (const bench::Sample& sample : samples) {
    if (sample.due >= from && sample.due < to) latencies.push_back(sample.ended - sample.due);
  }
  std::sort(latencies.begin(), latencies.end());
  return to_milliseconds(latencies.at(latencies.size() * 99 / 100));
}

// scripts/bench_repair judges the latencies, on a quiet machine.
TEST_F(Operated, ANodeJoinsOneLeavesAndOneIsReplacedUnderLoad) {
  start(6, 5);
  nodes->create({.name = "carts", .mode = Mode::ap, .read = Level::majority, .write = Level::majority});
  const auto old_writes = fill(3000);
  // Every put adds a key that must move. On a slow machine, an open loop would prolong each move
  // with its keys, and take the CPU from other tests.
  const auto load = MUST(SteadyLoad::start(nodes->addresses(), "carts", {.rate = 500, .in_flight_max = 4}));
  const auto await_puts = [&](std::uint64_t count) {
    const std::uint64_t wanted = load->acknowledged().size() + count;
    return eventually([&] { return load->acknowledged().size() >= wanted; });
  };
  ASSERT_TRUE(await_puts(50));
  const Time calm = steady_now();
  ASSERT_TRUE(await_puts(400));

  const Time changing = steady_now();
  nodes->run_json({"members", "add", nodes->node(n6).listen, "--rebalance"}, "members");
  EXPECT_EQ(copies_on(n6), 8U) << "a sixth of 48";
  EXPECT_EQ(nodes->run_json({"members", "remove", "n2"}, "members")["members"].size(), 5U);
  ASSERT_TRUE(nodes->supervisor().stop(n2));
  const Time killed = steady_now();
  ASSERT_TRUE(nodes->supervisor().kill(n3));
  const Time dead = steady_now();
  std::filesystem::remove_all(nodes->data(n3));
  ASSERT_TRUE(await_puts(100));
  ASSERT_TRUE(nodes->supervisor().start(n3));
  must({"members", "replace", "n3"});
  ASSERT_TRUE(eventually([&] { return is_every_owner_up(); }));
  ASSERT_TRUE(await_puts(50));
  const auto [samples, stale, complaints] = load->stop();

  fmt::print("p99 before: {:.1f} ms, during the changes: {:.1f} ms\n", p99_ms(samples, calm, changing),
             p99_ms(samples, changing, steady_now()));
  // Only a put that was on its way to n3 when it died may be left without an answer.
  const auto is_wrong = [&](const bench::Sample& sample) {
    const bool met_the_kill = !sample.is_read && sample.ended >= killed && sample.due <= dead + std::chrono::seconds(1);
    return sample.outcome == Outcome::not_done || (sample.outcome == Outcome::unknown && !met_the_kill);
  };
  EXPECT_EQ(std::count_if(samples.begin(), samples.end(), is_wrong), 0) << testing::PrintToString(complaints);
  EXPECT_EQ(stale, 0U);
  must({"converge", "carts"});
  EXPECT_EQ(MUST(load->count_lost()), 0U);
  EXPECT_THAT(test::missing(*nodes->client(), "carts", old_writes), IsEmpty());
}

TEST_F(Operated, ASlowMoveIsShownAndAborted) {
  start(4, 3, "1kB");
  nodes->create({.name = "carts", .mode = Mode::ap, .partitions = 4});
  const auto writes = fill(2000, 1000);
  must({"members", "add", nodes->node(n4).listen});
  EXPECT_THAT(must({"keyspace", "rebalance", "--dry-run"}), testing::ContainsRegex("would move from n. to n4"));
  EXPECT_THAT(must({"keyspace", "ls"}), testing::Not(HasSubstr("is moving")));

  const json begun = nodes->run_json({"keyspace", "rebalance", "carts", "--no-wait"}, "rebalance");
  EXPECT_EQ(begun["state"], "begun");
  EXPECT_EQ(begun["moves"].size(), 3U);
  EXPECT_THAT(must({"status"}), HasSubstr("3 partitions are moving"));
  EXPECT_EQ(nodes->run_json({"status"}, "status")["keyspaces"][1]["moves"].size(), 3U);
  EXPECT_EQ(nodes->run_json({"hints"}, "hints")["moving"], 3);
  EXPECT_THAT(run({"converge", "carts", "--within", "0s"}).out, HasSubstr("(moving)"));

  EXPECT_EQ(nodes->run_json({"keyspace", "rebalance", "--abort"}, "rebalance")["moves"], begun["moves"]);
  EXPECT_THAT(must({"keyspace", "ls"}), testing::Not(HasSubstr("is moving")));
  EXPECT_EQ(copies_on(n4), 0U);
  EXPECT_THAT(test::missing(*nodes->client(), "carts", writes, Level::all), IsEmpty());
}

TEST_F(Operated, ADeadOwnerHoldsUpTombstonesUntilItIsGivenUp) {
  start(4, 4);
  must({"keyspace", "create", "carts", "--mode", "ap", "--partitions", "4", "--copies", "2"});
  must({"keyspace", "alter", "carts", "--copies", "3", "--wait"});
  auto writes = fill(200);
  ASSERT_TRUE(nodes->supervisor().kill(n3));
  ASSERT_TRUE(nodes->client()->del("carts", writes.back().key, {.level = Level::majority}).is_done());
  writes.pop_back();
  const auto tombstones = [&] {
    return nodes->run_json({"tombstones", "--ks", "carts"}, "tombstones")["keyspaces"][0];
  };
  ASSERT_TRUE(eventually([&] { return !tombstones()["holdups"].empty(); }));
  EXPECT_THAT(must({"tombstones"}), testing::AllOf(HasSubstr("carts: 1 tombstone;"), HasSubstr("n3 blocks the purge")));

  // Its copies move, but the writes that it alone may keep are not given up without a word.
  const auto removal = [&] { return run({"members", "remove", "n3", "--limit", "500ms"}); };
  ASSERT_TRUE(eventually([&] { return removal().err.find("may hold writes") != std::string::npos; }));
  EXPECT_EQ(copies_on(n3), 0U);
  EXPECT_EQ(nodes->run_json({"members", "recover", "--lost", "n3", "--accept-loss"}, "members")["members"].size(), 3U);
  EXPECT_TRUE(eventually([&] { return tombstones()["tombstones"] == "0"; })) << must({"tombstones"});
  EXPECT_EQ(nodes->run_json({"converge", "carts"}, "converge")["keys"], "199");
  EXPECT_THAT(test::missing(*nodes->client(), "carts", writes, Level::all), IsEmpty());
}

TEST_F(Operated, AdviceWritesNothingAndFollowsTheCopiesThatAreUp) {
  start(3, 3);
  nodes->create({.name = "bank", .mode = Mode::cp});
  must({"keyspace", "create", "carts", "--mode", "ap", "--merge", "set", "--partitions", "2"});
  EXPECT_EQ(nodes->run_json({"keyspace", "ls"}, "keyspaces")["keyspaces"][2]["merge"], "set");
  ASSERT_TRUE(eventually([&] { return is_every_owner_up(); }));
  const json advice = nodes->run_json({"advise", "carts", "--within", "100ms"}, "advise");
  EXPECT_THAT(advice["advice"].get<std::string>(), HasSubstr("no reads were sampled yet"));
  EXPECT_EQ(advice["levels"][1]["survives_failures"], 1);
  EXPECT_GT(advice["levels"][2]["median_ms"], 0);
  EXPECT_THAT(must({"advise", "carts"}), HasSubstr("no reads were sampled yet")) << "its own reads do not count";
  EXPECT_THAT(must({"advise", "bank"}), HasSubstr("is never stale and tolerates 1 failure"));
  for (const std::string& address : nodes->addresses()) {
    for (const char* keyspace : {"bank", "carts"}) EXPECT_THAT(test::own_copy(address, keyspace), IsEmpty());
  }
  ASSERT_TRUE(nodes->supervisor().kill(n3));
  EXPECT_THAT(must({"advise", "carts"}), testing::EndsWith("tolerates no failures; ALL currently fails.\n"));
  EXPECT_EQ(run({"advise", "nothing"}).exit, 2);
  EXPECT_EQ(run({"advise", "carts", "--within", "soon"}).exit, 1);
  EXPECT_EQ(run({"tombstones", "--ks", "bank"}).exit, 2);
}

}  // namespace
}  // namespace rift::rebalance_test
