#include "node/peers/stamp_time.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "topology/catalog.h"

namespace rift::node {
namespace {

using std::chrono::milliseconds;

// Times that differ by no more than this count as the same.
constexpr milliseconds alike = std::chrono::duration_cast<milliseconds>(limits::clock_drift_max) / 2;

}  // namespace

StampTime::StampTime(const Start& start)
    : self_(start.self),
      clock_(lead_of(start.now.wall, start.now.steady)),
      own_time_(clock_),
      slowed_until_(start.now.steady),
      keep_at_(start.now.steady) {
  if (start.kept != WallTime()) agreed_ = lead_of(start.kept, start.now.steady);
}

void StampTime::set_members(std::span<const NodeId> members) {
  std::map<NodeId, std::optional<Peer>> stay;
  for (const NodeId member : members) {
    if (member == self_) continue;
    const auto found = peers_.find(member);
    stay.emplace(member, found == peers_.end() ? std::nullopt : found->second);
  }
  peers_ = std::move(stay);
  majority_ = topology::majority(static_cast<std::uint32_t>(peers_.size() + 1));
}

void StampTime::note(const ClockWatch::Sample& clock, const Report& report, const Now& now) {
  const auto found = peers_.find(clock.from);
  if (found == peers_.end()) return;
  // A peer that has just started has not settled, so keep what it reported before its restart
  // until it has. A new member has nothing to teach a node that has settled.
  const bool is_known = settled_ || (found->second && found->second->settled);
  if (is_known && !report.settled) return;
  // Applies to the times known so far, not to the new one.
  slow_down(now.steady);
  const Duration half = clock.round_trip / 2;
  const Time then = now.steady - half;
  const WallTime reached = report.reached == WallTime() ? clock.wall : report.reached;
  found->second = Peer{.clock = lead_of(clock.wall, then),
                       .time = lead_of(reached, then),
                       .error = std::chrono::ceil<milliseconds>(half),
                       .settled = report.settled};
}

StampTime::Report StampTime::tell(const Now& now) const {
  const auto steady = std::chrono::floor<milliseconds>(now.steady.time_since_epoch());
  return {.reached = WallTime(own_time_ + steady), .settled = settled_};
}

// Slows down the times that are ahead of the wall clock, until it has caught up.
void StampTime::slow_down(Time now) {
  constexpr Duration step = topology::StampLead::loses_one_in * milliseconds(1);
  const auto lost = (now - slowed_until_) / step;  // whole milliseconds
  if (lost == 0) return;
  slowed_until_ += lost * step;
  const auto slow = [&](Lead& time) {
    if (time > clock_) time = std::max(clock_, time - milliseconds(lost));
  };
  if (agreed_) slow(*agreed_);
  for (auto& [node, peer] : peers_) {
    if (peer) slow(peer->time);
  }
}

// What a node that has just started learns from the others: the median of their times, the lower
// one of two. A peer whose wall clock differs from this node's does not count, because one of the
// two clocks is wrong.
std::optional<StampTime::Lead> StampTime::learned_time() const {
  std::vector<Lead> times;
  for (const auto& [node, peer] : peers_) {
    const bool agrees = peer && std::chrono::abs(peer->clock - clock_) <= limits::clock_drift_max;
    if (agrees && peer->settled) times.push_back(peer->time);
  }
  if (times.empty()) return std::nullopt;
  std::sort(times.begin(), times.end());
  return times[(times.size() - 1) / 2];
}

// How far a majority of the members has come, this node included. Nothing if too few have reported.
std::optional<StampTime::Support> StampTime::majority_time() const {
  std::vector<Support> times{{.time = own_time_, .error = Lead::zero()}};
  times.reserve(peers_.size() + 1);
  for (const auto& [node, peer] : peers_) {
    if (peer) times.push_back({.time = peer->time, .error = peer->error});
  }
  if (majority_ == 0 || times.size() < majority_) return std::nullopt;
  const auto last_needed = times.begin() + static_cast<std::ptrdiff_t>(majority_ - 1);
  std::nth_element(times.begin(), last_needed, times.end(), [](const Support& a, const Support& b) {
    return a.time != b.time ? a.time > b.time : a.error < b.error;
  });
  return *last_needed;
}

bool StampTime::judge(const Own& own, const Now& now) {
  slow_down(now.steady);
  // Remove the known error of the wall clock.
  clock_ = lead_of(now.wall, now.steady) - (own.skew ? own.skew->ahead : milliseconds::zero());
  own_time_ = std::max({agreed_.value_or(clock_), clock_, lead_of(own.stamped, now.steady)});
  if (!settled_) own_time_ = std::max(own_time_, learned_time().value_or(own_time_));
  const auto all = majority_time();
  settled_ = settled_ || all.has_value();
  // The majority's time was measured, so it is less exact than this node's own. It counts only if
  // the two clearly differ.
  if (all) agreed_ = std::chrono::abs(all->time - own_time_) > alike + all->error ? all->time : own_time_;

  const Lead reached = std::max(agreed_.value_or(clock_), clock_);
  const Lead shown = lead_ ? lead_of(lead_->time(now.steady), now.steady) : clock_;
  // Once set, the lead stays until the clocks have caught up. If it ended at the drift bound,
  // this time would go back by that much.
  const bool is_ahead = reached - clock_ > limits::clock_drift_max || (lead_ && std::max(reached, shown) > clock_);
  const bool same =
      is_ahead == lead_.has_value() && (!is_ahead || std::chrono::abs(reached - shown) < ClockWatch::change_min);
  if (!same) lead_ = is_ahead ? std::optional(topology::StampLead{.lead = reached, .since = now.steady}) : std::nullopt;
  return !same;
}

std::optional<WallTime> StampTime::keep(const Now& now) {
  if (!agreed_ || now.steady < keep_at_) return std::nullopt;
  keep_at_ = now.steady + keep_interval;
  return WallTime(std::chrono::floor<milliseconds>(now.steady.time_since_epoch()) + *agreed_);
}

}  // namespace rift::node
