// Tests the node's disk with syncs of its own, one at a time. So the status shows a disk that hangs
// even if no client writes. A test runs only after somebody has read the status. Owned by
// StatusReporter, on the shard's thread.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "node/env.h"

namespace rift::node {

class DiskProbe {
 public:
  // A node begins with a sync, and is not ready before its end.
  explicit DiskProbe(Env& env) : env_(env), finished_start_(now()) {}

  // Also asks for the next test.
  SyncStatus report() {
    is_wanted_ = true;
    const Time at = now();
    return {.age = at - finished_start_, .wait = std::max(took_, at - open_since_.value_or(at))};
  }

  // How long the open test has lasted.
  Duration wait() const { return open_since_ ? now() - *open_since_ : Duration(); }

  // Call it with each ping.
  void tick() {
    if (open_since_ || !std::exchange(is_wanted_, false)) return;
    open_since_ = now();
    env_.storage.sync([this, start = *open_since_] {
      open_since_.reset();
      finished_start_ = start;
      took_ = now() - start;
    });
  }

 private:
  Time now() const { return env_.clock.now().steady; }

  Env& env_;
  bool is_wanted_ = false;
  std::optional<Time> open_since_;
  Time finished_start_;  // of the newest test that has finished
  Duration took_{};
};

}  // namespace rift::node
