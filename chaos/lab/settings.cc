#include "chaos/lab/settings.h"

#include <algorithm>

namespace rift::chaos::lab {

std::vector<load::Workload> workloads_of(const topology::KeyspaceSpec& keyspace) {
  if (const auto only = load::workload_of(keyspace.merge)) return {*only};
  return {load::Workload::reg, load::Workload::cart};
}

Settings settings_at(const experiment::Experiment& experiment, Duration at) {
  Settings settings{.rate = 0};
  for (const topology::KeyspaceSpec& keyspace : experiment.keyspaces) {
    Levels& levels = settings.levels[keyspace.name];
    if (keyspace.read != Level::unspecified) levels.read = keyspace.read;
    if (keyspace.write != Level::unspecified) levels.write = keyspace.write;
    double rate = 0;
    for (const experiment::LoadPlan& load : experiment.loads) {
      const bool runs = at >= load.at && (!load.lasts || at < load.at + *load.lasts);
      if (!runs || std::ranges::count(experiment.keyspaces_of(load), &keyspace) == 0) continue;
      rate += (load.clients * experiment.nodes + load.roaming) * load.rate;
      if (load.shape.level != Level::unspecified) levels = {.read = load.shape.level, .write = load.shape.level};
      if (load.shape.read_level != Level::unspecified) levels.read = load.shape.read_level;
    }
    settings.rate = std::clamp(rate, settings.rate, rate_max);
  }
  return settings;
}

}  // namespace rift::chaos::lab
