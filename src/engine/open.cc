#include "engine/open.h"

#include <rocksdb/db.h>
#include <rocksdb/version.h>

namespace rift::engine {

rocksdb::Status open_rocksdb(const OpenRequest& request, std::vector<rocksdb::ColumnFamilyHandle*>& handles,
                             std::unique_ptr<rocksdb::DB>& db) {
#if ROCKSDB_MAJOR >= 10
  std::unique_ptr<rocksdb::DB> opened;
#else
  rocksdb::DB* opened = nullptr;
#endif
  rocksdb::Status status =
      request.is_read_only
          ? rocksdb::DB::OpenForReadOnly(request.options, request.path, request.families, &handles, &opened)
          : rocksdb::DB::Open(request.options, request.path, request.families, &handles, &opened);
  db = std::unique_ptr<rocksdb::DB>(std::move(opened));  // NOLINT(performance-move-const-arg)
  return status;
}

}  // namespace rift::engine
