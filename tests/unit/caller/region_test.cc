// Which region gets a request.
#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <set>

#include "world.h"

namespace rift::caller {
namespace {

using testing::HasSubstr;

// n1 to n3 are in us, n4 to n6 in eu, n7 to n9 in asia.
std::string continent_of(NodeId node) { return std::array{"us", "eu", "asia"}.at((node.value() - 1) / 3); }

std::shared_ptr<topology::Catalog> continents(const std::vector<std::uint32_t>& owners, std::uint64_t epoch = 10) {
  auto map = std::make_shared<topology::Catalog>(*three_nodes());
  map->epoch = MapEpoch(epoch);
  for (std::uint32_t n = 1; n <= 9; ++n) {
    map->members[NodeId(n)].node = NodeId(n);
    map->members[NodeId(n)].region = continent_of(NodeId(n));
  }
  for (const char* name : {"bank", "carts"})
    map->keyspaces.at(name).partitions.front().owners = std::vector<NodeId>(owners.begin(), owners.end());
  return map;
}

void put_locally(World& w) {
  w.caller.submit(RequestId(1), {.keyspace = "carts", .verb = Verb::put, .level = Level::local_majority, .key = "k"},
                  w.now);
}

// One operation on a random placement, in which some nodes fail in one way each.
struct RegionTrial {
  explicit RegionTrial(Rng rng) {
    std::vector<std::uint32_t> placed;
    const bool is_ap = rng.chance(0.6);
    const bool is_read = !is_ap || rng.chance(0.5);
    // Code::timeout stands for silence, after which an ap write may not be repeated.
    const std::array troubles{Code::unreachable, Code::overloaded, Code::not_ready, Code::level_unreachable,
                              Code::timeout};
    for (std::uint32_t n = 1; n <= 9; ++n) {
      if (rng.chance(0.55) || (n == 9 && placed.empty())) placed.push_back(n);
      if (rng.chance(0.5)) continue;
      const Code trouble = troubles.at(rng.below(is_read ? 5 : 4));
      failing[NodeId(n)] = !is_ap && trouble == Code::level_unreachable ? Code::no_leader : trouble;
    }
    std::swap(placed.front(), placed[rng.below(placed.size())]);
    owners = std::set<NodeId>(placed.begin(), placed.end());
    map = continents(placed);
    const std::array levels{Level::one, Level::majority, Level::each_majority, Level::local_majority,
                            Level::local_majority};
    level = levels.at(rng.below(is_ap ? 5 : 2));
    operation = {.keyspace = is_ap ? "carts" : "bank", .verb = is_read ? Verb::get : Verb::put, .key = "k"};
    topology::Keyspace& keyspace = map->keyspaces.at(operation.keyspace);
    keyspace.read = keyspace.write = levels.at(rng.below(is_ap ? 5 : 2));
    (rng.chance(0.5) ? operation.level : is_read ? keyspace.read : keyspace.write) = level;
    options.deadline = std::chrono::seconds(30);
    options.preference = rng.next();
    options.region = continent_of(NodeId(1 + static_cast<std::uint32_t>(rng.below(9))));
  }

  // Returns whether the operation was done.
  bool run() {
    World w(options, false);
    w.caller.observe(map, w.now);
    w.caller.submit(RequestId(1), operation, w.now);
    while (w.caller.open_count() > 0) {
      const std::vector<Send> sends = w.caller.take_sends();
      if (sends.empty()) w.wait();
      for (const Send& send : sends) {
        asked.push_back(send.node);
        const Code sound = owners.contains(send.node) ? Code::ok : Code::level_unreachable;
        const Code code = failing.contains(send.node) ? failing.at(send.node) : sound;
        if (code != Code::timeout) w.answer(send, code);
      }
    }
    return w.ended().response.outcome == Outcome::done;
  }

  std::set<NodeId> owners;
  std::map<NodeId, Code> failing;
  std::shared_ptr<topology::Catalog> map;
  Level level = Level::one;
  Operation operation;
  Options options;
  std::vector<NodeId> asked;
};

TEST(CallerRegions, RandomFailuresAgreeWithTheModel) {
  int served_elsewhere = 0;
  int kept_in_region = 0;
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    RegionTrial trial{Rng(seed)};
    const bool is_done = trial.run();
    const auto is_own = [&](NodeId node) { return continent_of(node) == trial.options.region; };
    const auto works = [&](NodeId node) { return !trial.failing.contains(node); };
    const bool works_here = std::ranges::any_of(trial.owners, [&](NodeId node) { return is_own(node) && works(node); });
    const bool works_anywhere = std::ranges::any_of(trial.owners, works);
    const bool is_local = trial.level == Level::local_majority;
    const auto first_far = std::ranges::find_if_not(trial.asked, is_own);

    ASSERT_EQ(is_done, is_local ? works_here : works_anywhere) << "seed " << seed;
    kept_in_region += works_anywhere && !is_done ? 1 : 0;
    if (first_far == trial.asked.end()) continue;
    ASSERT_FALSE(is_local || works_here) << "seed " << seed;
    ASSERT_EQ(std::ssize(std::set(trial.asked.begin(), first_far)), std::ranges::count_if(trial.owners, is_own))
        << "seed " << seed;
    served_elsewhere += is_done ? 1 : 0;
  }
  EXPECT_GT(served_elsewhere, 100);
  EXPECT_GT(kept_in_region, 100);
}

TEST(CallerRegions, CpWritesAndReadsAtAllGoToTheLeader) {
  World w({.region = "eu"});
  w.caller.observe(continents({1, 4, 7}), w.now);
  w.open_window();
  w.put(1, "bank");
  EXPECT_EQ(w.sent().node, NodeId(1));
  w.caller.submit(RequestId(2), {.keyspace = "bank", .level = Level::all, .key = "k"}, w.now);
  EXPECT_EQ(w.sent().node, NodeId(1));
  w.get(3, "bank");
  const Send nearby = w.sent();
  EXPECT_EQ(nearby.node, NodeId(4));
  w.answer(nearby, Code::token_not_met);
  const Send second = w.sent();
  EXPECT_EQ(second.node, NodeId(1));
  w.answer(second, Code::token_not_met);
  EXPECT_EQ(w.ended().response.code, Code::token_not_met);
}

TEST(CallerRegions, ALeaderInTheOwnRegionComesBeforeItsFollowers) {
  World w({.region = "us"});
  w.caller.observe(continents({2, 1, 4}), w.now);
  w.open_window();
  w.get(1, "bank");
  EXPECT_EQ(w.sent().node, NodeId(1));
}

TEST(CallerRegions, AnApScanIgnoresALocalDefault) {
  World w({.region = "eu"});
  const auto map = continents({1});
  map->keyspaces.at("carts").read = Level::local_majority;
  w.caller.observe(map, w.now);
  w.caller.submit(RequestId(1), {.keyspace = "carts", .verb = Verb::scan, .operands = Operands{.keys_max = 1}}, w.now);
  EXPECT_EQ(w.sent().node, NodeId(1));
}

TEST(CallerRegions, TheFirstMapDecidesEvenIfTheLabelsComeLater) {
  World w({}, false);
  const auto half_labelled = continents({1, 4, 7}, 9);
  half_labelled->members.at(NodeId(9)).region.clear();
  w.caller.observe(half_labelled, w.now, {}, Time::max(), NodeId(5));
  w.get(2, "carts");
  EXPECT_EQ(w.sent().node, NodeId(1));
  w.caller.observe(continents({1, 4, 7}), w.now, {}, Time::max(), NodeId(8));
  put_locally(w);
  EXPECT_EQ(w.sent().node, NodeId(4));
}

TEST(CallerRegions, ARegionWithoutMembersRefusesAfterAFreshMap) {
  World w({.region = "mars"});
  w.caller.observe(continents({1, 4, 7}), w.now);
  put_locally(w);
  EXPECT_TRUE(w.caller.take_map_request());
  w.caller.observe(continents({1, 4, 7}), w.now);
  EXPECT_TRUE(w.silent());
  EXPECT_EQ(w.ended().response.code, Code::level_unreachable);
}

TEST(CallerRegions, AnUnknownNameMattersOnlyInAClusterWithRegions) {
  EXPECT_TRUE(check_region(*three_nodes(), "mars"));
  EXPECT_TRUE(check_region(*continents({1}), "eu"));
  EXPECT_THAT(check_region(*continents({1}), "mars").error().detail, HasSubstr("asia, eu, us"));
}

TEST(CallerRegions, TheRefusalOfAnEarlierReleaseSaysToUpgrade) {
  World w;
  put_locally(w);
  w.caller.receive(refuse(w.sent().request.id, Code::invalid, "unknown consistency level 5"), w.now);
  const Response response = w.ended().response;
  EXPECT_EQ(response.outcome, Outcome::not_done);
  EXPECT_THAT(response.hint, HasSubstr("upgrade"));
}

}  // namespace
}  // namespace rift::caller
