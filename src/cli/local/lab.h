// Runs the lab (chaos/lab_host) for `rift lab`, `rift demo` and `rift cluster up --lab`, until a
// stop signal. Main thread only. Call StopSignal::block() before the first thread starts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cli/command/console.h"
#include "cli/common/cluster_choice.h"

namespace rift::cli {

struct LabChoice {
  std::string file{};                      // an experiment or a course; empty: bank and carts
  std::optional<ClusterChoice> cluster{};  // one that runs; nothing: a throw-away cluster
  std::uint32_t nodes = 5;                 // of a throw-away cluster without a file
  std::string out = "rift-lab";
  std::uint16_t port = 0;
  std::string on{};          // "processes" or "sim"; empty: the latter only for a course
  bool has_regions = false;  // of a throw-away cluster without a file
};
Output run_lab(const LabChoice& choice, const Console& console);

}  // namespace rift::cli
