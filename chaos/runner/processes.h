// Runs an experiment on real processes, in a temporary folder: on RiftKV, or on another store by
// its recipe. Main thread only.
#pragma once

#include <string>

#include "chaos/runner/run.h"

namespace rift::chaos::runner {

class ProcessRun {
 public:
  ProcessRun(const Run& run, Listener& listener) : run_(run), listener_(listener) {}

  // The nodes have ended when it returns.
  Result<experiment::Outcome> drive(experiment::RunOptions options);
  // The folder of the RiftKV cluster, if it stays.
  const std::string& kept() const { return kept_; }

 private:
  Result<experiment::Outcome> drive_rift(const experiment::RunOptions& options);
  Result<experiment::Outcome> drive_store(stores::Plan plan, const experiment::RunOptions& options);

  const Run& run_;
  Listener& listener_;
  std::string kept_;
};

// The story has three nodes of its own, so the history of a load does not contain it.
Result<experiment::CartStory> tell_cart_story(const stores::NetworkChoice& network, Listener& listener);

}  // namespace rift::chaos::runner
