// A bit flips in a table file of a real node. Nobody reads the keys, and nobody helps the node.
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "tests/integration/load.h"

namespace rift::rot_test {
namespace {

namespace fs = std::filesystem;

constexpr NodeId victim{3};

class Rot : public testing::Test {
 protected:
  Rot() {
    ::setenv("RIFT_NODE_SCRUB_EVERY", "1s", 1);
    nodes_ = std::make_unique<test::Nodes>(3);
  }
  void fill(const std::string& keyspace) {
    std::vector<std::pair<std::string, std::string>> pairs;
    for (int i = 0; i < 1000; ++i) pairs.emplace_back(fmt::format("key{}", i), fmt::format("{:v<100}", i));
    for (const auto& [key, value] : pairs) writes_.push_back({.key = key, .value = value, .version = {}});
    const auto is_done = [](const Answer& answer) { return answer.is_done(); };
    ASSERT_TRUE(test::eventually([&] {
      const auto answers = nodes_->client()->put_all(keyspace, pairs, {.level = Level::all});
      return std::all_of(answers.begin(), answers.end(), is_done);
    }));
  }
  // A start moves the log to table files, of which that of the ap records is the largest.
  void flip_a_bit(NodeId node) {
    ASSERT_TRUE(nodes_->supervisor().stop(node));
    ASSERT_TRUE(nodes_->supervisor().start(node));
    ASSERT_TRUE(nodes_->supervisor().stop(node));
    fs::path largest;
    for (const auto& file : fs::directory_iterator(nodes_->data(node) + "/store")) {
      const bool is_larger = largest.empty() || file.file_size() > fs::file_size(largest);
      if (file.path().extension() == ".sst" && is_larger) largest = file.path();
    }
    std::fstream file(largest, std::ios::in | std::ios::out | std::ios::binary);
    const auto at = static_cast<std::streamoff>(fs::file_size(largest) / 3);
    const int byte = file.seekg(at).get();
    file.seekp(at).put(static_cast<char>(byte ^ 1)).flush();
    ASSERT_TRUE(nodes_->supervisor().start(node));
  }
  template <class Holds>
  bool comes_to(NodeId node, const std::string& name, Holds holds) {
    return test::eventually([&] {
      const auto status = AdminClient(nodes_->node(node).listen).status();
      if (!status) return false;
      const auto& replicas = status->status.replicas;
      return std::any_of(replicas.begin(), replicas.end(),
                         [&](const ReplicaStatus& replica) { return replica.name == name && holds(replica); });
    });
  }

  std::unique_ptr<test::Nodes> nodes_;
  std::vector<test::Acknowledged> writes_;
};

TEST_F(Rot, T37ADamagedBlockIsFoundByTheScrubAndMendedFromTheOthers) {
  nodes_->create({.name = "carts", .mode = Mode::ap, .partitions = 1});
  fill("carts");
  flip_a_bit(victim);
  const int pid = nodes_->node(victim).pid;
  ASSERT_TRUE(comes_to(victim, "carts/0", [](const ReplicaStatus& replica) {
    return replica.role == ReplicaRole::owner && replica.counters.at(Counter::damaged_records) > 0 &&
           replica.counters.at(Counter::scrubs) > 0;
  }));
  EXPECT_EQ(nodes_->node(victim).pid, pid);
  ASSERT_TRUE(nodes_->supervisor().kill(NodeId(1)));
  ASSERT_TRUE(nodes_->supervisor().kill(NodeId(2)));
  EXPECT_THAT(test::missing(*nodes_->client_of(victim), "carts", writes_, Level::one), testing::IsEmpty());
}

TEST_F(Rot, AnOnlyCopyStopsAndKeepsItsFiles) {
  nodes_->create({.name = "solo", .mode = Mode::ap, .copies = 1, .partitions = 1});
  fill("solo");
  const NodeId owner = nodes_->keyspace("solo")->partitions.front().owners.front();
  flip_a_bit(owner);
  ASSERT_TRUE(test::eventually([&] {
    std::ifstream log(cluster::node_folder(nodes_->plan(), owner) + "/log");
    return std::string(std::istreambuf_iterator<char>(log), {}).find("engine.not_salvaged") != std::string::npos;
  }));
  ASSERT_TRUE(
      comes_to(owner, "solo/0", [](const ReplicaStatus& replica) { return replica.role == ReplicaRole::stopped; }));
  EXPECT_FALSE(nodes_->client_of(owner)->get("solo", "key1", {.deadline = std::chrono::seconds(1)}).is_done());
}

}  // namespace
}  // namespace rift::rot_test
