// The parts from which a storm's faults are made. Each part keeps its own state, so most faults are
// plain functions of the Toolbox. It must live as long as the world runs.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "chaos/storm/faults/prober.h"
#include "chaos/storm/faults/tools/context.h"
#include "chaos/storm/faults/tools/crashes.h"
#include "chaos/storm/faults/tools/cuts.h"
#include "chaos/storm/faults/tools/membership.h"
#include "chaos/storm/faults/tools/targets.h"

namespace rift::chaos::storm {

struct Toolbox : StormContext {
  Toolbox(sim::Cluster& target, Prober& client, const StormOptions& given, std::function<void(NodeId)> on_down)
      : StormContext(target, given),
        prober(client),
        targets(*this),
        cuts(*this),
        membership(target),
        crashes(*this, membership, std::move(on_down)) {}

  // Writes a key of the ap keyspace through a certain node. The default level is ONE.
  void put(NodeId through, const std::string& key, Prober::Done done) {
    put(through, key, Level::one, std::move(done));
  }
  void put(NodeId through, const std::string& key, Level level, Prober::Done done) {
    prober.put(options.ap_keyspace, through, key, level, std::move(done));
  }

  Prober& prober;
  Targets targets;
  Cuts cuts;
  Membership membership;
  Crashes crashes;
};

}  // namespace rift::chaos::storm
