// `rift backup create`, `ls`, `verify` and `restore`.
#include <map>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "backup/backup.h"
#include "base/node_list.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/admin/replication_factor.h"
#include "cli/common/json_parts.h"
#include "cli/common/target.h"
#include "cli/common/ticker.h"
#include "cli/data/data_hints.h"

namespace rift::cli {
namespace {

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

Json saved_keyspace_json(const backup::Manifest& manifest, const backup::SavedKeyspace& keyspace) {
  return {{"name", keyspace.spec.name},
          {"mode", to_string(keyspace.spec.mode)},
          {"keys", json_number(keyspace.digest().keys)},
          {"hash", fmt::format("{:016x}", keyspace.digest().hash)},
          {"new_bytes", json_number(new_bytes(manifest, keyspace))},
          {"revisions", revisions_of(keyspace)},
          {"unread", json_nodes(keyspace.unread)}};
}

Json backup_json(const backup::Manifest& manifest) {
  const auto keyspace_json = [&](const auto& keyspace) { return saved_keyspace_json(manifest, keyspace); };
  return {{"number", manifest.number},
          {"made_at_ms", json_moment(manifest.made_at)},
          {"keyspaces", Json::array_of(manifest.keyspaces, keyspace_json)},
          {"users", manifest.users.size()}};
}

// What a backup has added to its folder says nothing about a restore.
enum class NewBytes : std::uint8_t { shown, hidden };

void describe_backup(Output& output, const backup::Manifest& manifest, std::string_view state, NewBytes bytes) {
  const auto seconds = static_cast<std::time_t>(manifest.made_at.time_since_epoch().count() / 1000);
  output.line("backup {} of {:%F %T} UTC{}", manifest.number, fmt::gmtime(seconds), state);
  for (const backup::SavedKeyspace& keyspace : manifest.keyspaces) {
    const std::vector<std::string> revisions = revisions_of(keyspace);
    const std::string at = revisions.empty()       ? ""
                           : revisions.size() == 1 ? "   at revision " + revisions.front()
                                                   : "   each partition at its own revision";
    const std::string added = bytes == NewBytes::shown
                                  ? fmt::format(" {:>11} bytes not in earlier backups", new_bytes(manifest, keyspace))
                                  : "";
    output.line("  {:<16} {} {:>9} {:<4}{}   hash {:016x}{}", keyspace.spec.name, to_string(keyspace.spec.mode),
                keyspace.digest().keys, keyspace.digest().keys == 1 ? "key" : "keys", added, keyspace.digest().hash,
                at);
    if (keyspace.spec.partitions != keyspace.partitions.size())
      output.line("    now in {}; the backup has {}", counted(keyspace.spec.partitions, "partition"),
                  keyspace.partitions.size());
    if (!keyspace.unread.empty())
      output.line(
          "    could not read {}: the backup lacks any writes at level ONE or LOCAL_MAJORITY that reached no other "
          "replica",
          names_of(keyspace.unread));
  }
  if (!manifest.users.empty()) output.line("  {}", counted(manifest.users.size(), "user"));
}

Output backups_output(std::string_view state, const std::vector<backup::Manifest>& manifests,
                      const std::map<std::uint32_t, std::string>& damaged = {}, NewBytes bytes = NewBytes::shown) {
  Output output(damaged.empty() ? Exit::done : Exit::not_done);
  for (const backup::Manifest& manifest : manifests) describe_backup(output, manifest, state, bytes);
  Json document = {{"schema", "rift.backup/1"}, {"backups", Json::array_of(manifests, backup_json)}};
  if (!manifests.empty() && !manifests.front().skipped.empty()) document.set("skipped", manifests.front().skipped);
  Json corrupt;
  for (const auto& [number, why] : damaged) {
    corrupt.push({{"number", number}, {"why", why}});
    output.line("backup {} is CORRUPT: {}", number, why);
  }
  if (!damaged.empty()) document.set("damaged", corrupt);
  return output.json(document);
}

// For errors that certainly had no effect, whatever their code: a backup that has failed is not
// there, and damaged files are found before a restore begins.
Output backup_refusal(const Error& error, std::string_view hint = {}) {
  if (took_no_effect(error.code)) return refusal(error, hint);
  Output output(Exit::not_done);
  output.note("NOT DONE   {}\n  why   {}\n  try   {}", to_string(error.code), error.detail, hint);
  return output.json({{"schema", "rift.error/1"},
                      {"outcome", to_string(Outcome::not_done)},
                      {"code", to_string(error.code)},
                      {"why", error.detail},
                      {"hint", hint}});
}

Output create_backup(const BackupOptions& options, const Console& console) {
  const auto limit = parse_duration(options.limit);
  if (!limit) return refusal(limit.error(), "rift backup create backups --limit 1m");
  const auto client = connect(options.target, console);
  if (!client) return connect_refusal(options.target, client.error());
  const auto made = [&] {
    Ticker ticker;
    return backup::create(**client,
                          {.folder = options.asked.folder,
                           .keyspaces = options.asked.keyspaces,
                           .is_full = options.is_full,
                           .limit = *limit},
                          reporter_on(ticker));
  }();
  if (made) return backups_output(" is complete", {*made});
  return backup_refusal(made.error(), made.error().code == Code::corruption ? "--full, which uses no earlier backup"
                                                                            : "rift doctor" + options.target.flag());
}

Output list_backups(const BackupOptions& options, const Console&) {
  const std::string& folder = options.asked.folder;
  const std::vector<std::uint32_t> numbers = backup::numbers_in(folder);
  if (numbers.empty()) {
    if (const auto none = backup::read_manifest(folder, 0); !none) return backup_refusal(none.error());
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
  return backups_output("", manifests, damaged);
}

Output verify_backup(const BackupOptions& options, const Console&) {
  const auto verified = [&]() -> Result<backup::Manifest> {
    Ticker ticker;
    backup::Manifest manifest = TRY(backup::read_manifest(options.asked.folder, options.asked.number));
    TRY(backup::verify(options.asked.folder, manifest.keyspaces, reporter_on(ticker)));
    return manifest;
  }();
  if (!verified && verified.error().code != Code::corruption) return backup_refusal(verified.error());
  if (!verified)
    return backup_refusal(
        verified.error(),
        "use --number to choose a backup that does not need the corrupt file, or create a new backup with --full");
  if (options.asked.number == 0 && backup::numbers_in(options.asked.folder).size() > 1)
    tell("Only the newest backup was checked; --number chooses another.\n");
  return backups_output(" is intact", {*verified});
}

Output restore_backup(const BackupOptions& options, const Console& console) {
  const auto client = connect(options.target, console);
  if (!client) return connect_refusal(options.target, client.error());
  const auto restored = [&]() -> Result<backup::Manifest> {
    Ticker ticker;
    AdminClient admin(TRY(admin_endpoint(options.target)), restore_call_limit);
    return backup::restore(**client, admin, options.asked, reporter_on(ticker));
  }();
  if (restored && !restored->skipped.empty())
    return backups_output(
        fmt::format(": {} restored, {} skipped and not compared", restored->keyspaces.size(), restored->skipped.size()),
        {*restored}, {}, NewBytes::hidden);
  if (restored) return backups_output(" is restored, and the hashes match", {*restored}, {}, NewBytes::hidden);
  const Error& error = restored.error();
  const std::string folder = shell_word(options.asked.folder);
  if (error.code == Code::corruption)
    return backup_refusal(
        error, fmt::format("rift backup verify {} --number N   (then restore an intact backup with --number)", folder));
  if (error.code == Code::unknown_keyspace) return refusal(error, "rift backup ls " + folder);
  return refusal(error, "rift keyspace ls" + options.target.flag() +
                            "   (--skip-existing restores only missing or incomplete keyspaces; on fewer nodes, set "
                            "--replication-factor)");
}

BackupOptions& add_backup_folder(Command& command, Output (*run)(const BackupOptions&, const Console&)) {
  auto& options = command.runs(run);
  command.add("folder", options.asked.folder, "Backup directory").required().not_empty("no directory");
  command.add_format();
  return options;
}

void add_backup_number(Command& command, BackupOptions& options) {
  command.add_exact("--number", options.asked.number, "Backup number; 0 means the newest");
}

void add_keyspaces_and_target(Command& command, BackupOptions& options) {
  command.add("--ks", options.asked.keyspaces, "Include only these keyspaces (such as bank,carts), and no users")
      .comma_separated()
      .one_word()
      .not_empty("all keyspaces")
      .offers(Offer::keyspaces);
  add_target(command, options.target);
}

}  // namespace

Command backup_command() {
  return Command({.name = "backup",
                  .group = HelpGroup::run_a_cluster,
                  .position = 90,
                  .summary = "Create, list, verify and restore backups",
                  .example = "rift backup create backups"});
}

Command backup_create_command() {
  Command command({.name = "backup create",
                   .summary = "Back up a running cluster; incremental if the directory has an earlier backup",
                   .example = "rift backup create backups"});
  auto& options = add_backup_folder(command, create_backup);
  add_keyspaces_and_target(command, options);
  command.add("--full", options.is_full, "Store everything, so that this backup needs no earlier one");
  command.add("--limit", options.limit, "Longest wait for the open transactions of a keyspace").shows_default();
  return command;
}

Command backup_ls_command() {
  Command command(
      {.name = "backup ls", .summary = "List the backups in a directory", .example = "rift backup ls backups"});
  add_backup_folder(command, list_backups);
  return command;
}

Command backup_verify_command() {
  Command command({.name = "backup verify",
                   .summary = "Read an entire backup and verify its checksums and hashes",
                   .example = "rift backup verify backups"});
  add_backup_number(command, add_backup_folder(command, verify_backup));
  return command;
}

Command backup_restore_command() {
  Command command({.name = "backup restore",
                   .summary = "Restore the keyspaces of a backup; existing keyspaces are never overwritten",
                   .example = "rift backup restore backups --ks bank --as bank-yesterday"});
  auto& options = add_backup_folder(command, restore_backup);
  add_backup_number(command, options);
  add_keyspaces_and_target(command, options);
  backup::RestoreOptions& asked = options.asked;
  command.add("--as", asked.new_name, "Restore the keyspace under this name").not_empty("the original name");
  command.add("--skip-existing", asked.skips_existing, "Restore only the keyspaces and users that the cluster lacks");
  add_replication_factor(command, {asked.copies, asked.region_copies, /*allows_zero=*/true},
                         "Replication factor of the restored keyspaces, such as 3 or us=3,eu=3; 0 keeps the original");
  command.add("--any-region", asked.allows_any_region,
              "Give up the backup's numbers per region, and allow the data in every region");
  command.add_exact("--partitions", asked.partitions,
                    "Number of partitions of the restored keyspace; 0 keeps the original");
  return command;
}

}  // namespace rift::cli
