#include "chaos/experiment/faults_of.h"

namespace rift::chaos::experiment {

Result<std::vector<fault::Fault>> faults_of(const Step& step, const fault::Facts& known, Rng& rng) {
  if (!step.repeated.empty()) return step.repeated;
  const auto nodes = [&]() -> Result<fault::Nodes> {
    fault::Nodes all;
    for (const fault::Nodes& group : TRY(fault::resolve(step.where, known, rng)))
      all.insert(all.end(), group.begin(), group.end());
    return all;
  };
  using Faults = std::vector<fault::Fault>;
  switch (step.action) {
    case Action::cut: {
      const auto cuts = TRY(fault::resolve_cuts(step.where, known, rng));
      return Faults(cuts.begin(), cuts.end());
    }
    case Action::delay:
      return Faults{fault::Delay{TRY(fault::resolve_links(step.where, known, rng)), step.by, step.jitter}};
    case Action::loss:
      return Faults{fault::Loss{TRY(fault::resolve_links(step.where, known, rng)), step.share}};
    case Action::limit:
      return Faults{fault::Limit{TRY(fault::resolve_links(step.where, known, rng)), step.bytes_per_second}};
    case Action::garble:
      return Faults{fault::Garble{.repeat = step.share, .reorder = step.reorder}};
    case Action::reset:
      return Faults{fault::Reset{TRY(fault::resolve_links(step.where, known, rng))}};
    case Action::kill:
      return Faults{fault::Kill{TRY(nodes())}};
    case Action::power_loss:
      return Faults{fault::PowerLoss{TRY(nodes())}};
    case Action::pause:
      return Faults{fault::Pause{TRY(nodes())}};
    case Action::restart:
      return Faults{fault::Restart{TRY(nodes())}};
    case Action::clock:
      return Faults{fault::StepClock{TRY(nodes()), std::chrono::duration_cast<std::chrono::milliseconds>(step.by)}};
    case Action::disk:
      return Faults{fault::Disk{TRY(nodes()), step.trouble, step.by}};
    case Action::members:
      if (step.move == fault::MemberMove::add) return Faults{fault::ChangeMembers{step.move}};
      return Faults{fault::ChangeMembers{step.move, TRY(nodes()).front()}};
    case Action::heal:
      return Faults{};
  }
  return Faults{};
}

}  // namespace rift::chaos::experiment
