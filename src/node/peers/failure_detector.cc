#include "node/peers/failure_detector.h"

#include <algorithm>
#include <utility>

namespace rift::node {

bool FailureDetector::set_members(std::span<const NodeId> members) {
  bool changed = false;
  for (auto it = peers_.begin(); it != peers_.end();) {
    const bool stays = std::find(members.begin(), members.end(), it->first) != members.end();
    if (!stays && std::erase(reachable_, it->first) > 0) changed = true;
    it = stays ? std::next(it) : peers_.erase(it);
  }
  for (const NodeId member : members) {
    if (member != options_.self) peers_.try_emplace(member);
  }
  return changed;
}

// A node that was itself stopped or starved must not blame its peers for the silence (local
// health awareness, as in Lifeguard). Its own pause does not count towards down_after.
void FailureDetector::forgive_own_pause(Time now) {
  if (!last_round_) return;
  const Duration overslept = (now - *last_round_) - options_.interval;
  if (overslept < options_.interval) return;
  for (auto& [node, peer] : peers_) peer.heard = std::min(now, peer.heard + overslept);
}

FailureDetector::Ticked FailureDetector::tick(Time now) {
  Ticked result;
  if (last_round_ && now < next_tick_) return result;
  forgive_own_pause(now);
  last_round_ = now;
  // At multiples of the interval, as heartbeats are, so that both share a frame.
  next_tick_ = now + options_.interval - now.time_since_epoch() % options_.interval;
  ++sequence_;
  for (auto& [node, peer] : peers_) {
    if (peer.reachable && now - peer.heard >= options_.down_after) {
      peer.reachable = false;
      std::erase(reachable_, node);
      result.changed = true;
    }
    peer.open[sequence_ % open_pings_max] = OpenPing{.sequence = sequence_, .sent = now};
    result.pings.push_back(Ping{.to = node, .sequence = sequence_, .sent = now});
  }
  return result;
}

FailureDetector::Heard FailureDetector::on_ack(const Ack& ack, Time now) {
  const auto found = peers_.find(ack.from);
  if (found == peers_.end()) return {};
  Peer& peer = found->second;
  OpenPing& open = peer.open[ack.sequence % open_pings_max];
  if (ack.sequence == 0 || open.sequence != ack.sequence || open.sent != ack.sent || now < open.sent) return {};
  const Duration round_trip = now - open.sent;
  open = OpenPing{};
  // A late answer proves that the peer was alive then, not now. It counts only if the answer
  // before it took about as long: then the link is slow, and answers keep the pace of the pings.
  // Answers that were held back come all at once.
  const auto before = std::exchange(peer.round_trip, round_trip);
  const bool keeps_pace = before && std::chrono::abs(round_trip - *before) < options_.interval / 2;
  if (round_trip >= options_.down_after && !keeps_pace) return {};
  peer.heard = std::max(peer.heard, now);
  peer.asked = std::max(peer.asked, ack.sent);
  if (!peer.reachable) reachable_.insert(std::ranges::upper_bound(reachable_, ack.from), ack.from);
  return Heard{.changed = !std::exchange(peer.reachable, true), .round_trip = round_trip};
}

void FailureDetector::on_ping(NodeId from, Time now) {
  if (const auto found = peers_.find(from); found != peers_.end()) found->second.pinged = now;
}

// The last ping of a peer may follow its last answer by an interval. So a ping expires that much
// earlier: otherwise each cut would look like a one-way cut at first.
std::vector<LinkStatus> FailureDetector::links(Time now) const {
  std::vector<LinkStatus> links;
  links.reserve(peers_.size());
  for (const auto& [node, peer] : peers_) {
    const bool pings = peer.pinged && now - *peer.pinged < options_.down_after - options_.interval;
    links.push_back(
        {.peer = node, .is_heard = peer.reachable || pings, .round_trip = peer.round_trip.value_or(Duration())});
  }
  return links;
}

Duration FailureDetector::reachable_age(Time now) const {
  Duration age{};
  for (const auto& [node, peer] : peers_) {
    if (peer.reachable) age = std::max(age, now - peer.asked);
  }
  return age;
}

}  // namespace rift::node
