// A sweep as a table for the terminal, as CSV and as JSON.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/printable.h"
#include "chaos/report/curves_spread.h"
#include "chaos/report/layout.h"

namespace rift::chaos::report {
namespace {

using SweptJson = nlohmann::ordered_json;

std::string spread_cell(const SweptGroup& group, SweptMeasure measure) {
  const auto spread = group.spread(measure);
  if (!spread) return "-";
  const std::string least = swept_number(spread->least, measure), most = swept_number(spread->most, measure);
  return least == most ? least : fmt::format("{} ({}-{})", swept_number(spread->median, measure), least, most);
}

// Its keys are also the columns of the CSV file.
SweptJson swept_record(const SweptFigures& swept) {
  const check::RegionFigures& of = swept.figures;
  const auto only_if = [](bool is_known, const SweptJson& value) { return is_known ? value : SweptJson(); };
  const auto measured = [&](SweptMeasure measure) {
    const auto value = measure_of(swept, measure);
    return value ? SweptJson(*value) : SweptJson();
  };
  return {{"keyspace", swept.keyspace},
          {"region", only_if(!of.region.empty(), of.region)},
          {"operation", of.is_write ? "write" : "read"},
          {"level", only_if(of.level != Level::unspecified, to_string(of.level))},
          {"max_staleness_ms", only_if(of.max_staleness > Duration(), to_seconds(of.max_staleness * 1000))},
          {"attempts", of.attempts},
          {"served", of.served},
          {"attempts_in_fault", of.attempts_in_fault},
          {"served_in_fault", of.served_in_fault},
          {"median_ms", measured(SweptMeasure::median)},
          {"p99_ms", measured(SweptMeasure::p99)},
          {"judged", only_if(swept.judged > 0, swept.judged)},
          {"stale", only_if(measure_of(swept, SweptMeasure::stale_age).has_value(), of.stale)},
          {"stale_age_max_ms", measured(SweptMeasure::stale_age)},
          {"lost", only_if(of.is_write && of.lost, of.lost.value_or(0))}};
}

// A spreadsheet would run a text that begins like a formula. An apostrophe prevents that.
std::string csv_cell(const SweptJson& value) {
  if (!value.is_string()) return value.is_null() ? "" : value.dump();
  std::string text = printable(value.get<std::string>());
  if (text.find_first_of("=+-@") == 0) text.insert(text.begin(), '\'');
  if (text.find_first_of(",;\"") == std::string::npos) return text;
  std::string cell = "\"";
  for (const char symbol : text) cell.append(symbol == '"' ? 2 : 1, symbol);
  return cell + '"';
}

std::string csv_line(const SweptJson& values) {
  std::vector<std::string> cells;
  for (const SweptJson& value : values) cells.push_back(csv_cell(value));
  return fmt::format("{}\n", fmt::join(cells, ","));
}

const char* swept_on(const Sweep& sweep) { return sweep.is_simulated ? "sim" : "processes"; }

}  // namespace

std::string sweep_table(const Sweep& sweep) {
  Table figures{.inset = 2};
  for (const char* head : {"", "median ms", "p99 ms", "served %", "stale %"})
    figures.columns.push_back({.head = head, .fit = table::Fit::grow, .gap = 2});
  figures.columns.push_back({"lost"});
  for (const SweptPoint& point : sweep.points) {
    if (point.runs.empty()) continue;
    figures.add_line(fmt::format("{}: {}", printable(point.label), to_string(point.verdict())));
    for (const SweptGroup& group : swept_groups(point, sweep.region)) {
      Cells cells{fmt::format("{} {} {}", printable(group.keyspace), group.is_write ? "write" : "read", group.level)};
      for (const auto measure :
           {SweptMeasure::median, SweptMeasure::p99, SweptMeasure::served, SweptMeasure::stale, SweptMeasure::lost})
        cells.push_back(spread_cell(group, measure));
      figures.add(cells);
    }
  }
  return fmt::format("{}\n{}\n\n{}", printable(sweep.heading()), printable(sweep_conditions(sweep)), terminal(figures));
}

std::string sweep_csv(const Sweep& sweep) {
  const SweptJson columns = swept_record({});
  SweptJson head = SweptJson::array();
  for (const SweptParameter& parameter : sweep.parameters) head.push_back(parameter.name);
  head.insert(head.end(), {"seed", "on", "verdict"});
  for (const auto& column : columns.items()) head.push_back(column.key());
  std::string text = csv_line(head);
  for (const SweptPoint& point : sweep.points) {
    for (const SweptRun& run : point.runs) {
      SweptJson cells = point.values;
      cells.insert(cells.end(), {run.seed, swept_on(sweep), to_string(run.verdict)});
      std::string start = csv_line(cells);
      start.back() = ',';
      for (const SweptFigures& swept : run.figures) text += start + csv_line(swept_record(swept));
      if (run.figures.empty()) text += start + std::string(columns.size() - 1, ',') + '\n';
    }
  }
  return text;
}

std::string sweep_json(const Sweep& sweep) {
  SweptJson all = {{"schema", "rift.chaos_sweep/1"},
                   {"title", sweep.title},
                   {"store", sweep.store},
                   {"on", swept_on(sweep)},
                   {"verdict", to_string(sweep.verdict())},
                   {"runs_planned", sweep.runs_planned()},
                   {"runs_done", sweep.runs_done()}};
  for (const SweptParameter& parameter : sweep.parameters) all["parameters"].push_back(parameter.name);
  for (const SweptPoint& point : sweep.points) {
    SweptJson runs = SweptJson::array();
    for (const SweptRun& run : point.runs) {
      SweptJson one = {{"seed", run.seed}, {"verdict", to_string(run.verdict)}, {"figures", SweptJson::array()}};
      if (!run.reason.empty()) one["reason"] = run.reason;
      if (!run.file.empty()) one["file"] = run.file;
      for (const SweptFigures& swept : run.figures) one["figures"].push_back(swept_record(swept));
      runs.push_back(std::move(one));
    }
    all["points"].push_back(
        {{"values", point.values}, {"verdict", to_string(point.verdict())}, {"runs", std::move(runs)}});
  }
  return all.dump(-1, ' ', false, SweptJson::error_handler_t::replace) + '\n';
}

}  // namespace rift::chaos::report
