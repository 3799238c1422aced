// Counts what the ports of a node have refused, by the limit or rule that did it. All threads of
// the ports share one.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>

namespace rift::access {

struct Refusals {
  std::atomic<std::uint64_t> denied{0};
  std::atomic<std::uint64_t> client_rate{0};
  std::atomic<std::uint64_t> client_connections{0};
  std::atomic<std::uint64_t> bytes_in_flight{0};
  std::atomic<std::uint64_t> batch_size{0};
  std::atomic<std::uint64_t> streams{0};
  std::atomic<std::uint64_t> slow_reader{0};

  // As counters of NodeStatus.
  std::map<std::string, std::uint64_t> counters() const {
    return {{"refused_denied", denied},
            {"refused_client_rate", client_rate},
            {"refused_client_connections", client_connections},
            {"refused_bytes_in_flight", bytes_in_flight},
            {"refused_batch_size", batch_size},
            {"refused_streams", streams},
            {"refused_slow_reader", slow_reader}};
  }
};

}  // namespace rift::access
