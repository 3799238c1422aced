// The part of backup.h that reads backups.
#include <algorithm>
#include <map>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/backup.h"
#include "backup/filler.h"
#include "backup/live_records.h"
#include "backup/remote_nodes.h"
#include "base/plural.h"
#include "base/steady.h"
#include "topology/owners.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::backup {
namespace {

constexpr Duration owners_limit = std::chrono::seconds(20);
constexpr Duration owners_poll_period = std::chrono::milliseconds(50);

// For each keyspace and user in the folder, the number of the newest backup that holds it.
struct Inventory {
  std::map<std::string, std::uint32_t> keyspaces;
  std::map<std::string, std::uint32_t> users;
};

Inventory inventory_of(const std::string& folder, const Reporter& reporter) {
  Inventory inventory;
  for (const std::uint32_t number : numbers_in(folder)) {
    const auto manifest = read_manifest(folder, number);
    if (!manifest) {
      reporter.warn(fmt::format("backup {} cannot be read: {}", number, manifest.error().detail));
      continue;
    }
    for (const SavedKeyspace& saved : manifest->keyspaces) inventory.keyspaces[saved.spec.name] = number;
    for (const topology::User& user : manifest->users) inventory.users[user.name] = number;
  }
  return inventory;
}

bool is_open_in(const topology::Catalog& catalog, const std::string& name) {
  const topology::Keyspace* present = catalog.find(name);
  return present != nullptr && !present->is_restoring;
}

// Names what the folder holds, and the cluster still lacks.
void warn_of_the_rest(Inventory rest, const Manifest& restored, const topology::Catalog& before,
                      const Reporter& reporter) {
  for (const SavedKeyspace& saved : restored.keyspaces) rest.keyspaces.erase(saved.spec.name);
  for (const topology::User& user : restored.users) rest.users.erase(user.name);
  for (const auto& [name, number] : rest.keyspaces) {
    if (!is_open_in(before, name))
      reporter.warn(
          fmt::format("keyspace {0} was not restored; to restore it, use --number {1} --ks {0}", name, number));
  }
  for (const auto& [name, number] : rest.users) {
    if (!before.users.contains(name) && topology::is_name(name))
      reporter.warn(
          fmt::format("user {} was not restored; to restore it, use --number {} --skip-existing", name, number));
  }
}

// Leaves out the keyspaces that are open, or refuses because of them. A closed keyspace shows that
// this command repeats an interrupted one, which has opened them.
Result<void> skip_existing(Manifest& manifest, const topology::Catalog& catalog, bool is_wanted,
                           const Reporter& reporter) {
  std::vector<std::string> open;
  std::vector<std::string> left;
  for (const SavedKeyspace& saved : manifest.keyspaces)
    (is_open_in(catalog, saved.spec.name) ? open : left).push_back(saved.spec.name);
  const bool is_repeated = std::ranges::any_of(left, [&](const auto& name) { return catalog.find(name) != nullptr; });
  if (!open.empty() && !is_wanted && !is_repeated) {
    const std::string others =
        left.empty() ? "" : fmt::format(" restore only {} (--skip-existing),", fmt::join(left, ", "));
    return fail(
        Code::already_exists,
        fmt::format(
            "keyspace {0} already exists. Restore it under another name (--ks {0} --as NAME),{1} or drop it first",
            open.front(), others));
  }
  for (const std::string& name : open)
    reporter.warn(fmt::format("keyspace {} already exists and is left unchanged", name));
  manifest.skipped = open;
  std::erase_if(manifest.keyspaces, [&](const SavedKeyspace& saved) { return is_open_in(catalog, saved.spec.name); });
  return {};
}

// A plain number must not bring data into a region unasked.
Result<void> set_replicas(topology::KeyspaceSpec& spec, const RestoreOptions& options) {
  if (options.allows_any_region) spec.region_copies.clear();
  if (options.copies != 0 && !spec.region_copies.empty()) {
    return fail(Code::invalid, fmt::format("{} has replicas per region ({}). Give a number for each region, or add "
                                           "--any-region to allow its data in all of them",
                                           spec.name, topology::to_string(spec.region_copies)));
  }
  if (options.copies != 0) spec.copies = options.copies;
  if (options.region_copies.empty()) return {};
  spec.region_copies = options.region_copies;
  spec.copies = topology::total_of(options.region_copies);
  return {};
}

// Returns the manifest of what is to be restored, as it is to be.
Result<Manifest> select(Manifest manifest, const RestoreOptions& options, const Inventory& inventory) {
  for (const std::string& name : options.keyspaces) {
    if (std::ranges::any_of(manifest.keyspaces, [&](const SavedKeyspace& saved) { return saved.spec.name == name; }))
      continue;
    const std::string other =
        inventory.keyspaces.contains(name)
            ? fmt::format("; use --number {} for a backup that contains it", inventory.keyspaces.at(name))
            : "";
    return fail(Code::unknown_keyspace,
                fmt::format("backup {} contains no keyspace '{}'{}", manifest.number, name, other));
  }
  if (!options.keyspaces.empty())
    std::erase_if(manifest.keyspaces, [&](const SavedKeyspace& saved) {
      return std::ranges::count(options.keyspaces, saved.spec.name) == 0;
    });
  if (!options.keyspaces.empty() || !options.new_name.empty()) manifest.users.clear();
  if (!options.new_name.empty() && manifest.keyspaces.size() != 1)
    return fail(Code::invalid, "--as renames a single keyspace; choose it with --ks");
  if (options.partitions != 0 && manifest.keyspaces.size() != 1)
    return fail(Code::invalid, "--partitions applies to a single keyspace; choose it with --ks");
  for (SavedKeyspace& saved : manifest.keyspaces) {
    topology::KeyspaceSpec& spec = saved.spec;
    TRY(set_replicas(spec, options));
    if (!options.new_name.empty()) spec.name = options.new_name;
    if (!options.new_name.empty()) spec.redis_db.reset();
    if (options.partitions != 0) spec.partitions = options.partitions;
    spec.is_restoring = true;
    for (const SavedPartition& partition : saved.partitions) {
      const auto era = static_cast<std::uint32_t>(partition.revision.value() / topology::revisions_per_era);
      if (spec.mode == Mode::cp) spec.era_min = std::max(spec.era_min, era + 1);
    }
  }
  return manifest;
}

// The cluster may have other regions than the one that was backed up, or none.
void adapt_to_regions(topology::KeyspaceSpec& spec, const topology::Catalog& catalog, const Reporter& reporter) {
  if ((is_regional(spec.read) || is_regional(spec.write)) && !topology::has_regions(catalog))
    reporter.warn(spec.name + " keeps its regional default level, which means MAJORITY until this cluster has regions");
  const auto regions = topology::by_region(catalog, topology::active_members(catalog));
  if (spec.leader_region.empty()) return;
  if (!spec.region_copies.empty() && topology::copies_in(spec.region_copies, spec.leader_region) == 0) {
    reporter.warn(
        fmt::format("{} gets no leader region, because it has no replica in {}", spec.name, spec.leader_region));
    return spec.leader_region.clear();
  }
  if (regions.contains(spec.leader_region)) return;
  reporter.warn(
      fmt::format("{} gets no leader region, because this cluster has no region {}", spec.name, spec.leader_region));
  spec.leader_region.clear();
}

// Finds what would stop the restore half way, by making its changes on a copy of the map.
Result<void> rehearse(topology::Catalog catalog, const Manifest& manifest) {
  for (const SavedKeyspace& saved : manifest.keyspaces) {
    const std::string& name = saved.spec.name;
    if (catalog.find(name) != nullptr) catalog = TRY(topology::drop_keyspace(catalog, name));
    auto next = topology::create_keyspace(catalog, saved.spec);
    if (!next) return fail(next.error().code, fmt::format("{}: {}", name, next.error().detail));
    catalog = std::move(*next);
  }
  return {};
}

bool has_all_copies(NodeId node, const std::vector<ReplicaStatus>& replicas, const topology::Keyspace& keyspace) {
  return std::ranges::all_of(keyspace.partitions, [&](const topology::Partition& partition) {
    const auto replica = std::ranges::find(replicas, partition.id, &ReplicaStatus::partition);
    const bool is_owner = std::ranges::count(partition.owners, node) > 0;
    return !is_owner || (replica != replicas.end() && replica->role == ReplicaRole::owner);
  });
}

// An owner that has not heard of a new ap keyspace yet would make a write at ALL miss its level.
Result<void> await_owners(const topology::Catalog& catalog, const topology::Keyspace& keyspace) {
  const Time end = steady_now() + owners_limit;
  for (const auto& [node, member] : catalog.members) {
    if (has_all_copies(node, {}, keyspace)) continue;  // it owns nothing
    AdminClient admin(member.client_address);
    for (auto reply = admin.status(); !reply || !has_all_copies(node, reply->status.replicas, keyspace);
         reply = admin.status()) {
      if (steady_now() > end)
        return fail(Code::level_unreachable,
                    fmt::format("restoring an ap keyspace requires all of its replicas, but {} is unreachable",
                                to_string(node)));
      std::this_thread::sleep_for(owners_poll_period);
    }
  }
  return {};
}

Result<void> fill(Nodes& nodes, const std::string& folder, const SavedKeyspace& saved,
                  const topology::Keyspace& keyspace, const Reporter& reporter) {
  Filler filler(nodes, keyspace);
  std::uint64_t keys = 0;
  const std::string what =
      fmt::format("restoring the {} of {}", counted_ungrouped(saved.digest().keys, "key"), keyspace.name);
  const auto write = [&](const Record& record) {
    if (!continues_key(record)) reporter.progress(what, ++keys);
    return filler.add(record);
  };
  for (const SavedPartition& partition : saved.partitions)
    TRY(for_each(read_saved(folder, keyspace.mode, partition), write));
  return filler.flush();
}

Result<void> add_to(Digest& digest, const Records& records, const std::string& what, const Reporter& reporter) {
  return for_each(records, [&](const Record& record) {
    digest.add(record);
    reporter.progress(what, digest.keys);
    return Result<void>();
  });
}

Result<void> compare(Nodes& nodes, const SavedKeyspace& saved, const topology::Keyspace& keyspace,
                     const Reporter& reporter) {
  Digest found;
  for (const topology::Partition& partition : keyspace.partitions) {
    const LiveRecords live = TRY(read_live(nodes, keyspace, partition));
    TRY(add_to(found, live.records, "comparing " + keyspace.name, reporter));
  }
  if (found.hash != saved.digest().hash)
    return fail(Code::corruption, "the hash of the restored data does not match the backup");
  if (found.keys < saved.digest().keys)
    reporter.warn(fmt::format("{}: {} expired since the backup", keyspace.name,
                              counted_ungrouped(saved.digest().keys - found.keys, "key has", "keys have")));
  return {};
}

Result<void> restore_keyspace(Client& client, AdminClient& admin, const std::string& folder, const SavedKeyspace& saved,
                              const Reporter& reporter) {
  const std::string& name = saved.spec.name;
  const topology::Catalog before = TRY(admin.catalog());
  if (const topology::Keyspace* left = before.find(name); left != nullptr && left->is_restoring)
    TRY(admin.drop_keyspace(name, /*only_if_restoring=*/true));
  const topology::Catalog catalog = TRY(admin.create_keyspace(saved.spec));
  const topology::Keyspace* keyspace = catalog.find(name);
  if (keyspace == nullptr || !keyspace->is_restoring || keyspace->region_copies != saved.spec.region_copies) {
    TRY(admin.drop_keyspace(name));
    return fail(Code::unsupported,
                "this node runs an earlier release, which cannot restore this backup; upgrade all nodes first");
  }
  if (keyspace->mode == Mode::ap) TRY(await_owners(catalog, *keyspace));
  RemoteNodes nodes(client);
  auto filled = fill(nodes, folder, saved, *keyspace, reporter);
  if (filled) filled = compare(nodes, saved, *keyspace, reporter);
  // Whatever has become of the last writes, no client sees them.
  if (!filled)
    return fail(took_no_effect(filled.error().code) ? filled.error().code : Code::not_ready, filled.error().detail);
  TRY(admin.alter_keyspace({.name = name,
                            .read = {},
                            .write = {},
                            .ends_restore = true,
                            .first_partition = keyspace->partitions.front().id}));
  return {};
}

}  // namespace

Result<void> verify(const std::string& folder, const std::vector<SavedKeyspace>& keyspaces, const Reporter& reporter) {
  for (const SavedKeyspace& saved : keyspaces) {
    Digest found;
    for (const SavedPartition& partition : saved.partitions)
      TRY(add_to(found, read_saved(folder, saved.spec.mode, partition), "verifying " + saved.spec.name, reporter));
    if (found != saved.digest())
      return fail(Code::corruption,
                  fmt::format("the files of {} do not match the hash in the manifest", saved.spec.name));
  }
  return {};
}

Result<Manifest> restore(Client& client, AdminClient& admin, const RestoreOptions& options, const Reporter& reporter) {
  Manifest whole = TRY(read_manifest(options.folder, options.number));
  const Inventory inventory = inventory_of(options.folder, reporter);
  Manifest manifest = TRY(select(std::move(whole), options, inventory));
  const topology::Catalog before = TRY(admin.catalog());
  TRY(skip_existing(manifest, before, options.skips_existing, reporter));
  for (SavedKeyspace& saved : manifest.keyspaces) adapt_to_regions(saved.spec, before, reporter);
  TRY(rehearse(before, manifest));
  TRY(verify(options.folder, manifest.keyspaces, reporter));
  for (const topology::User& user : manifest.users) {
    if (before.users.contains(user.name) && before.users.at(user.name) != user) {
      reporter.warn(fmt::format("user {} already exists and is left unchanged", user.name));
    } else {
      TRY(admin.change_users({.kind = topology::UserChange::Kind::add, .user = user}));
    }
  }
  std::vector<std::string> left;
  for (const SavedKeyspace& saved : manifest.keyspaces) left.push_back(saved.spec.name);
  for (const SavedKeyspace& saved : manifest.keyspaces) {
    if (const auto restored = restore_keyspace(client, admin, options.folder, saved, reporter); !restored) {
      return fail(restored.error().code, fmt::format("{}: {}. Left to restore: {}", saved.spec.name,
                                                     restored.error().detail, fmt::join(left, ",")));
    }
    left.erase(left.begin());
  }
  if (options.new_name.empty()) warn_of_the_rest(inventory, manifest, before, reporter);
  return manifest;
}

}  // namespace rift::backup
