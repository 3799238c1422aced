// Values on both sides of the size from which they go to blob files, on real nodes: they are read
// back after a flush, and their space comes back after a drop.
#include <filesystem>

#include "base/rng.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"
#include "tests/kit/noise.h"

namespace rift::large_values_test {
namespace {

class LargeValues : public testing::Test {
 protected:
  LargeValues() {
    Rng random(1);
    for (int i = 100; i < 356; ++i)
      pairs.emplace_back("k" + std::to_string(i), noise(random, i % 4 == 0 ? 40'000 : 30'000));
    for (const auto& [name, mode] : {std::pair("bank", Mode::cp), std::pair("carts", Mode::ap)}) {
      nodes.create({.name = name, .mode = mode, .copies = 1, .partitions = 1});
      write_all(name);
    }
  }
  void write_all(const std::string& keyspace) {
    for (const Answer& answer : nodes.client()->put_all(keyspace, pairs))
      ASSERT_TRUE(answer.is_done()) << test::describe(answer);
  }
  std::uint64_t stored_bytes() {
    return MUST(AdminClient(nodes.node(n1).listen, test::patience).reclaim(false)).stored_bytes;
  }

  const NodeId n1{1};
  test::Nodes nodes{1};
  std::vector<std::pair<std::string, std::string>> pairs;
};

TEST_F(LargeValues, ABurstAfterARestartFindsAllOfThem) {
  MUST(nodes.supervisor().kill(n1));
  MUST(nodes.supervisor().restart(n1));
  const auto client = nodes.client();
  for (const std::string keyspace : {"bank", "carts"}) {
    ASSERT_TRUE(client->get(keyspace, "a miss turns prefetching on").is_done());
    // Its answer is too large, but the node reads the values together.
    std::vector<std::string> words = {"mget", "--ks", keyspace};
    for (const auto& [key, value] : pairs) words.push_back(key);
    nodes.run(words);
    for (const auto& [key, value] : pairs) ASSERT_TRUE(client->get(keyspace, key).value == value) << keyspace << key;
  }
}

TEST_F(LargeValues, ADropFreesTheirSpaceByItselfOrOnCommand) {
  const test::Finished forced = nodes.run({"reclaim", "-o", "json"});
  ASSERT_EQ(forced.exit, 0) << forced.out << forced.err;
  EXPECT_EQ(test::schema_error(forced.out, "reclaim"), "");
  EXPECT_GT(stored_bytes(), 15 * limits::mebi);
  ASSERT_EQ(nodes.run({"keyspace", "drop", "bank", "--yes"}).exit, 0);
  EXPECT_TRUE(test::eventually([&] { return stored_bytes() < 9 * limits::mebi; }, std::chrono::minutes(2)));
  ASSERT_EQ(nodes.run({"keyspace", "drop", "carts", "--yes"}).exit, 0);
  EXPECT_EQ(nodes.run({"reclaim", "n1"}).exit, 0);
  EXPECT_LT(stored_bytes(), limits::mebi);
  EXPECT_THAT(nodes.run({"reclaim", "n7"}).err, testing::HasSubstr("no member"));
}

}  // namespace
}  // namespace rift::large_values_test
