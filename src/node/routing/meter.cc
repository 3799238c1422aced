#include "node/routing/meter.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift::node {
namespace {

constexpr std::size_t steps_max = 64;

// A traceparent is "VERSION-TRACE-SPAN-FLAGS", with 2, 32, 16 and 2 hex digits. Later versions may
// append fields. Returns it with our own span, or nothing if it is invalid.
std::string with_span(std::string_view parent, std::uint64_t span) {
  constexpr std::size_t size = 55;
  const bool has_more = parent.size() > size;
  if (parent.size() < size || parent.starts_with("ff") ||
      (has_more && (parent.starts_with("00") || parent[size] != '-')))
    return {};
  for (std::size_t i = 0; i < size; ++i) {
    const std::string_view allowed = i == 2 || i == 35 || i == 52 ? "-" : "0123456789abcdef";
    if (allowed.find(parent[i]) == allowed.npos) return {};
  }
  const auto is_zero = [](std::string_view digits) { return digits.find_first_not_of('0') == digits.npos; };
  if (is_zero(parent.substr(3, 32)) || is_zero(parent.substr(36, 16))) return {};
  return fmt::format("00-{}-{:016x}-{}", parent.substr(3, 32), span, parent.substr(53, 2));
}

}  // namespace

void Meter::begin_trace(RequestId request, const Tracing& tracing, Time now) {
  traced_[request] = {.begun = now,
                      .explains = tracing.explains,
                      .trace = {.traceparent = with_span(tracing.traceparent, request.value())}};
  if (tracing.explains) ++explained_;
  note({request, self_, "received the request"}, now);
}

void Meter::note(const Note& note, Time now) {
  const auto found = traced_.find(note.request);
  if (found == traced_.end() || !found->second.explains) return;
  std::vector<Trace::Step>& steps = found->second.trace.steps;
  const NodeId node = note.node == NodeId() ? self_ : note.node;
  const auto is_same = [&](const Trace::Step& step) { return step.node == node && step.what == note.what; };
  if (steps.size() < steps_max && std::ranges::none_of(steps, is_same))
    steps.push_back({.at = now - found->second.begun, .node = node, .what = std::string(note.what)});
}

void Meter::end(const Arrival& arrival, Response& response, Time now) {
  if (!traced_.empty()) {
    note({response.id, self_, "responded to the client"}, now);
    response.trace = take_trace(response.id);
  }
  if (arrival.kind.verb == Verb::watch) return;  // it is meant to last
  const Duration time = now - arrival.at;
  latencies_[arrival.kind].add(time, response.outcome);
  if (time < slow_after_ || now < logs_from_) return;
  logs_from_ = now + std::chrono::seconds(1);
  LOG_WARN(log_, "node.slow_request", "verb={} mode={} level={} partition={} ms={:.1f} code={} traceparent={}",
           name_of(arrival.kind.verb), to_string(arrival.kind.mode), to_string(arrival.kind.level),
           arrival.partition.value(), to_milliseconds(time), to_string(response.code),
           response.trace && !response.trace->traceparent.empty() ? response.trace->traceparent : "none");
}

Boxed<Trace> Meter::take_trace(RequestId request) {
  auto taken = traced_.extract(request);
  if (taken.empty()) return {};
  if (taken.mapped().explains) --explained_;
  return std::move(taken.mapped().trace);
}

}  // namespace rift::node
