// The durable storage of a node. apply() makes a batch visible at once; sync() makes everything
// applied so far durable. After a crash, a prefix of the applied batches survives. Called from
// the shard's thread; before that one starts, from the thread that creates the node. While that
// thread waits for other shards, they may all read and pin() at once. Implemented by
// engine (RocksDB) and chaos/sim (SimDisk); tests/contract runs one suite against both.
//
// An error of apply() or sync() ends the process, and nothing is retried. The only exception is
// Code::overloaded.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/result.h"
#include "base/task.h"

namespace rift::env {

// Each table is a column family. Numbers are never reused.
enum class Table : std::uint8_t { meta = 0, log = 1, state_cp = 2, state_ap = 3, hint = 4, ledger = 5 };
constexpr std::size_t table_count = 6;

// An ordered list of changes that is applied atomically. All keys share one buffer, so an
// operation needs no allocation for its key.
class WriteBatch {
 public:
  enum class Kind : std::uint8_t { put, erase, erase_range };
  // The views are valid until the batch changes.
  struct Entry {
    Table table = Table::meta;
    Kind kind = Kind::put;
    ByteView key;    // erase_range: the first key
    ByteView value;  // put: the value; erase_range: the key after the last one
    bool is_tombstone = false;
  };
  // A point to truncate back to, when a replica has failed within a shared Turn.
  struct Mark {
    std::size_t operations = 0;
  };

  void put(Table table, ByteView key, Bytes value);
  // A put that replaces the value of a deleted key by a small record of the delete. On a full disk
  // the store frees the space of the value, as it does after an erase.
  void put_tombstone(Table table, ByteView key, Bytes record);
  void erase(Table table, ByteView key);
  // Deletes from `first` to before `last`. Unlike in a Range, an empty `last` means that nothing is
  // deleted.
  void erase_range(Table table, ByteView first, ByteView last);
  void append(WriteBatch later);

  std::size_t size() const { return operations_.size(); }
  bool empty() const { return operations_.empty(); }
  std::size_t bytes() const { return bytes_; }
  Entry at(std::size_t i) const {
    ASSERT(i < operations_.size());
    const Operation& operation = operations_[i];
    return Entry{.table = operation.table,
                 .kind = operation.kind,
                 .key = ByteView(keys_.data() + operation.key_offset, operation.key_size),
                 .value = operation.value.view(),
                 .is_tombstone = operation.is_tombstone};
  }
  const Bytes& value_at(std::size_t i) const { return operations_[i].value; }
  Mark mark() const { return Mark{operations_.size()}; }
  void truncate(Mark mark);
  void clear();

 private:
  struct Operation {
    Table table;
    Kind kind;
    bool is_tombstone = false;
    std::uint32_t key_offset;
    std::uint32_t key_size;
    Bytes value;
  };
  void add(Table table, Kind kind, ByteView key, Bytes value);

  std::string keys_;
  std::vector<Operation> operations_;
  std::size_t bytes_ = 0;
};

struct KeyValue {
  std::string key;
  Bytes value;
  friend bool operator==(const KeyValue&, const KeyValue&) = default;
};

// From `first` (included) to `last` (excluded). An empty `last` means the end of the table.
struct Range {
  std::string first;
  std::string last;
};

struct Fetched {
  std::string key;
  std::optional<Bytes> value;  // nothing: the key is absent
};
using ListKeys = std::function<std::vector<std::string>()>;

class Reader {
 public:
  virtual ~Reader() = default;
  // Returns nothing for an absent key, and Code::corruption if the record is unreadable.
  virtual Result<std::optional<Bytes>> get(Table table, ByteView key) = 0;
  // Like get(), but reads from the disk, past every cache. A record counts as corrupt only if this
  // result is corrupt too.
  virtual Result<std::optional<Bytes>> reread(Table table, ByteView key) { return get(table, key); }
  // Returns up to `keys_max` pairs of `range` in key order. Stops after the pair that exceeds
  // `bytes_max`.
  virtual Result<std::vector<KeyValue>> scan(Table table, const Range& range, std::size_t keys_max,
                                             std::size_t bytes_max) = 0;
  // Reads several keys at a lower cost than get(). It may leave out any of them, and does so with
  // unreadable records, and once the values are large.
  virtual std::vector<Fetched> get_many(Table table, std::vector<std::string> keys);
  // Announces keys that the caller will get() next. A cache may fetch its misses together.
  virtual void prefetch(Table, const ListKeys&) {}
};

// The store as it was at one moment. Turn::pin() allows one at a time on a node, and its holder
// must release it in bounded time.
class Snapshot : public Reader {
 public:
  // Returns the approximate size of `range`. The cost does not depend on that size.
  virtual std::uint64_t about_bytes(Table table, const Range& range) = 0;
};

// Whether the store keeps up. Checked before each Turn, so that apply() does not stall. If it does
// not keep up, replicas refuse puts, except those of `_system`, and still take deletes.
enum class Pressure : std::uint8_t { none, stalled, disk_full };

// The space of the store's disk. If less than the reserve is free, Pressure is disk_full, and the
// store keeps that space for its own work. Zeros mean: not known.
struct Space {
  std::uint64_t free_bytes = 0;
  std::uint64_t reserve_bytes = 0;
  bool is_full() const { return free_bytes < reserve_bytes; }
  friend bool operator==(const Space&, const Space&) = default;
};

// The state of the work that Engine::reclaim() has started.
struct Reclaiming {
  std::uint64_t stored_bytes = 0;  // of the store's tables, blob files and logs
  bool is_running = false;
  std::string failure{};       // why the last run did not finish; empty: it did
  std::uint64_t finished = 0;  // runs that have ended since the store was opened
};

class Engine : public Reader {
 public:
  // The batch is atomic, visible to reads at once, and durable after a later sync.
  // Code::overloaded: the disk has no space for the log. Nothing was applied, and the caller may
  // retry the batch later.
  virtual Result<void> apply(const WriteBatch& batch) = 0;
  // Posts `done` to the shard's executor once everything applied before this call is durable.
  // Requests that arrive while a sync runs share the next one. A failed sync never posts: it ends
  // the process or the simulated node.
  virtual void sync(Task done) = 0;
  virtual Pressure pressure() = 0;
  virtual Space space() { return {}; }
  virtual std::unique_ptr<Snapshot> pin() = 0;
  // Starts to free the disk space of all deleted data, in the background.
  virtual void reclaim() {}
  virtual Reclaiming reclaiming() { return {}; }
};

}  // namespace rift::env
