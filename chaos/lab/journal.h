// Remembers what was done to the cluster and its load, and writes it as an experiment file. Keeps
// only the newest entries. Has no clock. Used by Operator.
#pragma once

#include <deque>
#include <optional>

#include "chaos/lab/settings.h"
#include "chaos/lab/situation.h"

namespace rift::chaos::lab {

class Journal {
 public:
  // Notes which troubles have begun or ended since the last call.
  void note(const Situation& situation, Time now);
  void note(const Settings& settings, Time now);
  void note_restart(NodeId node, Time now);
  void clear() { steps_.clear(); }
  std::size_t steps() const { return steps_.size(); }

  // The first fault comes after a few calm seconds. What still lasts ends as it would `now`.
  std::string as_experiment(const std::vector<topology::KeyspaceSpec>& keyspaces, Time now) const;

 private:
  struct Step {
    Trouble trouble;
    Time begin;
    std::optional<Time> end{};
  };
  struct Change {
    Settings settings;
    Time at;
  };
  void add(Step step);
  Journal without_long_calms(Time now) const;
  std::string text(const std::vector<topology::KeyspaceSpec>& keyspaces, Time now) const;
  std::string loads_text(const std::vector<topology::KeyspaceSpec>& keyspaces, Time zero, Time end) const;

  std::size_t nodes_ = 0;
  std::deque<Step> steps_;
  std::deque<Change> changes_;
};

}  // namespace rift::chaos::lab
