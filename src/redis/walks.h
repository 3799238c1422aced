// The commands that walk over a whole keyspace: SCAN, KEYS, DBSIZE and FLUSHDB. They go page by
// page, so they are atomic only in a keyspace that fits one page.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/rng.h"
#include "redis/parser.h"
#include "redis/reply.h"
#include "redis/store_calls.h"
#include "topology/catalog.h"

namespace rift::redis {

class Walks {
 public:
  struct Order {
    Words words;
    const topology::Keyspace& keyspace;
    Level level = Level::unspecified;
    std::function<void(const Reply&)> done;
  };
  Walks(StoreCalls& store, Rng& random);

  // After an error, `done` is not called.
  Result<void> scan(const Order& order);
  Result<void> list(const Order& order);  // KEYS and DBSIZE
  Result<void> flush(const Order& order);

 private:
  struct Listing;
  struct Flush;
  void list_page(const std::shared_ptr<Listing>& listing);
  void flush_page(const std::shared_ptr<Flush>& flush, const Bytes& from);
  std::uint64_t remember(KeyspaceId keyspace, Bytes position);

  StoreCalls& store_;
  // Clients take a cursor for a number, and pass it between their connections. So the node
  // remembers the position that each number stands for.
  struct Cursor {
    KeyspaceId keyspace;
    Bytes position;
  };
  std::map<std::uint64_t, Cursor> cursors_;
  std::uint64_t last_cursor_;  // begins at random, so that another node's cursor is refused
};

}  // namespace rift::redis
