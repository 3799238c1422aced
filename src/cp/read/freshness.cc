#include "cp/read/freshness.h"

#include <algorithm>

namespace rift::cp {
namespace {

constexpr std::size_t proofs_max = 16;  // more gather only if applying lags far behind
constexpr std::size_t open_probes_max = 32;

}  // namespace

bool Freshness::wants_probe(Time now) const {
  if (last_sent_ == Time::min()) return true;
  return now - last_sent_ >= (open_.empty() ? probe_interval : probe_patience);
}

bool Freshness::is_routine_due(LogIndex applied, Time now) const {
  if (last_sent_ == Time::min()) return true;
  return now - last_sent_ >=
         (open_.empty() && has_proof() && applied == applied_at_routine_ ? routine_idle : routine_busy);
}

void Freshness::demand(Duration max_staleness, Time now) {
  const Duration interval = std::max(max_staleness / 8, probe_interval);
  demanded_until_ = now + demand_lifetime;
  if (next_refresh_ == Time::max() || interval < refresh_interval_) next_refresh_ = now;
  if (now < strictest_until_ && interval > refresh_interval_) return;
  refresh_interval_ = interval;
  strictest_until_ = demanded_until_;
}

bool Freshness::take_refresh(LogIndex applied, Time now) {
  if (now < next_refresh_) return false;
  (void)bound(applied, now);  // makes room for further proofs
  // A query may be lost, or find no leader. So even a loose demand is not left to a single one.
  next_refresh_ = now < demanded_until_ ? now + std::min(refresh_interval_, probe_patience) : Time::max();
  return true;
}

void Freshness::sent(raft::ReadRound position, Time now) { open({.sent = now, .position = position}); }

void Freshness::sent(NodeId to, std::uint64_t call_id, Time now) {
  open({.sent = now, .asked_of = to, .call_id = call_id});
}

void Freshness::open(const Probe& probe) {
  if (next_refresh_ == Time::max()) open_.clear();
  if (open_.size() == open_probes_max) open_.pop_front();
  open_.push_back(probe);
  last_sent_ = probe.sent;
}

void Freshness::confirmed(raft::ReadRound position, LogIndex index) {
  if (position.number != 0) prove(std::ranges::find(open_, position, &Probe::position), index);
}

void Freshness::answered(NodeId from, std::uint64_t call_id, LogIndex index) {
  const auto is_answered = [&](const Probe& probe) { return probe.call_id == call_id && probe.asked_of == from; };
  if (call_id != 0) prove(std::ranges::find_if(open_, is_answered), index);
}

void Freshness::prove(const std::deque<Probe>::iterator& probe, LogIndex index) {
  if (probe == open_.end()) return;
  if (proofs_.size() < proofs_max) proofs_.push_back(Proof{.since = probe->sent, .index = index});
  open_.erase(open_.begin(), std::next(probe));
}

std::optional<Duration> Freshness::bound(LogIndex applied, Time now) {
  while (!proofs_.empty() && proofs_.front().index <= applied) {
    since_ = proofs_.front().since;
    proofs_.pop_front();
  }
  if (!since_) return std::nullopt;
  return now - *since_;
}

void Freshness::forget() {
  open_.clear();
  proofs_.clear();
  since_.reset();
  last_sent_ = Time::min();  // the new state needs a proof at once
}

}  // namespace rift::cp
