// The cursors of SCAN and its kin. Clients take a cursor for a number, and pass it between their
// connections. So the node remembers the position that each number stands for.
#pragma once

#include <map>

#include "base/ids.h"
#include "base/rng.h"
#include "redis/limits.h"
#include "redis/words.h"

namespace rift::redis {

class Cursors {
 public:
  struct Scope {
    KeyspaceId keyspace{};
    Bytes key{};  // empty: SCAN
    friend bool operator==(const Scope&, const Scope&) = default;
  };
  // Begins at random, so that another node's cursor is refused. JavaScript counts up to 2^53.
  explicit Cursors(Rng& random) : last_(random.below(std::uint64_t{1} << 52)) {}

  std::uint64_t remember(const Scope& scope, ByteView position) {
    if (position.empty()) return 0;
    if (open_.size() >= cursors_max) open_.erase(open_.begin());
    open_[++last_] = {scope, Bytes(position)};
    return last_;
  }

  Result<Bytes> position(const Scope& scope, std::uint64_t cursor) const {
    if (cursor == 0) return Bytes();
    if (const auto found = open_.find(cursor); found != open_.end() && found->second.first == scope)
      return found->second.second;
    return error("invalid cursor: a node remembers only its last " + std::to_string(cursors_max) +
                 " cursors; restart the scan at 0");
  }

 private:
  std::map<std::uint64_t, std::pair<Scope, Bytes>> open_;
  std::uint64_t last_;
};

}  // namespace rift::redis
