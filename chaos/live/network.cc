#include "chaos/live/network.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/fault/fault.h"

namespace rift::chaos::live {
namespace {

constexpr Duration delay_max = std::chrono::minutes(1);
constexpr std::uint64_t rate_min = 1250;  // bytes per second: the 0.01 Mbit/s that limit() names

// Returns the value that was set for a link, or a default one.
template <class Value>
Value value_of(const std::map<LinkId, Value>& values, LinkId link) {
  const auto found = values.find(link);
  return found == values.end() ? Value{} : found->second;
}

// Returns the link whose proxy carries the bytes. Nodes never dial clients, so what they send to
// them travels on the connections of the clients.
LinkId carrier_of(LinkId link) { return link.to == NodeId() ? reverse(link) : link; }

// Returns how many connections a cut has stopped. During a cut, a link refuses new ones only if it
// holds too many already. Reset connections prove nothing, because a heal resets every open one,
// used or not.
std::uint64_t connections(const LinkCounters& counters) {
  return counters.connections_held + counters.connections_refused;
}

std::vector<LinkId> links_between(const std::vector<NodeId>& from, const std::vector<NodeId>& to) {
  std::vector<LinkId> links;
  for (const NodeId a : from) {
    for (const NodeId b : to) links.push_back({.from = a, .to = b});
  }
  return links;
}

std::vector<LinkId> links_of(const Groups& groups, CutKind kind) {
  std::vector<LinkId> links;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    for (std::size_t j = 0; j < groups.size(); ++j) {
      if (i == j || (kind == CutKind::one_way && i != 0)) continue;
      const auto some = links_between(groups[i], groups[j]);
      links.insert(links.end(), some.begin(), some.end());
    }
  }
  return links;
}

}  // namespace

Result<void> Network::set_geography(fault::Geography geography) {
  const Lock lock(mutex_);
  geography_ = std::move(geography);
  return reshape();
}

fault::Geography Network::geography() const {
  const Lock lock(mutex_);
  return geography_;
}

Result<void> Network::place(NodeId instance, NodeId home) {
  const Lock lock(mutex_);
  homes_[instance] = home;
  return reshape();
}

std::vector<NodeId> Network::nodes() const {
  std::set<NodeId> nodes;
  for (const LinkId link : links_->links()) nodes.insert({link.from, link.to});
  std::erase_if(nodes, [](NodeId end) { return end == NodeId() || fault::is_instance(end); });
  return {nodes.begin(), nodes.end()};
}

Result<Cut> Network::cut(const Groups& groups, CutKind kind) {
  if (groups.size() < 2)
    return rift::fail(Code::invalid,
                      "a cut needs two groups with a / between them, as in: n1,n2 / rest or eu / us,asia");
  std::set<NodeId> seen;
  for (const auto& group : groups) {
    for (const NodeId node : group) {
      TRY(check(node));
      if (!seen.insert(node).second) return rift::fail(Code::invalid, rift::to_string(node) + " is named twice");
    }
    if (group.empty()) return rift::fail(Code::invalid, "a group of a cut is empty");
  }

  const Lock lock(mutex_);
  ActiveCut active;
  active.cut = {
      .name = fmt::format("cut-{}", next_cut_++), .groups = groups, .kind = kind, .links = links_of(groups, kind)};
  for (const LinkId link : active.cut.links) {
    const LinkId carrier = carrier_of(link);
    if (const auto counters = links_->counters(carrier)) active.before[carrier] = *counters;
  }
  const Cut result = active.cut;
  cuts_[result.name] = std::move(active);
  TRY(reshape());
  return result;
}

Result<std::vector<HealedCut>> Network::heal(const std::string& name) {
  const Lock lock(mutex_);
  std::map<std::string, ActiveCut> ended;
  if (name.empty()) {
    ended.swap(cuts_);
  } else {
    auto node = cuts_.extract(name);
    if (node.empty()) {
      std::string known;
      for (const auto& [other, active] : cuts_) known += (known.empty() ? "" : ", ") + other;
      return rift::fail(Code::invalid,
                        fmt::format("there is no cut '{}'; {}", name,
                                    known.empty() ? "no links are cut" : "the active cuts are: " + known));
    }
    ended.insert(std::move(node));
  }
  TRY(reshape());
  std::vector<HealedCut> healed;
  healed.reserve(ended.size());
  for (const auto& [cut_name, active] : ended) {
    healed.push_back({.cut = active.cut, .links = proof_of(active)});
  }
  return healed;
}

Result<void> Network::check(NodeId node) const {
  const auto known = links_->links();
  if (std::any_of(known.begin(), known.end(), [node](LinkId link) { return link.from == node || link.to == node; }))
    return {};
  return rift::fail(
      Code::invalid,
      fmt::format("cannot cut or slow the links of {}: it is not a node of this cluster, or was added after the "
                  "cluster started; to isolate an added node, pause its process with kill -STOP PID",
                  rift::to_string(node)));
}

Result<void> Network::check(LinkId link) const {
  TRY(check(link.from));
  TRY(check(link.to));
  const auto known = links_->links();
  if (std::find(known.begin(), known.end(), link) == known.end() &&
      std::find(known.begin(), known.end(), reverse(link)) == known.end()) {
    return rift::fail(Code::invalid, "there is no link " + to_string(link));
  }
  return {};
}

Result<void> Network::limit(LinkId link, std::uint64_t bytes_per_second) {
  TRY(check(link));
  if (bytes_per_second != 0 && bytes_per_second < rate_min) {
    return rift::fail(Code::invalid, "the limit must be at least 0.01 Mbit/s, or 0 to remove it");
  }
  const Lock lock(mutex_);
  rates_[link] = bytes_per_second;
  return reshape();
}

Result<void> Network::delay(LinkId link, Duration delay, Duration jitter) {
  TRY(check(link));
  if (std::min(delay, jitter) < Duration::zero() || std::max(delay, jitter) > delay_max) {
    return rift::fail(Code::invalid, "delay and jitter must be between 0 and 60 s");
  }
  const Lock lock(mutex_);
  LinkQuality& quality = qualities_[link];
  quality.delay = delay;
  quality.jitter = jitter;
  return reshape();
}

Result<void> Network::lose(LinkId link, double share) {
  TRY(check(link));
  if (!(share >= 0 && share < 1)) {  // also refuses NaN
    return rift::fail(Code::invalid,
                      "the packet loss rate must be at least 0 and below 1; to drop all packets, cut the link");
  }
  const Lock lock(mutex_);
  qualities_[link].loss = share;
  return reshape();
}

Result<std::size_t> Network::reset(LinkId link) {
  TRY(check(link));
  return links_->reset(carrier_of(link));
}

bool Network::is_cut(LinkId link) const {
  return std::any_of(cuts_.begin(), cuts_.end(), [link](const auto& entry) {
    const auto& links = entry.second.cut.links;
    return std::find(links.begin(), links.end(), link) != links.end();
  });
}

// A node sends data only on connections that it dialled, and the link from i to j consists of the
// connections that i dialled. So a one-way cut from i to j stops only what i sends on them. On the
// connections of j, the HTTP/2 replies of i must still pass, or j could not send to i either. If
// both directions are cut, nothing passes on any of them.
//
// Nodes send to clients only on the clients' connections. So a one-way cut towards the clients
// stops what comes back on these.
//
// The lines of clients are fair, because the SDK judges a node by gRPC's pings, which do not wait
// long enough for a megabyte to pass.
Result<void> Network::reshape() {
  for (const LinkId link : links_->links()) {
    const bool forward = is_cut(link);
    const bool is_from_clients = link.from == NodeId();
    const LinkQuality there = value_of(qualities_, link);
    const LinkQuality back = value_of(qualities_, reverse(link));
    const NodeId from = homes_.contains(link.from) ? homes_.at(link.from) : link.from;
    const Duration baseline = geography_.one_way(from, homes_.contains(link.to) ? homes_.at(link.to) : link.to);
    TRY(links_->shape(link, {.cut_forward = forward,
                             .cut_back = (forward || is_from_clients) && is_cut(reverse(link)),
                             .delay_forward = baseline + there.delay,
                             .delay_back = baseline + back.delay,
                             .jitter_forward = there.jitter,
                             .jitter_back = back.jitter,
                             .loss_forward = there.loss,
                             .loss_back = back.loss,
                             .rate_forward = value_of(rates_, link),
                             .rate_back = value_of(rates_, reverse(link)),
                             .is_fair = is_from_clients,
                             .baseline = baseline}));
  }
  return {};
}

std::vector<Cut> Network::cuts() const {
  const Lock lock(mutex_);
  std::vector<Cut> result;
  for (const auto& [name, active] : cuts_) result.push_back(active.cut);
  return result;
}

LinkState Network::state_of(LinkId link) const {
  const auto counters = links_->counters(link);
  const LinkQuality quality = value_of(qualities_, link);
  return {.id = link,
          .cut = is_cut(link),
          .delay = quality.delay,
          .jitter = quality.jitter,
          .loss = quality.loss,
          .rate = value_of(rates_, link),
          .counters = counters ? *counters : LinkCounters{}};
}

std::vector<LinkState> Network::show() const {
  const Lock lock(mutex_);
  std::vector<LinkState> result;
  const std::vector<LinkId> links = links_->links();
  result.reserve(links.size());
  for (const LinkId link : links) result.push_back(state_of(link));
  for (const LinkId link : links) {
    if (link.from != NodeId()) continue;
    const LinkState back = state_of(reverse(link));
    const bool is_bad = value_of(qualities_, back.id) != LinkQuality{};
    if (back.cut || is_bad || back.rate != 0) result.push_back(back);
  }
  return result;
}

std::vector<check::LinkProof> Network::proof(const std::string& name) const {
  const Lock lock(mutex_);
  const auto found = cuts_.find(name);
  return found == cuts_.end() ? std::vector<check::LinkProof>{} : proof_of(found->second);
}

std::vector<check::LinkProof> Network::proof_of(const ActiveCut& active) const {
  std::vector<check::LinkProof> result;
  for (const auto& [link, before] : active.before) {
    const auto now = links_->counters(link);
    if (!now) continue;
    result.push_back({.from = link.from,
                      .to = link.to,
                      .bytes_held = now->bytes_held - before.bytes_held,
                      .connections = connections(*now) - connections(before),
                      .packets = now->packets_cut - before.packets_cut});
  }
  return result;
}

std::string to_string(const Groups& groups) {
  std::string text;
  for (const auto& group : groups) {
    if (!text.empty()) text += ' ';
    std::string names;
    for (const NodeId node : group)
      names += (names.empty() ? "" : " ") + (node == NodeId() ? "c" : rift::to_string(node));
    text += '{' + names + '}';
  }
  return text;
}

}  // namespace rift::chaos::live
