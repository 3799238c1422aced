// LinkFaults: injects the link faults of an experiment into a Network, and measures their effect.
// Every system of real processes has one. Only the driver's thread uses it.
#pragma once

#include <map>
#include <string>

#include "chaos/experiment/system.h"
#include "chaos/live/network.h"

namespace rift::chaos::live {

class LinkFaults {
 public:
  // Decides what proves a fault.
  enum class Traffic : std::uint8_t {
    full_mesh,  // every node sends to every other, on connections that it has dialled
    // Either end may have dialled, and some nodes never talk to each other. A cut is proven by the
    // links that it has blocked, if there is at least one.
    unknown,
  };
  LinkFaults(Network& network, const fault::ActiveFaults& active, Traffic traffic)
      : network_(network), active_(active), traffic_(traffic) {}

  // Call these when `active` has gained or lost a fault of links.
  Result<void> begin(experiment::FaultId id, const fault::Fault& fault);
  Result<experiment::Effect> end(experiment::FaultId id);

 private:
  using Counters = std::map<LinkId, LinkCounters>;
  struct Begun {
    fault::Fault fault;
    Counters before;
    std::string cut{};  // its name in the Network
    std::uint64_t resets = 0;
  };
  Counters counters(const fault::Fault& fault) const;  // of the links that carry its traffic
  Result<std::vector<check::LinkProof>> heal(const Begun& begun);
  Result<void> set_quality(const fault::Fault& fault);

  Network& network_;
  const fault::ActiveFaults& active_;
  const Traffic traffic_;
  std::map<experiment::FaultId, Begun> begun_;
};

}  // namespace rift::chaos::live
