// Injects the lab's faults into a simulated cluster, and notes them in a journal. It takes only
// steps that an experiment file can repeat exactly: one node or link each, at a time of its own.
#pragma once

#include "chaos/lab/injector.h"
#include "chaos/lab/journal.h"
#include "chaos/run/sim_system.h"

namespace rift::chaos::lab {

class SimInjector final : public Injector {
 public:
  // `next_instant` lets the shortest time pass that the journal can tell apart.
  SimInjector(run::SimSystem& system, Journal& journal, std::function<void()> next_instant);

  const Situation& situation() const { return situation_; }
  Result<Situation> look() const override { return situation_; }
  Result<Commands> begin(const fault::Fault& fault) override;
  Result<Commands> end(const Trouble& trouble) override;

 private:
  template <class Kind>
  Result<void> add_by_link(Kind slowed);
  Result<void> add_on_node(const fault::Fault& fault, NodeId node);
  Result<void> add(const fault::Fault& fault);
  void end_if(const std::function<bool(const fault::Fault&)>& is_meant);

  run::SimSystem& system_;
  Journal& journal_;
  std::function<void()> next_instant_;
  Situation situation_;  // the id of a trouble is its number in the system
};

}  // namespace rift::chaos::lab
