#include "kv/replica_role.h"

#include <limits>

namespace rift {
namespace {

struct RoleTraits {
  std::string_view name;
  bool takes_part = false;
  bool knows_its_log = false;
  bool is_damaged = false;
  bool may_be_dumped = false;
};

// A switch without a default, so that a new role does not compile until it has a row.
constexpr RoleTraits traits_of(ReplicaRole role) {
  switch (role) {
    case ReplicaRole::none:
      return {.name = ""};
    case ReplicaRole::unknown:
      break;
    case ReplicaRole::stopped:
      return {.name = "stopped", .is_damaged = true};
    case ReplicaRole::leader:
      return {.name = "leader", .takes_part = true, .knows_its_log = true, .may_be_dumped = true};
    case ReplicaRole::follower:
      return {.name = "follower", .takes_part = true, .knows_its_log = true, .may_be_dumped = true};
    case ReplicaRole::pre_candidate:
      return {.name = "pre_candidate", .takes_part = true, .knows_its_log = true};
    case ReplicaRole::candidate:
      return {.name = "candidate", .takes_part = true, .knows_its_log = true};
    case ReplicaRole::learner:
      return {.name = "learner", .knows_its_log = true};
    case ReplicaRole::repair:
      return {.name = "repair", .is_damaged = true};
    case ReplicaRole::quarantined:
      return {.name = "quarantined", .knows_its_log = true, .is_damaged = true};
    case ReplicaRole::disputed:
      return {.name = "disputed", .knows_its_log = true, .is_damaged = true};
    case ReplicaRole::superseded:
      return {.name = "superseded", .knows_its_log = true};
    case ReplicaRole::owner:
      return {.name = "owner", .takes_part = true, .may_be_dumped = true};
    case ReplicaRole::catching_up:
      return {.name = "catching up"};
    case ReplicaRole::joining:
      return {.name = "joining", .may_be_dumped = true};
    case ReplicaRole::fallback:
      return {.name = "stand-in"};
  }
  return {.name = "unknown"};
}

}  // namespace

std::string_view to_string(ReplicaRole role) { return traits_of(role).name; }
bool takes_part(ReplicaRole role) { return traits_of(role).takes_part; }
bool knows_its_log(ReplicaRole role) { return traits_of(role).knows_its_log; }
bool is_damaged(ReplicaRole role) { return traits_of(role).is_damaged; }
bool may_be_dumped(ReplicaRole role) { return traits_of(role).may_be_dumped; }

ReplicaRole parse_replica_role(std::string_view name) {
  for (int number = 0; number <= std::numeric_limits<std::uint8_t>::max(); ++number) {
    if (const auto role = static_cast<ReplicaRole>(number); to_string(role) == name) return role;
  }
  return ReplicaRole::unknown;
}

}  // namespace rift
