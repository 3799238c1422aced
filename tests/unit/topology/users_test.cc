#include "topology/users.h"

#include <gtest/gtest.h>

#include "base/assert.h"

namespace rift::topology {
namespace {

Catalog without_users() {
  return MUST(found({1, 2}, {Member{.node = NodeId(1), .client_address = {}, .peer_address = {}, .disk = {1, 1}}}));
}

TEST(Users, ARoleIncludesTheLowerOnesAndNeverReachesSystem) {
  const User user{.name = "u", .grants = {{"*", Role::read}, {"carts", Role::admin}}};
  EXPECT_TRUE(has_role(user, Role::write, "carts"));
  EXPECT_TRUE(has_role(user, Role::read, "bank"));
  EXPECT_FALSE(has_role(user, Role::write, "bank"));
  EXPECT_FALSE(has_role(user, Role::admin, every_keyspace));
  EXPECT_FALSE(has_role(user, Role::read, system_keyspace_name));
  EXPECT_TRUE(has_role({.name = "a", .grants = {{"*", Role::admin}}}, Role::read, system_keyspace_name));
}

TEST(Users, AChangeThatIsRepeatedChangesNothing) {
  const UserChange add{
      .user = {.name = "shop", .token_hash = std::string(32, 'a'), .grants = {{"b", Role::read}, {"a", Role::write}}}};
  const Catalog once = MUST(change_users(without_users(), add));
  EXPECT_TRUE(names_users_or_restores(once));
  EXPECT_EQ(MUST(change_users(once, add)), once);
  EXPECT_EQ(change_users(once, {.user = {.name = "shop"}}).error().code, Code::already_exists);
  const Catalog lowered = MUST(
      change_users(once, {.kind = UserChange::Kind::grant, .user = {.name = "shop", .grants = {{"a", Role::read}}}}));
  EXPECT_EQ(lowered.users.at("shop").grants, (std::vector<Grant>{{"a", Role::read}, {"b", Role::read}}));
  EXPECT_EQ(lowered.users.at("shop").token_hash, add.user.token_hash);
}

TEST(Users, RefusesWhatCouldBeTakenForSomethingElse) {
  for (const User& user : std::vector<User>{{.name = "root"},
                                            {.name = ""},
                                            {.name = "Ann"},
                                            {.name = "a.user"},
                                            {.name = "a", .token_hash = "short"},
                                            {.name = "a", .grants = {{"_system", Role::read}}}})
    EXPECT_FALSE(change_users(without_users(), {.user = user})) << user.name;
}

}  // namespace
}  // namespace rift::topology
