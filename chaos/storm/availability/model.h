// The model of availability: which requests a cluster must serve, and which it must not. It knows
// which nodes, disks and links work, where the replicas belong, and what
// docs/reference/consistency.md promises for each level. It shares no code with src/health or with
// the quorum rules that it judges. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/outcome.h"

namespace rift::chaos::storm::model {

using Nodes = std::vector<NodeId>;

// A state that has lasted for some seconds.
struct Faults {
  std::map<NodeId, std::string> regions{};  // of all members; empty names in a cluster without any
  std::set<NodeId> down{};
  std::set<NodeId> hanging{};                  // their disks never finish a sync
  std::set<NodeId> full{};                     // their disks have no room for puts
  std::set<std::pair<NodeId, NodeId>> cuts{};  // no message passes from the first to the second
};

struct Replicas {
  Mode mode = Mode::cp;
  Nodes present{};
  // ap: those to which it is moving. cp: earlier ones, which may still be the voters.
  Nodes others{};
  // ap: the regions of the replicas that were given up, until the rest have resynced.
  std::vector<std::string> lost{};
  // The replicas with a new disk, each with the others from which it has yet to fetch.
  std::map<NodeId, std::set<NodeId>> refilling{};
  std::set<std::string> homes{};  // the only regions that may store the data; empty: all may
};

// A read with a generous max_staleness counts as one at ONE. `erase`: a write that adds no data.
enum class Access : std::uint8_t { read, put, erase };

struct Ask {
  NodeId through;
  Level level = Level::majority;
  Access access = Access::read;
};

// `may`: it depends on what the model does not know, such as who leads in a partial partition.
enum class Duty : std::uint8_t { must_not, may, must };

Duty duty_of(const Faults& faults, const Replicas& replicas, const Ask& ask);
// Both nodes run, and messages pass both ways.
bool are_linked(const Faults& faults, NodeId a, NodeId b);

}  // namespace rift::chaos::storm::model
