// Begins and ends faults through the control socket of a local cluster, as `rift net` and `rift
// cluster` do. So the lab also sees the faults that people make with those commands. Calls block
// while the supervisor starts a node. Used by one thread.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "chaos/lab/situation.h"

namespace rift::chaos::lab {

using Commands = std::vector<std::string>;  // the lines that do the same in a shell

class Remote {
 public:
  // `flag` names the cluster in commands, as in " --name two".
  Remote(std::string dir, std::string flag) : dir_(std::move(dir)), flag_(std::move(flag)) {}

  Result<Situation> look() const;
  // Errors: unsupported, for a fault that the control socket does not offer.
  Result<Commands> begin(const fault::Fault& fault) const;
  // A cut without an id stands for all cuts.
  Result<Commands> end(const Trouble& trouble) const;

 private:
  std::string dir_;
  std::string flag_;
};

}  // namespace rift::chaos::lab
