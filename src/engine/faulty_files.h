// The file system of RocksDB on a disk with faults (disk_faults.h). Hooks puts its own one on top.
#pragma once

#include <memory>

#include "engine/disk_faults.h"

namespace rocksdb {
class FileSystem;
}

namespace rift::engine {

// Wraps `target`. `faults` must outlive the result and its files.
std::shared_ptr<rocksdb::FileSystem> make_faulty_files(const std::shared_ptr<rocksdb::FileSystem>& target,
                                                       DiskFaults& faults);

}  // namespace rift::engine
