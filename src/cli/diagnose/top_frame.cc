#include "cli/diagnose/top_frame.h"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>

namespace rift::cli {
namespace {

// A counter that has fallen belongs to a node that was restarted.
void add_growth(const Latency& before, const Latency& after, Latency& sum) {
  const auto add = [](const auto& from, const auto& to, auto& total) {
    for (std::size_t i = 0; i < total.size(); ++i) total[i] += to[i] - std::min(from[i], to[i]);
  };
  add(before.buckets, after.buckets, sum.buckets);
  add(before.outcomes, after.outcomes, sum.outcomes);
}

// Assumes an even spread within a bucket, as Prometheus does.
double quantile_ms(const Latency& latency, double rank) {
  double lower_us = 0;
  for (std::size_t i = 0; i < latency_bounds_us.size(); ++i) {
    const auto count = static_cast<double>(latency.buckets[i]);
    const auto upper_us = static_cast<double>(latency_bounds_us[i]);
    if (count >= rank) return (lower_us + (upper_us - lower_us) * rank / count) / 1000;
    rank -= count;
    lower_us = upper_us;
  }
  return lower_us / 1000;
}

RequestRate rate_of(const Latency& latency, Duration time) {
  const auto count =
      static_cast<double>(std::accumulate(latency.buckets.begin(), latency.buckets.end(), std::uint64_t{0}));
  if (count == 0) return {};
  const auto done = static_cast<double>(latency.outcomes[static_cast<std::size_t>(Outcome::done)]);
  return {.per_second = count / to_seconds(time),
          .failed_per_second = (count - done) / to_seconds(time),
          .p50_ms = quantile_ms(latency, count * 0.5),
          .p99_ms = quantile_ms(latency, count * 0.99)};
}

TopFrame::Node row_of(NodeId id, const NodeStatus& status) {
  TopFrame::Node row{.id = id,
                     .state = status.ready ? "ready" : "not ready",
                     .resident_bytes = status.process.resident_bytes,
                     .free_bytes = status.disk ? status.disk->free_bytes : 0};
  for (const ReplicaStatus& replica : status.replicas) {
    row.pending += replica.pending;
    row.hints += replica.hints;
    row.leads += replica.role == ReplicaRole::leader ? 1U : 0U;
  }
  return row;
}

// At most five columns: "950", "12k", "3.4M".
std::string compact_number(double number) {
  for (const char* unit : {"", "k", "M", "G"}) {
    if (number < 999.5) return fmt::format("{:.{}f}{}", number, *unit != '\0' && number < 9.95 ? 1 : 0, unit);
    number /= 1000;
  }
  return fmt::format("{:.0f}T", number);
}

std::string rate_cells(const RequestRate& rate) {
  if (rate.per_second == 0) return fmt::format("{:>6} {:>6} {:>8} {:>8}", 0, 0, "-", "-");
  return fmt::format("{:>6} {:>6} {:>8.2f} {:>8.2f}", compact_number(rate.per_second),
                     compact_number(rate.failed_per_second), rate.p50_ms, rate.p99_ms);
}

}  // namespace

TopFrame frame_between(const Statuses& before, const Statuses& after, Duration time) {
  TopFrame frame;
  Latencies by_kind;
  for (const auto& [id, status] : after) {
    frame.nodes.push_back(status ? row_of(id, *status) : TopFrame::Node{.id = id, .state = "down"});
    const auto earlier = before.find(id);
    if (!status || earlier == before.end() || !earlier->second) continue;
    Latencies known = earlier->second->latencies;
    Latency of_node;
    for (const auto& [kind, latency] : status->latencies) {
      add_growth(known[kind], latency, of_node);
      add_growth(known[kind], latency, by_kind[kind]);
    }
    frame.nodes.back().requests = rate_of(of_node, time);
  }
  for (const auto& [kind, latency] : by_kind) {
    if (const RequestRate rate = rate_of(latency, time); rate.per_second > 0) frame.kinds.emplace_back(kind, rate);
  }
  std::ranges::stable_sort(frame.kinds, std::greater(), [](const auto& kind) { return kind.second.per_second; });
  return frame;
}

std::vector<std::string> frame_lines(const TopFrame& frame, std::size_t rows) {
  const std::string rate_head = fmt::format("{:>6} {:>6} {:>8} {:>8}", "req/s", "fail/s", "p50 ms", "p99 ms");
  std::vector lines = {fmt::format("{:<4} {:<9} {} {:>5} {:>5} {:>5} {:>6} {:>6}", "node", "state", rate_head, "queue",
                                   "leads", "hints", "memory", "free")};
  const auto number = [](std::uint64_t value) { return compact_number(static_cast<double>(value)); };
  for (const TopFrame::Node& node : frame.nodes) {
    lines.push_back(fmt::format("{:<4} {:<9}", to_string(node.id), node.state));
    if (node.state == "down") continue;
    lines.back() +=
        fmt::format(" {} {:>5} {:>5} {:>5} {:>5}B {:>5}B", rate_cells(node.requests), number(node.pending),
                    number(node.leads), number(node.hints), number(node.resident_bytes), number(node.free_bytes));
  }
  std::size_t width = 9;
  for (const auto& [kind, rate] : frame.kinds) width = std::max(width, to_string(kind.level).size());
  lines.insert(lines.end(), {"", frame.kinds.empty() ? "no requests"
                                                     : fmt::format("{:<10} {:<4} {:<{}} {}", "operation", "mode",
                                                                   "level", width, rate_head)});
  double busiest = 0;
  for (const auto& [kind, rate] : frame.kinds) {
    busiest = std::max(busiest, rate.per_second);
    const auto bar = static_cast<std::size_t>(std::max(1.0, 20 * rate.per_second / busiest));
    lines.push_back(fmt::format("{:<10} {:<4} {:<{}} {} {}", rift::name_of(kind.verb), to_string(kind.mode),
                                to_string(kind.level), width, rate_cells(rate), std::string(bar, '#')));
  }
  if (lines.size() <= rows) return lines;
  const std::size_t hidden = lines.size() - rows + 1;
  lines.resize(rows - 1);
  lines.push_back(fmt::format("... and {} more lines", hidden));
  return lines;
}

}  // namespace rift::cli
