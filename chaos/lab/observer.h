// Runs the load, lets the judge look at each answer, and keeps the scene up to date. It never
// blocks, and has no clock. Single-threaded: `store` must answer on the same thread.
#pragma once

#include "chaos/lab/scene.h"

namespace rift::chaos::lab {

class Observer {
 public:
  struct Options {
    std::vector<topology::KeyspaceSpec> keyspaces;  // cp first
    std::shared_ptr<const topology::Catalog> map;
    Desk desk;
    std::string key_prefix;
  };
  // This object must outlive all answers of `store`.
  Observer(Options options, load::Store& store);

  // Starts the operations that are due. Returns when the next one is.
  Time run_due(Time now) { return traffic_.run_due(scene_.desk.settings, now); }
  void take(Desk desk, Time now);
  // Call it a few times a second.
  void look(std::map<NodeId, NodeStatus> statuses, Time now);
  const Scene& scene() const { return scene_; }

 private:
  void on_end(const Ended& ended);
  void begin_counting();
  void audit_carts();

  load::Store& store_;
  std::shared_ptr<const topology::Catalog> map_;
  Scene scene_;
  Judge judge_;
  Traffic traffic_;

  Situation before_heal_;
};

}  // namespace rift::chaos::lab
