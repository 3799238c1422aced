// A closed Redis port, and what a client costs before it has logged in.
#include <gtest/gtest.h>

#include <sstream>

#include "access/token.h"
#include "redis/gateway.h"

namespace rift::redis {
namespace {

struct ClosedPort {
  ClosedPort() { admit("secret"); }
  void admit(const char* token) {
    topology::Catalog catalog;
    catalog.users["u"] = {
        .name = "u", .token_hash = access::hash_token(token), .grants = {{"pubsub", access::Role::read}}};
    gateway.on_map(std::make_shared<const topology::Catalog>(catalog), {}, true);
  }
  std::string ask(const std::string& bytes, int second = 0) {
    session().receive(bytes);
    gateway.advance({.steady = Time(std::chrono::seconds(100 + second))});
    return session().take_output();
  }
  Session& session() { return gateway.session(id); }
  Gateway gateway{NodeId(1), 7, {.is_closed = true}};
  const SessionId id = gateway.open();
};

TEST(RedisAccess, AStrangerHasTenSecondsAndFewBytes) {
  ClosedPort silent, talkative, known;
  EXPECT_EQ(silent.ask("PING\r\n"), "-NOAUTH Authentication required.\r\n");
  EXPECT_EQ(known.ask("AUTH secret\r\nPING\r\n"), "+OK\r\n+PONG\r\n");
  talkative.ask("*1\r\n$1000000\r\n" + std::string(100'000, 'x'));
  EXPECT_TRUE(talkative.session().is_overrun());
  for (ClosedPort* port : {&silent, &known}) port->ask("", 11);
  EXPECT_TRUE(silent.session().is_overrun());
  EXPECT_FALSE(known.session().is_overrun());
}

TEST(RedisAccess, ASubscriberGetsNothingAfterItsTokenIsReplaced) {
  ClosedPort port;
  port.ask("AUTH secret\r\nSUBSCRIBE news\r\n");
  port.admit("another");
  port.gateway.on_publication({.channel = "news", .message = "private"}, {});
  EXPECT_EQ(port.ask(""), "");
  EXPECT_TRUE(port.session().is_overrun());
}

TEST(RedisAccess, TheRateLimitLeavesNoTransactionHalfOpen) {
  Gateway gateway(NodeId(1), 7, {.requests_per_second_max = 1});
  Session& session = gateway.session(gateway.open());
  session.receive("PING\r\nMULTI\r\nPING\r\nEXEC\r\nWATCH a\r\nMULTI\r\nEXEC\r\nEXEC\r\n");
  gateway.advance({.steady = Time(std::chrono::seconds(100))});
  std::istringstream replies(session.take_output());
  std::string first_words;
  for (std::string line; std::getline(replies, line);) first_words += line.substr(0, line.find_first_of(" \r")) + " ";
  EXPECT_EQ(first_words, "+PONG +OK -REFUSED -EXECABORT -REFUSED +OK -EXECABORT -ERR ");
}

TEST(RedisAccess, ResetLogsOut) {
  ClosedPort port;
  EXPECT_EQ(port.ask("AUTH secret\r\nRESET\r\nPING\r\n"), "+OK\r\n+RESET\r\n-NOAUTH Authentication required.\r\n");
}

TEST(RedisAccess, AWrongPasswordKeepsTheLoginAndAStrangerMayReset) {
  ClosedPort port;
  EXPECT_EQ(port.ask("RESET\r\n"), "+RESET\r\n");
  EXPECT_TRUE(port.ask("HELLO 2 SETNAME auth SETNAME b\r\n").starts_with("-NOAUTH"));
  EXPECT_TRUE(port.ask("HELLO 2 SETNAME a AUTH default secret\r\n").starts_with('*'));
  EXPECT_TRUE(port.ask("AUTH wrong\r\n").starts_with("-WRONGPASS"));
  EXPECT_EQ(port.ask("PING\r\n"), "+PONG\r\n");
}

}  // namespace
}  // namespace rift::redis
