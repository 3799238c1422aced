#include "cli/diagnose/advise.h"

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/advice.h"
#include "cli/common/json_parts.h"
#include "cli/common/wait_line.h"
#include "cli/diagnose/upkeep_parts.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

json to_json(const admin::Probe& probe, std::ptrdiff_t margin) {
  return {{"level", std::string(to_string(probe.level))},
          {"keys", probe.keys},
          {"refused", probe.refused},
          {"timed", probe.latencies.size()},
          {"median_ms", probe.median() ? json(to_milliseconds(*probe.median())) : json()},
          {"slowest_ms", probe.median() ? json(to_milliseconds(probe.latencies.back())) : json()},
          {"survives_failures", margin < 0 ? json() : json(margin)}};
}

json to_json(const admin::Advice& advice) {
  json staleness;
  if (advice.keyspace.mode == Mode::ap && !advice.keyspace.atomic) {
    const auto beyond = advice.staleness.staler_than(advice.within);
    staleness = json_staleness(advice.staleness);
    staleness["beyond_at_least"] = json_number(beyond.least);
    staleness["beyond_at_most"] = json_number(beyond.most);
  }
  json levels = json::array({to_json(advice.one, advice.margins.one), to_json(advice.majority, advice.margins.majority),
                             to_json(advice.all, advice.margins.all)});
  for (const admin::Probe& probe : advice.regional) levels.push_back(to_json(probe, advice.margin_of(probe)));
  return {{"schema", "rift.advise/1"},
          {"keyspace", advice.keyspace.name},
          {"within_ms", to_milliseconds(advice.within)},
          {"advice", sentence_of(advice)},
          {"levels", levels},
          {"staleness", staleness}};
}

Result<admin::Advice> advice_for(const UpkeepOptions& options, Duration within) {
  const admin::Survey survey = TRY(survey_for(options));
  const topology::Keyspace* keyspace = survey.catalog.find(options.keyspace);
  if (keyspace == nullptr) return rift::fail(Code::invalid, "the name of the keyspace is empty");
  const auto client = TRY(connect(options.target));
  return admin::measure_advice(*client, survey, *keyspace, within);
}

Exit advise(const Context& context, const UpkeepOptions& options) {
  const auto within = parse_duration(options.within);
  if (!within) {
    show_error(context.format, within.error(), "rift advise carts --within 100ms");
    return Exit::usage;
  }
  const auto advice = wait_for(context.format, "the cluster", [&] { return advice_for(options, *within); });
  if (!advice) return show_upkeep_error(context, options, advice.error());
  write_out("{}\n", context.format == Format::json
                        ? to_json(*advice).dump(-1, ' ', false, json::error_handler_t::replace)
                        : sentence_of(*advice));
  return Exit::done;
}

}  // namespace

void add_advise(CLI::App& app, Context& context) {
  auto options = std::make_shared<UpkeepOptions>();
  CLI::App* verb =
      app.add_subcommand("advise", "Compare read latency, staleness and fault tolerance at each consistency level");
  verb->footer(
      "Measures reads from this machine, and writes nothing. For an ap keyspace, staleness is based on the reads at "
      "ONE\n"
      "that the replicas have sampled since startup. During a network partition, staleness is unbounded.\n"
      "Example:  rift advise carts --within 100ms");
  verb->add_option("keyspace", options->keyspace, "Keyspace")->required();
  verb->add_option("--within", options->within, "Acceptable staleness of a read")->capture_default_str();
  add_survey_target(*verb, options->target);
  verb->get_option("--via")->description("Send the reads to this node only: n3, host:port or a region");
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = advise(context, *options); });
}

}  // namespace rift::cli
