#include "node/peers/clock_watch.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "topology/catalog.h"

namespace rift::node {
namespace {

using std::chrono::milliseconds;

// Bounds the wall clocks, because a peer may report any value.
constexpr milliseconds wall_max{std::int64_t{1} << 50};

milliseconds whole(Duration d) { return std::chrono::floor<milliseconds>(d); }

}  // namespace

milliseconds lead_of(WallTime wall, Time steady) {
  return std::clamp(wall.time_since_epoch(), -wall_max, wall_max) - whole(steady.time_since_epoch());
}

void ClockWatch::set_members(std::span<const NodeId> members) {
  std::map<NodeId, std::optional<Known>> stay;
  for (const NodeId member : members) {
    if (member == self_) continue;
    const auto found = peers_.find(member);
    stay.emplace(member, found == peers_.end() ? std::nullopt : found->second);
  }
  peers_ = std::move(stay);
}

void ClockWatch::note(const Sample& sample, const Now& now) {
  const auto found = peers_.find(sample.from);
  if (found == peers_.end()) return;
  const Duration half = sample.round_trip / 2;
  found->second = Known{.lead = lead_of(sample.wall, now.steady - half),
                        .error = half + limits::clock_reading_error,
                        .measured = now.steady};
}

ClockWatch::Offset ClockWatch::offset_of(const Known& known, const Now& now) {
  const Duration drifted = (now.steady - known.measured) / limits::clock_drift_one_in;
  return Offset{.clock = known.lead - lead_of(now.wall, now.steady),
                .uncertainty = whole(known.error + drifted) + milliseconds(1)};
}

std::optional<ClockWatch::Offset> ClockWatch::offset(NodeId member, const Now& now) const {
  const auto found = peers_.find(member);
  if (found == peers_.end() || !found->second) return std::nullopt;
  return offset_of(*found->second, now);
}

// The median offset is beyond the drift bound if more than half of the known clocks surely are.
// This node's own clock counts too. Of an even number of offsets, the one nearer to it is reported.
std::optional<topology::ClockSkew> ClockWatch::compute_verdict(const Now& now) const {
  const auto bound = whole(limits::clock_drift_max);
  std::vector<milliseconds> clocks{milliseconds(0)};
  clocks.reserve(peers_.size() + 1);
  std::vector<NodeId> slower, faster;
  for (const auto& [node, known] : peers_) {
    if (!known) continue;
    const Offset peer = offset_of(*known, now);
    clocks.push_back(peer.clock);
    if (peer.clock - peer.uncertainty > bound) faster.push_back(node);
    if (peer.clock + peer.uncertainty < -bound) slower.push_back(node);
  }
  if (clocks.size() < topology::majority(static_cast<std::uint32_t>(peers_.size() + 1))) return std::nullopt;
  const bool is_behind = 2 * faster.size() > clocks.size();
  if (!is_behind && 2 * slower.size() <= clocks.size()) return std::nullopt;
  std::sort(clocks.begin(), clocks.end());
  if (is_behind) return topology::ClockSkew{.ahead = -clocks[(clocks.size() - 1) / 2], .of = std::move(faster)};
  return topology::ClockSkew{.ahead = -clocks[clocks.size() / 2], .of = std::move(slower)};
}

// Having no verdict is not enough: of two clocks that differ, neither is judged wrong.
bool ClockWatch::keeps_up_with_majority(const Now& now) const {
  const auto agreeing = std::ranges::count_if(peers_, [&](const auto& entry) {
    if (!entry.second) return false;
    const Offset peer = offset_of(*entry.second, now);
    return peer.clock - peer.uncertainty <= whole(limits::clock_drift_max);
  });
  return agreeing > 0 && agreeing + 1 >= topology::majority(static_cast<std::uint32_t>(peers_.size() + 1));
}

bool ClockWatch::judge(const Now& now) {
  judged_at_ = lead_of(now.wall, now.steady);
  auto seen = compute_verdict(now);
  const bool same =
      seen.has_value() == verdict_.has_value() &&
      (!seen || (seen->of == verdict_->of && std::chrono::abs(seen->ahead - verdict_->ahead) < change_min));
  if (!same) verdict_ = std::move(seen);
  const bool was_checked = std::exchange(is_checked_, keeps_up_with_majority(now));
  return !same || was_checked != is_checked_;
}

bool ClockWatch::has_stepped(const Now& now) const {
  return judged_at_ && std::chrono::abs(lead_of(now.wall, now.steady) - *judged_at_) >= step_min;
}

}  // namespace rift::node
