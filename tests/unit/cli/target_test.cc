// Which cluster a command talks to, and which one its advice names.
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "cli/local/supervise.h"
#include "cluster/control.h"
#include "cluster/plan.h"
#include "tests/unit/api_client/fake_node.h"
#include "tests/unit/cli/run_rift.h"

namespace rift::cli {
namespace {

// A restart has just failed, so the program must not suggest it again.
TEST(PrintedCommands, AreNotTheOneThatHasJustFailed) {
  char folder[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  const auto supervisor = MUST(cluster::ControlServer::create(cluster::control_path(folder), [](const std::string&) {
    return std::string(
        R"({"ok":false,"code":"io","why":"n2 did not start","nodes":[{"node":"n2","state":"stopped"}]})");
  }));
  const Ran ran = run_rift({"cluster", "restart", "n2", "--dir", folder});
  EXPECT_EQ(ran.exit, 1);
  EXPECT_NE(ran.err.find("n2 did not start"), std::string::npos) << ran.err;
  EXPECT_EQ(ran.err.find("try "), std::string::npos) << ran.err;
  std::filesystem::remove_all(folder);
}

TEST(Endpoints, ThatAreNoneAreRefusedWithAnExample) {
  ::setenv("RIFT_ENDPOINTS", "127.0.0.1", 1);
  EXPECT_NE(run_rift({"keyspace", "ls"}).err.find("use host:port"), std::string::npos) << "no port";
  ::unsetenv("RIFT_ENDPOINTS");
  const std::string address = "http://127.0.0.1:7001";
  for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{
           {"get", "--ks", "bank", "k", "--endpoints", address},
           {"get", "--ks", "bank", "k", "--endpoints", "127.0.0.1:1", "--via", address},
           {"status", "--endpoints", address},
           {"members", "add", address, "--endpoints", "127.0.0.1:1"},
           {"cluster", "init", address}}) {
    const Ran ran = run_rift(words);
    EXPECT_NE(ran.exit, 0);
    EXPECT_NE(ran.err.find("'" + address + "' is not a valid node address: use host:port"), std::string::npos)
        << ran.err;
  }
}

TEST(ClusterName, ThatIsAPathIsRefusedAndMakesNoFolder) {
  char folder[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  ::setenv("XDG_STATE_HOME", (std::string(folder) + "/state").c_str(), 1);
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"cluster", "up", "--name", "../../esc"},
                                             {"cluster", "status", "--name", "a/b"},
                                             {"keyspace", "ls", "--name", ".."},
                                             {"get", "--ks", "bank", "k", "--name", std::string(65, 'x')}}) {
    const Ran ran = run_rift(words);
    EXPECT_EQ(ran.exit, 1) << words.front();
    EXPECT_NE(ran.err.find("invalid"), std::string::npos) << ran.err;
    EXPECT_NE(ran.err.find("is not a valid cluster name"), std::string::npos) << ran.err;
    EXPECT_NE(ran.err.find("hint  rift " + words.front()), std::string::npos) << ran.err;
  }
  const Ran as_json = run_rift({"cluster", "up", "--name", "../../esc", "-o", "json"});
  EXPECT_NE(as_json.out.find("rift.error/1"), std::string::npos) << as_json.out;
  // An invalid name in the environment must be refused. If it were ignored, the command would go to
  // the default cluster.
  ::setenv("RIFT_CLUSTER", "../esc", 1);
  EXPECT_EQ(run_rift({"cluster", "status"}).exit, 1);
  ::setenv("RIFT_CLUSTER", "two", 1);
  EXPECT_NE(run_rift({"keyspace", "ls"}).err.find("rift/two"), std::string::npos);
  ::unsetenv("RIFT_CLUSTER");
  ::unsetenv("XDG_STATE_HOME");
  EXPECT_TRUE(std::filesystem::is_empty(folder));
  std::filesystem::remove_all(folder);
}

TEST(PrintedCommands, NameTheClusterThatTheySpeakOf) {
  EXPECT_EQ(ClusterChoice{}.flag(), "");
  EXPECT_EQ((ClusterChoice{.name = "two", .dir = {}}.flag()), " --name two");
  EXPECT_EQ((ClusterChoice{.name = "two", .dir = "/tmp/x"}.flag()), " --dir /tmp/x");
  EXPECT_EQ((ClusterChoice{.name = "default", .dir = "/tmp/it's"}.flag()), " --dir '/tmp/it'\\''s'");
  ::setenv("RIFT_CLUSTER", "two", 1);
  EXPECT_EQ(ClusterChoice{}.flag(), " --name default");
  ::unsetenv("RIFT_CLUSTER");

  char folder[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  const std::string dir = folder;
  for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{
           {"cluster", "status"}, {"keyspace", "ls"}, {"status"}, {"get", "--ks", "bank", "k"}, {"net", "show"}}) {
    auto with_dir = words;
    with_dir.insert(with_dir.end(), {"--dir", dir});
    const Ran ran = run_rift(with_dir);
    EXPECT_EQ(ran.exit, 5) << words.front();
    EXPECT_NE(ran.err.find("rift cluster up --dir " + dir), std::string::npos) << ran.err;
  }
  std::filesystem::remove_all(dir);
}

// The test answers in place of a supervisor.
TEST(Remedy, IsTheVerbThatMakesTheNodeRunAgain) {
  char folder[] = "/tmp/rift-test-XXXXXX";
  ASSERT_NE(::mkdtemp(folder), nullptr);
  const ClusterChoice choice{.name = "default", .dir = folder};
  EXPECT_EQ(restart_command_for(choice, "n1"), "");
  {
    const auto server = MUST(cluster::ControlServer::create(cluster::control_path(folder), [](const std::string& line) {
      if (line.find("status") == std::string::npos) return std::string(R"({"ok":false,"code":"invalid","why":"no"})");
      return std::string(R"({"ok":true,"nodes":[{"node":"n1","state":"running"},{"node":"n2","state":"paused"},)"
                         R"({"node":"n3","state":"stopped"}]})");
    }));
    const std::string flag = choice.flag();
    EXPECT_EQ(restart_command_for(choice, "n1"), "");
    EXPECT_EQ(restart_command_for(choice, "n2"), "rift cluster resume n2" + flag);
    EXPECT_EQ(restart_command_for(choice, "n3"), "rift cluster restart n3" + flag);
    EXPECT_NE(run_rift({"cluster", "kill", "n3", "--dir", folder}).err.find("hint  rift cluster restart n3" + flag),
              std::string::npos);
    EXPECT_NE(run_rift({"cluster", "kill", "n9", "--dir", folder}).err.find("hint  rift cluster status" + flag),
              std::string::npos);
  }
  EXPECT_NE(run_rift({"cluster", "down", "--dir", folder}).err.find("hint  rift cluster ls"), std::string::npos);
  std::filesystem::remove_all(folder);
}

TEST(Via, ChoosesWhoseMapCountsForAVerbThatAsksAllMembers) {
  FakeCluster cluster(2);
  const auto ask = [&cluster](std::vector<std::string> words, const std::string& node) {
    words.insert(words.end(), {"--endpoints", cluster.address(1), "--via", node});
    return run_rift(std::move(words));
  };
  const topology::Catalog newer =
      MUST(AdminClient(cluster.address(2)).create_keyspace({.name = "late", .mode = Mode::ap, .partitions = 1}));
  const std::string epoch = "\"map_epoch\":\"" + std::to_string(newer.epoch.value()) + "\"";
  EXPECT_NE(ask({"members", "list", "-o", "json"}, "n2").out.find(epoch), std::string::npos);
  EXPECT_EQ(ask({"members", "list", "-o", "json"}, "n1").out.find(epoch), std::string::npos);
  for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{{"members", "list"},
                                                                                     {"hints"},
                                                                                     {"converge", "carts"},
                                                                                     {"conflicts"},
                                                                                     {"inspect", "--ks", "carts", "k"},
                                                                                     {"why-leader", "bank"}}) {
    const Ran ran = ask(words, "n9");
    EXPECT_EQ(ran.exit, 2) << words.front();
    EXPECT_NE(ran.err.find("there is no node n9"), std::string::npos) << ran.err;
  }
}

}  // namespace
}  // namespace rift::cli
