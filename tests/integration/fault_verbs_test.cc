// The verbs that strike a local cluster by hand: slow and lossy links, clocks, disks and power.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/integration/nodes.h"
#include "tests/integration/program.h"

namespace rift::fault_verbs_test {
namespace {

using nlohmann::json;
using test::eventually;
using test::Finished;
using ::testing::HasSubstr;

class FaultVerbs : public testing::Test {
 protected:
  void SetUp() override {
    expect_done({"cluster", "up", "--nodes", "3", "--faults"});
    expect_done({"keyspace", "create", "carts", "--mode", "ap"});
  }
  void TearDown() override { expect_done({"cluster", "down"}); }

  void expect_done(const std::vector<std::string>& words) const {
    const Finished finished = rift_.run(words);
    EXPECT_EQ(finished.exit, 0) << testing::PrintToString(words) << finished.out << finished.err;
  }
  json link(const std::string& from, const std::string& to) const {
    const json shown = json::parse(rift_.run({"net", "show", "-o", "json"}).out, nullptr, false);
    for (const json& one : shown.value("links", json::array())) {
      if (one.at("from") == from && one.at("to") == to) return one;
    }
    return json::object();
  }
  Finished put_via_n3(const std::string& level) const {
    return rift_.run({"put", "--ks", "carts", "k", "v", "--via", "n3", "-c", level});
  }

  test::Folder folder_;
  test::Program rift_{folder_, {"XDG_STATE_HOME=" + folder_.path()}};
};

TEST_F(FaultVerbs, DelayLoseAndResetOneLink) {
  expect_done({"net", "delay", "n1>n2", "20ms", "--jitter", "5ms"});
  expect_done({"net", "loss", "n1>n2", "5%"});
  EXPECT_EQ(link("n1", "n2").value("jitter_ms", 0.0), 5.0);
  EXPECT_EQ(link("n1", "n2").value("loss", 0.0), 0.05);
  EXPECT_EQ(link("n2", "n1").value("loss", 0.0), 0.0);
  EXPECT_TRUE(eventually([&] { return link("n1", "n2").value("pieces_slowed", "0") != "0"; }));
  expect_done({"net", "reset", "n1>n3"});
  EXPECT_NE(link("n1", "n3").value("connections_reset", "0"), "0");
}

TEST_F(FaultVerbs, SetAClockBackFillADiskAndCutThePower) {
  expect_done({"cluster", "clock", "n3", "-60s"});
  EXPECT_TRUE(eventually([&] { return rift_.run({"status"}).out.find("behind") != std::string::npos; }));
  expect_done({"cluster", "clock", "n3", "0s"});
  EXPECT_TRUE(eventually([&] { return put_via_n3("all").exit == 0; }));

  expect_done({"cluster", "disk", "n3", "full"});
  EXPECT_TRUE(eventually([&] { return put_via_n3("all").exit != 0; }));
  expect_done({"cluster", "disk", "n3", "none"});
  EXPECT_TRUE(eventually([&] { return put_via_n3("all").exit == 0; }));

  expect_done({"cluster", "power-loss", "n3"});
  EXPECT_THAT(rift_.run({"cluster", "status"}).out, HasSubstr("stopped"));
  expect_done({"cluster", "restart", "n3"});
  EXPECT_TRUE(eventually([&] {
    return rift_.run({"get", "--ks", "carts", "k", "--via", "n3", "-c", "one"}).out == "v\n";
  }));
}

}  // namespace
}  // namespace rift::fault_verbs_test
