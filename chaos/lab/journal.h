// Remembers what was done to the cluster and its load, and writes it as an experiment file. Keeps
// only the newest entries. Has no clock. Single-threaded.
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
  void note(const load::SingleRequest& request, Time now) { requests_.emplace_back(now, request); }
  bool is_full() const;  // the next fault would replace the oldest
  void clear() { steps_.clear(); }
  std::size_t steps() const { return steps_.size(); }

  // The first fault comes after a few calm seconds. What still lasts ends as it would `now`.
  std::string as_experiment(const std::vector<topology::KeyspaceSpec>& keyspaces, Time now) const;
  // Keeps every time to the microsecond, so that the simulator gives the same history up to `now`.
  std::string as_exact_experiment(const std::vector<topology::KeyspaceSpec>& keyspaces, Time now) const;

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
  std::string text(const std::vector<topology::KeyspaceSpec>& keyspaces, Time zero, Time last) const;
  std::string loads_text(Time zero, Time end) const;

  std::size_t nodes_ = 0;
  fault::Geography geography_;
  std::deque<Step> steps_;
  std::deque<Change> changes_;
  std::vector<std::pair<Time, load::SingleRequest>> requests_;
};

}  // namespace rift::chaos::lab
