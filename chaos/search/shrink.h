// Shrinks a failing experiment: removes steps, loads, clients and time while the same check fails.
// Lost writes must also keep their main cause. It has no I/O; the caller runs the candidates.
#pragma once

#include <functional>

#include "chaos/search/draft.h"
#include "chaos/search/trial.h"

namespace rift::chaos::search {

struct ShrinkOptions {
  // A simulated failure repeats exactly, but a change shifts the random choices. So one failure
  // among three seeds counts. A real run varies, and must fail twice in three runs.
  bool is_deterministic = false;
  // `change` says how the candidate differs from the smallest failure so far.
  std::function<Result<Trial>(const experiment::Experiment&, const std::string& change)> run;
  // Called for the original and for each smaller failure, right after a run in which it failed.
  std::function<Result<void>(const Draft&)> keep;
  std::function<bool()> has_time = [] { return true; };
};

struct Shrunk {
  Draft draft;
  std::string failure{};    // as in Trial::failures; empty if the original did not fail
  std::string cause{};      // of most of the original's forbidden losses; empty if it had none
  Finding before{};         // of the original
  Finding after{};          // of `draft`
  bool is_minimal = false;  // false: the time ran out
};
Result<Shrunk> shrink(Draft original, const ShrinkOptions& options);

}  // namespace rift::chaos::search
