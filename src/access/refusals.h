// Counts what the ports of a node have refused, by the limit or rule that did it. All threads of
// the ports share one.
#pragma once

#include <atomic>
#include <cstdint>

namespace rift::access {

struct Refusals {
  std::atomic<std::uint64_t> denied{0};
  std::atomic<std::uint64_t> client_rate{0};
  std::atomic<std::uint64_t> client_connections{0};
  std::atomic<std::uint64_t> bytes_in_flight{0};
  std::atomic<std::uint64_t> batch_size{0};
  std::atomic<std::uint64_t> streams{0};
  std::atomic<std::uint64_t> slow_reader{0};
};

}  // namespace rift::access
