#include "access/gate.h"

#include <gtest/gtest.h>

#include "access/token.h"
#include "base/assert.h"

namespace rift::access {
namespace {

std::shared_ptr<const topology::Catalog> map_with(const std::string& token) {
  topology::Catalog catalog;
  catalog.users["shop"] = {
      .name = "shop", .token_hash = token.empty() ? "" : hash_token(token), .grants = {{"carts", Role::write}}};
  return std::make_shared<const topology::Catalog>(catalog);
}

TEST(Gate, OnlyAnOpenNodeAdmitsACallerWhoShowsNothing) {
  const Gate open;
  const Gate closed({.is_closed = true});
  EXPECT_TRUE(open.admit(open.identify({}), Role::admin, "*"));
  EXPECT_FALSE(open.admit(open.identify({.token = "rift_wrong"})));
  EXPECT_EQ(closed.admit(closed.identify({}), Role::read, "carts").error().detail, "no valid token or certificate");
  EXPECT_EQ(closed.refusals().denied, 1U);
}

TEST(Gate, ANewTokenLocksOutACallerThatWasIdentifiedBefore) {
  Gate gate({.is_closed = true});
  gate.on_map(map_with("old"));
  const Caller by_token = gate.identify({.token = "old"});
  const Caller by_certificate = gate.identify({.certified_names = {"shop.user.riftkv"}});
  EXPECT_TRUE(gate.allows(by_token, Role::write, "carts"));
  EXPECT_FALSE(gate.allows(by_token, Role::read, "bank"));
  for (const char* token : {"new", ""}) {
    gate.on_map(map_with(token));
    EXPECT_FALSE(gate.knows(by_token));
    EXPECT_TRUE(gate.allows(by_certificate, Role::write, "carts"));
  }
}

TEST(Gate, OnlyRootAndNodesNeedNoMap) {
  const Gate gate({.is_closed = true});
  for (const char* name : {"root.user.riftkv", "riftkv"})
    EXPECT_TRUE(gate.allows(gate.identify({.certified_names = {name}}), Role::admin, "*"));
  for (const char* name : {"root", "shop.user.riftkv", ".user.riftkv", "a.root.user.riftkv", "localhost"})
    EXPECT_FALSE(gate.knows(gate.identify({.certified_names = {name}}))) << name;
}

TEST(Gate, EachCallerHasASecondsBurstAndThenItsRate) {
  Gate gate({.requests_per_second_max = 100});
  const auto admitted = [&](const char* host, int ms) {
    int count = 0;
    while (gate.charge(gate.identify({.host = host}), Time(std::chrono::milliseconds(ms)))) ++count;
    return count;
  };
  EXPECT_EQ(admitted("a", 1000), 100);
  EXPECT_EQ(admitted("a", 1250), 25);
  EXPECT_EQ(admitted("b", 1250), 100);
  EXPECT_EQ(admitted("a", 60'000), 100);
}

TEST(Token, IsNewEachTimeAndFoundInItsHeader) {
  EXPECT_NE(MUST(make_token()), MUST(make_token()));
  EXPECT_EQ(bearer_token("bearer  rift_1 "), "rift_1");
  for (const char* none : {"", "Bearer", "Bearer ", "Basic rift_1"}) EXPECT_EQ(bearer_token(none), "");
}

}  // namespace
}  // namespace rift::access
