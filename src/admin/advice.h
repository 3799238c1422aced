// Advice on the levels of a keyspace: what reads at each level cost and risk on this
// cluster today. Any thread.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "admin/members.h"
#include "admin/upkeep.h"
#include "client/client.h"
#include "health/tolerance.h"

namespace rift::admin {

// The reads that measured one level.
struct Probe {
  Level level = Level::one;
  std::size_t keys = 0;                  // that were asked for
  std::size_t refused = 0;               // keys without a done answer
  std::vector<Duration> latencies{};     // of further reads of the other keys, in rising order
  std::vector<Duration> stale_bounds{};  // of those whose receipts prove one
  std::set<std::string> regions{};       // that served them

  std::optional<Duration> median() const;
};

struct Advice {
  topology::Keyspace keyspace;
  Duration within{};  // the staleness that the user tolerates
  Probe one, majority, all;
  health::Margins margins;
  Staleness staleness;  // ap
  // For the regional levels that the keyspace offers, if the cluster has regions.
  std::vector<Probe> regional{};
  std::map<std::string, std::ptrdiff_t> regional_margins{};

  // The margin of the weakest region that a probe of `regional` depends on.
  std::ptrdiff_t margin_of(const Probe& probe) const;
};

// Measures with reads that find no value, so that nothing is written, not even by a read
// repair. Blocks for a few seconds at most. `keyspace` is part of the survey's map.
Advice measure_advice(Client& client, const Survey& survey, const topology::Keyspace& keyspace, Duration within);

// Returns one sentence.
std::string sentence_of(const Advice& advice);

}  // namespace rift::admin
