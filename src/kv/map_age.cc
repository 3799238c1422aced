#include "kv/map_age.h"

#include <fmt/format.h>

namespace rift {

std::string describe_map_age(Duration age) {
  if (age == map_age_unknown) return "has not been confirmed by a quorum since the node started";
  return fmt::format("has not been confirmed by a quorum for {:.0f} s", to_seconds(age));
}

Response refuse_unknown_keyspace(RequestId id, std::string_view name, Duration map_age) {
  const std::string why = fmt::format("there is no keyspace '{}'", name);
  // The text output of `rift` prints "try" before a hint.
  Response refusal =
      map_age < map_age_fresh
          ? refuse(id, Code::unknown_keyspace, why)
          : refuse(id, Code::unknown_keyspace,
                   fmt::format("{} in this node's cluster map, which {}", why, describe_map_age(map_age)),
                   "retry on another node: the keyspace may have been created since");
  refusal.receipt.map_age = map_age;
  return refusal;
}

}  // namespace rift
