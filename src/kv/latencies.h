// How long a node's requests took, as histograms by verb, mode and level. The node counts them;
// metrics and `rift top` show them. Plain values.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>

#include "kv/request.h"

namespace rift {

// The upper bounds of the buckets. One more bucket counts all that took longer.
inline constexpr auto latency_bounds_us =
    std::to_array<std::int64_t>({50, 100, 250, 500, 1'000, 2'500, 5'000, 10'000, 25'000, 50'000, 100'000, 250'000,
                                 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000});

struct RequestKind {
  Verb verb = Verb::get;
  Mode mode = Mode::cp;
  Level level = Level::unspecified;
  friend auto operator<=>(const RequestKind&, const RequestKind&) = default;
};

struct Latency {
  std::array<std::uint64_t, latency_bounds_us.size() + 1> buckets{};  // not cumulative
  Duration sum{};
  std::array<std::uint64_t, 3> outcomes{};  // by Outcome

  void add(Duration time, Outcome outcome) {
    const auto bound =
        std::ranges::lower_bound(latency_bounds_us, std::chrono::ceil<std::chrono::microseconds>(time).count());
    ++buckets[static_cast<std::size_t>(bound - latency_bounds_us.begin())];
    ++outcomes[static_cast<std::size_t>(outcome)];
    sum += time;
  }
  friend bool operator==(const Latency&, const Latency&) = default;
};
using Latencies = std::map<RequestKind, Latency>;

// The name of a verb in metrics and logs.
constexpr std::string_view name_of(Verb verb) {
  constexpr std::array names = {"get",  "put",    "del",       "cas",  "resolve", "increment", "del_range", "txn",
                                "lock", "unlock", "multi_get", "scan", "watch",   "compact",   "add",       "remove"};
  const auto index = static_cast<std::size_t>(verb) - 1;
  return index < names.size() ? names[index] : "other";
}

}  // namespace rift
