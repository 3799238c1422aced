#include "chaos/live/link_faults.h"

#include <algorithm>

namespace rift::chaos::live {

Result<void> LinkFaults::set_quality(const fault::Fault& fault) {
  for (const fault::Link& one : fault::links_hit_by(fault)) {
    const LinkId link{.from = one.from, .to = one.to};
    const fault::LinkCondition now = active_.of(one);
    if (std::holds_alternative<fault::Delay>(fault)) TRY(network_.delay(link, now.delay, now.jitter));
    if (std::holds_alternative<fault::Loss>(fault)) TRY(network_.lose(link, now.loss));
    if (std::holds_alternative<fault::Limit>(fault)) TRY(network_.limit(link, now.bytes_per_second));
  }
  return {};
}

LinkFaults::Counters LinkFaults::counters(const fault::Fault& fault) const {
  const fault::Links links = fault::links_hit_by(fault);
  const auto has = [&](NodeId from, NodeId to) { return std::ranges::count(links, fault::Link{from, to}) > 0; };
  Counters found;
  for (const LinkState& link : network_.show()) {
    if (link.id.to == NodeId()) continue;  // it has no proxy
    if (has(link.id.from, link.id.to) || (traffic_ == Traffic::unknown && has(link.id.to, link.id.from)))
      found[link.id] = link.counters;
  }
  return found;
}

Result<void> LinkFaults::begin(experiment::FaultId id, const fault::Fault& fault) {
  Begun& begun = begun_.emplace(id, Begun{.fault = fault, .before = counters(fault)}).first->second;
  if (const auto* cut = std::get_if<fault::Cut>(&fault))
    begun.cut = TRY(network_.cut(cut->groups, cut->is_one_way ? CutKind::one_way : CutKind::both_ways)).name;
  if (const auto* reset = std::get_if<fault::Reset>(&fault)) {
    for (const fault::Link& link : reset->links) begun.resets += TRY(network_.reset({link.from, link.to}));
  }
  return set_quality(fault);
}

Result<std::vector<check::LinkProof>> LinkFaults::heal(const Begun& begun) {
  std::vector<HealedCut> healed = TRY(network_.heal(begun.cut));
  if (traffic_ == Traffic::full_mesh) return std::move(healed.front().links);
  std::vector<check::LinkProof> links;
  for (const auto& [link, now] : counters(begun.fault)) {
    const LinkCounters& before = begun.before.at(link);
    links.push_back({.from = link.from,
                     .to = link.to,
                     .bytes_held = now.bytes_held - before.bytes_held,
                     .connections = now.connections_held - before.connections_held,
                     .packets = now.packets_cut - before.packets_cut});
  }
  const auto is_idle = [](const check::LinkProof& link) { return link.proof() == 0; };
  if (!std::ranges::all_of(links, is_idle)) std::erase_if(links, is_idle);
  return links;
}

Result<experiment::Effect> LinkFaults::end(experiment::FaultId id) {
  const auto ended = begun_.extract(id);
  const Begun& begun = ended.mapped();
  if (!begun.cut.empty()) return experiment::Effect{.links = TRY(heal(begun))};
  if (std::holds_alternative<fault::Reset>(begun.fault))
    return experiment::Effect{.proofs = {{.what = "connections reset", .count = begun.resets}}};
  const bool is_limit = std::holds_alternative<fault::Limit>(begun.fault);
  const bool is_drop = std::holds_alternative<fault::Loss>(begun.fault) && network_.drops_packets();
  const auto count = [&](const LinkCounters& link) {
    return is_limit ? link.bytes_forward + link.bytes_back : is_drop ? link.packets_lost : link.pieces_slowed;
  };
  check::FaultProof proof{.what = is_limit  ? "bytes on limited links"
                                  : is_drop ? "dropped packets"
                                            : "delayed messages"};
  for (const auto& [link, now] : counters(begun.fault)) proof.count += count(now) - count(begun.before.at(link));
  TRY(set_quality(begun.fault));
  return experiment::Effect{.proofs = {proof}};
}

}  // namespace rift::chaos::live
