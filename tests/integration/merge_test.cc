// Siblings, sets and counters through the public SDK and through `rift`, on three real processes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "riftkv/client.h"
#include "tests/integration/nodes.h"

namespace rift::test::merge_test {
namespace {

using testing::HasSubstr;
using Words = std::vector<std::string>;

enum : int { done = 0, usage = 1, not_done = 2 };
constexpr riftkv::Level one = riftkv::Level::one;
constexpr riftkv::Level all = riftkv::Level::all;

// One cluster for all cases, each with keys of its own. A keyspace is named after its merge policy.
class Merges : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    nodes_.emplace(Nodes::ByCommand{});
    for (const std::string merge : {"lww", "siblings", "set", "counter"}) {
      const Finished created = run({"keyspace", "create", merge, "--mode", "ap", "--merge", merge, "--read", "all",
                                    "--write", "all", "--partitions", "2"});
      ASSERT_EQ(created.exit, done) << created.err;
    }
  }
  static void TearDownTestSuite() { nodes_.reset(); }
  // Level all is refused until every node knows the keyspaces and has noticed the last heal.
  void SetUp() override { heal(); }
  static void heal() {
    ASSERT_EQ(run({"net", "heal"}).exit, done);
    for (const char* node : {"n1", "n2", "n3"})
      ASSERT_TRUE(eventually([&] { return run({"get", "--ks", "counter", "k", "--via", node}).exit == done; }));
  }

  static Finished run(Words words) { return nodes_->run(std::move(words)); }
  static json json_of(Words words, const std::string& schema = "reply") {
    return nodes_->run_json(std::move(words), schema);
  }
  static Words values_in(const json& list) {
    Words values;
    for (const json& item : list) values.push_back(item.at("value"));
    return values;
  }
  // A client of this node only.
  static riftkv::Client at(std::uint32_t node) {
    return *riftkv::Client::connect(
        {.endpoints = {nodes_->node(NodeId(node)).listen}, .pinned = true, .deadline = patience});
  }

  static inline std::optional<Nodes> nodes_;
};

TEST_F(Merges, KeepWhatBothSidesOfASplitWrote) {
  const riftkv::Client small = at(1), large = at(2);
  small.keyspace("siblings").put("split", "first").or_throw();
  small.keyspace("set").add_elements("split", {"bread", "milk"}).or_throw();
  const riftkv::Context first = small.keyspace("siblings").get("split")->context();

  ASSERT_EQ(run({"net", "cut", "n1", "/", "n2,n3"}).exit, done);
  small.keyspace("siblings").replace("split", first, "small", {.level = one}).or_throw();
  large.keyspace("siblings").replace("split", first, "large", {.level = one}).or_throw();
  small.keyspace("set").add_elements("split", {"milk", "tea"}, {.level = one}).or_throw();
  large.keyspace("set").remove_elements("split", {"bread", "milk"}, {.level = one}).or_throw();
  EXPECT_EQ(*small.keyspace("counter").add("split", 1, {.level = one}), 1);
  EXPECT_EQ(*large.keyspace("counter").add("split", 10, {.level = one}), 10);
  for (const riftkv::Client& side : {small, large})
    side.keyspace("counter").add("split", 100, {.level = one, .request_id = "both"}).or_throw();
  EXPECT_THAT(run({"inspect", "--ks", "counter", "split"}).out, HasSubstr("\n! n1"));

  heal();
  EXPECT_THAT(small.keyspace("siblings").get("split")->values(), testing::UnorderedElementsAre("small", "large"));
  EXPECT_EQ(large.keyspace("set").get("split")->values(), (Words{"milk", "tea"}));
  EXPECT_EQ(large.keyspace("counter").get("split")->number(), 111);
  EXPECT_TRUE(eventually([] {
    return run({"inspect", "--ks", "counter", "split"}).out.ends_with("3 of 3 replicas hold the same state\n");
  }));
}

TEST_F(Merges, SdkRemovesOnlyTheSiblingsThatItHasRead) {
  const riftkv::Keyspace notes = at(1).keyspace("siblings");
  const riftkv::Item absent = *notes.get("sdk");
  EXPECT_EQ(absent.values(), Words{});
  notes.replace("sdk", absent.context(), "a").or_throw();
  EXPECT_EQ(notes.discard("sdk", {}).code(), riftkv::Code::invalid);
  EXPECT_EQ(notes.get("sdk")->value(), "a");
  notes.put("sdk", "b").or_throw();
  const riftkv::Item two = *notes.get("sdk");
  EXPECT_EQ(two.values(), (Words{"a", "b"}));
  EXPECT_THROW(two.value(), riftkv::Failure);
  EXPECT_THROW(two.value_or(""), riftkv::Failure);

  notes.put("sdk", "c").or_throw();
  notes.replace("sdk", riftkv::Context(two.context().bytes()), "ab").or_throw();
  const riftkv::Item scanned = *notes.scan("sdk", {.level = one}).begin();
  EXPECT_EQ(scanned.values(), (Words{"c", "ab"}));
  EXPECT_EQ(notes.multi_get({"none", "sdk"})->at(1).context(), scanned.context());
  notes.put("sdk", "d").or_throw();
  notes.discard("sdk", scanned.context()).or_throw();
  EXPECT_EQ(notes.get("sdk")->values(), Words{"d"});
}

TEST_F(Merges, SdkNeverTakesASetForOneValue) {
  const riftkv::Keyspace carts = at(1).keyspace("set");
  carts.add_elements("sdk", {"tea"}).or_throw();
  EXPECT_THROW(carts.get("sdk")->value(), riftkv::Failure);
  EXPECT_EQ(carts.multi_get({"sdk"})->at(0).values(), Words{"tea"});
  EXPECT_EQ(carts.scan("sdk", {.level = one}).begin()->values(), Words{"tea"});
  EXPECT_THROW(carts.scan("sdk", {.level = one, .keys_only = true}).begin()->values(), riftkv::Failure);
  EXPECT_EQ(carts.add_elements("sdk", {}).code(), riftkv::Code::invalid);
  carts.remove_elements("sdk", {"tea"}).or_throw();
  EXPECT_FALSE(carts.get("sdk", {.level = all})->found());
}

TEST_F(Merges, GetShowsSiblingsAndMisleadsNoScript) {
  json_of({"put", "--ks", "siblings", "cli", "a"});
  EXPECT_EQ(run({"get", "--ks", "siblings", "cli", "-o", "raw"}).out, "a");
  json_of({"put", "--ks", "siblings", "cli", "b"});
  const json read = json_of({"get", "--ks", "siblings", "cli"});
  EXPECT_FALSE(read.contains("value"));
  EXPECT_EQ(values_in(read.at("siblings")), (Words{"a", "b"}));
  const std::string context = read.at("context");

  const Finished text = run({"get", "--ks", "siblings", "cli"});
  EXPECT_EQ(std::pair(text.exit, text.out), (std::pair<int, std::string>(not_done, "a\nb\n")));
  EXPECT_THAT(text.err, HasSubstr("context " + context + "\n"));
  for (const char* flag : {"--output=raw", "--value-file=-"}) {
    const Finished raw = run({"get", "--ks", "siblings", "cli", flag});
    EXPECT_EQ(std::pair(raw.exit, raw.out), (std::pair<int, std::string>(not_done, ""))) << flag;
  }
  EXPECT_EQ(run({"mget", "--ks", "siblings", "cli"}).out, "cli\ta\ncli\tb\n");
  EXPECT_EQ(json_of({"scan", "--ks", "siblings", "--prefix=cli"}).at("results").at("items").at(0).at("context"),
            context);

  EXPECT_EQ(run({"put", "--ks", "siblings", "cli", "ab", "--context", "null"}).exit, usage);
  EXPECT_EQ(run({"del", "--ks", "siblings", "cli", "--context", ""}).exit, usage);
  json_of({"put", "--ks", "siblings", "cli", "ab", "--context", context});
  json_of({"del", "--ks", "siblings", "cli", "--context", context});
  EXPECT_EQ(json_of({"get", "--ks", "siblings", "cli"}).at("value"), "ab");
}

TEST_F(Merges, AddAndRemoveChangeASet) {
  json_of({"add", "--ks", "set", "cli", "tea", "milk", "a,b", "\xff"});
  EXPECT_EQ(json_of({"get", "--ks", "set", "cli"}).at("elements").at(3).at("value_base64"), "/w==");
  json_of({"remove", "--ks", "set", "cli", "\xff", "tea", "never"});
  const Finished text = run({"get", "--ks", "set", "cli"});
  EXPECT_EQ(std::pair(text.exit, text.out), (std::pair<int, std::string>(done, "a,b\nmilk\n")));
  EXPECT_EQ(run({"scan", "--ks", "set", "--prefix=cli"}).out, "cli\ta,b\ncli\tmilk\n");
  EXPECT_THAT(values_in(json_of({"inspect", "--ks", "set", "cli"}, "inspect").at("owners").at(0).at("parts")),
              testing::UnorderedElementsAre("a,b", "milk"));
}

TEST_F(Merges, IncrCountsARequestIdOnceAtWhicheverNode) {
  EXPECT_EQ(run({"incr", "--ks", "counter", "cli", "--by=-5", "--request-id", "a", "--via", "n1"}).out, "-5\n");
  const json again = json_of({"incr", "--ks", "counter", "cli", "--by=-5", "--request-id", "a", "--via", "n2"});
  EXPECT_EQ(again.at("value"), "-5");
  EXPECT_EQ(again.at("receipt").at("duplicate"), true);
  EXPECT_EQ(json_of({"inspect", "--ks", "counter", "cli"}, "inspect").at("owners").at(0).at("parts").at(0).at("delta"),
            "-5");
  EXPECT_EQ(run({"incr", "--ks", "counter", "cli"}).out, "-4\n");
  EXPECT_EQ(run({"get", "--ks", "counter", "cli"}).out, "-4\n");
}

TEST_F(Merges, ARefusedVerbNamesTheOneThatFits) {
  const std::vector<std::pair<Words, std::string>> refusals = {
      {{"put", "--ks", "set", "k", "v"}, "rift add --ks set k ELEMENT"},
      {{"put", "--ks", "counter", "k", "v"}, "rift incr --by N --ks counter k"},
      {{"add", "--ks", "lww", "k", "v"}, "--merge set"},
      {{"incr", "--ks", "siblings", "k"}, "--merge counter"},
      {{"put", "--ks", "lww", "k", "v", "--context", "00"}, "--merge siblings"}};
  for (const auto& [words, way_out] : refusals) {
    const Finished refused = run(words);
    EXPECT_EQ(refused.exit, not_done) << way_out;
    EXPECT_THAT(refused.err, HasSubstr(way_out));
  }
}

}  // namespace
}  // namespace rift::test::merge_test
