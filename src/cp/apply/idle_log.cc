#include "cp/apply/idle_log.h"

#include <algorithm>
#include <utility>

namespace rift::cp {
namespace {

constexpr Duration idle_log_period = std::chrono::seconds(10);
// A group is idle if it applies less in a period, and a smaller log is not worth dropping. Entries
// that advance log time or erase history stay below it.
constexpr std::uint64_t idle_log_bytes = 256 * limits::kibi;

// A member that is away would need a whole snapshot for a few entries. Only a leader knows how far
// its peers are, but any replica may lead next.
bool may_member_need(LogIndex index, const Core& core) {
  const auto lags = [&](const raft::PeerStatus& peer) {
    return peer.match < index || peer.state == raft::Progress::State::snapshot;
  };
  return core.unreachable_voter() || std::ranges::any_of(core.raft.peers(), lags);
}

}  // namespace

LogIndex IdleLog::take_excess(const Core& core, Time now) {
  if (now < period_end_ || core.health != Health::good) return {};
  // The size of what an earlier process has applied is unknown.
  if (period_end_ == Time::min() && core.applier.index().value() > core.counters.entries_applied)
    older_bytes_ = idle_log_bytes;
  period_end_ = now + idle_log_period;
  const LogIndex last = std::min(std::exchange(before_period_, core.applier.index()), core.applier.index());
  const bool is_due = recent_bytes_ < idle_log_bytes && older_bytes_ >= idle_log_bytes &&
                      last > core.raft.floor().index && !may_member_need(last, core);
  older_bytes_ = (is_due ? 0 : older_bytes_) + std::exchange(recent_bytes_, 0);
  return is_due ? last : LogIndex();
}

}  // namespace rift::cp
