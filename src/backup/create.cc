// The part of backup.h that writes backups.
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include <fmt/format.h>

#include "backup/backup.h"
#include "backup/cut.h"
#include "backup/remote_nodes.h"
#include "base/durable_file.h"
#include "base/node_list.h"
#include "base/private_folder.h"
#include "base/wall.h"
#include "topology/join_user.h"

namespace rift::backup {
namespace {

// A restore reads all layers of a partition at once. After this many, a backup begins anew.
constexpr std::size_t layers_max = 32;
constexpr Duration map_limit = std::chrono::seconds(2);

topology::KeyspaceSpec spec_of(const topology::Keyspace& keyspace) {
  return {.name = keyspace.name,
          .mode = keyspace.mode,
          .copies = keyspace.copies,
          .partitions = static_cast<std::uint32_t>(keyspace.partitions.size()),
          .read = keyspace.read,
          .write = keyspace.write,
          .durability = keyspace.durability,
          .atomic = keyspace.atomic,
          .sloppy = keyspace.sloppy,
          .wall_clock = keyspace.wall_clock,
          .merge = keyspace.merge,
          .grace = keyspace.grace,
          .redis_db = keyspace.redis_db,
          .leader_region = keyspace.leader_region,
          .region_copies = keyspace.region_copies};
}

Result<std::vector<const topology::Keyspace*>> choose_keyspaces(const topology::Catalog& catalog,
                                                                const std::vector<std::string>& names,
                                                                const Reporter& reporter) {
  for (const std::string& name : names) {
    const topology::Keyspace* found = name.starts_with('_') ? nullptr : catalog.find(name);
    if (found == nullptr)
      return fail(Code::unknown_keyspace, fmt::format("there is no keyspace '{}' to back up", name));
    if (found->is_restoring) return fail(Code::not_ready, name + " is being restored");
  }
  std::vector<const topology::Keyspace*> chosen;
  for (const auto& [name, keyspace] : catalog.keyspaces) {
    if (name.starts_with('_') || (!names.empty() && std::ranges::count(names, name) == 0)) continue;
    if (keyspace.is_restoring) {
      reporter.warn(name + " is skipped: it is being restored");
    } else {
      chosen.push_back(&keyspace);
    }
  }
  return chosen;
}

// Writes one backup into a subfolder whose name marks it as incomplete.
class Writer {
 public:
  Writer(Client& client, const CreateOptions& options, const Reporter& reporter, std::optional<Manifest> earlier,
         std::uint32_t number)
      : nodes_(client),
        limit_(options.limit.value_or(cut_limit_default)),
        folder_(options.folder),
        reporter_(reporter),
        earlier_(std::move(earlier)),
        subfolder_(subfolder_of(number)),
        draft_(folder_ + "/.rift-incomplete") {}
  ~Writer() { clean(); }
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  Result<void> begin() {
    clean();
    return make_private_folder(draft_);
  }

  Result<SavedKeyspace> save(const topology::Keyspace& keyspace) {
    SavedKeyspace saved{.spec = spec_of(keyspace)};
    keys_ = 0;
    unread_.clear();
    const auto cut = TRY(Cut::take(nodes_, keyspace, limit_));
    for (const topology::Partition& partition : keyspace.partitions)
      saved.partitions.push_back(TRY(save(keyspace, partition, *cut)));
    saved.unread.assign(unread_.begin(), unread_.end());
    if (!unread_.empty())
      reporter_.warn(
          fmt::format("{}: {} could not be read; the backup lacks any writes at consistency level ONE or "
                      "LOCAL_MAJORITY that reached no "
                      "other replica",
                      keyspace.name, names_of(saved.unread)));
    return saved;
  }

  Result<void> finish(const Manifest& manifest) {
    TRY(write_durably(draft_ + "/manifest.json", to_text(manifest), Readers::owner));
    std::error_code error;
    std::filesystem::rename(draft_, folder_ + "/" + subfolder_, error);
    if (error) return fail(Code::io, fmt::format("cannot rename {}: {}", draft_, error.message()));
    return sync_folder(folder_);
  }

 private:
  void clean() const {
    std::error_code ignored;
    std::filesystem::remove_all(draft_, ignored);
  }

  // A cluster never gives a partition id twice.
  std::vector<Layer> earlier_layers(PartitionId id) const {
    if (!earlier_) return {};
    for (const SavedKeyspace& keyspace : earlier_->keyspaces) {
      const auto found = std::ranges::find(keyspace.partitions, id, &SavedPartition::id);
      if (found != keyspace.partitions.end() && found->layers.size() < layers_max) return found->layers;
    }
    return {};
  }

  Result<SavedPartition> save(const topology::Keyspace& keyspace, const topology::Partition& partition, Cut& cut) {
    const LiveRecords live = TRY(cut.read(partition));
    SavedPartition saved{.id = partition.id, .revision = live.revision, .layers = earlier_layers(partition.id)};
    const std::string what = "reading " + keyspace.name;
    const Records counted = [&] {
      auto record = live.records();
      if (record && *record) saved.digest.add(**record);
      if (record && *record) reporter_.progress(what, ++keys_);
      return record;
    };
    const std::string name = fmt::format("{}.layer", partition.id.value());
    const Records changes = difference(keyspace.mode, read_saved(folder_, keyspace.mode, saved), counted);
    const Layer layer = TRY(write_layer(draft_ + "/" + name, {.path = subfolder_ + "/" + name}, changes));
    for (const NodeId node : live.unread()) unread_.insert(node);
    if (layer.bytes > 0) saved.layers.push_back(layer);
    if (layer.bytes == 0) ::unlink((draft_ + "/" + name).c_str());
    return saved;
  }

  RemoteNodes nodes_;
  Duration limit_;
  const std::string folder_;
  const Reporter& reporter_;
  const std::optional<Manifest> earlier_;
  const std::string subfolder_;
  const std::string draft_;
  std::uint64_t keys_ = 0;
  std::set<NodeId> unread_;
};

// The node that has given the client its map may be cut off from the others.
Result<topology::Catalog> newest_map(const Client& client) {
  const auto known = client.catalog();
  topology::Catalog newest = *known;
  for (const auto& [node, member] : known->members) {
    auto other = AdminClient(member.client_address, map_limit).catalog();
    // The client's own map lacks the keyspaces that only a newer release understands.
    if (!other && other.error().code == Code::corruption) return fail(Code::unsupported, other.error().detail);
    if (other && other->cluster == newest.cluster && other->epoch > newest.epoch) newest = std::move(*other);
  }
  return newest;
}

// Only an administrator of the cluster sees all users, and only it may read `_system`.
Result<std::vector<topology::User>> users_of(Client& client, const topology::Catalog& catalog,
                                             const Reporter& reporter) {
  std::vector<topology::User> users;
  if (catalog.users.empty()) return users;
  const Answer read = client.get(std::string(topology::system_keyspace_name), "nothing", {.level = Level::one});
  if (read.code == Code::denied) {
    reporter.warn("users are skipped: only a cluster administrator can back them up");
    return users;
  }
  if (!read.is_done()) return fail(read.code, read.why);
  for (const auto& [name, user] : catalog.users) {
    if (!topology::JoinUser::named(name)) users.push_back(user);
  }
  return users;
}

Result<Manifest> create_locked(Client& client, const CreateOptions& options, const Reporter& reporter) {
  const topology::Catalog catalog = TRY(newest_map(client));
  const auto keyspaces = TRY(choose_keyspaces(catalog, options.keyspaces, reporter));
  const std::vector<std::uint32_t> numbers = numbers_in(options.folder);
  Manifest manifest{
      .number = numbers.empty() ? 1 : numbers.back() + 1, .cluster = to_string(catalog.cluster), .made_at = wall_now()};
  std::optional<Manifest> earlier;
  if (!options.is_full && !numbers.empty()) earlier = TRY(read_manifest(options.folder, numbers.back()));
  if (earlier && earlier->cluster != manifest.cluster) earlier.reset();
  Writer writer(client, options, reporter, std::move(earlier), manifest.number);
  TRY(writer.begin());
  for (const topology::Keyspace* keyspace : keyspaces) manifest.keyspaces.push_back(TRY(writer.save(*keyspace)));
  if (options.keyspaces.empty()) manifest.users = TRY(users_of(client, catalog, reporter));
  TRY(writer.finish(manifest));
  return manifest;
}

}  // namespace

Result<Manifest> create(Client& client, const CreateOptions& options, const Reporter& reporter) {
  TRY(make_outer_folder(options.folder));
  const int lock = ::open(options.folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const bool is_taken = ::flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  auto made = is_taken ? fail(Code::overloaded, "another backup is being written to " + options.folder)
                       : create_locked(client, options, reporter);
  ::close(lock);
  return made;
}

}  // namespace rift::backup
