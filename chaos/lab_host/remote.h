// Begins and ends faults through the control socket of a local cluster, as `rift net` and `rift
// cluster` do. So the lab also sees the faults that people make with those commands. Calls block
// while the supervisor starts a node. Used by one thread.
#pragma once

#include "chaos/lab/injector.h"

namespace rift::chaos::lab {

class Remote final : public Injector {
 public:
  // `flag` names the cluster in commands, as in " --name two".
  Remote(std::string dir, std::string flag) : dir_(std::move(dir)), flag_(std::move(flag)) {}

  Result<Situation> look() const override;
  Result<Commands> begin(const fault::Fault& fault) override;
  Result<Commands> end(const Trouble& trouble) override;

 private:
  std::string dir_;
  std::string flag_;
};

}  // namespace rift::chaos::lab
