// Fills the small disk of a local cluster at full speed. Puts must be refused with a hint on what
// to do, no node may end, all nodes must be able to start again, and deletes must make room.
#include <cstring>
#include <filesystem>
#include <fstream>
#include <future>

#include "base/limits.h"
#include "base/rng.h"
#include "tests/integration/nodes.h"
#include "tests/integration/program.h"
#include "tests/small_disk.h"

namespace rift::full_disk_test {
namespace {

constexpr std::size_t disk_mebibytes = 512;
constexpr std::size_t value_bytes = 64 * limits::kibi;
constexpr std::size_t width = 32;

std::string incompressible(std::uint64_t seed) {
  Rng rng(seed);
  std::string bytes(value_bytes, '\0');
  for (std::size_t i = 0; i < bytes.size(); i += 8) {
    const std::uint64_t word = rng.next();
    std::memcpy(bytes.data() + i, &word, 8);
  }
  return bytes;
}

class FullDisk : public ::testing::Test {
 protected:
  void SetUp() override {
    const std::string why_not = test::mount_small_disk(folder_.path(), disk_mebibytes);
    if (!why_not.empty()) GTEST_SKIP() << why_not;
    cluster_ = std::make_unique<test::Nodes>(test::Nodes::Options{.dir = folder_.path() + "/c"});
  }
  void TearDown() override {
    if (!cluster_) return;
    cluster_.reset();
    test::unmount_small_disk(folder_.path());
  }

  // Writes many keys at a time until `refusals` puts in a row were refused because the disk is
  // full. Returns the last answer.
  Answer fill(const std::string& keyspace) {
    constexpr std::size_t refusals = 4 * width;
    const auto client = cluster_->client(std::chrono::seconds(2));
    Answer last;
    for (std::size_t refused = 0; refused < refusals;) {
      std::vector<std::promise<Answer>> answers(width);
      for (auto& answer : answers) {
        client->submit({.keyspace = keyspace,
                        .verb = Verb::put,
                        .key = Bytes("k" + std::to_string(next_)),
                        .value = Bytes(incompressible(next_))},
                       [&answer](Answer reply) { answer.set_value(std::move(reply)); });
        ++next_;
      }
      for (auto& answer : answers) {
        last = answer.get_future().get();
        refused = last.code == Code::disk_full ? refused + 1 : 0;
        done_ += last.is_done() ? 1U : 0U;
      }
      if (cluster_->running().size() < 3) break;
    }
    return last;
  }

  // Fills the disk up to `left` bytes, as another program would.
  void take_room_but(std::uint64_t left) const {
    const std::uint64_t free = std::filesystem::space(folder_.path()).available;
    if (free <= left) return;
    std::ofstream(hog(), std::ios::app) << std::string(free - left, 'x');
  }
  // Returns the end of the logs of nodes that have ended, for the test's report.
  std::string last_words() const {
    std::string words;
    for (const auto& report : cluster_->supervisor().report()) {
      if (report.state == cluster::NodeState::running) continue;
      const std::string log = cluster_->log(report.node);
      words += to_string(report.node) + " " + report.exit_text + "\n" +
               log.substr(log.size() - std::min<std::size_t>(log.size(), 4000));
    }
    return words;
  }
  std::string hog() const { return folder_.path() + "/hog"; }

  test::Folder folder_;
  std::unique_ptr<test::Nodes> cluster_;
  std::uint64_t next_ = 0;
  std::size_t done_ = 0;
};

class FullDiskOf : public FullDisk, public ::testing::WithParamInterface<Mode> {};

TEST_P(FullDiskOf, RefusesPutsAndGetsRoomByDeletes) {
  cluster_->create({.name = "things", .mode = GetParam()});
  Answer refused;
  // Several times, because compactions free some space again, for all three nodes at once.
  for (int i = 0; i < 4; ++i) {
    refused = fill("things");
    ASSERT_EQ(cluster_->running().size(), 3u) << last_words();
  }
  EXPECT_EQ(refused.code, Code::disk_full);
  EXPECT_EQ(refused.outcome, Outcome::not_done);
  EXPECT_THAT(refused.why,
              testing::ContainsRegex("the disk of n[1-3] is full(: [0-9]+ MiB are free, and [1-9][0-9]* "
                                     "MiB are reserved|, and things/[0-9]+ has no quorum without that node)"));
  EXPECT_EQ(refused.hint, "delete keys (deletes are still accepted), or free disk space");
  EXPECT_GT(done_ * value_bytes, disk_mebibytes * limits::mebi / 16);

  const test::Folder elsewhere;
  const test::Program rift(elsewhere);
  std::string text;
  std::string json;
  // A compaction may have freed space. A node also counts its own reserved file as free.
  std::uint64_t left = 48 * limits::mebi;
  const auto is_told = [&] {
    left -= std::min(left, 4 * limits::mebi);
    take_room_but(left);
    text = rift.run({"status", "--endpoints", cluster_->addresses().front()}).out;
    json = rift.run({"status", "--endpoints", cluster_->addresses().front(), "-o", "json"}).out;
    return text.find("this node refuses puts: delete keys") != std::string::npos &&
           json.find("\"full\":true") != std::string::npos;
  };
  EXPECT_TRUE(test::eventually(is_told)) << text << json;
  EXPECT_EQ(test::schema_error(json, "status"), "");
  std::filesystem::remove(hog());
  ASSERT_EQ(cluster_->running().size(), 3u) << last_words();

  cluster_->kill_and_start();
  const auto client = cluster_->client();
  for (std::uint64_t key = 0; key < next_; ++key) {
    const Answer deleted = client->del("things", "k" + std::to_string(key));
    ASSERT_TRUE(deleted.is_done()) << test::describe(deleted) << last_words();
  }
  Answer put;
  EXPECT_TRUE(test::eventually([&] { return (put = client->put("things", "new", "value")).is_done(); }))
      << test::describe(put);
  EXPECT_EQ(cluster_->running().size(), 3u) << last_words();
}

INSTANTIATE_TEST_SUITE_P(Modes, FullDiskOf, ::testing::Values(Mode::cp, Mode::ap),
                         [](const auto& mode) { return std::string(to_string(mode.param)); });

}  // namespace
}  // namespace rift::full_disk_test
