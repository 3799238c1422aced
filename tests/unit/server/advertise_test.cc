#include "server/advertise.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/address.h"

namespace rift::server {
namespace {

using ::testing::HasSubstr;

const HostAddress loop_of_containers{.host = "172.17.0.1", .interface = "docker0"};
const HostAddress wireless{.host = "192.168.1.7", .interface = "wlan0", .metric = 600};
const HostAddress wireless_v6{.host = "2001:db8::7", .interface = "wlan0", .metric = 600};
const HostAddress wired{.host = "10.0.0.7", .interface = "eth0"};
const HostAddress wired_v6{.host = "fd00::7", .interface = "eth0"};

std::string chosen(const std::string& listen, const std::vector<HostAddress>& hosts) {
  return MUST(choose_advertised("node.listen", listen, hosts));
}

TEST(Advertise, TellsWhatIsListenedOn) {
  for (const char* listen : {"127.0.0.1:7001", "[::1]:0", "node-1:7001"}) EXPECT_EQ(chosen(listen, {wireless}), listen);
}

TEST(Advertise, FindsTheAddressBehindAWildcard) {
  for (const char* listen : {"0.0.0.0:7001", "[::]:7001"}) {
    EXPECT_EQ(chosen(listen, {loop_of_containers, wireless_v6, wireless}), "192.168.1.7:7001");
    EXPECT_EQ(chosen(listen, {loop_of_containers, wireless_v6}), "[2001:db8::7]:7001");
    EXPECT_EQ(chosen(listen, {wired_v6, wired}), "10.0.0.7:7001");
    EXPECT_EQ(chosen(listen, {}), "127.0.0.1:7001");
  }
}

TEST(Advertise, PrefersAnAddressThatStays) {
  HostAddress of_today = wireless_v6;
  of_today.host = "2001:db8::1234";
  of_today.passes = true;
  EXPECT_EQ(chosen("[::]:7001", {of_today, wireless_v6}), "[2001:db8::7]:7001");
  EXPECT_EQ(chosen("[::]:7001", {of_today}), "[2001:db8::1234]:7001");
}

TEST(Advertise, PrefersTheRouteThatTheSystemTakes) {
  HostAddress cable = wired;
  cable.metric = 100;
  EXPECT_EQ(chosen("0.0.0.0:7001", {wireless, cable}), "10.0.0.7:7001");
}

Advertised advertised(const std::string& listen, const std::string& advertise, const std::vector<HostAddress>& hosts) {
  return MUST(Advertised::choose({.setting = "node.listen", .listen = listen, .advertise = advertise}, hosts));
}

TEST(Advertised, FollowsTheMachineBehindAWildcard) {
  Advertised told = advertised("0.0.0.0:7001", "", {});
  EXPECT_EQ(told.address(), "127.0.0.1:7001");
  EXPECT_FALSE(told.has_network()) << "nobody else could dial that";
  EXPECT_FALSE(told.follow({}));
  EXPECT_TRUE(told.follow({wireless}));
  EXPECT_EQ(told.address(), "192.168.1.7:7001");
  EXPECT_TRUE(told.has_network());
  HostAddress cable = wired;
  cable.metric = 100;
  EXPECT_FALSE(told.follow({cable, wireless})) << "others reach it where it is";
  EXPECT_FALSE(told.follow({})) << "a moment without a network is no move";
  EXPECT_TRUE(told.follow({cable}));
  EXPECT_EQ(told.address(), "10.0.0.7:7001");
}

TEST(Advertised, SaysWhyItCannotFollowToSeveralNetworks) {
  Advertised told = advertised("0.0.0.0:7001", "", {});
  EXPECT_FALSE(told.follow({loop_of_containers, wired}));
  EXPECT_EQ(told.address(), "127.0.0.1:7001");
  EXPECT_FALSE(told.has_network());
  EXPECT_THAT(told.trouble(), HasSubstr("choose the one to advertise, such as node.advertise = \"172.17.0.1:7001\""));
  EXPECT_TRUE(told.follow({loop_of_containers, wireless}));
  EXPECT_EQ(told.address(), "192.168.1.7:7001");
  EXPECT_EQ(told.trouble(), "");
}

TEST(Advertised, KeepsWhatTheUserSays) {
  for (const auto& [listen, advertise] : {std::pair("127.0.0.1:7001", ""), std::pair("0.0.0.0:7001", "node-1:9001"),
                                          std::pair("0.0.0.0:7001", "dns:///node-1:9001")}) {
    Advertised told = advertised(listen, advertise, {wired});
    const std::string before = told.address();
    EXPECT_FALSE(told.follow({wireless}));
    EXPECT_EQ(told.address(), before);
    EXPECT_TRUE(told.has_network());
  }
  EXPECT_EQ(advertised("0.0.0.0:7001", "0.0.0.0:9001", {wireless}).address(), "192.168.1.7:9001");
}

TEST(Advertise, AsksWhereNothingTellsWhichAddressOthersUse) {
  const auto none = choose_advertised("node.peer_listen", "0.0.0.0:7101", {loop_of_containers, wired});
  ASSERT_FALSE(none.has_value());
  EXPECT_THAT(none.error().detail, HasSubstr("node.peer_listen is the wildcard address 0.0.0.0:7101"));
  EXPECT_THAT(none.error().detail, HasSubstr("172.17.0.1, 10.0.0.7"));
  EXPECT_THAT(none.error().detail, HasSubstr("node.peer_advertise = \"172.17.0.1:7101\""));
}

TEST(Advertise, SeesNoAddressThatOnlyThisMachineKnows) {
  if (host_addresses().empty()) GTEST_SKIP() << "this machine has no network";
  for (const HostAddress& address : host_addresses()) {
    EXPECT_TRUE(is_ip_address(address.host)) << address.host;
    EXPECT_FALSE(is_wildcard(address.host)) << address.host;
    EXPECT_FALSE(address.host.starts_with("127.")) << address.host;
    EXPECT_FALSE(address.host.starts_with("fe80:")) << address.host;
    EXPECT_NE(address.interface, "lo");
  }
}

}  // namespace
}  // namespace rift::server
