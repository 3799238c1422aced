// Versions of ap data: stamps of a hybrid logical clock, dots, and the envelope in which a value is
// sent and stored. Stamps are totally ordered by time, node, incarnation and sequence, so a merge
// that keeps the larger one commutes, associates and is idempotent. Causality is enforced when a
// stamp is issued, never in the merge. Pure values.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/time.h"

namespace rift::causal {

// 48 bits of milliseconds since 1970 and a logical counter of 16 bits (Kulkarni et al. 2014).
class Hlc {
 public:
  constexpr Hlc() = default;
  explicit constexpr Hlc(std::uint64_t bits) : bits_(bits) {}
  static constexpr Hlc from_wall(WallTime wall) {
    return Hlc(static_cast<std::uint64_t>(wall.time_since_epoch().count()) << 16);
  }
  constexpr std::uint64_t bits() const { return bits_; }
  constexpr WallTime wall() const { return WallTime(WallTime::duration(static_cast<std::int64_t>(bits_ >> 16))); }
  friend constexpr auto operator<=>(Hlc, Hlc) = default;

 private:
  std::uint64_t bits_ = 0;
};

// Identifies one write for ever. `incarnation` is that of the key's life, see
// Stamper::key_life(): the upper 32 bits count the node's incarnations, the lower ones are a random
// number plus the number of the write that began the life. The random number tells the disks of a
// node apart: each counts from the beginning.
struct Dot {
  NodeId node;
  std::uint64_t incarnation = 0;
  std::uint64_t sequence = 0;
  friend constexpr auto operator<=>(const Dot&, const Dot&) = default;
};

// A version's place in the total order; a zero stamp is older than every write.
struct Stamp {
  Hlc hlc;
  Dot dot;
  friend constexpr auto operator<=>(const Stamp&, const Stamp&) = default;
};

enum class Kind : std::uint8_t { value = 1, tombstone = 2 };

// Stands for all writes of one life of a key by `node`, up to `sequence`.
struct ContextEntry {
  NodeId node;
  std::uint64_t incarnation = 0;
  std::uint64_t sequence = 0;
  friend bool operator==(const ContextEntry&, const ContextEntry&) = default;
};

struct Envelope {
  Kind kind = Kind::value;
  Stamp stamp;
  Bytes payload;
  // The causal context: the earlier writes of the key that the writer had seen. At most
  // limits::context_entries_max entries.
  std::vector<ContextEntry> context{};
  WallTime expiry{};  // the value is absent from this time on; zero: never
  // The writer had also seen every write of the key up to this time, purged ones included.
  Hlc horizon{};
  // The payload is an encoded State (state.h), and the stamp is that of the newest write in it.
  bool is_state = false;
  friend bool operator==(const Envelope&, const Envelope&) = default;
};

}  // namespace rift::causal
