#include "cp/members/lag_meter.h"

#include <algorithm>

#include "kv/health_limits.h"

namespace rift::cp {

void LagMeter::applied(LogIndex index, std::size_t bytes, Time now) {
  if (index != next(applied_)) spans_.clear();
  if (spans_.empty() || now - spans_.back().at >= span_time || bytes_ - spans_.back().bytes_before >= span_bytes) {
    if (spans_.size() == spans_max) merge_old_spans();
    spans_.push_back({.first = index, .at = now, .bytes_before = bytes_});
  }
  applied_ = index;
  bytes_ += bytes;
}

// Merges the two neighbours that are smallest beside what follows them. The newer half stays exact,
// because it decides whether a peer has caught up.
void LagMeter::merge_old_spans() {
  const auto share = [this](std::size_t i) {
    return static_cast<double>(spans_[i + 1].first - spans_[i - 1].first) /
           static_cast<double>(applied_ - spans_[i].first);
  };
  std::size_t smallest = 1;
  for (std::size_t i = 2; i < spans_max / 2; ++i) {
    if (share(i) < share(smallest)) smallest = i;
  }
  spans_.erase(spans_.begin() + static_cast<std::ptrdiff_t>(smallest));
}

// A goal that was reached late proves nothing, because the log has grown meanwhile. After a start,
// the replica lags until it has reached its first goal.
void LagMeter::update(LogIndex applied, Time now) {
  if (applied != applied_) spans_.clear();
  applied_ = applied;
  now_ = now;
  const bool is_late = now - goal_since_ > limits::lag_time_max;
  if (applied < goal_) {
    lags_ = lags_ || is_late;
    return;
  }
  lags_ = applied < heard_ && (goal_ == LogIndex() || (lags_ && is_late));
  goal_ = heard_;
  goal_since_ = now;
}

Lag LagMeter::lag_behind(LogIndex match) const {
  if (match >= applied_) return {};
  if (spans_.empty()) return {.is_more = true};
  const auto after = std::ranges::upper_bound(spans_, next(match), {}, &Span::first);
  const Span& span = after == spans_.begin() ? *after : *std::prev(after);
  return {.time = now_ - span.at, .bytes = bytes_ - span.bytes_before, .is_more = after == spans_.begin()};
}

}  // namespace rift::cp
