// Opens a RocksDB database. Versions of RocksDB differ in how they return it.
#pragma once

#include <memory>
#include <string>
#include <vector>

namespace rocksdb {
class ColumnFamilyHandle;
class DB;
class Status;
struct ColumnFamilyDescriptor;
struct DBOptions;
}  // namespace rocksdb

namespace rift::engine {

struct OpenRequest {
  const rocksdb::DBOptions& options;
  const std::string& path;
  const std::vector<rocksdb::ColumnFamilyDescriptor>& families;
  bool is_read_only = false;
};

// On success, sets `db` and one handle for each family.
rocksdb::Status open_rocksdb(const OpenRequest& request, std::vector<rocksdb::ColumnFamilyHandle*>& handles,
                             std::unique_ptr<rocksdb::DB>& db);

}  // namespace rift::engine
