#include "cli/diagnose/top_frame.h"

#include <algorithm>
#include <numeric>
#include <sstream>

#include <fmt/format.h>

#include "base/plural.h"
#include "table/table.h"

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

void add_rate_columns(table::Table& rates) {
  constexpr auto right = table::Align::right;
  rates.columns.insert(rates.columns.end(),
                       {{"req/s", 6, right}, {"fail/s", 6, right}, {"p50 ms", 8, right}, {"p99 ms", 8, right}});
}

void add_rate_cells(table::Cells& cells, const RequestRate& rate) {
  cells.insert(cells.end(), {compact_number(rate.per_second), compact_number(rate.failed_per_second)});
  for (const double ms : {rate.p50_ms, rate.p99_ms})
    cells.emplace_back(rate.per_second == 0 ? "-" : fmt::format("{:.2f}", ms));
}

std::string node_rates_text(const TopFrame& frame) {
  table::Table rates{.columns = {{"node", 4}, {"state", 9}}};
  add_rate_columns(rates);
  for (const char* head : {"queue", "leads", "hints"}) rates.columns.push_back({head, 5, table::Align::right});
  for (const char* head : {"memory", "free"}) rates.columns.push_back({head, 6, table::Align::right});
  const auto number = [](std::uint64_t value) { return compact_number(static_cast<double>(value)); };
  for (const TopFrame::Node& node : frame.nodes) {
    table::Cells cells = {to_string(node.id), node.state};
    if (node.state != "down") {
      add_rate_cells(cells, node.requests);
      cells.insert(cells.end(), {number(node.pending), number(node.leads), number(node.hints),
                                 number(node.resident_bytes) + "B", number(node.free_bytes) + "B"});
    }
    rates.add(std::move(cells));
  }
  return table::terminal(rates);
}

std::string kind_rates_text(const TopFrame& frame) {
  if (frame.kinds.empty()) return "no requests\n";
  table::Table rates{
      .columns = {{"operation", 10}, {"mode", 4}, {.head = "level", .width = 9, .fit = table::Fit::grow}},
      .is_trimmed = true};
  add_rate_columns(rates);
  rates.columns.emplace_back();  // the bar
  double busiest = 0;
  for (const auto& [kind, rate] : frame.kinds) {
    busiest = std::max(busiest, rate.per_second);
    const auto bar = static_cast<std::size_t>(std::max(1.0, 20 * rate.per_second / busiest));
    table::Cells cells = {rift::name_of(kind.verb), to_string(kind.mode), to_string(kind.level)};
    add_rate_cells(cells, rate);
    cells.emplace_back(std::string(bar, '#'));
    rates.add(std::move(cells));
  }
  return table::terminal(rates);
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
  std::istringstream text(node_rates_text(frame) + "\n" + kind_rates_text(frame));
  std::vector<std::string> lines;
  for (std::string line; std::getline(text, line);) lines.push_back(line);
  if (lines.size() <= rows) return lines;
  const std::size_t hidden = lines.size() - rows + 1;
  lines.resize(rows - 1);
  lines.push_back(fmt::format("... and {}", counted_ungrouped(hidden, "more line")));
  return lines;
}

}  // namespace rift::cli
