#include "chaos/lab/settings.h"

#include <algorithm>

namespace rift::chaos::lab {

Settings settings_at(const experiment::Experiment& experiment, Duration at) {
  Settings settings = load::default_traffic(experiment.keyspaces);
  settings.rate = 0;
  for (const experiment::TrafficPhase& phase : experiment.traffic) {
    if (phase.at <= at) settings = phase.settings;
  }
  for (const topology::KeyspaceSpec& keyspace : experiment.keyspaces) {
    Levels& levels = settings.levels[keyspace.name];
    double rate = 0;
    for (const experiment::LoadPlan& load : experiment.loads) {
      const bool runs = at >= load.at && (!load.lasts || at < load.at + *load.lasts);
      if (!runs || std::ranges::count(experiment.keyspaces_of(load), &keyspace) == 0) continue;
      rate += (load.clients * experiment.nodes + load.roaming) * load.rate;
      if (load.shape.level != Level::unspecified) levels = {.read = load.shape.level, .write = load.shape.level};
      if (load.shape.read_level != Level::unspecified) levels.read = load.shape.read_level;
    }
    settings.rate = std::clamp(rate, settings.rate, load::traffic_rate_max);
  }
  return settings;
}

}  // namespace rift::chaos::lab
