// Median and p99 latency of one keyspace, by side and level, before and during each fault. Pure
// function, called after a run.
//
// A latency runs from `invoke` to `complete`, and only served requests have one: a refusal or a
// timeout would describe the client's settings. "Before" covers the requests that ended before the
// first fault began, so no recovery disturbs it. "During" covers every request that was open at
// some moment of the fault, even if its response came afterwards.
#pragma once

#include <optional>

#include "chaos/check/sufficiency.h"

namespace rift::chaos::check {

struct Latency {
  std::uint64_t requests = 0;
  std::uint64_t served = 0;
  // Of the served ones, by nearest rank. Zero if there are none.
  Duration p50{};
  Duration p99{};
  friend bool operator==(const Latency&, const Latency&) = default;
};

// Where clients stand in one fault. `all`: pinned to a node, and the fault makes no sides.
enum class ClientSide : std::uint8_t { all, majority, minority, roaming };
std::string_view to_string(ClientSide side);

struct PhaseLatency {
  Latency reads;
  Latency writes;
};

// The requests of one side at one level.
struct SideLatency {
  ClientSide side = ClientSide::all;
  Level level = Level::unspecified;
  PhaseLatency before{};
  PhaseLatency during{};
};

struct FaultLatency {
  std::optional<FaultSpan> fault;  // nothing: the run had no fault, and `before` covers all of it
  std::vector<SideLatency> sides;  // ordered by side and level; only those with requests
};

struct LatencyOptions {
  std::span<const FaultSpan> faults{};
  // The levels of operations that name none.
  Level read_level = Level::unspecified;
  Level write_level = Level::unspecified;
};

// Returns one entry for each fault, in their order. Makes one pass over the requests for each.
std::vector<FaultLatency> measure_latency(std::span<const Operation> operations, std::string_view keyspace,
                                          const LatencyOptions& options);

}  // namespace rift::chaos::check
