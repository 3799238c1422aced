// Listener: learns what the runner is doing, and may stop it. This base class ignores everything.
// The thread of a run makes the calls, so a suite with several jobs calls from several threads.
#pragma once

#include <string>

#include "chaos/experiment/run.h"
#include "chaos/stores/plan.h"

namespace rift::chaos::runner {

class Listener {
 public:
  virtual ~Listener() = default;

  // Asked a few times a second. Once it returns true, it must stay true.
  virtual bool is_stopped() { return false; }
  // Someone has told the cluster of real processes to end. Any thread.
  virtual void on_cluster_down() {}

  // A line that the user needs at once, such as where data was kept.
  virtual void on_notice(const std::string& /*line*/) {}

  // Real nodes are about to start in `folder`.
  virtual void on_start(const stores::Plan& /*plan*/, const std::string& /*folder*/) {}
  virtual void on_skip(const experiment::Step& /*step*/, const std::string& /*why*/) {}
  virtual void on_progress(const experiment::Progress& /*progress*/) {}
  // The outcome is null if the run has no verdict.
  virtual void on_end(const experiment::Outcome* /*outcome*/) {}
  // The next run is the control run of the last one.
  virtual void on_control() {}
};

}  // namespace rift::chaos::runner
