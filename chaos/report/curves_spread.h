// Combines the seeds of a sweep, for its table and its picture. Internal to chaos/report.
#pragma once

#include "chaos/report/curves.h"

namespace rift::chaos::report {

// Times are in milliseconds, and `served` and `stale` in percent.
enum class SweptMeasure : std::uint8_t { median, p99, served, stale, stale_age, lost };
std::optional<double> measure_of(const SweptFigures& swept, SweptMeasure measure);

struct SeedSpread {
  double least = 0;
  double median = 0;
  double most = 0;
};

// The reads or the writes of one keyspace at one level, at one point.
struct SweptGroup {
  std::string keyspace;
  bool is_write = false;
  std::string level;  // "majority", "within 1s"; empty on another store
  std::vector<const SweptFigures*> seeds{};

  std::optional<SeedSpread> spread(SweptMeasure measure) const;
};
std::vector<SweptGroup> swept_groups(const SweptPoint& point, const std::string& region);

// "205", "3.4". It never rounds to 0, and never a share to 100.
std::string swept_number(double value, SweptMeasure measure);
// Says what has run where: "RiftKV, simulated (all times are virtual); 3 seeds; all clients".
std::string sweep_conditions(const Sweep& sweep);

}  // namespace rift::chaos::report
