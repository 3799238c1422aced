// The users in the cluster map: what they may do, and how an administrator changes them. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "topology/catalog.h"

namespace rift::topology {

// The administrator of every cluster. It is not in the map: only a certificate identifies it.
constexpr std::string_view root_user = "root";
constexpr std::string_view every_keyspace = "*";
constexpr std::size_t token_hash_bytes = 32;
// Together they keep the users below a third of the largest map.
constexpr std::size_t users_max = 1024;
constexpr std::size_t grants_max = 3072;  // of all users

std::string_view to_string(Role role);
Result<void> check_user_name(std::string_view name);

// Whether the user has at least `role` in the keyspace. For the cluster itself, pass
// every_keyspace. `_system` holds the hashes of the tokens, so it counts as the cluster.
bool has_role(const User& user, Role role, std::string_view keyspace);

struct UserChange {
  // grant: sets the roles in the named keyspaces. revoke: takes them away. rotate: replaces the
  // token.
  enum class Kind : std::uint8_t { add = 1, grant = 2, revoke = 3, rotate = 4, remove = 5 };
  Kind kind = Kind::add;
  User user{};
};
// Returns the next map, or the same one if it is as wanted. So a change may be repeated.
Result<Catalog> change_users(const Catalog& catalog, const UserChange& change);

}  // namespace rift::topology
