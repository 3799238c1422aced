// The RocksDB options and the names of what the store holds. Each table is a column family; the
// default family holds only the engine's own record, the batch marker. Used by engine.cc and
// inspect.cc.
#pragma once

#include <optional>
#include <string>

#include "engine/engine.h"

namespace rocksdb {
struct DBOptions;
struct ColumnFamilyOptions;
}  // namespace rocksdb

namespace rift::engine {

// The first record of every batch, in the default family: the number of the batch, counted from
// 1, and the last batch that was durable when this one was written. A gap in the numbers is a
// hole in the log. The second number tells whether the missing batches were durable (damage) or
// not (a torn tail, which may happen in a crash).
struct Marker {
  std::uint64_t number = 0;
  std::uint64_t durable = 0;
  friend bool operator==(const Marker&, const Marker&) = default;
};
inline constexpr const char* marker_key = "batch";
std::string encode(const Marker& marker);
std::optional<Marker> decode_marker(ByteView bytes);

inline constexpr const char* journal_name = "journal";
const char* table_name(env::Table table);
rocksdb::DBOptions database_options(const Options& options);
// Column families are ordered: default, the tables by number, journal.
rocksdb::ColumnFamilyOptions journal_options(const Options& options);
rocksdb::ColumnFamilyOptions default_family_options();
// `cache` is a std::shared_ptr<rocksdb::Cache>, shared by all tables.
rocksdb::ColumnFamilyOptions family_options(const Options& options, env::Table table,
                                            const std::shared_ptr<void>& cache);
std::shared_ptr<void> make_block_cache(const Options& options);

}  // namespace rift::engine
