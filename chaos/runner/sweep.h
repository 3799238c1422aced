// Sweep: runs an experiment over one or two parameters, and writes the curves.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "chaos/report/curves.h"
#include "chaos/runner/search.h"
#include "chaos/search/points.h"

namespace rift::chaos::runner {

class Sweep {
 public:
  struct Options {
    std::uint32_t seeds = 3;
    std::optional<std::uint32_t> first_seed{};  // nothing: that of the file
    std::string region{};                       // the curves show only its clients; empty: all
    bool promises_only = false;
  };
  static Result<Sweep> create(Search& runs, const std::vector<search::Variation>& variations, const Options& options);

  const std::vector<search::Point>& points() const { return points_; }
  const report::Sweep& curves() const { return curves_; }

  // Every point gets one seed before any gets the next, so an early end leaves whole curves.
  Result<void> run_all();
  // Writes sweep.csv, sweep.json and sweep.svg.
  Result<void> write_files() const;

 private:
  Sweep(Search& runs, const Options& options);
  Result<void> run_one(search::Draft draft, std::uint32_t seed, report::SweptPoint& point);

  Search& runs_;
  Options options_;
  report::Sweep curves_;
  std::vector<search::Point> points_;  // in the order of curves_.points
};

}  // namespace rift::chaos::runner
