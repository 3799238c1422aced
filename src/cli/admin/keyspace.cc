// `rift keyspace create|alter|ls|drop`. The verb `rebalance` is in rebalance.cc.
#include <algorithm>
#include <charconv>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/labels.h"
#include "base/limits.h"
#include "base/node_list.h"
#include "cli/admin/rebalance.h"
#include "cli/admin/replication_factor.h"
#include "cli/commands.h"
#include "cli/common/empty_word.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/wait_line.h"
#include "cli/local/supervise.h"
#include "client/admin.h"
#include "topology/durability.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

struct KeyspaceOptions {
  Target target;
  std::string name;
  std::string mode;
  std::string read;
  std::string write;
  std::string durability = "fsync";
  bool atomic = false;
  bool sloppy = false;
  std::string clock = "hlc";
  std::string merge = "lww";
  std::string fixed;  // alter: the value of a setting that cannot change
  std::string purge = "horizon";
  std::string redis_db;       // a number, or "none"; empty: not set
  std::string leader_region;  // a name, or "none"; empty: not set
  // 0: not set. `create` then leaves the number to the cluster, and `alter` does not change it.
  std::uint32_t copies = 0;
  std::uint32_t partitions = 0;
  topology::RegionCopies region_copies;
  bool allows_any_region = false;  // alter
  bool yes = false;                // drop: do not ask
  bool wait = false;               // alter
  std::string limit = "60s";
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

json to_json(const topology::Keyspace& keyspace) {
  json partitions = json::array();
  for (const auto& partition : keyspace.partitions) {
    partitions.push_back({{"id", partition.id.value()},
                          {"owners", json_nodes(partition.owners)},
                          {"next_owners", json_nodes(partition.next_owners)}});
  }
  json value = {{"name", keyspace.name},
                {"id", keyspace.id.value()},
                {"mode", std::string(to_string(keyspace.mode))},
                {"copies", keyspace.copies},
                {"read", std::string(to_string(keyspace.read))},
                {"write", std::string(to_string(keyspace.write))},
                {"durability", to_string(keyspace.durability)},
                {"atomic", keyspace.atomic},
                {"sloppy", keyspace.sloppy},
                {"clock", keyspace.wall_clock ? "wall" : "hlc"},
                {"merge", to_string(keyspace.merge)},
                {"purge", keyspace.grace ? "grace" : "horizon"},
                {"redis_db", keyspace.redis_db ? json(*keyspace.redis_db) : json()},
                {"restoring", keyspace.is_restoring},
                {"partitions", partitions}};
  if (!keyspace.leader_region.empty()) value["leader_region"] = keyspace.leader_region;
  for (const auto& [region, copies] : keyspace.region_copies) value["region_copies"][region] = copies;
  return value;
}

void print_under_way(const topology::Keyspace& keyspace) {
  if (keyspace.is_restoring)
    write_out("{:<16} is being restored, and is unavailable until the restore finishes\n", keyspace.name);
  for (const topology::Partition& partition : keyspace.partitions) {
    if (partition.next_owners.empty()) continue;
    write_out("{:<16} is moving from {} to {}\n", topology::partition_name(keyspace, partition),
              names_of(partition.owners, " "), names_of(partition.next_owners, " "));
  }
}

Exit show(const Context& context, std::string_view schema, const topology::Catalog& catalog) {
  if (context.format == Format::json) {
    json value = {{"schema", std::string(schema)},
                  {"map_epoch", std::to_string(catalog.epoch.value())},
                  {"keyspaces", json::array()}};
    for (const auto& [name, keyspace] : catalog.keyspaces) value["keyspaces"].push_back(to_json(keyspace));
    write_json(value);
    return Exit::done;
  }
  // An ap keyspace has fewer copies than it should while copies are added, and after a loss.
  const auto copies_of = [](const topology::Keyspace& keyspace) {
    const std::size_t kept = topology::fewest_copies(keyspace);
    const bool is_short = keyspace.mode == Mode::ap && kept < keyspace.copies;
    return is_short ? fmt::format("{} of {}", kept, keyspace.copies) : std::to_string(keyspace.copies);
  };
  std::size_t width = 9;
  for (const auto& [name, keyspace] : catalog.keyspaces)
    width = std::max({width, to_string(keyspace.read).size() + 1, to_string(keyspace.write).size() + 1});
  write_out("{:<16} {:<5} {:>8} {:>10}  {:<{}} {:<{}} {}\n", "keyspace", "mode", "replicas", "partitions", "read",
            width, "write", width, "durability");
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    write_out("{:<16} {:<5} {:>8} {:>10}  {:<{}} {:<{}} {}\n", name, to_string(keyspace.mode), copies_of(keyspace),
              keyspace.partitions.size(), to_string(keyspace.read), width, to_string(keyspace.write), width,
              guarantees_of(keyspace));
  }
  for (const auto& [name, keyspace] : catalog.keyspaces) print_under_way(keyspace);
  return Exit::done;
}

Result<std::optional<std::uint32_t>> redis_db_named(const std::string& text) {
  if (text.empty() || text == "none") return std::optional<std::uint32_t>();
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc() && end == text.data() + text.size() && number <= topology::redis_db_max)
    return std::optional(number);
  return rift::fail(Code::invalid,
                    fmt::format("--redis-db must be a number from 0 to {}, or none", topology::redis_db_max));
}

std::string leader_region_of(const KeyspaceOptions& options) {
  return options.leader_region == "none" ? "" : options.leader_region;
}

Result<topology::KeyspaceSpec> spec_of(const KeyspaceOptions& options) {
  const auto mode = parse_mode(options.mode);
  if (!mode) return rift::fail(Code::invalid, "unknown mode '" + options.mode + "'; modes are cp and ap");
  return topology::KeyspaceSpec{.name = options.name,
                                .mode = *mode,
                                .copies = options.copies,
                                .partitions = options.partitions,
                                .read = TRY(level_of(options.read)),
                                .write = TRY(level_of(options.write)),
                                .durability = TRY(topology::parse_durability(options.durability)),
                                .atomic = options.atomic,
                                .sloppy = options.sloppy,
                                .wall_clock = options.clock == "wall",
                                .merge = TRY(topology::parse_merge(options.merge)),
                                .grace = options.purge == "grace",
                                .redis_db = TRY(redis_db_named(options.redis_db)),
                                .leader_region = leader_region_of(options),
                                .region_copies = options.region_copies};
}

Result<AdminClient> admin_of(const Target& target) {
  const Duration deadline = TRY(parse_duration(target.deadline));
  return AdminClient(TRY(admin_endpoint(target)), deadline);
}

bool names_regional_level(const KeyspaceOptions& options) {
  return is_regional(level_of(options.read).value_or(Level::unspecified)) ||
         is_regional(level_of(options.write).value_or(Level::unspecified));
}

void warn_of_regions_without_replicas(const topology::Catalog& map, const topology::Keyspace& keyspace) {
  for (const auto& [region, nodes] : topology::by_region(map, topology::active_members(map))) {
    const std::uint32_t copies = topology::copies_in(keyspace.region_copies, region);
    if (copies == 0)
      tell("LOCAL_MAJORITY fails in {}, which has no replica. Clients there need another level\n", region);
    if (copies == 1) tell("LOCAL_MAJORITY promises no more than ONE in {}, which has one replica\n", region);
  }
}

void warn_of_few_replicas(const topology::Catalog& map, const topology::Keyspace& keyspace) {
  const std::size_t regions = topology::by_region(map, topology::active_members(map)).size();
  const bool is_local = keyspace.read == Level::local_majority || keyspace.write == Level::local_majority;
  if (is_local && !keyspace.region_copies.empty()) return warn_of_regions_without_replicas(map, keyspace);
  if (is_local && regions > 1 && keyspace.copies < 2 * regions)
    tell(
        "LOCAL_MAJORITY promises no more than ONE in a region with fewer than two replicas; use --replication-factor "
        "{}\n",
        3 * regions);
}

// An earlier release would ignore the numbers, and place the keyspace in any region.
Result<void> check_knows_region_copies(const NodeStatus& status) {
  constexpr std::uint64_t first_protocol = 10;  // wire::Feature::region_copies
  if (status[NodeCounter::protocol] >= first_protocol) return {};
  return rift::fail(Code::invalid, to_string(status.identity.node) +
                                       " runs an earlier release, which has no replicas per region; upgrade it first");
}

// Makes the change, unless the node would ignore a part of it.
template <class Change>
Result<topology::Catalog> change_keyspace(const Context& context, const KeyspaceOptions& options, AdminClient& node,
                                          Change change) {
  auto map = wait_for(context.format, "the cluster", [&]() -> Result<topology::Catalog> {
    if (names_regional_level(options) || !leader_region_of(options).empty() || !options.region_copies.empty()) {
      const StatusReply reply = TRY(node.status());
      TRY(admin::check_knows_regions(reply.status));
      if (!options.region_copies.empty()) TRY(check_knows_region_copies(reply.status));
    }
    return change();
  });
  if (map && names_regional_level(options) && !topology::has_regions(*map))
    tell("Regional levels mean MAJORITY until every member has a region; see rift members label --help\n");
  if (const topology::Keyspace* keyspace = map ? map->find(options.name) : nullptr)
    warn_of_few_replicas(*map, *keyspace);
  return map;
}

Exit create(const Context& context, const KeyspaceOptions& options) {
  const auto spec = spec_of(options);
  if (!spec) {
    show_error(context.format, spec.error());
    return Exit::usage;
  }
  auto admin = wait_for(context.format, "any node", [&] { return admin_of(options.target); });
  if (!admin) return show_error(context.format, admin.error(), unreachable_hint(options.target, admin.error()));
  const auto catalog = change_keyspace(context, options, *admin, [&] { return admin->create_keyspace(*spec); });
  if (!catalog)
    return show_error(context.format, catalog.error(),
                      fmt::format("rift keyspace ls{0}   |   rift status{0}", options.target.flag()));
  return show(context, "rift.keyspace_create/1", *catalog);
}

Result<topology::KeyspaceAlteration> alteration_of(const KeyspaceOptions& options) {
  if (!options.fixed.empty())
    return rift::fail(Code::invalid,
                      "the mode, merge policy and partition count of a keyspace cannot change. For other partitions, "
                      "restore a backup with `rift backup restore DIR --ks OLD --as NEW --partitions N`. Otherwise "
                      "create a new keyspace, and move the keys with `rift export` and `rift import`");
  topology::KeyspaceAlteration alteration{.name = options.name, .read = {}, .write = {}, .copies = options.copies};
  const Level read = TRY(level_of(options.read));
  const Level write = TRY(level_of(options.write));
  if (read != Level::unspecified) alteration.read = read;
  if (write != Level::unspecified) alteration.write = write;
  alteration.redis_db = TRY(redis_db_named(options.redis_db));
  alteration.drops_redis_db = options.redis_db == "none";
  if (!options.leader_region.empty()) alteration.leader_region = leader_region_of(options);
  alteration.region_copies = options.region_copies;
  alteration.drops_region_copies = options.allows_any_region;
  if (!alteration.read && !alteration.write && alteration.copies == 0 && options.redis_db.empty() &&
      !alteration.leader_region && alteration.region_copies.empty() && !alteration.drops_region_copies)
    return rift::fail(Code::invalid,
                      "nothing to alter: specify --read, --write, --replication-factor, --leader-region or --redis-db");
  TRY(parse_duration(options.limit));
  return alteration;
}

Result<topology::Catalog> await_copies(const KeyspaceOptions& options, const topology::Catalog& changed) {
  const admin::Members members(TRY(endpoints_of(options.target)), parse_duration(options.limit).value());
  return await_moves(members, changed, {options.name});
}

Exit alter(const Context& context, const KeyspaceOptions& options) {
  const auto alteration = alteration_of(options);
  if (!alteration) {
    show_error(context.format, alteration.error());
    return Exit::usage;
  }
  auto admin = wait_for(context.format, "any node", [&] { return admin_of(options.target); });
  if (!admin) return show_error(context.format, admin.error(), unreachable_hint(options.target, admin.error()));
  const auto catalog = change_keyspace(context, options, *admin, [&]() -> Result<topology::Catalog> {
    if (alteration->copies != 0 || !alteration->region_copies.empty()) {
      const admin::Members members(TRY(endpoints_of(options.target)));
      const admin::Survey survey = TRY(members.survey_of_links());
      TRY(admin::check_keeps_service(survey, *alteration));
    }
    return admin->alter_keyspace(*alteration);
  });
  if (!catalog)
    return show_error(context.format, catalog.error(), fmt::format("rift keyspace ls{0}", options.target.flag()));
  if (!options.wait) return show(context, "rift.keyspace_alter/1", *catalog);
  const auto moved = await_copies(options, *catalog);
  if (!moved) return show_error(context.format, moved.error(), "rift status" + options.target.flag());
  return show(context, "rift.keyspace_alter/1", *moved);
}

Exit drop(const Context& context, const KeyspaceOptions& options) {
  if (!options.yes && can_ask(context.format) && !is_confirmed("drop " + options.name + " and all its data?"))
    return show_error(context.format, {Code::invalid, "nothing was dropped: not confirmed"},
                      "rift keyspace drop --yes " + shell_word(options.name) + options.target.flag());
  auto admin = wait_for(context.format, "any node", [&] { return admin_of(options.target); });
  if (!admin) return show_error(context.format, admin.error(), unreachable_hint(options.target, admin.error()));
  const auto catalog = wait_for(context.format, "the cluster", [&] { return admin->drop_keyspace(options.name); });
  if (!catalog) return show_error(context.format, catalog.error(), "rift keyspace ls" + options.target.flag());
  if (context.format == Format::json) return show(context, "rift.keyspace_drop/1", *catalog);
  write_out("dropped keyspace {}\n", options.name);
  return Exit::done;
}

Exit ls(const Context& context, const KeyspaceOptions& options) {
  auto admin = wait_for(context.format, "any node", [&] { return admin_of(options.target); });
  if (!admin) return show_error(context.format, admin.error(), unreachable_hint(options.target, admin.error()));
  const auto catalog = wait_for(context.format, "the cluster", [&] { return admin->catalog(); });
  if (!catalog) return show_error(context.format, catalog.error(), "rift status" + options.target.flag());
  return show(context, "rift.keyspace_ls/1", *catalog);
}

// Refuses an explicit 0, which the cluster would take for the default.
CLI::Validator at_least_one(const std::string& range) {
  const auto refusal = [range](const std::string& text) {
    return text.find_first_not_of('0') == std::string::npos ? text + ": " + range : std::string();
  };
  return CLI::Validator(refusal, "");
}

}  // namespace

void add_keyspace(CLI::App& app, Context& context) {
  CLI::App* keyspace = app.add_subcommand("keyspace", "Create, alter, rebalance, list and drop keyspaces");
  keyspace->require_subcommand(1);
  keyspace->footer("Example:  rift keyspace create carts --mode ap --replication-factor 5");
  const auto add = [&](const std::string& name, const char* example, const char* help,
                       Exit (*run_verb)(const Context&, const KeyspaceOptions&)) {
    auto options = std::make_shared<KeyspaceOptions>();
    CLI::App* verb = keyspace->add_subcommand(name, help);
    verb->footer(fmt::format("Example:  rift keyspace {}{}", name, example));
    add_target(*verb, options->target);
    add_format(*verb, context);
    verb->callback([&context, options, run_verb] { context.exit = run_verb(context, *options); });
    return std::pair(verb, options);
  };
  constexpr const char* read_help =
      "Default consistency level for reads: one, majority or all; in ap also local_majority or each_majority";
  const auto [create_verb, created] = add("create", " carts --mode ap --merge set", "Create a keyspace", create);
  create_verb->add_option("keyspace", created->name, "Keyspace name")->required();
  create_verb
      ->add_option(
          "--mode", created->mode,
          "cp: linearizable, needs a quorum; ap: eventually consistent, can stay available in a network partition")
      ->required();
  add_replication_factor(*create_verb, {created->copies, created->region_copies},
                         "Replicas of each partition (default: 3), or per region, such as us=3,eu=3,asia=0");
  create_verb->add_option("--partitions", created->partitions, "Number of partitions (default: 1 for cp, 16 for ap)")
      ->check(at_least_one("a keyspace needs at least 1 partition"));
  create_verb->add_option("--read", created->read, read_help);
  create_verb->add_option("--write", created->write, "Default consistency level for writes");
  create_verb
      ->add_option("--durability", created->durability,
                   "When a write is acknowledged. fsync: once it is on disk; wal: once the operating system has it; "
                   "none (teaching only): while it is still in memory")
      ->check(CLI::IsMember({"fsync", "wal", "none"}))
      ->capture_default_str();
  create_verb->add_flag("--atomic", created->atomic,
                        "ap: make single-key reads and writes linearizable, using MAJORITY and fsync");
  create_verb->add_flag(
      "--sloppy", created->sloppy,
      "ap, teaching only: sloppy quorum, in which fallback replicas count towards the consistency level");
  create_verb
      ->add_option("--clock", created->clock,
                   "ap: source of write timestamps. hlc: hybrid logical clock; wall (teaching only): wall clock")
      ->check(CLI::IsMember({"hlc", "wall"}))
      ->capture_default_str();
  create_verb
      ->add_option("--merge", created->merge,
                   "ap: how to merge concurrent writes. lww: last write wins; siblings: keep all values; set: an add "
                   "wins over a remove; counter: all increments count")
      ->check(CLI::IsMember({"lww", "siblings", "set", "counter"}))
      ->capture_default_str();
  create_verb
      ->add_option("--purge", created->purge,
                   "ap: when to purge a tombstone. horizon: once no node can deliver an older write; grace (teaching "
                   "only): after a fixed time, so deleted values can reappear")
      ->check(CLI::IsMember({"horizon", "grace"}))
      ->capture_default_str();
  create_verb->add_option("--redis-db", created->redis_db,
                          "Redis database number for SELECT; clients start in database 0");
  refuse_empty(create_verb->add_option("--leader-region", created->leader_region,
                                       "cp: region of the preferred leaders (default: any)"),
               "any region");
  const auto [alter_verb, altered] =
      add("alter", " bank --replication-factor 5",
          "Change a keyspace's consistency levels, replication factor, leader region or Redis database", alter);
  alter_verb->add_option("keyspace", altered->name, "Keyspace name")->required();
  alter_verb->add_option("--read", altered->read, read_help);
  alter_verb->add_option("--write", altered->write, "Default consistency level for writes");
  add_replication_factor(*alter_verb, {altered->copies, altered->region_copies},
                         "New replication factor, such as 5 or us=3,eu=3; replicas are added or removed online");
  alter_verb->add_flag("--any-region", altered->allows_any_region,
                       "Give up the numbers per region, and allow the data in every region");
  alter_verb->add_option("--redis-db", altered->redis_db, "Redis database number for SELECT, or none");
  refuse_empty(alter_verb->add_option("--leader-region", altered->leader_region,
                                      "cp: region of the preferred leaders, or none; also rebalances the keyspace"),
               "no change");
  // Not in the help: they only lead to a better message than "not expected".
  for (const char* fixed : {"--mode", "--merge", "--partitions"})
    alter_verb->add_option(fixed, altered->fixed)->group("");
  alter_verb->add_flag("--wait", altered->wait, "Wait until every partition has its new replicas");
  alter_verb->add_option("--limit", altered->limit, limit_without_progress)->capture_default_str();
  add_rebalance(*keyspace, context);
  add("ls", "", "List keyspaces", ls);
  const auto [drop_verb, dropped] = add("drop", " carts", "Drop a keyspace and its data", drop);
  drop_verb->add_option("keyspace", dropped->name, "Keyspace name")->required();
  drop_verb->add_flag("--yes", dropped->yes, "Skip the confirmation prompt, which appears only on a terminal");
}

}  // namespace rift::cli
