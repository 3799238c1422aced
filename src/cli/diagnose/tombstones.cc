// `rift tombstones`: the deletes that ap keyspaces still keep, and which members hold up their
// purge.
#include <string>
#include <vector>

#include "admin/upkeep.h"
#include "base/text.h"
#include "base/wall.h"
#include "cli/command/command.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/diagnose/upkeep_parts.h"
#include "server/metrics.h"

namespace rift::cli {
namespace {

struct TombstonesOptions {
  Target target;
  std::string keyspace;  // empty: all ap keyspaces
};

std::string tombstones_summary(const admin::Upkeep& upkeep) {
  if (upkeep.tombstones == 0) return "no tombstones";
  const std::string count = counted(upkeep.tombstones, "tombstone");
  if (upkeep.purged_until == WallTime()) return count + "; the oldest deletes are not purged yet";
  return count + "; deletes from " + admin::time_ago(upkeep.purged_until, wall_now()) + " and earlier are purged";
}

void add_tombstones_text(Output& output, const admin::Survey& survey, const topology::Keyspace& keyspace) {
  const admin::Upkeep upkeep = admin::upkeep_of(survey, keyspace.name);
  output.line("{}: {}", keyspace.name, tombstones_summary(upkeep));
  for (const auto& [holder, partitions] : upkeep.holdups) {
    const auto& [node, why] = holder;
    output.line("  {} blocks the purge in {} of {}. {}.", to_string(node), partitions.size(),
                counted(keyspace.partitions.size(), "partition"), admin::explain_holdup(survey.catalog, node, why));
  }
  if (upkeep.tombstones > 0 && keyspace.grace) {
    output.line(
        "  Tombstones are purged after node.purge_after even if a replica missed them (--purge grace), so deleted "
        "values can reappear.");
  } else if (upkeep.tombstones > 0 && upkeep.holdups.empty()) {
    output.line(
        "  No member blocks the purge. Tombstones are purged after node.purge_after, once anti-entropy has run.");
  }
  for (const NodeId node : upkeep.silent)
    output.line("  {} is unreachable, so its tombstones are not counted.", to_string(node));
}

Json tombstones_json(const admin::Survey& survey, const topology::Keyspace& keyspace) {
  const admin::Upkeep upkeep = admin::upkeep_of(survey, keyspace.name);
  Json holdups = Json::array();
  for (const auto& [holder, partitions] : upkeep.holdups) {
    const auto& [node, why] = holder;
    holdups.push({{"node", node.value()},
                  {"why", server::name_of(why)},
                  {"partitions", std::vector(partitions.begin(), partitions.end())},
                  {"advice", admin::explain_holdup(survey.catalog, node, why)}});
  }
  return {{"name", keyspace.name},
          {"purge", keyspace.grace ? "grace" : "horizon"},
          {"tombstones", json_number(upkeep.tombstones)},
          {"purged", json_number(upkeep.purged)},
          {"purged_until_ms", json_moment(upkeep.purged_until)},
          {"holdups", holdups},
          {"silent", json_nodes({upkeep.silent.begin(), upkeep.silent.end()})}};
}

// The keyspace called `only`, or all ap keyspaces if that is empty.
Result<std::vector<topology::Keyspace>> keyspaces_with_tombstones(const topology::Catalog& catalog,
                                                                  const std::string& only) {
  std::vector<topology::Keyspace> keyspaces;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    if (keyspace.mode == Mode::ap && (only.empty() || name == only)) keyspaces.push_back(keyspace);
  }
  if (only.empty() || !keyspaces.empty()) return keyspaces;
  return fail(Code::invalid,
              "'" + only + "' is a cp keyspace: its tombstones are purged when its history is compacted");
}

Output run_tombstones(const TombstonesOptions& options, const Console& console) {
  const auto survey = console.wait_for("the members", [&] { return survey_for(options.target, options.keyspace); });
  if (!survey) return upkeep_refusal(options.target, survey.error());
  const auto keyspaces = keyspaces_with_tombstones(survey->catalog, options.keyspace);
  if (!keyspaces) return upkeep_refusal(options.target, keyspaces.error());

  Output output;
  Json entries = Json::array();
  for (const topology::Keyspace& keyspace : *keyspaces) {
    add_tombstones_text(output, *survey, keyspace);
    entries.push(tombstones_json(*survey, keyspace));
  }
  if (keyspaces->empty()) output.line("there is no ap keyspace");
  output.json({{"schema", "rift.tombstones/1"}, {"keyspaces", entries}});
  return output;
}

}  // namespace

Command tombstones_command() {
  Command command(
      {.name = "tombstones",
       .group = HelpGroup::diagnose,
       .position = 90,
       .summary = "Show the tombstones of ap keyspaces, and any nodes that block their purge",
       .details = "A delete leaves a tombstone, so that no older value can reappear. It is purged once every member\n"
                  "guarantees that it will deliver no older write, so one unreachable member blocks the purge.",
       .example = "rift tombstones --ks carts"});
  auto& options = command.runs(run_tombstones);
  command.add("--ks", options.keyspace, "Show only this keyspace").not_empty("all keyspaces").offers(Offer::keyspaces);
  add_survey_target(command, options.target);
  command.add_format();
  return command;
}

}  // namespace rift::cli
