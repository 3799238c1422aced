// The limits by which a replica, a disk or a link counts as healthy. The rules in
// cluster/deploy/alerts.yaml repeat some of them.
#pragma once

#include "base/limits.h"
#include "base/time.h"

namespace rift::limits {

// A replica is caught up within both. Time alone would pass the first second of a large burst, and
// bytes alone a replica that has stopped moving.
constexpr Duration lag_time_max = std::chrono::seconds(1);
constexpr std::uint64_t lag_bytes_max = 4 * mebi;

constexpr Duration sync_slow_from = std::chrono::milliseconds(250);  // only a warning
constexpr Duration sync_hangs_from = std::chrono::seconds(2);        // the replicas do not count
// By then writes time out, so the node is not ready.
constexpr Duration sync_unready_from = std::chrono::seconds(5);
constexpr Duration sync_age_max = std::chrono::seconds(10);  // an older sync proves nothing

constexpr Duration round_trip_slow_from = std::chrono::milliseconds(100);  // only a warning

}  // namespace rift::limits
