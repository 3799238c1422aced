#include "chaos/experiment/resting_keys.h"

#include <algorithm>

#include <fmt/core.h>

namespace rift::chaos::experiment {
namespace {

constexpr unsigned resting_max = 40;  // only the first registers are looked at

std::vector<std::string> resting_registers(unsigned count) {
  std::vector<std::string> keys;
  for (unsigned i = 0; i < std::min(count, resting_max); ++i) {
    std::string key = fmt::format("k{:02}", i);
    if (load::is_resting(key)) keys.push_back(std::move(key));
  }
  return keys;
}

}  // namespace

std::vector<std::string> resting_keys(const Experiment& experiment, const topology::KeyspaceSpec& spec, Time heal) {
  std::vector<std::string> keys;
  for (const LoadPlan& plan : experiment.loads) {
    if (!plan.command.empty() || std::ranges::count(experiment.keyspaces_of(plan), &spec) == 0) continue;
    if (plan.workload == load::Workload::reg || plan.workload == load::Workload::cas) {
      if (auto registers = resting_registers(plan.shape.keys); !registers.empty()) return registers;
    } else if (plan.workload == load::Workload::cart && Time(plan.at) < heal) {
      load::Clients clients = plan.shape;
      clients.rate = plan.rate * (experiment.nodes * plan.clients + plan.roaming);
      keys = load::closed_carts(clients, plan.lasts ? std::min(heal, Time(plan.at + *plan.lasts)) : heal);
    }
  }
  return keys;
}

}  // namespace rift::chaos::experiment
