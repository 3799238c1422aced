// Measures availability per side while links were cut: the share of attempts that the service
// answered before the heal. A condition that did not hold is an answer like any other, because the
// node has compared it with the current state, which a side that must serve nothing cannot know. An
// attempt counts at the time at which the open loop scheduled it. An answer after the heal is a
// success of the healed network and does not count; if it came within flight_max(), its attempt was
// merely in flight at the heal and is left out. Pure functions, called after a run.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "chaos/check/timeline.h"

namespace rift::chaos::check {

struct Tally {
  std::uint64_t attempts = 0;
  std::uint64_t available = 0;
  double ratio() const { return attempts == 0 ? 0.0 : static_cast<double>(available) / static_cast<double>(attempts); }
};

struct OutcomeCounts {
  std::uint64_t ok = 0;
  std::uint64_t not_done = 0;
  std::uint64_t unknown = 0;
  std::uint64_t total() const { return ok + not_done + unknown; }
  void add(Outcome outcome);
};

struct SideAvailability {
  // Of all attempts that were scheduled between cut and heal, even if they ended after the heal.
  OutcomeCounts outcomes;
  // Of the attempts outside the grace period; also split into reads and writes.
  Tally all;
  Tally reads;
  Tally writes;
  // From the cut to the end of the first answered operation that began after it.
  std::optional<Duration> first_success;
  // The longest time without an answer between cut and heal.
  Duration longest_gap{};
  // Answered operations that began later than `last_words` after the cut and ended before the heal.
  // A side that must serve nothing may have none. The witness holds at most six operation indexes.
  std::uint64_t late_done = 0;
  std::vector<std::uint64_t> late_done_witness{};
};

struct AvailabilityOptions {
  bool has_grace = true;  // false: attempts within Timeline::grace() count too
  // How long after the cut an operation may still begin and be answered on a side that must serve
  // nothing.
  Duration last_words = std::chrono::milliseconds(100);
  // Which operations count; empty: all.
  std::function<bool(const Operation&)> counts = {};
};

// Whether the attempt counts in the share that was served during the fault.
bool counts_in_share(const Operation& op, const Timeline& timeline, Duration grace);

SideAvailability availability_of(std::span<const Operation> operations, std::string_view keyspace, Side side,
                                 const Timeline& timeline, const AvailabilityOptions& options = {});

// The operations that were open during the faults, and were answered after more than `wait_min`.
// A client that sends one request at a time shows an outage in no other way.
struct Waits {
  std::uint64_t count = 0;
  Duration longest{};
};
constexpr Duration wait_min = std::chrono::milliseconds(500);
// How long an operation may take without a fault. It may be two requests, of two round trips each.
inline Duration flight_max(const Timeline& timeline) { return wait_min + 4 * timeline.round_trip; }
Waits find_waits(std::span<const Operation> operations, std::string_view keyspace, const Timeline& timeline);

// Counts the keys that both sides used during the cut, with at least one write.
std::uint64_t contended_keys(std::span<const Operation> operations, std::string_view keyspace,
                             const Timeline& timeline);

// Data for the strips of the report: the attempts of one node in steps of `strip_step`, over the
// whole run. Here an answer counts even if it came after the heal.
struct Step {
  Tally tally;
  std::uint64_t stale = 0;  // answered reads that returned an old value
  std::uint64_t slow = 0;   // other answers that took more than `wait_min`
  bool is_waiting = false;  // a slow operation of an earlier step was still open
};
struct NodeSeries {
  NodeId node;  // or any_node, if such operations exist
  std::vector<Step> steps;
};
constexpr Duration strip_step = std::chrono::milliseconds(250);
// `stale_reads` are operation indexes in ascending order (staleness.h); it may be empty.
std::vector<NodeSeries> node_series(std::span<const Operation> operations, std::string_view keyspace,
                                    const Timeline& timeline, std::span<const std::uint64_t> stale_reads = {});

}  // namespace rift::chaos::check
