// Runs one seed of a scenario (scenario.h): a cluster under load and random faults, then a calm,
// then every guarantee is checked against what happened. `rift sim` and the tests call it. The run
// depends on the options alone.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "chaos/check/history.h"
#include "chaos/sim/real_store.h"
#include "chaos/sim/world.h"
#include "chaos/storm/extras.h"

namespace rift::chaos::storm {

constexpr std::uint32_t chosen_nodes_min = 5;

struct RunOptions {
  std::uint64_t seed = 1;
  Duration storm = std::chrono::seconds(6);
  std::optional<Extra> extra = {};  // instead of the one that the seed draws (extras.h)
  std::uint32_t nodes = 0;          // 0: the scenario draws a small cluster; see can_have_size()
  sim::World::Narrator narrator = {};
  sim::MakeRealStore make_store = {};  // for the disk of each node

  // Lies among the sizes of the values that storms write.
  std::size_t large_value_bytes_min() const { return static_cast<std::size_t>(1 + seed % 7); }
};

struct RunResult {
  std::uint64_t seed = 0;
  std::vector<std::string> failures;  // one sentence per violation; empty if the run passed
  std::uint64_t trace_hash = 0;
  std::uint64_t events = 0;
  Duration simulated{};
  std::uint64_t operations = 0;
  std::uint64_t acknowledged_writes = 0;
  // The most erased rows that one round of a shard has stepped over.
  std::size_t steps_max = 0;
  std::map<std::string, std::uint64_t> faults;  // Storm::counts()
  // How often rare branches were reached, by their MARK.
  std::map<std::string, std::uint64_t> marks;
  check::History history;
  bool passed() const { return failures.empty(); }
};

RunResult run_seed(const RunOptions& options);

}  // namespace rift::chaos::storm
