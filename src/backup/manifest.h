// What one backup consists of. A folder holds any number of backups, each in a subfolder with its
// number. A later one may use the layers of earlier ones. Functions with a folder block.
#pragma once

#include <string>
#include <vector>

#include "backup/layer_file.h"
#include "topology/catalog.h"

namespace rift::backup {

struct SavedPartition {
  PartitionId id;
  Revision revision{};  // cp: the state is that of this revision
  Digest digest{};
  std::vector<Layer> layers{};  // the oldest first
  friend bool operator==(const SavedPartition&, const SavedPartition&) = default;
};

struct SavedKeyspace {
  topology::KeyspaceSpec spec;
  std::vector<SavedPartition> partitions{};
  // ap: owners that could not be read. Writes at level ONE that only they held are missing.
  std::vector<NodeId> unread{};
  Digest digest() const;
};

struct Manifest {
  std::uint32_t number = 0;  // from 1
  std::string cluster{};
  WallTime made_at{};
  std::vector<SavedKeyspace> keyspaces{};
  std::vector<topology::User> users{};
  std::vector<std::string> skipped{};  // keyspaces that restore() has left alone; in no file
};

std::string to_text(const Manifest& manifest);
// The input is untrusted. Errors: corruption; unsupported, if a newer release has written it.
Result<Manifest> parse_manifest(const std::string& text);

std::string subfolder_of(std::uint32_t number);  // "000012"
// The numbers of the complete backups, ascending.
std::vector<std::uint32_t> numbers_in(const std::string& folder);
// `number` 0 means the newest.
Result<Manifest> read_manifest(const std::string& folder, std::uint32_t number);
// Checks that every layer exists and has its size. Reads none of them. Errors: corruption.
Result<void> check_layers(const std::string& folder, const Manifest& manifest);
// The state that was saved.
Records read_saved(const std::string& folder, Mode mode, const SavedPartition& partition);

}  // namespace rift::backup
