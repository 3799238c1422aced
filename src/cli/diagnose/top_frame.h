// One picture of `rift top`: what the nodes have done between two looks at their status. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "kv/admin.h"

namespace rift::cli {

using Statuses = std::map<NodeId, std::optional<NodeStatus>>;  // nothing: it has not answered

struct RequestRate {
  double per_second = 0;
  double failed_per_second = 0;  // not done, or unknown
  double p50_ms = 0;
  double p99_ms = 0;
};

struct TopFrame {
  struct Node {
    NodeId id;
    std::string state;  // ready, not ready or down
    RequestRate requests{};
    std::uint64_t pending = 0;
    std::uint64_t leads = 0;
    std::uint64_t hints = 0;
    std::uint64_t resident_bytes = 0;
    std::uint64_t free_bytes = 0;
  };
  std::vector<Node> nodes;
  std::vector<std::pair<RequestKind, RequestRate>> kinds;  // of all nodes, the busiest first
};

TopFrame frame_between(const Statuses& before, const Statuses& after, Duration time);
// At most `rows` lines of less than 80 columns.
std::vector<std::string> frame_lines(const TopFrame& frame, std::size_t rows);

}  // namespace rift::cli
