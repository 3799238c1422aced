// Writes to a node's log when a fault begins and ends, as far as the node's own status shows it.
// The server passes in a status every few seconds, on the shard's thread.
#pragma once

#include <map>
#include <string_view>

#include "base/log.h"
#include "kv/admin.h"

namespace rift::health {

class HealthLog {
 public:
  // A fault is logged once two statuses in a row show it, and again every minute while it lasts.
  void note(const NodeStatus& status, Time now, Log& log);
  // The map tells which peers are in other regions.
  void observe(topology::Catalog map) { map_ = std::move(map); }

 private:
  struct Open {
    Time since;
    Time seen{};
    std::optional<Time> logged{};
  };
  std::map<std::string_view, Open> open_;  // by event
  topology::Catalog map_;
};

}  // namespace rift::health
