// Keyspaces that merge or purge: in files, and at the end of a run.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/end_state.h"
#include "chaos/experiment/explain.h"
#include "chaos/experiment/file.h"
#include "memory_system.h"

namespace rift::chaos::experiment {
namespace {

using std::chrono::seconds;
using ::testing::HasSubstr;

std::string ap(const std::string& name, const std::string& more) {
  return "[[keyspace]]\nname = \"" + name + "\"\nmode = \"ap\"\n" + more + "\n";
}
std::string refusal(const std::string& text) {
  const auto parsed = parse_experiment(text, "mine");
  return parsed ? "accepted" : parsed.error().detail;
}

TEST(MergesInAFile, GetTheLoadsThatFitThem) {
  const Experiment file = MUST(parse_experiment(ap("s", "merge = \"set\"") + ap("c", "merge = \"counter\""), "mine"));
  ASSERT_EQ(file.loads.size(), 2U);
  EXPECT_EQ(file.loads[0].workload, load::Workload::cart);
  EXPECT_THAT(file.keyspaces_of(file.loads[0]), testing::ElementsAre(file.find("s")));
  EXPECT_EQ(file.loads[1].workload, load::Workload::counter);
  EXPECT_THAT(file.keyspaces_of(file.loads[1]), testing::ElementsAre(file.find("c")));
  EXPECT_THAT(explain(file), HasSubstr("merge set"));
}

TEST(MergesInAFile, RefuseOtherWorkloadsAndSayWhichFits) {
  const std::string set = ap("s", "merge = \"set\""), stock = "[[load]]\nworkload = \"stock\"\n";
  for (const std::string& text : {set + stock, set + stock + "keyspace = \"s\"", ap("plain", "") + set + stock}) {
    EXPECT_THAT(refusal(text),
                HasSubstr("'stock' cannot run on s, which has merge = \"set\"; use workload = \"cart\""));
  }
  EXPECT_EQ(refusal(set + "[[load]]\ncommand = \"./bot\"\nkeyspace = \"s\""), "accepted");
}

TEST(MergesInAFile, WrongWordsAreNamed) {
  EXPECT_THAT(refusal(ap("s", "merge = \"sets\"")), HasSubstr("did you mean 'set'?"));
  EXPECT_THAT(refusal(ap("s", "purge = \"grease\"")), HasSubstr("did you mean 'grace'?"));
  EXPECT_THAT(refusal("[[keyspace]]\nname = \"b\"\nmode = \"cp\"\nmerge = \"set\""), HasSubstr("merge"));
  EXPECT_TRUE(MUST(parse_experiment(ap("s", "purge = \"grace\""), "mine")).keyspaces.front().grace);
}

class ApAtTheEnd : public testing::Test {
 protected:
  ApAtTheEnd() {
    MUST(system_.start(experiment_, [](Time, const Observation&) {}));
  }
  EndState read() { return read_end_state(system_, "carts", {}, seconds(5)); }
  const Experiment experiment_ = *parse_experiment("nodes = 3", "mine");
  MemorySystem system_;
};

TEST_F(ApAtTheEnd, AnOwnerMayHavePurgedATombstoneButNoValue) {
  system_.only_on[NodeId(2)] = {{.partition = {}, .key = "k", .version = {.hlc = 5}, .deleted = true}};
  EXPECT_TRUE(check::digests_agree(read().digests));
  system_.only_on[NodeId(2)].front().deleted = false;
  EXPECT_FALSE(check::digests_agree(read().digests));
}

TEST_F(ApAtTheEnd, TheNextOwnersOfAMoveAreAwaited) {
  topology::Partition& partition = system_.catalog.keyspaces.at("carts").partitions.front();
  partition.next_owners = {NodeId(1), NodeId(2)};
  system_.on_time = [&](Time now) {
    if (now == Time(seconds(2))) partition.owners = std::exchange(partition.next_owners, {});
  };
  EXPECT_EQ(read().owners, 2U);
}

}  // namespace
}  // namespace rift::chaos::experiment
