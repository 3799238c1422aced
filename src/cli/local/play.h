// The interactive demo: reads single keys, and shows live who is served and what it costs. Restores
// the terminal on every way out. Main thread only.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "chaos/check/cost_watch.h"
#include "chaos/experiment/run.h"
#include "cli/chaos/run_progress.h"

namespace rift::cli {

class Play final : public RunProgress {
 public:
  explicit Play(const chaos::experiment::Experiment& experiment);
  ~Play() override;
  Play(const Play&) = delete;
  Play& operator=(const Play&) = delete;

  // Call this from the run (chaos::experiment::RunOptions).
  void interact(const chaos::experiment::Controls& controls);
  void on_progress(const chaos::experiment::Progress& progress) override;
  void on_end(const chaos::experiment::Outcome* outcome) override;
  // The user has stopped the run to go on in the lab.
  bool wants_lab() const { return wants_lab_; }

 private:
  class RawTerminal;
  struct Numbers {
    std::uint64_t answered = 0;
    std::uint64_t total = 0;
  };
  std::string act(const chaos::experiment::Controls& controls, char key);
  void count(const chaos::experiment::Progress& progress);
  chaos::check::CostWatch::Counts counts(const chaos::experiment::Progress& progress,
                                         const std::string& keyspace) const;
  void draw(const chaos::experiment::Progress& progress);

  const chaos::experiment::Experiment& experiment_;
  std::unique_ptr<RawTerminal> terminal_;
  chaos::check::CostWatch costs_;
  std::map<std::string, std::map<NodeId, Numbers>> numbers_;  // since the last frame
  std::size_t counted_ = 0;                                   // operations
  std::vector<std::string> told_;                             // the last costs
  std::string note_;
  bool is_finishing_ = false;
  bool wants_lab_ = false;
  std::size_t lines_ = 0;  // of the last frame
};

}  // namespace rift::cli
