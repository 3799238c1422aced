// `rift keyspace ls|drop`, and the list of keyspaces.
#include "cli/admin/keyspace_list.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/node_list.h"
#include "cli/common/json_parts.h"
#include "cli/local/supervise.h"
#include "table/table.h"
#include "topology/durability.h"
#include "topology/owners.h"
#include "topology/region_copies.h"

namespace rift::cli {
namespace {

struct DropOptions {
  Target target;
  std::string name;
  bool yes = false;  // do not ask
};

std::string guarantees_of(const topology::Keyspace& keyspace) {
  std::string text(to_string(keyspace.durability));
  if (keyspace.merge != topology::Merge::lww) text += fmt::format(", merge {}", to_string(keyspace.merge));
  if (keyspace.atomic) text += ", atomic";
  if (keyspace.sloppy) text += ", sloppy";
  if (keyspace.wall_clock) text += ", clock wall";
  if (keyspace.grace) text += ", purge grace";
  if (keyspace.redis_db) text += fmt::format(", redis db {}", *keyspace.redis_db);
  if (!keyspace.region_copies.empty()) text += ", replicas " + topology::to_string(keyspace.region_copies);
  if (!keyspace.leader_region.empty()) text += ", leaders in " + keyspace.leader_region;
  return text;
}

Json partition_owners_json(const topology::Partition& partition) {
  return {{"id", partition.id.value()},
          {"owners", json_nodes(partition.owners)},
          {"next_owners", json_nodes(partition.next_owners)}};
}

Json keyspace_settings_json(const topology::Keyspace& keyspace) {
  Json value = {{"name", keyspace.name},
                {"id", keyspace.id.value()},
                {"mode", to_string(keyspace.mode)},
                {"copies", keyspace.copies},
                {"read", to_string(keyspace.read)},
                {"write", to_string(keyspace.write)},
                {"durability", to_string(keyspace.durability)},
                {"atomic", keyspace.atomic},
                {"sloppy", keyspace.sloppy},
                {"clock", keyspace.wall_clock ? "wall" : "hlc"},
                {"merge", to_string(keyspace.merge)},
                {"purge", keyspace.grace ? "grace" : "horizon"},
                {"redis_db", keyspace.redis_db},
                {"restoring", keyspace.is_restoring},
                {"partitions", Json::array_of(keyspace.partitions, partition_owners_json)}};
  if (!keyspace.leader_region.empty()) value.set("leader_region", keyspace.leader_region);
  Json shares;
  for (const auto& [region, copies] : keyspace.region_copies) shares.set(region, copies);
  if (!shares.is_null()) value.set("region_copies", shares);
  return value;
}

Json keyspace_list_json(std::string_view verb, const topology::Catalog& catalog) {
  Json keyspaces = Json::array();
  for (const auto& [name, keyspace] : catalog.keyspaces) keyspaces.push(keyspace_settings_json(keyspace));
  return {{"schema", fmt::format("rift.keyspace_{}/1", verb)},
          {"map_epoch", json_number(catalog.epoch.value())},
          {"keyspaces", keyspaces}};
}

// An ap keyspace has fewer copies than it should while copies are added, and after a loss.
std::string kept_copies(const topology::Keyspace& keyspace) {
  const std::size_t kept = topology::fewest_copies(keyspace);
  const bool is_short = keyspace.mode == Mode::ap && kept < keyspace.copies;
  return is_short ? fmt::format("{} of {}", kept, keyspace.copies) : std::to_string(keyspace.copies);
}

table::Table keyspace_list_table(const topology::Catalog& catalog) {
  std::size_t level_width = 9;
  for (const auto& [name, keyspace] : catalog.keyspaces)
    level_width = std::max({level_width, to_string(keyspace.read).size() + 1, to_string(keyspace.write).size() + 1});
  table::Table list{.columns = {{"keyspace", 16},
                                {"mode", 5},
                                {"replicas", 8, table::Align::right},
                                {.head = "partitions", .width = 10, .align = table::Align::right, .gap = 2},
                                {"read", level_width},
                                {"write", level_width},
                                {"durability"}}};
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    list.add({name, to_string(keyspace.mode), kept_copies(keyspace), keyspace.partitions.size(),
              to_string(keyspace.read), to_string(keyspace.write), guarantees_of(keyspace)});
  }
  return list;
}

void describe_under_way(Output& output, const topology::Keyspace& keyspace) {
  if (keyspace.is_restoring)
    output.line("{:<16} is being restored, and is unavailable until the restore finishes", keyspace.name);
  for (const topology::Partition& partition : keyspace.partitions) {
    if (partition.next_owners.empty()) continue;
    output.line("{:<16} is moving from {} to {}", topology::partition_name(keyspace, partition),
                names_of(partition.owners, " "), names_of(partition.next_owners, " "));
  }
}

Output list_keyspaces(const Target& target, const Console& console) {
  auto admin = keyspace_admin(target, console);
  if (!admin) return refusal(admin.error(), unreachable_hint(target, admin.error()));
  const auto catalog = console.wait_for("the cluster", [&] { return admin->catalog(); });
  if (!catalog) return refusal(catalog.error(), "rift status" + target.flag());
  return keyspace_list("ls", *catalog);
}

Output drop_keyspace(const DropOptions& options, const Console& console) {
  if (!options.yes && console.can_ask() && !console.is_confirmed("drop " + options.name + " and all its data?"))
    return refusal({Code::invalid, "nothing was dropped: not confirmed"},
                   "rift keyspace drop --yes " + shell_word(options.name) + options.target.flag());
  auto admin = keyspace_admin(options.target, console);
  if (!admin) return refusal(admin.error(), unreachable_hint(options.target, admin.error()));
  const auto catalog = console.wait_for("the cluster", [&] { return admin->drop_keyspace(options.name); });
  if (!catalog) return refusal(catalog.error(), "rift keyspace ls" + options.target.flag());
  return Output(keyspace_list_json("drop", *catalog)).line("dropped keyspace {}", options.name);
}

}  // namespace

Result<AdminClient> keyspace_admin(const Target& target, const Console& console) {
  const Duration deadline = TRY(target.time_limit());
  const auto endpoint = console.wait_for("any node", [&] { return admin_endpoint(target); });
  return AdminClient(TRY(endpoint), deadline);
}

Output keyspace_list(std::string_view verb, const topology::Catalog& catalog) {
  Output output(keyspace_list_json(verb, catalog));
  output.text(terminal(keyspace_list_table(catalog)));
  for (const auto& [name, keyspace] : catalog.keyspaces) describe_under_way(output, keyspace);
  return output;
}

Command keyspace_ls_command() {
  Command command({.name = "keyspace ls", .position = 30, .summary = "List keyspaces", .example = "rift keyspace ls"});
  add_target(command, command.runs(list_keyspaces));
  command.add_format();
  return command;
}

Command keyspace_drop_command() {
  Command command({.name = "keyspace drop",
                   .position = 40,
                   .summary = "Drop a keyspace and its data",
                   .example = "rift keyspace drop carts"});
  auto& options = command.runs(drop_keyspace);
  add_target(command, options.target);
  command.add_format();
  command.add("keyspace", options.name, "Keyspace name").required().offers(Offer::keyspaces);
  command.add("--yes", options.yes, "Skip the confirmation prompt, which appears only on a terminal");
  return command;
}

}  // namespace rift::cli
