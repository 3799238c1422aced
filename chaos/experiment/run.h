// The driver: runs an experiment on any system under test, records one history, and lets the judge
// decide. Blocks, and calls all functions in RunOptions on the caller's thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "chaos/check/row.h"
#include "chaos/experiment/system.h"
#include "history/lines.h"

namespace rift::chaos::experiment {

struct Outcome;

struct Progress {
  Duration at{};
  Duration length{};
  std::string phase;  // "calm", "cut n1 n2 / n3 n4 n5", "healed", "checking"
  std::uint64_t operations = 0;
  std::uint64_t open = 0;
  const history::History* history = nullptr;
  const Outcome* outcome = nullptr;  // null until the run has been judged
};

// What a person at the keyboard may do while the load runs. Each returns what has happened, in
// words.
struct Controls {
  std::function<Result<std::string>(Step)> inject;  // lasts until heal()
  std::function<std::string()> heal;
  std::function<void()> finish;  // heals everything and lets the run end a few seconds later
};

struct RunOptions {
  std::uint64_t seed = 1;
  // Receives each line of the history as soon as it is known.
  history::HistoryWriter::Sink history = nullptr;
  std::function<void(const Progress&)> progress = nullptr;  // called a few times a second
  // Called before the nodes start, for each step that the system cannot carry out.
  std::function<void(const Step&, const std::string& why)> will_skip = nullptr;
  // Checked a few times a second until the load has ended. If it returns true, the run ends without
  // a verdict.
  std::function<bool()> is_stopped = nullptr;
  // Called in the same way, for a run without steps and without an end of its own.
  std::function<void(const Controls&)> interact = nullptr;
  std::uint64_t first_index = 0;  // above 0 if the history continues that of another run
};

// One fault of the run, for the report.
struct InjectedFault {
  std::string text;                     // "cut n1 n2 / n3 n4 n5"
  std::optional<fault::Fault> fault{};  // nothing if it was skipped
  std::string skipped{};                // why the system could not do it; empty if it did
  Time begin{};
  Time end{};
  fault::Nodes minority{};  // the nodes that it left without service
  bool is_felt = true;      // false: clients must not notice it
  Effect effect{};
  std::size_t step = 0;  // its position in Experiment::steps

  template <class Kind>
  const Kind* as() const {  // null if it is of another kind
    return fault ? std::get_if<Kind>(&*fault) : nullptr;
  }
};

struct Leader {
  Time at{};
  std::string keyspace;
  NodeId node;
  friend bool operator==(const Leader&, const Leader&) = default;
};

// A period in which a node said that it leads. Those of two nodes may overlap.
struct LeaderClaim {
  std::string keyspace;
  NodeId node;
  Time from{};
  Time to{};  // the last observation in which it said so
  friend bool operator==(const LeaderClaim&, const LeaderClaim&) = default;
};

struct Outcome {
  check::Results results;
  check::Timeline timeline;
  std::vector<InjectedFault> injected;
  std::vector<Leader> leaders;
  std::vector<LeaderClaim> claims;  // ordered by their start
  std::vector<Moment> moments;
  std::vector<Lane> lanes;
  history::History history;
  std::string why_inconclusive;  // as in check::Evidence
};

// An error means that the run could not start or was stopped (Code::refused), so there is no
// verdict. If a fault cannot be injected, a request gets no answer or the final state cannot be
// read, the result has rows with the verdict ERROR and the reason. The cluster must be new: the
// checkers know only the writes of this run.
Result<Outcome> run_experiment(const Experiment& experiment, System& system, const RunOptions& options);

}  // namespace rift::chaos::experiment
