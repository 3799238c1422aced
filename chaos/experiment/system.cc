#include "chaos/experiment/system.h"

#include "base/overloaded.h"

namespace rift::chaos::experiment {

Effect effect_on_nodes(const fault::Fault& fault, std::uint64_t count) {
  const char* what = std::visit(
      overloaded{
          [](const fault::Kill&) { return "killed nodes"; }, [](const fault::Pause&) { return "paused nodes"; },
          [](const fault::PowerLoss&) { return "power losses"; },
          [](const fault::Restart&) { return "clean restarts"; }, [](const fault::StepClock&) { return "clock jumps"; },
          [](const fault::Disk&) { return "disk faults"; },
          [](const fault::ChangeMembers&) { return "membership changes"; }, [](const auto&) { return "faults"; }},
      fault);
  return {.proofs = {{.what = what, .count = count}}};
}

}  // namespace rift::chaos::experiment
