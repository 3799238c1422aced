// `rift tombstones`: the deletes that ap keyspaces still keep, and which members hold up their
// purge. `rift advise`: what reads at each level cost and risk.
#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/advice.h"
#include "base/wall.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/fresh_view.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/wait_line.h"
#include "cli/diagnose/upkeep_parts.h"
#include "cli/local/supervise.h"
#include "server/metrics.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

struct UpkeepOptions {
  Target target;
  std::string keyspace;
  std::string within = "100ms";
};

// Fails if the options name a keyspace that does not exist.
Result<admin::Survey> survey_for(const UpkeepOptions& options) {
  const auto endpoints = TRY(endpoints_of(options.target));
  admin::Survey survey = TRY(admin::Members(await_fresh_view(endpoints)).survey());
  if (!options.keyspace.empty() && survey.catalog.find(options.keyspace) == nullptr)
    return rift::fail(Code::unknown_keyspace, "no keyspace is called '" + options.keyspace + "'");
  return survey;
}

Exit refuse(const Context& context, const UpkeepOptions& options, const Error& error) {
  const bool is_unreachable = error.code == Code::unreachable;
  return show_error(
      context.format, error,
      is_unreachable ? unreachable_hint(options.target, error) : "rift keyspace ls" + options.target.flag());
}

void print_tombstones(const admin::Survey& survey, const topology::Keyspace& keyspace) {
  const admin::Upkeep upkeep = admin::upkeep_of(survey, keyspace.name);
  const std::string purged =
      upkeep.purged_until == WallTime()
          ? "the oldest deletes are not purged yet"
          : "deletes from " + admin::time_ago(upkeep.purged_until, wall_now()) + " and earlier are purged";
  write_out("{}: {}\n", keyspace.name,
            upkeep.tombstones == 0 ? "no tombstones" : counted(upkeep.tombstones, "tombstone") + "; " + purged);
  for (const auto& [holder, partitions] : upkeep.holdups) {
    write_out("  {} holds up {} of {}. {}.\n", to_string(holder.first), partitions.size(),
              counted(keyspace.partitions.size(), "partition"),
              admin::explain_holdup(survey.catalog, holder.first, holder.second));
  }
  if (upkeep.tombstones > 0 && keyspace.grace) {
    write_out("  They go after node.purge_after, whoever has missed them (teaching): deleted values can come back.\n");
  } else if (upkeep.tombstones > 0 && upkeep.holdups.empty()) {
    write_out("  No member holds them up. They go after node.purge_after, once the owners have compared.\n");
  }
  for (const NodeId node : upkeep.silent)
    write_out("  {} does not answer, so its own tombstones are not counted.\n", to_string(node));
}

json tombstones_json(const admin::Survey& survey, const topology::Keyspace& keyspace) {
  const admin::Upkeep upkeep = admin::upkeep_of(survey, keyspace.name);
  json value = {{"name", keyspace.name},
                {"purge", keyspace.grace ? "grace" : "horizon"},
                {"tombstones", json_number(upkeep.tombstones)},
                {"purged", json_number(upkeep.purged)},
                {"purged_until_ms", json_moment(upkeep.purged_until)},
                {"holdups", json::array()},
                {"silent", json_nodes({upkeep.silent.begin(), upkeep.silent.end()})}};
  for (const auto& [holder, partitions] : upkeep.holdups) {
    value["holdups"].push_back({{"node", holder.first.value()},
                                {"why", server::name_of(holder.second)},
                                {"partitions", partitions},
                                {"advice", admin::explain_holdup(survey.catalog, holder.first, holder.second)}});
  }
  return value;
}

Exit tombstones(const Context& context, const UpkeepOptions& options) {
  const auto survey = wait_for(context.format, "the members", [&] { return survey_for(options); });
  if (!survey) return refuse(context, options, survey.error());
  std::vector<const topology::Keyspace*> keyspaces;
  for (const auto& [name, keyspace] : survey->catalog.keyspaces) {
    if (keyspace.mode == Mode::ap && (options.keyspace.empty() || name == options.keyspace))
      keyspaces.push_back(&keyspace);
  }
  if (keyspaces.empty() && !options.keyspace.empty()) {
    return refuse(context, options,
                  {Code::invalid, "'" + options.keyspace + "' is a cp keyspace: its tombstones go with its history"});
  }
  if (context.format == Format::json) {
    json value = {{"schema", "rift.tombstones/1"}, {"keyspaces", json::array()}};
    for (const topology::Keyspace* keyspace : keyspaces)
      value["keyspaces"].push_back(tombstones_json(*survey, *keyspace));
    write_json(value);
    return Exit::done;
  }
  if (keyspaces.empty()) write_out("there is no ap keyspace\n");
  for (const topology::Keyspace* keyspace : keyspaces) print_tombstones(*survey, *keyspace);
  return Exit::done;
}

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
  return {{"schema", "rift.advise/1"},
          {"keyspace", advice.keyspace.name},
          {"within_ms", to_milliseconds(advice.within)},
          {"advice", sentence_of(advice)},
          {"levels",
           json::array({to_json(advice.one, advice.margins.one), to_json(advice.majority, advice.margins.majority),
                        to_json(advice.all, advice.margins.all)})},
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
  if (!advice) return refuse(context, options, advice.error());
  write_out("{}\n", context.format == Format::json
                        ? to_json(*advice).dump(-1, ' ', false, json::error_handler_t::replace)
                        : sentence_of(*advice));
  return Exit::done;
}

}  // namespace

void add_upkeep(CLI::App& app, Context& context) {
  auto options = std::make_shared<UpkeepOptions>();
  CLI::App* verb =
      app.add_subcommand("tombstones", "The deletes that ap keyspaces still keep, and who holds up their purge");
  verb->footer(
      "A delete leaves a tombstone, so that no older value can come back. The tombstone goes when every member has\n"
      "promised to bring nothing older. So one member that is out of reach keeps them all.\n"
      "Example:  rift tombstones --ks carts");
  refuse_empty(verb->add_option("--ks", options->keyspace, "Of this keyspace alone"), "all keyspaces");
  add_survey_target(*verb, options->target);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = tombstones(context, *options); });

  auto advised = std::make_shared<UpkeepOptions>();
  CLI::App* advise_verb = app.add_subcommand("advise", "What reads at ONE, MAJORITY and ALL cost and risk today");
  advise_verb->footer(
      "Times reads from this machine, and writes nothing. The staleness of an ap keyspace comes from the reads at ONE\n"
      "that its owners have sampled since they started. It describes the past: during a cut there is no bound.\n"
      "Example:  rift advise carts --within 100ms");
  advise_verb->add_option("keyspace", advised->keyspace, "The keyspace")->required();
  advise_verb->add_option("--within", advised->within, "How stale a read may be")->capture_default_str();
  add_survey_target(*advise_verb, advised->target);
  advise_verb->get_option("--via")->description("Send the reads to this node only: n3 or host:port");
  add_format(*advise_verb, context);
  advise_verb->callback([&context, advised] { context.exit = advise(context, *advised); });
}

}  // namespace rift::cli
