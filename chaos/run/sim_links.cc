#include "chaos/run/sim_links.h"

#include <algorithm>

namespace rift::chaos::run {

std::uint64_t SimLinks::count(const fault::Fault& fault, const fault::Link& link) const {
  sim::SimNetwork& network = cluster_.network();
  const bool is_cut = std::holds_alternative<fault::Cut>(fault);
  return is_cut ? network.held(link.from, link.to) : network.slowed(link.from, link.to);
}

void SimLinks::set_quality(const fault::Link& link) {
  const fault::LinkCondition now = active_.of(link);
  cluster_.network().set_quality(
      link.from, link.to,
      {.delay = now.delay, .jitter = now.jitter, .packet_loss = now.loss, .bytes_per_second = now.bytes_per_second});
}

void SimLinks::begin(fault::FaultId id, const fault::Fault& fault) {
  for (const fault::Link& link : fault::links_hit_by(fault)) {
    before_[id][link] = count(fault, link);
    if (!std::holds_alternative<fault::Cut>(fault)) {
      set_quality(link);
    } else if (cut_.insert(link).second) {
      cluster_.network().cut(link.from, link.to);
    }
  }
}

experiment::Effect SimLinks::end(fault::FaultId id, const fault::Fault& fault, const fault::Nodes& running) {
  experiment::Effect effect;
  const bool is_cut = std::holds_alternative<fault::Cut>(fault);
  std::set<std::pair<NodeId, NodeId>> restored;
  std::optional<std::uint64_t> least_delayed;  // the least of all links, so that none is spared
  for (const auto& [link, before] : before_[id]) {
    const std::uint64_t messages = count(fault, link) - before;
    if (is_cut) {
      effect.links.push_back({.from = link.from, .to = link.to, .bytes_held = 0, .connections = messages});
      if (!active_.of(link).is_cut && cut_.erase(link) > 0) restored.insert({link.from, link.to});
      continue;
    }
    set_quality(link);
    if (std::ranges::count(running, link.from) > 0 && std::ranges::count(running, link.to) > 0)
      least_delayed = std::min(least_delayed.value_or(messages), messages);
  }
  before_.erase(id);
  if (!restored.empty()) cluster_.network().restore(restored);
  if (!is_cut) effect.proofs = {{.what = "delayed messages on every link", .count = least_delayed.value_or(0)}};
  return effect;
}

}  // namespace rift::chaos::run
