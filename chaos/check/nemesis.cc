#include "chaos/check/nemesis.h"

#include <algorithm>

#include "chaos/check/overlap_notes.h"

namespace rift::chaos::check {
namespace {

// Experiments and the SDKs also use the nemesis for what is no fault.
bool is_note(const FaultRecord& record) {
  return !record.keyspace.empty() || record.name.starts_with("boot ") || record.name.starts_with("cluster ") ||
         record.name.starts_with(region_note) || record.name.starts_with("promises_");
}

// A nemesis that kills nodes starts them again. Otherwise "start" begins a fault.
bool ends_fault(std::string_view name, bool has_kills) {
  return name.starts_with("stop") || name.starts_with("heal") || name.starts_with("resume") ||
         (has_kills && name == "start");
}

// A fault that never ends lasts until `last`.
std::vector<FaultSpan> find_nemesis_spans(std::span<const FaultRecord> records, Time last) {
  std::vector<FaultSpan> spans;
  const bool has_kills = std::ranges::count(records, "kill", &FaultRecord::name) > 0;
  bool is_open = false;
  for (const FaultRecord& record : records) {
    if (is_note(record) || is_open != ends_fault(record.name, has_kills)) continue;
    if (is_open) spans.back().end = std::max(record.at, spans.back().begin);
    if (!is_open) spans.push_back({.name = record.name, .begin = record.at, .end = std::max(record.at, last)});
    is_open = !is_open;
  }
  return spans;
}

}  // namespace

std::vector<FaultSpan> find_faults_to_meet(const History& history) {
  std::vector<FaultSpan> spans = find_fault_spans(history.faults);
  if (!spans.empty() || std::ranges::all_of(history.faults, is_note)) return spans;
  std::vector<Time> invocations;
  Time last = Time::min();
  for (const Operation& op : history.operations) {
    invocations.push_back(op.invoke);
    last = std::max(last, op.complete == Time::max() ? op.invoke : op.complete);
  }
  std::ranges::sort(invocations);
  spans = find_nemesis_spans(history.faults, last);
  if (spans.empty()) return spans;
  const auto requests_during = [&](const FaultSpan& span) {
    const auto count =
        std::ranges::lower_bound(invocations, span.end) - std::ranges::lower_bound(invocations, span.begin);
    return std::min(static_cast<std::uint64_t>(count), tests_enough);
  };
  const FaultSpan first = *std::ranges::max_element(spans, {}, requests_during);
  std::erase_if(spans, [&](const FaultSpan& span) { return requests_during(span) < tests_enough; });
  if (spans.empty() || spans.back() == first) return {first};
  return {first, spans.back()};
}

}  // namespace rift::chaos::check
