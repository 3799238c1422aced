// Supervisor, proxies and control socket together, with a shell script in place of `rift`.
#include "chaos/live/local_cluster.h"

#include <sys/stat.h>

#include <atomic>
#include <fstream>
#include <thread>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/unit/cluster/folder.h"
#include "tests/unit/cluster/listener.h"

namespace rift::chaos::live {
namespace {

using cluster::test::Folder;
using nlohmann::json;

constexpr const char* node_script = R"(#!/bin/sh
echo '{"event":"listening","node":1}'
exec sleep 1000
)";

struct LocalClusterTest : testing::Test {
  LocalClusterTest() { cluster = MUST(up()); }
  Result<std::unique_ptr<LocalCluster>> up() {
    return LocalCluster::up({.name = "test",
                             .dir = folder.path() + "/c",
                             .nodes = 3,
                             .binary = folder.write("node.sh", node_script, true),
                             .on_down = [this] { down_requests.fetch_add(1); }});
  }
  json ask(const std::string& line) const {
    return json::parse(
        MUST(cluster::control_call(cluster::control_path(cluster->dir()), line, std::chrono::seconds(10))));
  }
  Folder folder;
  std::atomic<int> down_requests = 0;
  std::unique_ptr<LocalCluster> cluster;
};

TEST_F(LocalClusterTest, LeadsEveryLinkThroughAProxyAndSaysSoInItsFiles) {
  const cluster::Plan plan = MUST(cluster::read_plan(cluster->dir()));
  ASSERT_EQ(plan.nodes.size(), 3U);
  for (const auto& node : plan.nodes) {
    EXPECT_EQ(node.dial.size(), 2U);
    EXPECT_FALSE(node.client_proxy.empty());
    EXPECT_GT(node.pid, 0);
    const std::string config = folder.read("c/" + rift::to_string(node.node) + "/node.toml");
    for (const auto& [peer, address] : node.dial) {
      EXPECT_NE(config.find(rift::to_string(peer) + " = \"" + address + "\""), std::string::npos) << config;
    }
  }
  EXPECT_EQ(cluster->network().show().size(), 9U);  // six between nodes, three from clients
}

TEST_F(LocalClusterTest, ASecondStartInTheSameFolderIsRefusedAndALaterOneKeepsTheAddresses) {
  EXPECT_EQ(up().error().code, Code::already_exists);
  const std::string listen = cluster->plan().nodes[0].listen;
  cluster.reset();
  EXPECT_EQ(MUST(cluster::read_plan(folder.path() + "/c")).nodes[0].pid, 0);
  cluster = MUST(up());
  EXPECT_EQ(cluster->plan().nodes[0].listen, listen);
}

// The first start waits until the test lets its node report that it listens. Until then, the folder
// has neither a control socket nor a supervisor that could answer.
TEST(LocalClusterStart, TheSecondOfTwoAtOnceIsRefusedAndLeavesTheFirstAlone) {
  const Folder folder;
  const std::string begun = folder.path() + "/begun";
  const std::string gate = folder.path() + "/gate";
  ASSERT_EQ(::mkfifo(begun.c_str(), 0600), 0);
  ASSERT_EQ(::mkfifo(gate.c_str(), 0600), 0);
  const std::string slow = folder.write("slow.sh",
                                        "#!/bin/sh\necho > " + begun + "\nread line < " + gate +
                                            "\necho '{\"event\":\"listening\",\"node\":1}'\nexec sleep 1000\n",
                                        true);
  const auto up = [&](const std::string& binary) {
    return LocalCluster::up({.name = "test", .dir = folder.path() + "/c", .nodes = 1, .binary = binary});
  };
  std::unique_ptr<LocalCluster> first;
  std::thread starting([&] { first = MUST(up(slow)); });
  std::string line;
  std::getline(std::ifstream(begun), line);
  const std::string plan = folder.read("c/cluster.json");
  const auto second = up(folder.write("node.sh", node_script, true));
  EXPECT_EQ(second ? Code::ok : second.error().code, Code::already_exists);
  EXPECT_EQ(folder.read("c/cluster.json"), plan);
  std::ofstream(gate) << "\n";
  starting.join();
  EXPECT_EQ(MUST(cluster::read_plan(first->dir())).nodes[0].pid, first->plan().nodes[0].pid);
}

TEST_F(LocalClusterTest, CutsHealsAndDelaysOnRequest) {
  const json cut = ask(R"({"do":"cut","groups":"n1 / n2,n3"})");
  EXPECT_EQ(cut.at("cut"), "cut-1");
  EXPECT_EQ(cut.at("links"), "4");
  EXPECT_EQ(ask(R"({"do":"status"})").at("cuts").size(), 1U);
  EXPECT_TRUE(ask(R"({"do":"delay","from":"n2","to":"n3","ms":50})").at("ok"));
  EXPECT_TRUE(ask(R"({"do":"limit","from":"c","to":"n3","mbit":2})").at("ok"));
  unsigned cut_links = 0;
  const json shown = ask(R"({"do":"show"})");
  for (const json& link : shown.at("links")) {
    if (link.at("cut")) ++cut_links;
    if (link.at("from") == "n2" && link.at("to") == "n3") {
      EXPECT_EQ(link.at("delay_ms"), 50.0);
    }
    EXPECT_EQ(link.at("limit_mbit"), link.at("from") == "c" && link.at("to") == "n3" ? 2.0 : 0.0);
  }
  EXPECT_EQ(cut_links, 4U);
  const json healed = ask(R"({"do":"heal","cut":"cut-1"})");
  ASSERT_EQ(healed.at("healed").size(), 1U);
  EXPECT_EQ(healed.at("healed")[0].at("proof").size(), 4U);
}

TEST_F(LocalClusterTest, ADelayOfNothingEndsADelay) {
  const auto delay = [this](const std::string& ms) {
    for (const std::string link : {R"("from":"n1","to":"c")", R"("from":"c","to":"n1")", R"("from":"n1","to":"n2")"})
      EXPECT_TRUE(ask(R"({"do":"delay",)" + link + R"(,"ms":)" + ms + "}").at("ok")) << link;
    return cluster->network().show();
  };
  EXPECT_EQ(delay("5").size(), 10U) << "n1>c has no proxy, and is shown too";
  const auto links = delay("0");
  EXPECT_EQ(links.size(), 9U);
  for (const LinkState& link : links) EXPECT_EQ(link.delay, Duration::zero()) << to_string(link.id);
}

TEST_F(LocalClusterTest, LosesPacketsAndResetsConnectionsOnRequest) {
  EXPECT_TRUE(ask(R"({"do":"loss","from":"n1","to":"n2","share":0.2})").at("ok"));
  const json shown = ask(R"({"do":"show"})");
  for (const json& link : shown.at("links"))
    EXPECT_EQ(link.at("loss"), link.at("from") == "n1" && link.at("to") == "n2" ? 0.2 : 0.0);
  EXPECT_EQ(ask(R"({"do":"reset","from":"n1","to":"n2"})").at("connections"), "0");
  EXPECT_FALSE(ask(R"({"do":"loss","from":"n1","to":"n2","share":2})").at("ok"));
}

TEST_F(LocalClusterTest, PausesAndResumesOnRequest) {
  const auto state = [this] { return ask(R"({"do":"status"})").at("nodes")[1].at("state").get<std::string>(); };
  const std::string before = state();
  EXPECT_TRUE(ask(R"({"do":"pause","node":"n2"})").at("ok"));
  EXPECT_NE(state(), before);
  EXPECT_TRUE(ask(R"({"do":"resume","node":"n2"})").at("ok"));
  EXPECT_EQ(state(), before);
}

TEST_F(LocalClusterTest, KillsAndRestartsOnRequestAndKeepsTheFileTrue) {
  EXPECT_TRUE(ask(R"({"do":"kill","node":"n2"})").at("ok"));
  EXPECT_EQ(ask(R"({"do":"status"})").at("nodes")[1].at("state"), "stopped");
  EXPECT_EQ(MUST(cluster::read_plan(cluster->dir())).nodes[1].pid, 0);
  EXPECT_TRUE(ask(R"({"do":"restart","node":"n2"})").at("ok"));
  EXPECT_GT(MUST(cluster::read_plan(cluster->dir())).nodes[1].pid, 0);
}

// The node could not start again, because its files are elsewhere.
TEST_F(LocalClusterTest, ARestartInAFolderThatWasRenamedStopsNothingAndSaysWhereItIs) {
  const int pid = cluster->plan().nodes[1].pid;
  const std::string moved = folder.path() + "/moved";
  std::filesystem::rename(cluster->dir(), moved);
  const json answer = json::parse(cluster->handle(R"({"do":"restart","node":"n2"})"));
  EXPECT_FALSE(answer.at("ok"));
  EXPECT_NE(answer.at("why").get<std::string>().find("it is now at " + moved), std::string::npos) << answer;
  const cluster::NodeReport node = cluster->supervisor().report()[1];
  // The supervisor checks its folder too, and may have ended its nodes already.
  EXPECT_TRUE(node.pid == pid || node.exit_text == "killed by signal 9") << node.exit_text;
}

TEST_F(LocalClusterTest, APortThatSomebodyTookMeanwhileIsLeftToThem) {
  const cluster::Plan before = cluster->plan();
  cluster.reset();
  {
    const cluster::test::Listener http(before.nodes[0].http);
    const cluster::test::Listener peers(before.nodes[1].peer_listen);
    cluster = MUST(up());
    EXPECT_EQ(cluster->moved_ports().size(), 2U);
    EXPECT_NE(cluster->plan().nodes[0].http, before.nodes[0].http);
    EXPECT_NE(MUST(cluster::read_plan(cluster->dir())).nodes[1].peer_listen, before.nodes[1].peer_listen);
    cluster.reset();
  }
  const cluster::test::Listener clients(before.nodes[2].listen);
  const auto refused = up();
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().detail.find(before.nodes[2].listen), std::string::npos) << refused.error().detail;
}

// Such a node has neither a proxy nor a process in this local cluster.
TEST_F(LocalClusterTest, SaysWhyANodeThatWasAddedLaterIsNotUnderItsControl) {
  for (const char* line : {R"({"do":"cut","groups":"n1 / n6"})", R"({"do":"delay","from":"n6","to":"n1","ms":5})",
                           R"({"do":"limit","from":"c","to":"n6","mbit":5})", R"({"do":"kill","node":"n6"})"}) {
    const std::string why = ask(line).at("why");
    EXPECT_NE(why.find("n6"), std::string::npos) << why;
    EXPECT_NE(why.find("process"), std::string::npos) << why;
  }
}

TEST_F(LocalClusterTest, RefusesWhatItDoesNotUnderstand) {
  for (const char* line :
       {"", "x", "[]", "{}", R"({"do":"dance"})", R"({"do":7})", R"({"do":"kill"})", R"({"do":"kill","node":3})",
        R"({"do":"kill","node":"n9"})", R"({"do":"cut","groups":"n1"})", R"({"do":"cut","groups":[1]})",
        R"({"do":"heal","cut":"cut-9"})", "{\"do\":\"\\u00ff\"}", "{\"do\":\"\xff\"}",
        R"({"do":"delay","from":"n1","to":"n2","ms":-4})", R"({"do":"delay","from":"n1","to":"n9","ms":4})",
        R"({"do":"limit","from":"n1","to":"n2"})", R"({"do":"limit","from":"n1","to":"n2","mbit":0.001})",
        R"({"do":"limit","from":"n1","to":"n2","mbit":0.000001})"}) {
    const json answer = ask(line);
    EXPECT_FALSE(answer.at("ok")) << line;
    EXPECT_FALSE(answer.at("why").get<std::string>().empty()) << line;
  }
  EXPECT_EQ(down_requests, 0);
  EXPECT_TRUE(ask(R"({"do":"down"})").at("ok"));
  EXPECT_EQ(down_requests, 1);
}

}  // namespace
}  // namespace rift::chaos::live
