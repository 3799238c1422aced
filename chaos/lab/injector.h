// Begins and ends the lab's faults: on real processes (chaos/lab_host/remote.h) or in the simulator
// (sim/sim_injector.h). Used by one thread.
#pragma once

#include "base/result.h"
#include "chaos/lab/situation.h"

namespace rift::chaos::lab {

using Commands = std::vector<std::string>;  // the lines that do the same in a shell

class Injector {
 public:
  virtual ~Injector() = default;
  virtual Result<Situation> look() const = 0;
  // Errors: unsupported, for a fault that this kind of cluster does not offer.
  virtual Result<Commands> begin(const fault::Fault& fault) = 0;
  // A cut without an id stands for all cuts.
  virtual Result<Commands> end(const Trouble& trouble) = 0;
};

}  // namespace rift::chaos::lab
