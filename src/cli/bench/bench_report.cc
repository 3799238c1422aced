#include "cli/bench/bench_report.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/percentile.h"

namespace rift::cli {
namespace {

double microseconds(Duration d) { return static_cast<double>(d.count()) / 1e3; }
double rate(const bench::LoadResult& load) {
  return load.measured > Duration::zero() ? static_cast<double>(load.done) / to_seconds(load.measured) : 0;
}

void print_json(const bench::BenchOptions& options, const bench::BenchResult& run) {
  const bench::LoadResult& load = run.load;
  nlohmann::json value = {{"schema", "rift.bench/1"},
                          {"target", to_string(options.target)},
                          {"verb", std::string(options.verb == Verb::get ? "get" : "put")},
                          {"mode", std::string(to_string(options.mode))},
                          {"level", std::string(to_string(options.level))},
                          {"shape", options.shape == bench::BenchShape::pipe ? "pipe" : "unary"},
                          {"clients", std::to_string(options.clients)},
                          {"in_flight", std::to_string(options.in_flight)},
                          {"value_size", std::to_string(options.value_size)},
                          {"keys", std::to_string(options.keys)},
                          {"duration_s", to_seconds(load.measured)},
                          {"operations", std::to_string(load.done)},
                          {"ops_per_s", rate(load)},
                          {"p50_us", microseconds(load.latency.quantile(0.5))},
                          {"p99_us", microseconds(load.latency.quantile(0.99))},
                          {"max_us", microseconds(load.latency.max())},
                          {"errors",
                           {{"not_done", std::to_string(load.not_done)},
                            {"unknown", std::to_string(load.unknown)},
                            {"first", load.first_error}}},
                          {"elections", std::to_string(run.elections)},
                          {"client_cpu_us", microseconds(run.client_cpu)},
                          {"counters_per_operation", nlohmann::json::object()}};
  if (!options.server_pids.empty()) value["servers_cpu_us"] = microseconds(run.servers_cpu);
  for (const auto& [name, share] : run.per_operation) value["counters_per_operation"][name] = share;
  write_out("{}\n", value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

void print_text(const bench::BenchOptions& options, const bench::BenchResult& run) {
  const bench::LoadResult& load = run.load;
  write_out("{} {} {} {}   {} in flight, {} clients, {}-byte values, {:.1f} s\n", to_string(options.target),
            options.target == bench::BenchTarget::etcd ? "raft" : to_string(options.mode),
            options.verb == Verb::get ? "get" : "put", options.shape == bench::BenchShape::pipe ? "pipe" : "unary",
            options.in_flight, options.clients, options.value_size, to_seconds(load.measured));
  write_out("  {:.0f} ops/s   p50 {:.0f} us   p99 {:.0f} us   max {:.0f} us\n", rate(load),
            microseconds(load.latency.quantile(0.5)), microseconds(load.latency.quantile(0.99)),
            microseconds(load.latency.max()));
  write_out("  {} done, {} not done, {} unknown, {} elections\n", load.done, load.not_done, load.unknown,
            run.elections);
  write_out(
      "  CPU per operation: {:.1f} us in this client{}\n", microseconds(run.client_cpu),
      options.server_pids.empty() ? "" : fmt::format(", {:.1f} us in the servers", microseconds(run.servers_cpu)));
  if (!load.first_error.empty()) write_out("  first error: {}\n", load.first_error);
  for (const auto& [name, share] : run.per_operation) write_out("  {:<24} {:.3f} per operation\n", name, share);
}

nlohmann::json in_json(const bench::Figure& figure) {
  nlohmann::json values = nlohmann::json::array();
  for (const Duration value : figure.values) values.push_back(to_milliseconds(value));
  return {{"p50_ms", to_milliseconds(percentile(figure.values, 0.5))},
          {"p95_ms", to_milliseconds(percentile(figure.values, 0.95))},
          {"max_ms", to_milliseconds(percentile(figure.values, 1))},
          {"values_ms", std::move(values)}};
}

void print_json(std::uint32_t nodes, const bench::FailureReport& report) {
  nlohmann::json value = {{"schema", report.schema},
                          {"nodes", std::to_string(nodes)},
                          {"puts_per_second", std::to_string(report.puts_per_second)},
                          {"requests", std::to_string(report.requests)},
                          {"failed", std::to_string(report.failed)},
                          {"stale", std::to_string(report.stale)},
                          {"lost", std::to_string(report.lost)},
                          {"complaints", report.complaints}};
  for (const bench::Figure& figure : report.figures) value[figure.name] = in_json(figure);
  for (const auto& [name, count] : report.counts) value[name] = std::to_string(count);
  for (const auto& [name, rounds] : report.numbers) value[name] = bench::median(rounds);
  write_out("{}\n", value.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

void print_text(std::uint32_t nodes, const bench::FailureReport& report) {
  write_out("{}: {} nodes{}\n", report.title, nodes,
            report.puts_per_second > 0 ? fmt::format(", {} puts/s", report.puts_per_second) : "");
  for (const bench::Figure& figure : report.figures) {
    write_out("  {:<34} p50 {:>8.1f} ms   p95 {:>8.1f} ms   max {:>8.1f} ms   ({})\n", figure.title,
              to_milliseconds(percentile(figure.values, 0.5)), to_milliseconds(percentile(figure.values, 0.95)),
              to_milliseconds(percentile(figure.values, 1)), figure.values.size());
  }
  for (const auto& [name, count] : report.counts) write_out("  {:<34} {}\n", name, count);
  for (const auto& [name, rounds] : report.numbers) write_out("  {:<34} {:.2f}\n", name, bench::median(rounds));
  write_out("  {} requests, {} failed, {} stale reads, {} acknowledged writes lost\n", report.requests, report.failed,
            report.stale, report.lost);
  for (const std::string& complaint : report.complaints) write_out("    {}\n", complaint);
}

}  // namespace

void show_bench(Format format, const bench::BenchOptions& options, const bench::BenchResult& result) {
  format == Format::json ? print_json(options, result) : print_text(options, result);
}

Exit show_failure_bench(Format format, const bench::FailureOptions& options, const bench::FailureReport& report) {
  format == Format::json ? print_json(options.nodes, report) : print_text(options.nodes, report);
  const auto too_slow =
      report.figures.empty() ? std::nullopt : bench::too_slow(report.figures.front(), options.p95_max);
  if (too_slow) tell("{}\n", *too_slow);
  if (report.is_violation) return Exit::violation;
  return too_slow ? Exit::usage : Exit::done;
}

}  // namespace rift::cli
