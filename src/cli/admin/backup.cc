// `rift backup create`, `ls`, `verify` and `restore`.
#include <map>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "backup/backup.h"
#include "base/node_list.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/admin/replication_factor.h"
#include "cli/common/empty_word.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/ticker.h"
#include "cli/data/data_hints.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

constexpr Duration restore_call_limit = std::chrono::seconds(15);

struct BackupOptions {
  Target target;
  backup::RestoreOptions asked;  // the other verbs use a part of it
  bool is_full = false;
  std::string limit = "20s";
};

backup::Reporter reporter_on(Ticker& ticker) {
  return {.progress =
              [&ticker](const std::string& what, std::uint64_t keys) {
                if (keys % 2000 == 0) ticker.show(fmt::format("{}: {} keys", what, keys));
              },
          .warn = [](const std::string& text) { tell("{}\n", text); }};
}

// What this backup has added to the folder.
std::uint64_t new_bytes(const backup::Manifest& manifest, const backup::SavedKeyspace& keyspace) {
  std::uint64_t bytes = 0;
  for (const backup::SavedPartition& partition : keyspace.partitions) {
    for (const backup::Layer& layer : partition.layers)
      bytes += layer.path.starts_with(backup::subfolder_of(manifest.number)) ? layer.bytes : 0;
  }
  return bytes;
}

std::vector<std::string> revisions_of(const backup::SavedKeyspace& keyspace) {
  std::vector<std::string> revisions;
  for (const backup::SavedPartition& partition : keyspace.partitions) {
    if (keyspace.spec.mode == Mode::cp) revisions.push_back(std::to_string(partition.revision.value()));
  }
  return revisions;
}

json backup_json(const backup::Manifest& manifest) {
  json keyspaces = json::array();
  for (const backup::SavedKeyspace& keyspace : manifest.keyspaces) {
    keyspaces.push_back({{"name", keyspace.spec.name},
                         {"mode", to_string(keyspace.spec.mode)},
                         {"keys", json_number(keyspace.digest().keys)},
                         {"hash", fmt::format("{:016x}", keyspace.digest().hash)},
                         {"new_bytes", json_number(new_bytes(manifest, keyspace))},
                         {"revisions", revisions_of(keyspace)},
                         {"unread", json_nodes(keyspace.unread)}});
  }
  return {{"number", manifest.number},
          {"made_at_ms", json_moment(manifest.made_at)},
          {"keyspaces", keyspaces},
          {"users", manifest.users.size()}};
}

void print_backup(const backup::Manifest& manifest, std::string_view state) {
  const auto seconds = static_cast<std::time_t>(manifest.made_at.time_since_epoch().count() / 1000);
  write_out("backup {} of {:%F %T} UTC{}\n", manifest.number, fmt::gmtime(seconds), state);
  for (const backup::SavedKeyspace& keyspace : manifest.keyspaces) {
    const std::vector<std::string> revisions = revisions_of(keyspace);
    const std::string at = revisions.empty()       ? ""
                           : revisions.size() == 1 ? "   at revision " + revisions.front()
                                                   : "   each partition at its own revision";
    write_out("  {:<16} {} {:>9} keys {:>11} bytes not in earlier backups   hash {:016x}{}\n", keyspace.spec.name,
              to_string(keyspace.spec.mode), keyspace.digest().keys, new_bytes(manifest, keyspace),
              keyspace.digest().hash, at);
    if (keyspace.spec.partitions != keyspace.partitions.size())
      write_out("    now in {}; the backup has {}\n", counted(keyspace.spec.partitions, "partition"),
                keyspace.partitions.size());
    if (!keyspace.unread.empty())
      write_out(
          "    could not read {}: the backup lacks any writes at level ONE or LOCAL_MAJORITY that reached no other "
          "replica\n",
          names_of(keyspace.unread));
  }
  if (!manifest.users.empty()) write_out("  {}\n", counted(manifest.users.size(), "user"));
}

Exit show_backups(const Context& context, std::string_view state, const std::vector<backup::Manifest>& manifests,
                  const std::map<std::uint32_t, std::string>& damaged = {}) {
  json all = json::array();
  for (const backup::Manifest& manifest : manifests) {
    all.push_back(backup_json(manifest));
    if (context.format == Format::text) print_backup(manifest, state);
  }
  json answer = {{"schema", "rift.backup/1"}, {"backups", all}};
  if (!manifests.empty() && !manifests.front().skipped.empty()) answer["skipped"] = manifests.front().skipped;
  for (const auto& [number, why] : damaged) {
    answer["damaged"].push_back({{"number", number}, {"why", why}});
    if (context.format == Format::text) write_out("backup {} is CORRUPT: {}\n", number, why);
  }
  if (context.format == Format::json) write_json(answer);
  return damaged.empty() ? Exit::done : Exit::not_done;
}

// For errors that certainly had no effect, whatever their code: a backup that has failed is not
// there, and damaged files are found before a restore begins.
Exit show_backup_error(const Context& context, const Error& error, std::string_view hint) {
  if (took_no_effect(error.code)) return show_error(context.format, error, hint);
  if (context.format == Format::json) {
    write_json({{"schema", "rift.error/1"},
                {"outcome", to_string(Outcome::not_done)},
                {"code", to_string(error.code)},
                {"why", error.detail},
                {"hint", hint}});
  } else {
    tell("NOT DONE   {}\n  why   {}\n  try   {}\n", to_string(error.code), error.detail, hint);
  }
  return Exit::not_done;
}

Exit create_backup(const Context& context, const BackupOptions& options) {
  const auto limit = parse_duration(options.limit);
  if (!limit) return show_error(context.format, limit.error(), "rift backup create backups --limit 1m");
  const auto client = connect(options.target, context.format);
  if (!client) return show_connect_error(context, options.target, client.error());
  const auto made = [&] {
    Ticker ticker;
    return backup::create(**client,
                          {.folder = options.asked.folder,
                           .keyspaces = options.asked.keyspaces,
                           .is_full = options.is_full,
                           .limit = *limit},
                          reporter_on(ticker));
  }();
  if (made) return show_backups(context, " is complete", {*made});
  return show_backup_error(context, made.error(),
                           made.error().code == Code::corruption ? "--full, which uses no earlier backup"
                                                                 : "rift doctor" + options.target.flag());
}

Exit list_backups(const Context& context, const BackupOptions& options) {
  const std::string& folder = options.asked.folder;
  const std::vector<std::uint32_t> numbers = backup::numbers_in(folder);
  if (numbers.empty()) {
    if (const auto none = backup::read_manifest(folder, 0); !none) return show_backup_error(context, none.error(), "");
  }
  std::vector<backup::Manifest> manifests;
  std::map<std::uint32_t, std::string> damaged;
  for (const std::uint32_t number : numbers) {
    auto manifest = backup::read_manifest(folder, number);
    const auto checked = manifest ? backup::check_layers(folder, *manifest) : Failed(manifest.error());
    if (checked) {
      manifests.push_back(std::move(*manifest));
    } else {
      damaged[number] = checked.error().detail;
    }
  }
  return show_backups(context, "", manifests, damaged);
}

Exit verify_backup(const Context& context, const BackupOptions& options) {
  const auto verified = [&]() -> Result<backup::Manifest> {
    Ticker ticker;
    backup::Manifest manifest = TRY(backup::read_manifest(options.asked.folder, options.asked.number));
    TRY(backup::verify(options.asked.folder, manifest.keyspaces, reporter_on(ticker)));
    return manifest;
  }();
  if (!verified)
    return show_backup_error(
        context, verified.error(),
        verified.error().code == Code::corruption
            ? "use --number to choose a backup that does not need the corrupt file, or create a new backup with --full"
            : "");
  if (options.asked.number == 0 && backup::numbers_in(options.asked.folder).size() > 1)
    tell("Only the newest backup was checked; --number chooses another.\n");
  return show_backups(context, " is intact", {*verified});
}

Exit restore_backup(const Context& context, const BackupOptions& options) {
  const auto client = connect(options.target, context.format);
  if (!client) return show_connect_error(context, options.target, client.error());
  const auto restored = [&]() -> Result<backup::Manifest> {
    Ticker ticker;
    AdminClient admin(TRY(admin_endpoint(options.target)), restore_call_limit);
    return backup::restore(**client, admin, options.asked, reporter_on(ticker));
  }();
  if (restored && !restored->skipped.empty())
    return show_backups(
        context,
        fmt::format(": {} restored, {} skipped and not compared", restored->keyspaces.size(), restored->skipped.size()),
        {*restored});
  if (restored) return show_backups(context, " is restored, and the hashes match", {*restored});
  const Error& error = restored.error();
  const std::string folder = shell_word(options.asked.folder);
  if (error.code == Code::corruption)
    return show_backup_error(
        context, error,
        fmt::format("rift backup verify {} --number N   (then restore an intact backup with --number)", folder));
  if (error.code == Code::unknown_keyspace) return show_error(context.format, error, "rift backup ls " + folder);
  return show_error(context.format, error,
                    "rift keyspace ls" + options.target.flag() +
                        "   (--skip-existing restores only missing or incomplete keyspaces; on fewer nodes, set "
                        "--replication-factor)");
}

}  // namespace

void add_backup(CLI::App& app, Context& context) {
  CLI::App* group = app.add_subcommand("backup", "Create, list, verify and restore backups");
  group->require_subcommand(1);
  group->footer("Example:  rift backup create backups");
  const auto add_verb = [&](const std::string& name, const char* example, const char* help,
                            Exit (*run_verb)(const Context&, const BackupOptions&)) {
    auto options = std::make_shared<BackupOptions>();
    CLI::App* verb = group->add_subcommand(name, help);
    verb->footer(fmt::format("Example:  rift backup {} backups{}", name, example));
    refuse_empty(verb->add_option("folder", options->asked.folder, "Backup directory")->required(), "no directory");
    add_format(*verb, context);
    if (name == "verify" || name == "restore")
      add_number(*verb, "--number", options->asked.number, "Backup number; 0 means the newest");
    if (name == "create" || name == "restore") {
      refuse_empty(verb->add_option("--ks", options->asked.keyspaces,
                                    "Include only these keyspaces (such as bank,carts), and no users")
                       ->delimiter(',')
                       ->allow_extra_args(false),
                   "all keyspaces");
      add_target(*verb, options->target);
    }
    verb->callback([&context, options, run_verb] { context.exit = run_verb(context, *options); });
    return std::pair(verb, options);
  };
  const auto [create_it, created] = add_verb(
      "create", "", "Back up a running cluster; incremental if the directory has an earlier backup", create_backup);
  create_it->add_flag("--full", created->is_full, "Store everything, so that this backup needs no earlier one");
  create_it->add_option("--limit", created->limit, "Longest wait for the open transactions of a keyspace")
      ->capture_default_str();
  add_verb("ls", "", "List the backups in a directory", list_backups);
  add_verb("verify", "", "Read an entire backup and verify its checksums and hashes", verify_backup);
  const auto [restore_it, restored] =
      add_verb("restore", " --ks bank --as bank-yesterday",
               "Restore the keyspaces of a backup; existing keyspaces are never overwritten", restore_backup);
  refuse_empty(restore_it->add_option("--as", restored->asked.new_name, "Restore the keyspace under this name"),
               "the original name");
  restore_it->add_flag("--skip-existing", restored->asked.skips_existing,
                       "Restore only the keyspaces and users that the cluster lacks");
  add_replication_factor(*restore_it, {restored->asked.copies, restored->asked.region_copies, /*allows_zero=*/true},
                         "Replication factor of the restored keyspaces, such as 3 or us=3,eu=3; 0 keeps the original");
  restore_it->add_flag("--any-region", restored->asked.allows_any_region,
                       "Give up the backup's numbers per region, and allow the data in every region");
  add_number(*restore_it, "--partitions", restored->asked.partitions,
             "Number of partitions of the restored keyspace; 0 keeps the original");
}

}  // namespace rift::cli
