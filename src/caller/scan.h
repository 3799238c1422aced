// Scan: reads the keys of a range page by page, across all partitions of a keyspace. cp: in the
// order of keys. ap: by partition, then by hash; there a cursor allows another process to continue.
//
// Each partition has its own position and a buffer of items. In a cp keyspace, a key is returned
// only when every unfinished partition has an item to compare it with. Each page of a partition is
// from one revision, but several pages are not a snapshot. No I/O and not thread-safe; used by the
// SDK and by simulated clients.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "base/limits.h"
#include "caller/operation.h"
#include "topology/catalog.h"

namespace rift::caller {

struct ScanRange {
  std::string keyspace{};
  Bytes first{};
  Bytes end{};                                          // empty: the end of the keyspace
  std::uint32_t keys_max = limits::scan_page_keys_max;  // per page, and per answer of a partition
  bool keys_only = false;
  Level level = Level::unspecified;
  std::string cursor{};      // ap: from Scan::cursor() of an earlier scan of the same range
  Duration max_staleness{};  // cp: of each page; see Request
};

using ScanWish = ScanRange;  // the name in earlier releases of the SDK

class Scan {
 public:
  // Begins at the start of the range, whatever range.cursor says. `keys_max` must not be 0.
  Scan(ScanRange range, const topology::Keyspace& keyspace) : Scan(std::move(range), keyspace, Position()) {}
  // Begins at range.cursor, if it is set. Errors: invalid, if it is not from a scan of this
  // keyspace.
  static Result<Scan> create(ScanRange range, const topology::Keyspace& keyspace);

  // Whether the keys come in the order of their hashes, as in an ap keyspace.
  bool is_by_hash() const { return by_hash_; }
  // The operations whose answers are needed before the next page(): at most one for each partition
  // whose buffer is empty.
  std::vector<Operation> wanted() const;
  // Passes in the results of one of these operations, whose outcome must be `done`.
  void take(PartitionId partition, Results results);
  // Changes ScanRange::keys_max from now on; must not be 0.
  void limit_page(std::uint32_t keys_max) { range_.keys_max = keys_max; }
  // ap: the position of the next page; empty at the end.
  std::string cursor() const;
  // cp: the key from which the next page is read; empty at the end.
  Bytes next_key() const;
  // Returns the next keys in order. Pass in the answers to wanted() first. The page is short, or
  // empty, if a partition has more keys but none of them here: then ask wanted() again.
  std::vector<Item> page();
  bool is_over() const;
  // The revision of each partition's latest page.
  std::map<PartitionId, Revision> revisions() const;

 private:
  // From ScanRange::cursor. Zero: the start of the range.
  struct Position {
    PartitionId partition{};
    Bytes key{};
  };
  Scan(ScanRange range, const topology::Keyspace& keyspace, const Position& from);
  static Result<Position> parse_cursor(const std::string& text, const topology::Keyspace& keyspace);
  struct Cursor {
    Bytes next{};
    bool has_ended = false;
    std::deque<Item> items{};
    Revision revision{};
    bool is_over() const { return has_ended && items.empty(); }
    const Bytes& position() const { return items.empty() ? next : items.front().key; }
  };
  ScanRange range_;
  bool by_hash_ = false;
  std::map<PartitionId, Cursor> cursors_;
};

}  // namespace rift::caller
