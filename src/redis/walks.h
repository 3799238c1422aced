// The commands that walk over a whole keyspace: SCAN, KEYS, DBSIZE and FLUSHDB. They go page by
// page, so they are atomic only in a keyspace that fits one page.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "redis/cursors.h"
#include "redis/outbox.h"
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
  Walks(StoreCalls& store, Cursors& cursors, ReplyBudget& budget) : store_(store), cursors_(cursors), budget_(budget) {}

  // After an error, `done` is not called.
  Result<void> scan(const Order& order);
  Result<void> list(const Order& order);  // KEYS and DBSIZE
  Result<void> flush(const Order& order);

 private:
  struct Listing;
  struct Flush;
  void list_page(const std::shared_ptr<Listing>& listing);
  void flush_page(const std::shared_ptr<Flush>& flush, const Bytes& from);

  StoreCalls& store_;
  Cursors& cursors_;
  ReplyBudget& budget_;
};

}  // namespace rift::redis
