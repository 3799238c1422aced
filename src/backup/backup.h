// Creates, verifies and restores backups. Each function is a verb of `rift backup`, and blocks.
// Memory does not grow with the data.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "backup/manifest.h"
#include "client/admin.h"
#include "client/client.h"

namespace rift::backup {

struct Reporter {
  // Called often, with what is being done, and to how many keys it has been done.
  std::function<void(const std::string& what, std::uint64_t keys)> progress = [](const std::string&, std::uint64_t) {};
  std::function<void(const std::string&)> warn = [](const std::string&) {};
};

struct CreateOptions {
  std::string folder;
  std::vector<std::string> keyspaces{};  // empty: all of them, and the users
  bool is_full = false;                  // use no layer of an earlier backup
  std::optional<Duration> limit{};       // of the wait for open transactions, in each keyspace
};
// Adds a backup to the folder. If it fails, the earlier ones are as they were.
Result<Manifest> create(Client& client, const CreateOptions& options, const Reporter& reporter);

// Reads all that a restore of these keyspaces would. Errors: corruption, which names the file.
Result<void> verify(const std::string& folder, const std::vector<SavedKeyspace>& keyspaces, const Reporter& reporter);

struct RestoreOptions {
  std::string folder;
  std::uint32_t number = 0;                // 0: the newest
  std::vector<std::string> keyspaces{};    // empty: all of them, and the users
  std::string new_name{};                  // for the only keyspace
  std::uint32_t copies = 0;                // 0: as many as it had
  topology::RegionCopies region_copies{};  // instead of `copies`
  bool allows_any_region = false;          // for keyspaces that had replicas per region
  std::uint32_t partitions = 0;            // for the only keyspace; 0: as many as it had
  bool skips_existing = false;             // instead of refusing because a keyspace exists
};
// Each keyspace is created closed, filled, compared with the backup by hash, and then opened. One
// that an interrupted restore has left is filled anew. Any other of the same name is never touched.
// Returns what was restored, under its new name.
Result<Manifest> restore(Client& client, AdminClient& admin, const RestoreOptions& options, const Reporter& reporter);

}  // namespace rift::backup
