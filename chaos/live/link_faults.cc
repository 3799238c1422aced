#include "chaos/live/link_faults.h"

#include <algorithm>

namespace rift::chaos::live {
namespace {

fault::Links struck_links(const fault::Fault& fault) {
  return std::visit(
      []<class Kind>(const Kind& one) -> fault::Links {
        if constexpr (std::is_same_v<Kind, fault::Cut>) {
          return one.links();
        } else if constexpr (LinkFault<Kind>) {
          return one.links;
        } else {
          return {};
        }
      },
      fault);
}

// Sets or clears a delay, a loss or a limit.
Result<void> set_quality(Network& network, const fault::Fault& fault, bool is_on) {
  for (const fault::Link& one : struck_links(fault)) {
    const LinkId link{.from = one.from, .to = one.to};
    if (const auto* delay = std::get_if<fault::Delay>(&fault))
      TRY(is_on ? network.delay(link, delay->delay, delay->jitter) : network.delay(link, {}));
    if (const auto* loss = std::get_if<fault::Loss>(&fault)) TRY(network.lose(link, is_on ? loss->share : 0));
    if (const auto* limit = std::get_if<fault::Limit>(&fault))
      TRY(network.limit(link, is_on ? limit->bytes_per_second : 0));
  }
  return {};
}

}  // namespace

LinkFaults::Counters LinkFaults::counters(const fault::Fault& fault) const {
  const fault::Links links = struck_links(fault);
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
  if (!std::visit([]<class Kind>(const Kind&) { return LinkFault<Kind>; }, fault)) return {};
  Active& active = active_.emplace(id, Active{.fault = fault, .before = counters(fault)}).first->second;
  if (const auto* cut = std::get_if<fault::Cut>(&fault))
    active.cut = TRY(network_.cut(cut->groups, cut->is_one_way ? CutKind::one_way : CutKind::both_ways)).name;
  if (const auto* reset = std::get_if<fault::Reset>(&fault)) {
    for (const fault::Link& link : reset->links) active.resets += TRY(network_.reset({link.from, link.to}));
  }
  return set_quality(network_, fault, true);
}

Result<std::vector<check::LinkProof>> LinkFaults::heal(const Active& active) {
  std::vector<HealedCut> healed = TRY(network_.heal(active.cut));
  if (traffic_ == Traffic::full_mesh) return std::move(healed.front().links);
  std::vector<check::LinkProof> links;
  for (const auto& [link, now] : counters(active.fault)) {
    const LinkCounters& before = active.before.at(link);
    links.push_back({.from = link.from,
                     .to = link.to,
                     .bytes_held = now.bytes_held - before.bytes_held,
                     .connections = now.connections_held - before.connections_held});
  }
  const auto is_idle = [](const check::LinkProof& link) { return link.proof() == 0; };
  if (!std::ranges::all_of(links, is_idle)) std::erase_if(links, is_idle);
  return links;
}

Result<experiment::Effect> LinkFaults::end(experiment::FaultId id) {
  const auto ended = active_.extract(id);
  if (ended.empty()) return experiment::Effect();
  const Active& active = ended.mapped();
  if (!active.cut.empty()) return experiment::Effect{.links = TRY(heal(active))};
  if (std::holds_alternative<fault::Reset>(active.fault))
    return experiment::Effect{.proofs = {{.what = "connections reset", .count = active.resets}}};
  const bool is_limit = std::holds_alternative<fault::Limit>(active.fault);
  const auto count = [is_limit](const LinkCounters& link) {
    return is_limit ? link.bytes_forward + link.bytes_back : link.pieces_slowed;
  };
  check::FaultProof proof{.what = is_limit ? "bytes on limited links" : "delayed messages"};
  for (const auto& [link, now] : counters(active.fault)) proof.count += count(now) - count(active.before.at(link));
  TRY(set_quality(network_, active.fault, false));
  // That has also cleared what other faults have set on the same links.
  for (const auto& [other_id, other] : active_) TRY(set_quality(network_, other.fault, true));
  return experiment::Effect{.proofs = {proof}};
}

}  // namespace rift::chaos::live
