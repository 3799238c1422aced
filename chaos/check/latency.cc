#include "chaos/check/latency.h"

#include <algorithm>
#include <map>

#include "base/percentile.h"

namespace rift::chaos::check {
namespace {

// What the passes need of an operation, in a fifth of its memory.
struct TimedRequest {
  Time invoke;
  Time complete;
  NodeId node;
  Level level;
  bool is_write;
  bool is_served;
};

class LatencySamples {
 public:
  void add(const TimedRequest& request) {
    ++requests_;
    if (request.is_served) took_.push_back(request.complete - request.invoke);
  }
  Latency sum_up() const {
    return {
        .requests = requests_, .served = took_.size(), .p50 = percentile(took_, 0.5), .p99 = percentile(took_, 0.99)};
  }

 private:
  std::uint64_t requests_ = 0;
  std::vector<Duration> took_;
};

struct PhaseSamples {
  LatencySamples reads;
  LatencySamples writes;
  void add(const TimedRequest& request) { (request.is_write ? writes : reads).add(request); }
  PhaseLatency sum_up() const { return {.reads = reads.sum_up(), .writes = writes.sum_up()}; }
};

ClientSide side_in(const FaultSpan& fault, NodeId node) {
  if (node == any_node) return ClientSide::roaming;
  if (fault.minority.empty()) return ClientSide::all;
  return std::ranges::count(fault.minority, node) > 0 ? ClientSide::minority : ClientSide::majority;
}

std::vector<SideLatency> latency_by_side(std::span<const TimedRequest> requests, const FaultSpan& fault,
                                         Time first_fault) {
  struct Samples {
    PhaseSamples before;
    PhaseSamples during;
  };
  std::map<std::pair<ClientSide, Level>, Samples> groups;
  for (const TimedRequest& request : requests) {
    const bool is_before = request.complete < first_fault;
    if (!is_before && (request.invoke >= fault.end || request.complete < fault.begin)) continue;
    Samples& samples = groups[{side_in(fault, request.node), request.level}];
    (is_before ? samples.before : samples.during).add(request);
  }
  std::vector<SideLatency> sides;
  sides.reserve(groups.size());
  for (const auto& [key, samples] : groups)
    sides.push_back(
        {.side = key.first, .level = key.second, .before = samples.before.sum_up(), .during = samples.during.sum_up()});
  return sides;
}

}  // namespace

std::string_view to_string(ClientSide side) {
  switch (side) {
    case ClientSide::all:
      return "all";
    case ClientSide::majority:
      return "majority";
    case ClientSide::minority:
      return "minority";
    case ClientSide::roaming:
      return "roaming";
  }
  return "all";
}

std::vector<FaultLatency> measure_latency(std::span<const Operation> operations, std::string_view keyspace,
                                          const LatencyOptions& options) {
  std::vector<TimedRequest> requests;
  for (const Operation& op : operations) {
    if (op.keyspace != keyspace || op.kind == Kind::run || op.kind == Kind::other) continue;
    const Level usual = is_write(op) ? options.write_level : options.read_level;
    requests.push_back({.invoke = op.invoke,
                        .complete = op.complete,
                        .node = op.node,
                        .level = op.level == Level::unspecified ? usual : op.level,
                        .is_write = is_write(op),
                        .is_served = is_answered(op)});
  }
  if (options.faults.empty()) {
    const FaultSpan never{.name = {}, .begin = Time::max(), .end = Time::min()};
    return {{.fault = std::nullopt, .sides = latency_by_side(requests, never, Time::max())}};
  }
  const Time first_fault = std::ranges::min_element(options.faults, {}, &FaultSpan::begin)->begin;
  std::vector<FaultLatency> all;
  for (const FaultSpan& fault : options.faults)
    all.push_back({.fault = fault, .sides = latency_by_side(requests, fault, first_fault)});
  return all;
}

}  // namespace rift::chaos::check
