#include "topology/users.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift::topology {
namespace {

constexpr std::size_t user_name_bytes_max = 63;  // of one label of a DNS name

Result<void> check_user(const User& user) {
  TRY(check_user_name(user.name));
  if (user.name == root_user)
    return fail(
        Code::invalid,
        "root always has full access and cannot have a token; create its certificate with `rift certs client root`");
  if (!user.token_hash.empty() && user.token_hash.size() != token_hash_bytes)
    return fail(Code::invalid, "a token hash must be a SHA-256 digest");
  if (user.grants.size() > grants_max)
    return fail(Code::too_large, fmt::format("a user can have at most {} roles", grants_max));
  for (const Grant& grant : user.grants) {
    if (grant.keyspace != every_keyspace && !is_name(grant.keyspace))
      return fail(Code::invalid, "a role needs a valid keyspace name, or '*' for all keyspaces");
  }
  return {};
}

void revoke(User& user, const std::string& keyspace) {
  std::erase_if(user.grants, [&](const Grant& held) { return held.keyspace == keyspace; });
}

void grant_all(User& user, const std::vector<Grant>& grants) {
  for (const Grant& grant : grants) {
    revoke(user, grant.keyspace);
    user.grants.push_back(grant);
  }
  std::ranges::sort(user.grants, {}, &Grant::keyspace);
}

Result<void> apply_to(std::map<std::string, User>& users, const UserChange& change) {
  using Kind = UserChange::Kind;
  const User& asked = change.user;
  if (change.kind == Kind::add) {
    User added{.name = asked.name, .token_hash = asked.token_hash};
    grant_all(added, asked.grants);
    if (users.try_emplace(added.name, added).first->second == added) return {};
    return fail(Code::already_exists, fmt::format("user {} already exists", asked.name));
  }
  const auto found = users.find(asked.name);
  if (found == users.end()) return fail(Code::invalid, fmt::format("there is no user {}", asked.name));
  if (change.kind == Kind::grant) grant_all(found->second, asked.grants);
  if (change.kind == Kind::rotate) found->second.token_hash = asked.token_hash;
  if (change.kind == Kind::revoke) {
    for (const Grant& grant : asked.grants) revoke(found->second, grant.keyspace);
  }
  if (change.kind == Kind::remove) users.erase(found);
  return {};
}

}  // namespace

std::string_view to_string(Role role) { return role == Role::admin ? "admin" : role == Role::write ? "write" : "read"; }

Result<void> check_user_name(std::string_view name) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz0123456789-_";
  if (!name.empty() && name.size() <= user_name_bytes_max && name.find_first_not_of(letters) == name.npos) return {};
  return fail(Code::invalid,
              fmt::format("a user name must have 1 to {} lowercase letters, digits, '-' or '_'", user_name_bytes_max));
}

bool has_role(const User& user, Role role, std::string_view keyspace) {
  const Role needed = keyspace.starts_with('_') ? Role::admin : role;
  return std::ranges::any_of(user.grants, [&](const Grant& grant) {
    return grant.role >= needed && (grant.keyspace == every_keyspace || grant.keyspace == keyspace);
  });
}

Result<Catalog> change_users(const Catalog& catalog, const UserChange& change) {
  TRY(check_user(change.user));
  Catalog result = catalog;
  TRY(apply_to(result.users, change));
  if (result.users == catalog.users) return catalog;
  std::size_t grants = 0;
  for (const auto& [name, user] : result.users) grants += user.grants.size();
  if (result.users.size() > users_max || grants > grants_max)
    return fail(Code::too_large,
                fmt::format("a cluster can have at most {} users and {} roles in total", users_max, grants_max));
  result.epoch = MapEpoch(catalog.epoch.value() + 1);
  return result;
}

}  // namespace rift::topology
