// The timestamps of ap writes. HybridClock is the clock; Stamper issues the stamps for all ap
// replicas of a node. The stamps of a node rise, also after a restart or a step of the wall clock.
// A restart continues above the ceiling on disk, so no stamp may leave the node before a ceiling at
// or above it is there: see Issued::covered. Stamps that are Issued::beyond_drift are exempt from
// both rules. No I/O: the caller writes the ceiling with its own batch. Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <optional>

#include "base/limits.h"
#include "causal/version.h"

namespace rift::causal {

constexpr Hlc successor(Hlc hlc) { return Hlc(hlc.bits() + 1); }
// The latest stamp that a node whose clock is within the drift bound can have issued when this
// node's wall clock says `wall`.
Hlc drift_limit(WallTime wall);

// A hybrid logical clock (Kulkarni et al. 2014): at or above the wall clock, and strictly above
// everything issued or seen.
class HybridClock {
 public:
  explicit HybridClock(Hlc floor = {}) : latest_(floor) {}
  Hlc latest() const { return latest_; }
  Hlc tick(WallTime wall, Hlc above);
  // Raises the clock to a stamp of another node. Returns false, and changes nothing, if the stamp
  // is beyond the drift bound: it must not drag this clock along.
  bool observe(Hlc remote, WallTime wall);
  void keep_above(Hlc kept) { latest_ = std::max(latest_, kept); }

 private:
  Hlc latest_;
};

class Stamper {
 public:
  // A new ceiling is `ceiling_ahead` above the stamp, and is written once less than
  // `ceiling_margin` is left. Both are below the drift bound: a node that restarts at once issues
  // stamps above its old ceiling, and its peers must not take that for a fast clock.
  static constexpr std::chrono::milliseconds ceiling_ahead{400};
  static constexpr std::chrono::milliseconds ceiling_margin{200};
  static_assert(ceiling_margin < ceiling_ahead);
  static_assert(ceiling_ahead < limits::clock_drift_max);

  struct Options {
    NodeId node;
    std::uint64_t incarnation = 0;
    // The last one used in this incarnation. 0, unless a clean stop allows the incarnation to
    // continue. Then every key begins a new life.
    std::uint64_t last_sequence = 0;
    Hlc ceiling;  // meta node/hlc_ceiling as found at start; zero on a new disk
  };
  explicit Stamper(const Options& options);

  struct Issued {
    // Its dot has the node's own incarnation. The caller replaces that by the key's life.
    Stamp stamp;
    // Write it as node/hlc_ceiling in the caller's batch, and call ceiling_durable() once that
    // batch is on disk.
    std::optional<Hlc> raise_ceiling;
    // The stamp may leave the node at once. If false, it may leave only when its own batch is
    // durable.
    bool covered = false;
    // `above` was beyond the drift bound and ahead of this clock. The stamp is just above it, and
    // `covered` is true. The clock has not moved, so the next stamps of other keys are lower. Nor
    // has the ceiling: a restart would set the clock to it.
    bool beyond_drift = false;
  };
  // Issues a stamp for a write that must replace a version stamped `above`. The stamp is also above
  // everything that this node has issued or seen, unless it is beyond_drift.
  Issued issue(WallTime wall, Hlc above);

  // The current life of a key that this node owns; a fallback replica uses life_without_copy(). The
  // dot of the node's next write of the key has this number as its incarnation. life_since() makes
  // it from the node's incarnation and the write with which the life began (both in merge.h).
  // Within one life every write has seen all earlier ones, so a causal context names only the last.
  // `key` is a hash of the key. Keys that share a slot end each other's lives, which only makes
  // contexts longer.
  std::uint64_t key_life(std::uint64_t key) const;
  // Begins a new life of the key. Call it when this node has replaced a version that was, or was
  // based on, a write of the current life, and the winner's writer may not have seen that write:
  // this node's next write has not seen it either. See may_have_seen() in merge.h.
  void renew_key_life(std::uint64_t key) { began_[key % began_.size()] = sequence_ + 1; }

  bool observe(Hlc remote, WallTime wall) { return clock_.observe(remote, wall); }
  // `kept` is an earlier latest() of this node, as found on disk. It may be above the ceiling,
  // because the clock also follows peers. All later stamps are above it, wherever the wall clock
  // stands.
  void keep_above(Hlc kept) { clock_.keep_above(kept); }
  // The last Issued::raise_ceiling, which is also the highest.
  Hlc ceiling() const { return highest_; }
  void ceiling_durable(Hlc ceiling);
  // A batch that may have held a ceiling was dropped: the next stamp asks for the ceiling again.
  void ceiling_dropped() { reserved_ = durable_; }

  // By how much the next stamp would exceed the drift bound of nodes whose clocks agree with
  // `wall`; zero: it would not. It happens if this node's wall clock was set back, or ran ahead
  // before.
  std::chrono::milliseconds ahead(WallTime wall) const;

  NodeId node() const { return node_; }
  std::uint64_t incarnation() const { return incarnation_; }
  std::uint64_t last_sequence() const { return sequence_; }
  // True if `dot` names a write that this node has yet to make in this incarnation: no such version
  // exists. False if the life in `dot` also seems to begin later than the node's last write. Then
  // it may be a life from a replaced disk, with a similar number: see beginning_of() in merge.h.
  bool never_issued(const Dot& dot) const;
  Hlc latest() const { return clock_.latest(); }

 private:
  NodeId node_;
  std::uint64_t incarnation_;
  std::uint64_t sequence_;
  HybridClock clock_;
  Hlc highest_;
  Hlc reserved_;  // written into a batch
  Hlc durable_;   // on disk
  // By hash of the key: the sequence number with which its current life began. 0: it began with the
  // node's incarnation.
  std::array<std::uint64_t, 4096> began_{};
};

}  // namespace rift::causal
