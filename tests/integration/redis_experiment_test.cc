// Experiments with `protocol = "redis"`, on real processes. The first test needs Redis and
// redis-py, which scripts/setup installs.
#include <filesystem>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/integration/program.h"

namespace rift::redis_experiment_test {
namespace {

using nlohmann::json;
using test::Finished;
using test::Folder;
using test::Program;
using ::testing::HasSubstr;

// Redis works in the directory of its node.
std::size_t count_processes_in(const std::string& folder) {
  std::size_t count = 0;
  std::error_code gone;
  for (const auto& process : std::filesystem::directory_iterator("/proc", gone))
    count += std::filesystem::read_symlink(process.path() / "cwd", gone).string().starts_with(folder) ? 1 : 0;
  return count;
}

TEST(RedisExperiment, ASplitGivesALockTwoHoldersOnRedisAndNeverOnCp) {
  const Folder folder;
  const std::string out = folder.path() + "/out";
  const Finished run =
      Program(folder, {"TMPDIR=" + folder.path()}).run({"chaos", "run", "redis", "--out", out, "-o", "json"});
  ASSERT_EQ(run.exit, 0) << run.out << run.err;
  EXPECT_EQ(test::schema_error(run.out, "results"), "");
  const json rows = json::parse(run.out).at("rows");
  const json &cp = rows.at(0), &ap = rows.at(1), &redis = rows.at(2);

  EXPECT_EQ(cp.at("verdict"), "PASS");
  EXPECT_EQ(cp.at("linearizable"), true);
  EXPECT_NE(cp.at("sides").at("majority").at("ok"), "0");
  EXPECT_EQ(cp.at("lost_writes"), "0");

  EXPECT_THAT(ap.at("reasons").dump(), HasSubstr("every lock was refused: UNSUPPORTED SET"));
  EXPECT_NE(ap.at("lost_writes"), "0");

  ASSERT_EQ(redis.at("verdict"), "EXPECTED") << redis.at("reasons");
  EXPECT_EQ(redis.at("mode"), "redis");
  EXPECT_EQ(redis.at("digests_equal"), true);
  EXPECT_THAT(redis.at("broken_objects").dump(), HasSubstr("two clients held the lock concurrently"));
  ASSERT_FALSE(redis.at("lost").empty());
  for (const json& lost : redis.at("lost")) EXPECT_EQ(lost.at("acknowledged"), true) << lost;
  EXPECT_THAT(test::read_text(out + "/report.html"), HasSubstr("Redis with Sentinel <small>redis"));
  EXPECT_EQ(count_processes_in(folder.path()), 0U);
}

TEST(RedisExperiment, WithoutRedisTheRunSaysSoAndGoesOn) {
  const Folder folder;
  const std::string path = folder.path() + "/mine.toml";
  std::ofstream(path) << R"(protocol = "redis"
nodes = 3
length = "3s"
keyspace = [{name = "bank"}, {name = "sets", mode = "ap", merge = "set"},
            {name = "sums", mode = "ap", merge = "counter"}, {name = "redis", mode = "redis"}]
load = [{workload = "cas", level = "majority"}, {workload = "cart"}, {workload = "counter"}]
)";
  const Finished run = Program(folder, {"PATH=" + folder.path(), "RIFT_STORES=" + folder.path()})
                           .run({"chaos", "run", path, "--out", folder.path() + "/out", "-o", "json"});
  ASSERT_EQ(run.exit, 0) << run.out << run.err;
  const json rows = json::parse(run.out).at("rows");
  for (std::size_t i = 0; i < 3; ++i) {
    EXPECT_EQ(rows.at(i).at("digests_equal"), true);
    EXPECT_EQ(rows.at(i).at("reasons"), json::array());
  }
  EXPECT_EQ(rows.at(3).at("verdict"), "SKIPPED");
  EXPECT_THAT(rows.at(3).at("reasons").dump(), HasSubstr("Redis with Sentinel is not installed"));
}

TEST(RedisExperiment, TheSimulatorNamesTheWayOut) {
  const Folder folder;
  const Finished run = Program(folder).run({"chaos", "run", "redis", "--on", "sim", "--out", folder.path() + "/out"});
  EXPECT_EQ(run.exit, 1);
  EXPECT_THAT(run.err, HasSubstr("no Redis port: run this experiment with --on processes"));
}

}  // namespace
}  // namespace rift::redis_experiment_test
