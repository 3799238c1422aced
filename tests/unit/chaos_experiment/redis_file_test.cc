#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaos/experiment/file.h"
#include "tests/unit/chaos_experiment/parsed.h"

namespace rift::chaos::experiment {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;

const std::string by_redis = "protocol = \"redis\"\n";
const std::string real = "[[keyspace]]\nname = \"theirs\"\nmode = \"redis\"\n";
const std::string own = "[[keyspace]]\nname = \"ours\"\n";

TEST(RedisInAFile, TheProtocolAddsARealRedisToTheDefaultKeyspacesOnly) {
  EXPECT_EQ(parsed("title = \"x\"").protocol, Protocol::grpc);
  EXPECT_EQ(parsed("protocol = \"grpc\"").redis_keyspace, "");
  const Experiment plain = parsed(by_redis);
  EXPECT_EQ(plain.protocol, Protocol::redis);
  EXPECT_EQ(plain.redis_keyspace, "redis");
  EXPECT_EQ(plain.keyspaces_of(plain.loads.front()).size(), 3U);
  EXPECT_EQ(parsed(by_redis + own).redis_keyspace, "");
  EXPECT_EQ(parsed(by_redis + own + real).redis_keyspace, "theirs");
  EXPECT_THAT(error_of("protocol = \"reddis\""), HasSubstr("did you mean 'redis'?"));
}

TEST(RedisInAFile, WhatThePortLacksIsRefusedWithTheWayOut) {
  const std::pair<std::string, std::string> cases[] = {
      {"tokens = true", "SDK features"},
      {"retries = true", "SDK features"},
      {"[[load]]\nworkload = \"wallet\"", "'wallet' needs key versions"},
      {"[[load]]\nworkload = \"delete\"", "'delete' needs key versions"},
      {"[[load]]\nlevel = \"any\"", "not support consistency level ANY"},
      {own + "mode = \"ap\"\nmerge = \"siblings\"", "cannot return siblings"},
      {"[expect.carts]\nbroken_sessions = \"never\"", "'broken_sessions' needs key versions"}};
  for (const auto& [text, cause] : cases) {
    EXPECT_EQ(error_of(text), "no error");
    EXPECT_THAT(error_of(by_redis + text), AllOf(HasSubstr(cause), ::testing::ContainsRegex("remove .*'protocol'")));
  }
}

TEST(RedisInAFile, ARealRedisHasNoSettingsOfAKeyspace) {
  EXPECT_THAT(error_of(real), HasSubstr("set protocol = \"redis\""));
  EXPECT_THAT(error_of(by_redis + real + own + "mode = \"redis\""), HasSubstr("only one keyspace can have"));
  EXPECT_THAT(error_of(by_redis + real + "copies = 2"), HasSubstr("copies"));
  EXPECT_THAT(error_of(by_redis + real + "[expect.theirs]\nsame_leader = true"), HasSubstr("does not apply"));
  EXPECT_THAT(error_of(by_redis + real + "[[step]]\nat = \"1s\"\ncut = \"leader(theirs) / rest\""),
              HasSubstr("starts on the node 'leader'"));
}

}  // namespace
}  // namespace rift::chaos::experiment
