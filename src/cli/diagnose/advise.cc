// `rift advise`: what reads at each level cost and risk.

#include "admin/advice.h"
#include "base/units.h"
#include "cli/command/command.h"
#include "cli/common/json_parts.h"
#include "cli/diagnose/upkeep_parts.h"

namespace rift::cli {
namespace {

struct AdviseOptions {
  Target target;
  std::string keyspace;
  std::string within = "100ms";
};

Json to_json(const admin::Probe& probe, std::ptrdiff_t margin) {
  return {{"level", to_string(probe.level)},
          {"keys", probe.keys},
          {"refused", probe.refused},
          {"timed", probe.latencies.size()},
          {"median_ms", probe.median() ? Json(to_milliseconds(*probe.median())) : Json()},
          {"slowest_ms", probe.median() ? Json(to_milliseconds(probe.latencies.back())) : Json()},
          {"survives_failures", margin < 0 ? Json() : Json(margin)}};
}

Json to_json(const admin::Advice& advice) {
  Json staleness;
  if (advice.keyspace.mode == Mode::ap && !advice.keyspace.atomic) {
    const auto beyond = advice.staleness.staler_than(advice.within);
    staleness = json_staleness(advice.staleness);
    staleness.set("beyond_at_least", json_number(beyond.least));
    staleness.set("beyond_at_most", json_number(beyond.most));
  }
  Json levels = Json::array();
  levels.push(to_json(advice.one, advice.margins.one));
  levels.push(to_json(advice.majority, advice.margins.majority));
  levels.push(to_json(advice.all, advice.margins.all));
  for (const admin::Probe& probe : advice.regional) levels.push(to_json(probe, advice.margin_of(probe)));
  return {{"schema", "rift.advise/1"},
          {"keyspace", advice.keyspace.name},
          {"within_ms", to_milliseconds(advice.within)},
          {"advice", sentence_of(advice)},
          {"levels", levels},
          {"staleness", staleness}};
}

Result<admin::Advice> advice_for(const AdviseOptions& options, Duration within) {
  const admin::Survey survey = TRY(survey_for(options.target, options.keyspace));
  const topology::Keyspace* keyspace = survey.catalog.find(options.keyspace);
  if (keyspace == nullptr) return rift::fail(Code::invalid, "the name of the keyspace is empty");
  const auto client = TRY(connect(options.target));
  return admin::measure_advice(*client, survey, *keyspace, within);
}

Output run_advise(const AdviseOptions& options, const Console& console) {
  const auto within = parse_duration(options.within);
  if (!within) return usage_error(within.error(), "rift advise carts --within 100ms");
  const auto advice = console.wait_for("the cluster", [&] { return advice_for(options, *within); });
  if (!advice) return upkeep_refusal(options.target, advice.error());
  return Output(to_json(*advice)).line("{}", admin::sentence_of(*advice));
}

}  // namespace

Command advise_command() {
  Command command(
      {.name = "advise",
       .group = HelpGroup::diagnose,
       .position = 100,
       .summary = "Compare read latency, staleness and fault tolerance at each consistency level",
       .details = "Measures reads from this machine, and writes nothing. For an ap keyspace, staleness is based on the "
                  "reads at "
                  "ONE\n"
                  "that the replicas have sampled since startup. During a network partition, staleness is unbounded.",
       .example = "rift advise carts --within 100ms"});
  auto& options = command.runs(run_advise);
  command.add("keyspace", options.keyspace, "Keyspace").required().offers(Offer::keyspaces);
  command.add("--within", options.within, "Acceptable staleness of a read").shows_default();
  add_survey_target(command, options.target);
  command.flag("--via").help = "Send the reads to this node only: n3, host:port or a region";
  command.add_format();
  return command;
}

}  // namespace rift::cli
