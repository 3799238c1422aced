// Creates directories that survive a power loss. A new directory is an entry of its parent and
// becomes durable only when the parent is synced. Without that sync, a node could acknowledge
// writes into a directory that is gone after a crash. The engine calls this when it opens a
// store, before it writes data there. Blocks.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"

namespace rift::engine {

Result<void> sync_directory(const std::string& path);

// Creates `path` and its missing ancestors, and syncs the parent of each directory that it
// created. Always syncs the parent of `path`: an earlier start may have ended between creation
// and sync. Tests replace `sync`.
Result<void> make_directories(const std::string& path,
                              const std::function<Result<void>(const std::string& directory)>& sync = sync_directory);

// The size of the table files, blob files and logs in `directory`.
std::uint64_t data_file_bytes(const std::string& directory);

// The unit of `st_blocks`, see stat(2).
inline constexpr std::uint64_t stat_block_bytes = 512;

// Returns the last part of a path. It identifies a file, since a store is one directory.
inline std::string name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

}  // namespace rift::engine
