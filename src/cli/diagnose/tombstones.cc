// `rift tombstones`: the deletes that ap keyspaces still keep, and which members hold up their
// purge.
#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/text.h"
#include "base/wall.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/wait_line.h"
#include "cli/diagnose/advise.h"
#include "cli/diagnose/upkeep_parts.h"
#include "server/metrics.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

void print_tombstones(const admin::Survey& survey, const topology::Keyspace& keyspace) {
  const admin::Upkeep upkeep = admin::upkeep_of(survey, keyspace.name);
  const std::string purged =
      upkeep.purged_until == WallTime()
          ? "the oldest deletes are not purged yet"
          : "deletes from " + admin::time_ago(upkeep.purged_until, wall_now()) + " and earlier are purged";
  write_out("{}: {}\n", keyspace.name,
            upkeep.tombstones == 0 ? "no tombstones" : counted(upkeep.tombstones, "tombstone") + "; " + purged);
  for (const auto& [holder, partitions] : upkeep.holdups) {
    write_out("  {} blocks the purge in {} of {}. {}.\n", to_string(holder.first), partitions.size(),
              counted(keyspace.partitions.size(), "partition"),
              admin::explain_holdup(survey.catalog, holder.first, holder.second));
  }
  if (upkeep.tombstones > 0 && keyspace.grace) {
    write_out(
        "  Tombstones are purged after node.purge_after even if a replica missed them (--purge grace), so deleted "
        "values can reappear.\n");
  } else if (upkeep.tombstones > 0 && upkeep.holdups.empty()) {
    write_out(
        "  No member blocks the purge. Tombstones are purged after node.purge_after, once anti-entropy has run.\n");
  }
  for (const NodeId node : upkeep.silent)
    write_out("  {} is unreachable, so its tombstones are not counted.\n", to_string(node));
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
  if (!survey) return show_upkeep_error(context, options, survey.error());
  std::vector<const topology::Keyspace*> keyspaces;
  for (const auto& [name, keyspace] : survey->catalog.keyspaces) {
    if (keyspace.mode == Mode::ap && (options.keyspace.empty() || name == options.keyspace))
      keyspaces.push_back(&keyspace);
  }
  if (keyspaces.empty() && !options.keyspace.empty()) {
    return show_upkeep_error(
        context, options,
        {Code::invalid,
         "'" + options.keyspace + "' is a cp keyspace: its tombstones are purged when its history is compacted"});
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

}  // namespace

void add_upkeep(CLI::App& app, Context& context) {
  auto options = std::make_shared<UpkeepOptions>();
  CLI::App* verb =
      app.add_subcommand("tombstones", "Show the tombstones of ap keyspaces, and any nodes that block their purge");
  verb->footer(
      "A delete leaves a tombstone, so that no older value can reappear. It is purged once every member\n"
      "guarantees that it will deliver no older write, so one unreachable member blocks the purge.\n"
      "Example:  rift tombstones --ks carts");
  refuse_empty(verb->add_option("--ks", options->keyspace, "Show only this keyspace"), "all keyspaces");
  add_survey_target(*verb, options->target);
  add_format(*verb, context);
  verb->callback([&context, options] { context.exit = tombstones(context, *options); });

  add_advise(app, context);
}

}  // namespace rift::cli
