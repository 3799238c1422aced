// Carries out the tables [[traffic]] and [[request]] of an experiment, and records the operations.
// Used by run.cc. It must outlive all answers of the store.
#pragma once

#include "chaos/experiment/experiment.h"
#include "chaos/load/recorder.h"

namespace rift::chaos::experiment {

class TrafficPlayer {
 public:
  TrafficPlayer(const Experiment& experiment, load::Recorder& recorder, load::Store& store);

  std::optional<Time> next_due() const;  // nothing: the experiment has ended
  // Of what is due at one time, changes come first, then requests, then the traffic. The simulated
  // lab keeps the same order, so both give the same history.
  void run_due(Time now);

 private:
  load::Traffic::Options traffic_options();
  load::ActionDone record(const history::Operation& asked, Time now);

  const Experiment& experiment_;
  load::Recorder& recorder_;
  load::Store& store_;
  load::Traffic traffic_;
  std::vector<TrafficPhase>::const_iterator phase_ = experiment_.traffic.begin();
  decltype(Experiment::requests)::const_iterator request_ = experiment_.requests.begin();
};

}  // namespace rift::chaos::experiment
