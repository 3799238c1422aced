#include "base/address.h"

#include <gtest/gtest.h>

namespace rift {
namespace {

std::string again(const std::string& text) {
  const auto address = parse_address(text);
  return address ? to_string(*address) : "none";
}

TEST(Address, KeepsTheBracketsOfIpv6) {
  EXPECT_EQ(MUST(parse_address("[::1]:7001")), (Address{.host = "::1", .port = 7001}));
  for (const char* text : {"127.0.0.1:7001", "node-1.example:0", "localhost:65535", "[::1]:7001", "[FE80::1%eth0]:7001",
                           "[::ffff:127.0.0.1]:7001", "[::]:7001"})
    EXPECT_EQ(again(text), text);
}

TEST(Address, TakesTheLastColonOfABareIpv6ForThatOfThePort) {
  EXPECT_EQ(again("::1:7001"), "[::1]:7001");
  EXPECT_EQ(again("1:2:3:4:5:6:7:8:9000"), "[1:2:3:4:5:6:7:8]:9000");
}

TEST(Address, WritesOutAShortenedIpv4) {
  EXPECT_EQ(again("127.1:7001"), "127.0.0.1:7001");
  EXPECT_EQ(again("0:7001"), "0.0.0.0:7001");
}

TEST(Address, AddsBracketsWhereTheyAreMissing) {
  EXPECT_EQ(with_brackets("::1:7001"), "[::1]:7001");
  for (const char* text : {"[::1]:7001", "node-1:7001", "dns:///node-1:7001", "unix:/tmp/socket", "::1", ""})
    EXPECT_EQ(with_brackets(text), text);
}

TEST(Address, TakesTheChosenPortForPort0) {
  EXPECT_EQ(with_port("[::1]:0", 7001), "[::1]:7001");
  for (const char* text : {"kv-1:7002", "dns:///kv-1:0", ""}) EXPECT_EQ(with_port(text, 7001), text);
}

TEST(Address, SaysWhatToWriteInstead) {
  for (const char* text : {"",
                           ":",
                           ":7001",
                           "host",
                           "host:",
                           "host:x",
                           "host:70010",
                           "host:-1",
                           "host:+1",
                           "host: 1",
                           "::1",
                           "[::1]",
                           "[::1]7001",
                           "[host]:7001",
                           "[::1:7001",
                           "::1]:7001",
                           "[]:7001",
                           "[::1%]:7001",
                           "2001:db8::7001",
                           "1:2:3:4:5:6:7:8",
                           "http://host:7001",
                           "a:b:7001",
                           "127.0.0.1 :1",
                           "127.0.0.1 x:7001"}) {
    const auto address = parse_address(text);
    ASSERT_FALSE(address.has_value()) << text;
    EXPECT_EQ(address.error().detail, "use host:port, such as 127.0.0.1:7001 or [::1]:7001");
  }
}

TEST(Endpoint, IsHostAndPortOrANameOfGrpc) {
  for (const char* text : {"127.0.0.1:7001", "kv-1:7001", "[::1]:7001", "::1:7001", "dns:///kv-1:7001", "unix:/run/x"})
    EXPECT_TRUE(check_endpoint(text)) << text;
  for (const char* text : {"http://127.0.0.1:7001", "https://kv-1:7001/", "127.0.0.1", "kv-1", "kv-1:", "kv-1:port"}) {
    const auto checked = check_endpoint(text);
    ASSERT_FALSE(checked) << text;
    EXPECT_NE(checked.error().detail.find(text), std::string::npos) << checked.error().detail;
    EXPECT_NE(checked.error().detail.find("use host:port"), std::string::npos) << checked.error().detail;
  }
}

TEST(Address, KnowsWildcardsInEverySpelling) {
  for (const char* host : {"0.0.0.0", "::", "0:0::0", "::ffff:0.0.0.0", "::%eth0"})
    EXPECT_TRUE(is_wildcard(host)) << host;
  for (const char* host : {"127.0.0.1", "::1", "localhost", "", "::ffff:127.0.0.1", "0.0.0.1"})
    EXPECT_FALSE(is_wildcard(host)) << host;
}

TEST(Address, TellsAnIpAddressFromAName) {
  for (const char* host : {"127.0.0.1", "::1", "fe80::1%lo"}) EXPECT_TRUE(is_ip_address(host)) << host;
  for (const char* host : {"localhost", "", "1.2.3", "::1%"}) EXPECT_FALSE(is_ip_address(host)) << host;
}

}  // namespace
}  // namespace rift
