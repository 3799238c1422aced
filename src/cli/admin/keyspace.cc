// `rift keyspace create|alter`. The other verbs are in keyspace_list.cc and rebalance.cc.
#include <charconv>

#include <fmt/core.h>

#include "admin/labels.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/admin/keyspace_list.h"
#include "cli/admin/rebalance.h"
#include "cli/admin/replication_factor.h"
#include "cli/common/flags.h"
#include "cli/common/target.h"
#include "cli/local/supervise.h"
#include "client/admin.h"
#include "topology/durability.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::cli {
namespace {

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
  bool wait = false;               // alter
  std::string limit = "60s";
};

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

// Fails if the node would ignore a part of the change.
Result<void> check_knows_change(const KeyspaceOptions& options, AdminClient& node) {
  if (!names_regional_level(options) && leader_region_of(options).empty() && options.region_copies.empty()) return {};
  const StatusReply reply = TRY(node.status());
  TRY(admin::check_knows_regions(reply.status));
  if (!options.region_copies.empty()) TRY(check_knows_region_copies(reply.status));
  return {};
}

void warn_of_weak_levels(const KeyspaceOptions& options, const topology::Catalog& map) {
  if (names_regional_level(options) && !topology::has_regions(map))
    tell("Regional levels mean MAJORITY until every member has a region; see rift members label --help\n");
  if (const topology::Keyspace* keyspace = map.find(options.name)) warn_of_few_replicas(map, *keyspace);
}

Output run_keyspace_create(const KeyspaceOptions& options, const Console& console) {
  const auto spec = spec_of(options);
  if (!spec) return usage_error(spec.error());
  auto node = keyspace_admin(options.target, console);
  if (!node) return refusal(node.error(), unreachable_hint(options.target, node.error()));
  const auto map = console.wait_for("the cluster", [&]() -> Result<topology::Catalog> {
    TRY(check_knows_change(options, *node));
    return node->create_keyspace(*spec);
  });
  if (!map) return refusal(map.error(), fmt::format("rift keyspace ls{0}   |   rift status{0}", options.target.flag()));
  warn_of_weak_levels(options, *map);
  return keyspace_list("create", *map);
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

Output run_keyspace_alter(const KeyspaceOptions& options, const Console& console) {
  const auto alteration = alteration_of(options);
  if (!alteration) return usage_error(alteration.error());
  auto node = keyspace_admin(options.target, console);
  if (!node) return refusal(node.error(), unreachable_hint(options.target, node.error()));
  auto map = console.wait_for("the cluster", [&]() -> Result<topology::Catalog> {
    TRY(check_knows_change(options, *node));
    if (alteration->copies != 0 || !alteration->region_copies.empty()) {
      const admin::Members members(TRY(endpoints_of(options.target)));
      const admin::Survey survey = TRY(members.survey_of_links());
      TRY(admin::check_keeps_service(survey, *alteration));
    }
    return node->alter_keyspace(*alteration);
  });
  if (!map) return refusal(map.error(), "rift keyspace ls" + options.target.flag());
  warn_of_weak_levels(options, *map);
  if (options.wait) map = await_copies(options, *map);
  if (!map) return refusal(map.error(), "rift status" + options.target.flag());
  return keyspace_list("alter", *map);
}

// Refuses an explicit 0, which the cluster would take for the default.
Result<void> is_partition_count(const std::string& text) {
  if (text.find_first_not_of('0') != std::string::npos) return {};
  return rift::fail(Code::invalid, text + ": a keyspace needs at least 1 partition");
}

void add_default_levels(Command& command, KeyspaceOptions& options) {
  as_level(command.add(
      "--read", options.read,
      "Default consistency level for reads: one, majority or all; in ap also local_majority or each_majority"));
  as_level(command.add("--write", options.write, "Default consistency level for writes"));
}

void add_ap_settings(Command& command, KeyspaceOptions& options) {
  command.add("--atomic", options.atomic,
              "ap: make single-key reads and writes linearizable, using MAJORITY and fsync");
  command.add("--sloppy", options.sloppy,
              "ap, teaching only: sloppy quorum, in which fallback replicas count towards the consistency level");
  command
      .add("--clock", options.clock,
           "ap: source of write timestamps. hlc: hybrid logical clock; wall (teaching only): wall clock")
      .one_of({"hlc", "wall"})
      .shows_default();
  command
      .add("--merge", options.merge,
           "ap: how to merge concurrent writes. lww: last write wins; siblings: keep all values; set: an add "
           "wins over a remove; counter: all increments count")
      .one_of({"lww", "siblings", "set", "counter"})
      .shows_default();
  command
      .add("--purge", options.purge,
           "ap: when to purge a tombstone. horizon: once no node can deliver an older write; grace (teaching "
           "only): after a fixed time, so deleted values can reappear")
      .one_of({"horizon", "grace"})
      .shows_default();
}

}  // namespace

Command keyspace_command() {
  return Command({.name = "keyspace",
                  .group = HelpGroup::use_the_store,
                  .position = 10,
                  .summary = "Create, alter, rebalance, list and drop keyspaces",
                  .example = "rift keyspace create carts --mode ap --replication-factor 5"});
}

Command keyspace_create_command() {
  Command command({.name = "keyspace create",
                   .position = 10,
                   .summary = "Create a keyspace",
                   .example = "rift keyspace create carts --mode ap --merge set"});
  auto& options = command.runs(run_keyspace_create);
  add_target(command, options.target);
  command.add_format();
  command.add("keyspace", options.name, "Keyspace name").required();
  command
      .add("--mode", options.mode,
           "cp: linearizable, needs a quorum; ap: eventually consistent, can stay available in a network partition")
      .required()
      .offers(Offer::modes)
      .respell = ascii_lower;
  add_replication_factor(command, {options.copies, options.region_copies},
                         "Replicas of each partition (default: 3), or per region, such as us=3,eu=3,asia=0");
  command.add("--partitions", options.partitions, "Number of partitions (default: 1 for cp, 16 for ap)")
      .checked_by(is_partition_count);
  add_default_levels(command, options);
  command
      .add("--durability", options.durability,
           "When a write is acknowledged. fsync: once it is on disk; wal: once the operating system has it; "
           "none (teaching only): while it is still in memory")
      .one_of({"fsync", "wal", "none"})
      .shows_default();
  add_ap_settings(command, options);
  command.add("--redis-db", options.redis_db, "Redis database number for SELECT; clients start in database 0");
  command.add("--leader-region", options.leader_region, "cp: region of the preferred leaders (default: any)")
      .not_empty("any region")
      .offers(Offer::regions);
  return command;
}

Command keyspace_alter_command() {
  Command command(
      {.name = "keyspace alter",
       .position = 10,
       .summary = "Change a keyspace's consistency levels, replication factor, leader region or Redis database",
       .example = "rift keyspace alter bank --replication-factor 5"});
  auto& options = command.runs(run_keyspace_alter);
  add_target(command, options.target);
  command.add_format();
  command.add("keyspace", options.name, "Keyspace name").required().offers(Offer::keyspaces);
  add_default_levels(command, options);
  add_replication_factor(command, {options.copies, options.region_copies},
                         "New replication factor, such as 5 or us=3,eu=3; replicas are added or removed online");
  command.add("--any-region", options.allows_any_region,
              "Give up the numbers per region, and allow the data in every region");
  command.add("--redis-db", options.redis_db, "Redis database number for SELECT, or none");
  command
      .add("--leader-region", options.leader_region,
           "cp: region of the preferred leaders, or none; also rebalances the keyspace")
      .not_empty("no change")
      .offers(Offer::regions);
  // Not in the help: they only lead to a better message than "not expected".
  for (const char* fixed : {"--mode", "--merge", "--partitions"}) command.add(fixed, options.fixed, "").hidden();
  command.add("--wait", options.wait, "Wait until every partition has its new replicas");
  add_progress_limit(command, options.limit);
  return command;
}

}  // namespace rift::cli
