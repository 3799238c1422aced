#include "ap/write/write_refusals.h"

#include <fmt/format.h>

#include "kv/full_disk.h"

namespace rift::ap {
namespace {

std::optional<Response> refuse_under_pressure(const Core& core, const Request& request, Turn& turn) {
  // Accept deletes under pressure, because they free space.
  const bool takes_space = request.verb != Verb::del && request.verb != Verb::remove;
  if (turn.pressure() == env::Pressure::disk_full && takes_space) {
    return refuse(request.id, Code::disk_full, describe_full_disk(core.self(), turn.space()), full_disk_hint);
  }
  if (turn.pressure() == env::Pressure::stalled && takes_space) {
    return refuse(request.id, Code::overloaded,
                  fmt::format("the storage engine of {} cannot keep up with writes", to_string(core.self())), "retry");
  }
  return std::nullopt;
}

std::optional<Response> refuse_by_clock(const Core& core, const Request& request, Turn& turn) {
  const Placement& placement = core.placement;
  // With a clock that is ahead, this write would beat later ones of other nodes. With one that is
  // behind, it would lose to earlier ones.
  const bool by_wall = placement.keyspace().wall_clock;
  if (const auto& skew = placement.clock_skew(); skew && !by_wall) {
    MARK(turn.recorder(), "ap.refused_clock_is_off");
    return refuse(request.id, Code::clock_skewed,
                  fmt::format("the clock of {} is {}; the node refuses ap writes, but still serves reads",
                              to_string(core.self()), topology::to_string(*skew)),
                  fmt::format("write through another node, and correct the clock of {}", to_string(core.self())));
  }
  if (core.horizon.awaits_clock_check()) {
    return refuse(
        request.id, Code::not_ready,
        fmt::format("{} has a new data directory, and has not yet checked its clock against a majority of the members",
                    to_string(core.self())),
        "write through another node");
  }
  // If this node's clock was set back, its earlier stamps are ahead of all clocks. The next stamp
  // would be too, and would beat later writes of other nodes. A keyspace ordered by bare wall
  // clocks, a teaching variant, does without both checks.
  const auto ahead = core.options.stamper->ahead(placement.time(turn.now()));
  if (placement.copies() > 1 && ahead > ahead.zero() && !by_wall) {
    MARK(turn.recorder(), "ap.refused_stamps_are_ahead");
    return refuse(request.id, Code::clock_skewed,
                  fmt::format("the clock of {} was set back, and is now earlier than the timestamp of its latest "
                              "write; the node refuses ap writes for {} ms, but still serves reads",
                              to_string(core.self()), ahead.count()),
                  "write through another node");
  }
  return std::nullopt;
}

}  // namespace

std::optional<Response> refuse_write(const Core& core, const Request& request, Turn& turn) {
  if (auto refused = refuse_under_pressure(core, request, turn)) return refused;
  if (auto refused = refuse_by_clock(core, request, turn)) return refused;
  return core.refuse_out_of_reach(request, core.placement.write_level(request.level));
}

}  // namespace rift::ap
