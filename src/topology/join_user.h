// The temporary administrator behind a join token. Its name holds the invited node and the token's
// end. Its token hash is the secret of the token's keys, so backups leave it out.
#pragma once

#include <cinttypes>
#include <cstdio>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/time.h"

namespace rift::topology {

struct JoinUser {
  NodeId node;
  WallTime end;

  std::string name() const {
    return "join-" + to_string(node) + "-until-" + std::to_string(end.time_since_epoch().count());
  }

  // Returns nothing for any other user.
  static std::optional<JoinUser> named(const std::string& text) {
    std::uint32_t number = 0;
    std::int64_t end_ms = 0;
    if (std::sscanf(text.c_str(), "join-n%9" SCNu32 "-until-%13" SCNd64, &number, &end_ms) != 2) return std::nullopt;
    const JoinUser user{.node = NodeId(number), .end = WallTime(std::chrono::milliseconds(end_ms))};
    return user.name() == text ? std::optional(user) : std::nullopt;
  }
};

}  // namespace rift::topology
