#include "chaos/run/sim_links.h"

#include <algorithm>
#include <set>

namespace rift::chaos::run {

void SimLinks::cut(std::uint64_t id, const fault::Links& links) {
  Fault& fault = faults_[id];
  fault.is_cut = true;
  for (const fault::Link& link : links) {
    fault.before[link] = cluster_.network().held(link.from, link.to);
    if (cuts_[link]++ == 0) cluster_.network().cut(link.from, link.to);
  }
}

void SimLinks::shape(std::uint64_t id, const fault::Links& links, const sim::SimNetwork::LinkQuality& quality) {
  Fault& fault = faults_[id];
  fault.quality = quality;
  for (const fault::Link& link : links) fault.before[link] = cluster_.network().slowed(link.from, link.to);
  for (const fault::Link& link : links) apply(link);
}

void SimLinks::apply(const fault::Link& link) {
  sim::SimNetwork::LinkQuality sum;
  for (const auto& [id, fault] : faults_) {
    if (fault.is_cut || !fault.before.contains(link)) continue;
    sum.delay = std::max(sum.delay, fault.quality.delay);
    sum.jitter = std::max(sum.jitter, fault.quality.jitter);
    sum.packet_loss = std::max(sum.packet_loss, fault.quality.packet_loss);
    const std::uint64_t limit = fault.quality.bytes_per_second;
    if (limit != 0) sum.bytes_per_second = sum.bytes_per_second == 0 ? limit : std::min(sum.bytes_per_second, limit);
  }
  cluster_.network().set_quality(link.from, link.to, sum);
}

std::uint64_t SimLinks::slowed(std::uint64_t id, const fault::Nodes& running) const {
  const auto runs = [&running](NodeId node) {
    return std::find(running.begin(), running.end(), node) != running.end();
  };
  std::uint64_t least = UINT64_MAX;
  for (const auto& [link, before] : faults_.at(id).before) {
    if (runs(link.from) && runs(link.to))
      least = std::min(least, cluster_.network().slowed(link.from, link.to) - before);
  }
  return least == UINT64_MAX ? 0 : least;
}

std::vector<check::LinkProof> SimLinks::end(std::uint64_t id) {
  std::vector<check::LinkProof> proofs;
  const auto ended = faults_.extract(id);
  if (ended.empty()) return proofs;
  std::set<std::pair<NodeId, NodeId>> restored;
  for (const auto& [link, before] : ended.mapped().before) {
    if (!ended.mapped().is_cut) {
      apply(link);
      continue;
    }
    check::LinkProof& proof = proofs.emplace_back();
    proof.from = link.from;
    proof.to = link.to;
    proof.connections = cluster_.network().held(link.from, link.to) - before;
    if (--cuts_[link] > 0) continue;
    cuts_.erase(link);
    restored.insert({link.from, link.to});
  }
  if (!restored.empty()) cluster_.network().restore(restored);
  return proofs;
}

}  // namespace rift::chaos::run
