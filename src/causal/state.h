// The state of a key with siblings, a set or a counter. All three are one structure: entries that
// writes have made, and a version vector that says which writes the state has seen. An entry that
// is missing although its write was seen has been removed. So no removal needs a record of its own
// (dotted version vectors, Almeida et al. 2014; the optimized OR-set, Bieniusa et al. 2012).
//
// The vector does not grow with history, and is never pruned by age alone. Each state has a horizon
// up to which it has seen all writes of all nodes, and the vector only needs to name later ones.
// Pure values and functions.
#pragma once

#include <chrono>
#include <vector>

#include "causal/version.h"

namespace rift::causal {

// Names one write of a key. A life is a run of writes by one node, each of which has seen all
// earlier ones (merge.h).
struct WriteId {
  Hlc hlc;
  NodeId node;
  std::uint64_t life = 0;
  friend constexpr auto operator<=>(const WriteId&, const WriteId&) = default;
};
constexpr WriteId id_of(const Stamp& stamp) { return {stamp.hlc, stamp.dot.node, stamp.dot.incarnation}; }

struct State {
  // A sibling, an element of a set, or an increment with its request id as the value.
  struct Entry {
    WriteId write;
    Bytes value;
    std::int64_t delta = 0;
    friend bool operator==(const Entry&, const Entry&) = default;
  };
  // Stands for all writes of one life up to `newest`.
  struct Writer {
    WriteId newest;
    std::int64_t sum = 0;  // of its increments without a request id
    friend bool operator==(const Writer&, const Writer&) = default;
  };

  Hlc horizon{};
  std::int64_t base = 0;          // the increments of the writers and entries that were retired
  std::vector<Writer> writers{};  // by node and life
  std::vector<Entry> entries{};   // by write and value, so the oldest comes first
  friend bool operator==(const State&, const State&) = default;
};

// A node continues its life of a key only if its last write is younger than `life_idle_max`. A
// writer is retired twice as far below the horizon, when no continuation can be on its way. All
// nodes must use the same value.
constexpr std::chrono::milliseconds life_idle_max = std::chrono::minutes(30);

bool has_seen(const State& state, const WriteId& write);
// Whether the lists are in order, and the state has seen each of its entries.
bool is_well_formed(const State& state);
// The time of the newest write that the state has seen.
Hlc newest_of(const State& state);
// A bound on the size of the encoded state.
std::size_t bytes_of(const State& state);

// Commutes, associates and is idempotent.
State merge(const State& a, const State& b);
// Removes and returns the oldest entries until the state has at most `bytes_max`.
std::vector<State::Entry> trim(State& state, std::size_t bytes_max);
// The version vector alone. Merged into a state, it removes all entries that `state` has seen.
State context_of(State state);

// Notes a write, which must be newer than all that the state has seen. It makes an entry for each
// of `values`. An increment has one value, its request id, or none.
void add(State& state, const WriteId& write, std::vector<Bytes> values, std::int64_t delta = 0);
// Raises the horizon, and retires the writers far below it. The state must hold every write of the
// key up to `horizon`, and no node may ever make another one.
void raise_horizon(State& state, Hlc horizon);

// Counters. Call this with each raise_horizon(): it moves old request ids into the base. A repeated
// increment that was stamped within limits::counter_id_lifetime of the first is below the horizon
// by then, so it is retired with the first.
void retire_request_ids(State& state);
// Counts each request id once. The sum wraps around like a number of 64 bits.
std::int64_t total_of(const State& state);

}  // namespace rift::causal
