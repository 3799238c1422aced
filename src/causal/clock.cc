#include "causal/clock.h"

#include <algorithm>

#include "base/assert.h"
#include "causal/merge.h"

namespace rift::causal {
namespace {

// A wall clock before 1970 is wrong. It counts as 1970, and the logical part orders the stamps.
Hlc at_wall(WallTime wall) { return Hlc::from_wall(std::max(wall, WallTime{})); }

Hlc later(Hlc hlc, std::chrono::milliseconds by) {
  return Hlc(hlc.bits() + (static_cast<std::uint64_t>(by.count()) << 16));
}

}  // namespace

Hlc drift_limit(WallTime wall) {
  const auto bound = std::chrono::duration_cast<std::chrono::milliseconds>(limits::clock_drift_max);
  return Hlc(later(at_wall(wall), bound).bits() | 0xffff);
}

Hlc HybridClock::tick(WallTime wall, Hlc above) {
  latest_ = std::max(at_wall(wall), successor(std::max(latest_, above)));
  return latest_;
}

bool HybridClock::observe(Hlc remote, WallTime wall) {
  if (remote > drift_limit(wall)) return false;
  latest_ = std::max(latest_, remote);
  return true;
}

Stamper::Stamper(const Options& options)
    : node_(options.node),
      incarnation_(options.incarnation),
      sequence_(options.last_sequence),
      clock_(options.ceiling),
      reserved_(options.ceiling),
      durable_(options.ceiling) {
  // After a clean stop it is not known which versions were dropped before, so every key begins a
  // new life.
  if (sequence_ > 0) began_.fill(sequence_ + 1);
}

std::uint64_t Stamper::key_life(std::uint64_t key) const {
  return life_since(incarnation_, began_[key % began_.size()]);
}

Stamper::Issued Stamper::issue(WallTime wall, Hlc above) {
  Issued issued;
  issued.stamp.dot = Dot{.node = node_, .incarnation = incarnation_, .sequence = ++sequence_};
  if (above > std::max(drift_limit(wall), clock_.latest())) {
    // The key stays writable, and the stamp leaves without a ceiling. If a crash loses it, this
    // node's next write of the key gets the same time and wins by its higher incarnation. If a
    // crash loses several, that write may lose to the last of them, and the ledger names it.
    issued.stamp.hlc = successor(above);
    issued.covered = true;
    issued.beyond_drift = true;
    return issued;
  }
  issued.stamp.hlc = clock_.tick(wall, above);
  issued.covered = issued.stamp.hlc <= durable_;
  if (later(issued.stamp.hlc, ceiling_margin) > reserved_) {
    reserved_ = later(issued.stamp.hlc, ceiling_ahead);
    issued.raise_ceiling = highest_ = reserved_;
  }
  ASSERT(issued.stamp.hlc <= reserved_);
  return issued;
}

bool Stamper::never_issued(const Dot& dot) const {
  if (dot.node != node_ || dot.sequence <= sequence_) return false;
  const auto began = beginning_of(dot.incarnation, incarnation_);
  return began && *began <= sequence_;
}

std::chrono::milliseconds Stamper::ahead(WallTime wall) const {
  return std::max(clock_.latest().wall() - drift_limit(wall).wall(), std::chrono::milliseconds::zero());
}

void Stamper::ceiling_durable(Hlc ceiling) {
  durable_ = std::max(durable_, ceiling);
  reserved_ = std::max(reserved_, durable_);
}

}  // namespace rift::causal
