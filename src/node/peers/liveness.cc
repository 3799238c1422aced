#include "node/peers/liveness.h"

#include <algorithm>
#include <iterator>

#include "base/limits.h"

namespace rift::node {
namespace {

// Judging the clocks visits every member. So a large cluster does it only after every few answers.
constexpr std::size_t judgements_per_interval = 9;

}  // namespace

Liveness::Liveness(const StampTime::Start& start, const causal::Stamper& stamper)
    : self_(start.self),
      stamper_(stamper),
      detector_({.self = start.self}),
      clock_watch_(start.self),
      stamp_time_(start) {}

void Liveness::set_members(const topology::Catalog& map) {
  members_.clear();
  for (const auto& [node, member] : map.members) {
    if (member.state != topology::MemberState::lost) members_.push_back(node);
  }
  detector_.set_members(members_);
  clock_watch_.set_members(members_);
  stamp_time_.set_members(members_);
  round_trips_.set_members(map, self_);
  std::erase_if(shortcomings_, [&map](const auto& entry) { return !map.members.contains(entry.first); });
  std::erase_if(unreached_by_, [&map](const auto& entry) { return !map.members.contains(entry.first); });
}

std::vector<NodeId> Liveness::unreached() const {
  const std::vector<NodeId>& reached = detector_.reachable();
  std::vector<NodeId> others;
  std::set_difference(members_.begin(), members_.end(), reached.begin(), reached.end(), std::back_inserter(others));
  return others;
}

std::set<NodeId> Liveness::worse_connected() const {
  const std::vector<NodeId>& reached = detector_.reachable();
  const auto is_reached = [&reached](NodeId node) { return std::binary_search(reached.begin(), reached.end(), node); };
  std::set<NodeId> worse;
  for (const auto& [peer, unreached] : unreached_by_) {
    if (std::any_of(unreached.begin(), unreached.end(), is_reached)) worse.insert(peer);
  }
  return worse;
}

std::vector<LinkStatus> Liveness::links(Time now) const {
  std::vector<LinkStatus> links = detector_.links(now);
  for (LinkStatus& link : links) {
    if (const auto told = shortcomings_.find(link.peer); told != shortcomings_.end()) link.shortcomings = told->second;
  }
  return links;
}

topology::View Liveness::view(std::shared_ptr<const topology::Catalog> map) const {
  std::set<NodeId> hanging;
  for (const auto& [peer, told] : shortcomings_) {
    if (told.disk_hangs) hanging.insert(peer);
  }
  return {.catalog = std::move(map),
          .self = self_,
          .reachable = detector_.reachable(),
          .full = full_,
          .worse_connected = worse_connected(),
          .clock_skew = clock_watch_.verdict(),
          .stamp_lead = stamp_time_.lead(),
          .is_clock_checked = clock_watch_.is_checked(),
          .round_trips = round_trips_.usual(),
          .hanging = std::move(hanging)};
}

FailureDetector::Ticked Liveness::ping(const Now& now) {
  auto ticked = detector_.tick(now.steady);
  if (judge_clocks(now)) ticked.changed = true;
  return ticked;
}

bool Liveness::on_ack(NodeId from, const wire::PingAck& ack, const Now& now) {
  const auto heard = detector_.on_ack({.from = from, .sequence = ack.sequence, .sent = ack.sent}, now.steady);
  if (heard.round_trip) {
    const ClockWatch::Sample clock{.from = from, .wall = ack.wall, .round_trip = *heard.round_trip};
    clock_watch_.note(clock, now);
    stamp_time_.note(clock, {.reached = ack.reached, .settled = ack.settled}, now);
  }
  const bool room_changed = ack.full ? full_.insert(from).second : full_.erase(from) > 0;
  const bool reach_changed = std::exchange(unreached_by_[from], ack.unreached) != ack.unreached;
  const bool disk_changed =
      std::exchange(shortcomings_[from], ack.shortcomings).disk_hangs != ack.shortcomings.disk_hangs;
  const bool distance_changed = heard.round_trip && round_trips_.note(from, *heard.round_trip);
  const bool clocks_changed = ++unjudged_acks_ * judgements_per_interval >= members_.size() && judge_clocks(now);
  return clocks_changed || heard.changed || room_changed || disk_changed || reach_changed || distance_changed;
}

bool Liveness::judge_clocks(const Now& now) {
  unjudged_acks_ = 0;
  const bool skew_changed = clock_watch_.judge(now);
  const WallTime stamped =
      stamper_.latest().wall() - std::chrono::duration_cast<WallTime::duration>(limits::clock_drift_max);
  return stamp_time_.judge({.stamped = stamped, .skew = clock_watch_.verdict()}, now) || skew_changed;
}

}  // namespace rift::node
