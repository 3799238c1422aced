// Tracks which of an ap replica's recent writes are on disk. A round here is one call of the
// replica (submit(), receive(), ...) that writes, not a pass of the shard loop. At its end the
// replica asks with Turn::when_durable(). When the answer comes, this round and all earlier ones
// are durable. Keys are remembered by hash in a fixed table; two keys that share a slot only wait
// for each other.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

namespace rift::ap {

// Round numbers start at 1 in every replica. They are safe because the shard loop gives a mark back
// only to the replica that asked, and not to a later one of the same partition.
class DurableRounds {
 public:
  // The open round. Calling this makes close() return it.
  std::uint64_t current() {
    used_ = true;
    return round_;
  }
  void wrote(std::uint64_t key_hash) { slots_[key_hash % slots_.size()] = current(); }
  // The last round that may have written the key.
  std::uint64_t round_of(std::uint64_t key_hash) const { return slots_[key_hash % slots_.size()]; }
  bool durable(std::uint64_t round) const { return round <= durable_; }

  // Ends the round. Returns its number if it was used.
  std::optional<std::uint64_t> close() {
    if (!std::exchange(used_, false)) return std::nullopt;
    return round_++;
  }
  void on_durable(std::uint64_t round) { durable_ = round > durable_ && round < round_ ? round : durable_; }

 private:
  std::uint64_t round_ = 1;
  std::uint64_t durable_ = 0;
  bool used_ = false;
  std::array<std::uint64_t, 512> slots_{};
};

// Operations that wait until a round is durable on this node. Remove each one when it ends: a
// stalled disk may not report for a long time.
class DiskWaits {
 public:
  void add(std::uint64_t round, std::uint64_t call_id) { waits_.emplace(round, call_id); }
  void remove(std::uint64_t round, std::uint64_t call_id) { waits_.erase({round, call_id}); }
  void clear() { waits_.clear(); }
  // Removes and returns an operation whose round is durable.
  std::optional<std::uint64_t> take(const DurableRounds& rounds) {
    if (waits_.empty() || !rounds.durable(waits_.begin()->first)) return std::nullopt;
    return waits_.extract(waits_.begin()).value().second;
  }
  std::size_t size() const { return waits_.size(); }

 private:
  std::set<std::pair<std::uint64_t, std::uint64_t>> waits_;  // round, call id
};

}  // namespace rift::ap
