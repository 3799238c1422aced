// What the lab's clients ask for: how often, and at which levels. Plain values.
#pragma once

#include <map>
#include <string>

#include "chaos/experiment/experiment.h"

namespace rift::chaos::lab {

constexpr double rate_default = 100;
constexpr double rate_max = 1000;

struct Levels {
  Level read = Level::majority;
  Level write = Level::majority;
  friend bool operator==(const Levels&, const Levels&) = default;
};

struct Settings {
  double rate = rate_default;              // operations a second in each keyspace
  std::map<std::string, Levels> levels{};  // by keyspace
  friend bool operator==(const Settings&, const Settings&) = default;
};

// The workloads that the lab's clients run in turn: registers and carts, or the one that fits the
// keyspace's merge policy.
std::vector<load::Workload> workloads_of(const topology::KeyspaceSpec& keyspace);

// What the loads of an experiment ask for at this time.
Settings settings_at(const experiment::Experiment& experiment, Duration at);

}  // namespace rift::chaos::lab
