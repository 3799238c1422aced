// The verbs that strike a local cluster by hand: slow and lossy links, clocks, disks and power.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/integration/nodes.h"

namespace rift::fault_verbs_test {
namespace {

using nlohmann::json;
using test::eventually;
using test::Finished;
using ::testing::HasSubstr;

class FaultVerbs : public testing::Test {
 protected:
  void SetUp() override { nodes_.must({"keyspace", "create", "carts", "--mode", "ap"}); }

  json link(const std::string& from, const std::string& to) const {
    const json shown = json::parse(nodes_.run({"net", "show", "-o", "json"}).out, nullptr, false);
    for (const json& one : shown.value("links", json::array())) {
      if (one.at("from") == from && one.at("to") == to) return one;
    }
    return json::object();
  }
  Finished put_via_n3(const std::string& level) const {
    return nodes_.run({"put", "--ks", "carts", "k", "v", "--via", "n3", "-c", level});
  }

  test::Nodes nodes_{test::Nodes::ByCommand{.node_faults = true}};
};

TEST_F(FaultVerbs, DelayLoseAndResetOneLink) {
  nodes_.must({"net", "delay", "n1>n2", "20ms", "--jitter", "5ms"});
  nodes_.must({"net", "loss", "n1>n2", "5%"});
  EXPECT_EQ(link("n1", "n2").value("jitter_ms", 0.0), 5.0);
  EXPECT_EQ(link("n1", "n2").value("loss", 0.0), 0.05);
  EXPECT_EQ(link("n2", "n1").value("loss", 0.0), 0.0);
  EXPECT_TRUE(eventually([&] { return link("n1", "n2").value("pieces_slowed", "0") != "0"; }));
  nodes_.must({"net", "reset", "n1>n3"});
  EXPECT_NE(link("n1", "n3").value("connections_reset", "0"), "0");
}

TEST_F(FaultVerbs, BehindTheProxiesAKillLooksLikeADeathAndAResetDoesNot) {
  const auto noticed = [&] {
    return std::ranges::count_if(
        nodes_.ids(), [&](NodeId id) { return nodes_.log(id).find("node.leader_gone") != std::string::npos; });
  };
  nodes_.must({"keyspace", "create", "bank", "--mode", "cp"});
  nodes_.lead_from_first_owner("bank");  // or leadership may move just before the kill
  const auto all_follow = [&] { return nodes_.run({"put", "--ks", "bank", "k", "v", "-c", "all"}).exit == 0; };
  for (int round = 0; round < 3; ++round) {
    for (const char* link : {"n1>n2", "n2>n1", "n1>n3", "n3>n1", "n2>n3", "n3>n2"}) nodes_.must({"net", "reset", link});
    ASSERT_TRUE(eventually(all_follow));
  }
  EXPECT_EQ(noticed(), 0);
  nodes_.must({"cluster", "kill", to_string(nodes_.next_leader("bank"))});
  EXPECT_TRUE(eventually([&] { return noticed() > 0; })) << nodes_.log(nodes_.next_leader("bank"));
}

TEST_F(FaultVerbs, SetAClockBackFillADiskAndCutThePower) {
  nodes_.must({"cluster", "clock", "n3", "-60s"});
  EXPECT_TRUE(eventually([&] { return nodes_.run({"status"}).out.find("behind") != std::string::npos; }));
  nodes_.must({"cluster", "clock", "n3", "0s"});
  EXPECT_TRUE(eventually([&] { return put_via_n3("all").exit == 0; }));

  nodes_.must({"cluster", "disk", "n3", "full"});
  EXPECT_TRUE(eventually([&] { return put_via_n3("all").exit != 0; }));
  nodes_.must({"cluster", "disk", "n3", "none"});
  EXPECT_TRUE(eventually([&] { return put_via_n3("all").exit == 0; }));

  nodes_.must({"cluster", "power-loss", "n3"});
  EXPECT_THAT(nodes_.run({"cluster", "status"}).out, HasSubstr("stopped"));
  nodes_.must({"cluster", "restart", "n3"});
  EXPECT_TRUE(eventually([&] {
    return nodes_.run({"get", "--ks", "carts", "k", "--via", "n3", "-c", "one"}).out == "v\n";
  }));
}

}  // namespace
}  // namespace rift::fault_verbs_test
