#include "cp/read/freshness.h"

#include <algorithm>

namespace rift::cp {
namespace {

constexpr std::size_t proofs_max = 16;  // more gather only if applying lags far behind

}  // namespace

bool Freshness::wants_probe(Time now) const {
  if (last_sent_ == Time::min()) return true;
  return now - last_sent_ >= (open_ ? probe_patience : probe_interval);
}

void Freshness::sent(raft::ReadRound position, Time now) {
  open_ = Probe{.sent = now, .position = position};
  last_sent_ = now;
}

void Freshness::sent(NodeId to, std::uint64_t call_id, Time now) {
  open_ = Probe{.sent = now, .asked_of = to, .call_id = call_id};
  last_sent_ = now;
}

void Freshness::confirmed(raft::ReadRound position, LogIndex index) {
  if (open_ && open_->position.number != 0 && open_->position == position) prove(index);
}

void Freshness::answered(NodeId from, std::uint64_t call_id, LogIndex index) {
  if (open_ && open_->call_id != 0 && open_->call_id == call_id && open_->asked_of == from) prove(index);
}

void Freshness::prove(LogIndex index) {
  if (proofs_.size() < proofs_max) proofs_.push_back(Proof{.since = open_->sent, .index = index});
  open_.reset();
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
  open_.reset();
  proofs_.clear();
  since_.reset();
}

}  // namespace rift::cp
