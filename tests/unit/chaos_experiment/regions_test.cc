#include "chaos/experiment/regions.h"

#include <gmock/gmock.h>

#include "chaos/experiment/built_in.h"
#include "chaos/experiment/explain.h"
#include "chaos/experiment/faults_of.h"
#include "tests/unit/chaos_experiment/parsed.h"

namespace rift::chaos::experiment {
namespace {

const std::string us_and_eu = "region = [{name = 'us', nodes = 'n3, n1'}, {name = 'eu', nodes = 2}]\n";
const std::string atlantic = us_and_eu + "round_trip.eu.us = '100ms'\n";

TEST(Regions, DecideTheSizeAndTheLimitsOfAnExperiment) {
  const Experiment made = parsed(atlantic + "spares = 1\nexpect.bank.strict = true");
  EXPECT_EQ(made.nodes, 3U);
  EXPECT_THAT(explain(made), testing::HasSubstr("us: n1 n3; eu: n2 n4\nround trip us.eu 100 ms"));
  EXPECT_EQ(made.loads.front().shape.timeout, std::chrono::milliseconds(1400));
  EXPECT_EQ(parsed(atlantic + "step = [{at = '1s', kill = 'eu'}]").length, std::chrono::seconds(22));
  EXPECT_EQ(made.grace(), std::chrono::milliseconds(3500));
  EXPECT_EQ(made.demands.at("bank").answered_within, std::chrono::milliseconds(3500));
  EXPECT_EQ(made.demands.at("carts").answered_within, std::chrono::seconds(11));
  EXPECT_EQ(parsed(atlantic + "load = [{timeout = '1s'}]").loads.front().shape.timeout, std::chrono::seconds(1));
}

TEST(Regions, SelectTheirNodesAfterNamesAndBeforeRandomOnes) {
  fault::Facts facts;
  facts.nodes = unplaced_nodes({}, 5);  // n5 has joined
  facts.leader = [](const std::string&) { return NodeId(3); };
  const auto cut = [&](const std::string& where) {
    Rng rng(1);
    const Experiment made = parsed(atlantic + "step = [{at = '1s', cut = '" + where + "'}]");
    return fault::describe(MUST(faults_of(made.steps.front(), facts, rng)).front());
  };
  EXPECT_EQ(cut("EU / rest"), "cut n2 n4 / n1 n3 n5");
  EXPECT_EQ(cut("us / leader"), "cut n1 n5 / n3");
  EXPECT_EQ(cut("any, any / us"), "cut n2 n4 / n1 n3 n5");
}

TEST(Regions, AWrongFileSaysWhatIsWrong) {
  const std::pair<std::string, const char*> cases[] = {
      {"region = [{nodes = 1}]", "needs a name"},
      {"region = [{name = 'a'}]", "needs its nodes"},
      {"region = [{name = 'a', nodes = ''}]", "needs its nodes"},
      {"region = [{name = 'a', nodes = 0}]", "from 1 to 64"},
      {"region = [{name = 'a', nodes = 'n1, n1'}]", "n1 is named twice"},
      {"region = [{name = 'a', nodes = 'n1, n3'}]", "n2 is in no region"},
      {"region = [{name = 'rest', nodes = 1}]", "'rest' already selects"},
      {"region = [{name = 'n7', nodes = 1}]", "'n7' already selects"},
      {"region = [{name = '<b>', nodes = 1}]", "lowercase letters"},
      {"region = [{name = 'a', nodes = 1}, {name = 'a', nodes = 1}]", "two regions called a"},
      {"region = [{name = 'a', nodes = 1}, {name = 'b', nodes = 'n1'}]", "n1 is already in the region a"},
      {"region = [{name = 'a', nodes = 33}, {name = 'b', nodes = 32}]", "more than 64 nodes"},
      {"round_trip.a.b = '1ms'", "needs regions"},
      {"keyspace = [{name = 'k', leader_region = 'us'}]", "needs regions"},
      {us_and_eu, "between us and eu is missing"},
      {us_and_eu + "round_trip.us.eu = 90", "a unit and quotes, such as us.eu"},
      {us_and_eu + "round_trips.us.eu = '90ms'", "did you mean 'round_trip'"},
      {us_and_eu + "round_trip.us.eu = '2s'", "at most 1s"},
      {atlantic + "round_trip.us.eu = '100ms'", "given twice"},
      {atlantic + "round_trip.us.us = '1ms'", "two different regions"},
      {atlantic + "round_trip.us.eur = '1ms'", "did you mean 'eu'"},
      {atlantic + "nodes = 5", "the regions have 4 nodes"},
      {atlantic + "keyspace = [{name = 'k', leader_region = 'asia'}]", "no node is in the region asia"},
      {atlantic + "load = [{level = 'local_quorum'}]", "bank is a cp keyspace"},
      {atlantic + "traffic = [{levels.bank.read = 'each_majority'}]", "bank is a cp keyspace"},
      {"load = [{keyspace = 'carts', max_staleness = '1s'}]", "needs a cp keyspace"},
      {"load = [{read_level = 'one', max_staleness = '1s'}]", "replaces 'read_level'"},
      {atlantic + "step = [{at = '1s', cut = 'usa / rest'}]", "did you mean 'us'"},
      {atlantic + "step = [{at = '1s', cut = 'us / us'}]", "us is named twice"},
      {atlantic + "step = [{at = '1s', members = 'remove us'}]", "only one member"}};
  for (const auto& [text, why] : cases) EXPECT_THAT(error_of(text), testing::HasSubstr(why)) << text;
}

TEST(Regions, OptionsAndFilesAgreeOnTheThreeContinents) {
  EXPECT_EQ(MUST(parse_regions({.regions = "us,eu,asia"})), fault::three_continents(9));
  EXPECT_EQ(MUST(find_experiment("regions")).geography, fault::three_continents(9));
}

TEST(Regions, OptionsShareTheNodesAndFillInRoundTrips) {
  const auto made = MUST(parse_regions({.regions = "a,b=1,d", .round_trips = {"0.5s", "d.a=1.5ms"}, .nodes = 4}));
  EXPECT_EQ(describe_regions(made), "a: n1 n2; b: n3; d: n4");
  EXPECT_EQ(describe_round_trips(made), "a.b 500 ms, a.d 1.5 ms, b.d 500 ms");
  for (const char* wrong : {"us,", "us=0", "us=x", "us=2", "us=3,eu", "us,mars", "us,us"})
    EXPECT_FALSE(parse_regions({.regions = wrong, .nodes = 3})) << wrong;
  for (const char* wrong : {"", "us=1.5ms", "us.eu", "us.eu=", "us.asia=1ms", "2s"})
    EXPECT_FALSE(parse_regions({.regions = "us,eu", .round_trips = {wrong}})) << wrong;
}

}  // namespace
}  // namespace rift::chaos::experiment
