// A keyspace of a cluster, and the calls on its keys. Keys and values are any bytes: keys have at
// most 4 KiB, values 1 MiB. Every call has an async_ form, which returns a Call and does not block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "riftkv/answer.h"
#include "riftkv/options.h"
#include "riftkv/scan.h"
#include "riftkv/txn.h"
#include "riftkv/watch.h"

namespace riftkv {

class Deleted {
 public:
  // cp: whether the key had a value. Throws Failure in an ap keyspace.
  bool existed() const;

 private:
  friend struct detail::Access;
  std::optional<bool> existed_;
};

using Pairs = std::vector<std::pair<std::string, std::string>>;
using Elements = std::vector<std::string>;
// Gets the number of completed pairs or deleted keys, on the client's thread.
using Progress = std::function<void(std::size_t ended)>;

// Cheap to copy, and any number of threads may share one. It keeps its client alive.
class Keyspace {
 public:
  const std::string& name() const { return name_; }

  // A read of an absent key is done too: its item is not found().
  Answer<Item> get(std::string_view key, const ReadOptions& options = {}) const;
  // One item for each key, in their order. cp: the keys of a partition are read atomically.
  Answer<std::vector<Item>> multi_get(std::vector<std::string> keys, const ReadOptions& options = {}) const;
  Scan scan(std::string_view prefix, const ScanOptions& options = {}) const;
  Scan scan(const Range& range, const ScanOptions& options = {}) const;

  Answer<Version> put(std::string_view key, std::string_view value, const WriteOptions& options = {}) const;
  Answer<Deleted> del(std::string_view key, const WriteOptions& options = {}) const;
  // Writes the pairs independently, in any order, each with its own deadline. Returns their number.
  // It is done if all are, and not done if none was; Error::unwritten lists the others.
  Answer<std::size_t> put_all(Pairs pairs, const WriteOptions& options = {}, Progress progress = {}) const;

  // cp, and ap counters: adds to a decimal number, and returns the sum. An absent key counts as 0.
  // The sum of an ap counter includes only the increments that the coordinator has received.
  Answer<std::int64_t> add(std::string_view key, std::int64_t amount, const WriteOptions& options = {}) const;

  // ap keyspaces with siblings, where put() adds one more. These two remove the siblings that the
  // context `seen` covers, and keep concurrent ones.
  Answer<Version> replace(std::string_view key, const Context& seen, std::string_view value,
                          const WriteOptions& options = {}) const;
  Answer<Version> discard(std::string_view key, const Context& seen, const WriteOptions& options = {}) const;

  // ap keyspaces of sets; at most 1,024 elements in a call. An add wins over a concurrent remove.
  Answer<Version> add_elements(std::string_view key, const Elements& elements, const WriteOptions& options = {}) const;
  Answer<Version> remove_elements(std::string_view key, const Elements& elements,
                                  const WriteOptions& options = {}) const;

  // The rest is for cp keyspaces.

  // Writes the key of `seen`, unless it has changed since that was read.
  Answer<Version> cas(const Item& seen, std::string_view value, const WriteOptions& options = {}) const;
  Answer<Version> put_if_absent(std::string_view key, std::string_view value, const WriteOptions& options = {}) const;
  Txn txn() const { return {core_, name_}; }
  // Returns how many keys were deleted. It is not atomic: if it ends halfway, its outcome is
  // unknown, and it can be repeated. Only Range::all() deletes everything, not an empty prefix.
  // The deadline applies to each step of up to 1,024 keys.
  Answer<std::uint64_t> del_range(const Range& range, const WriteOptions& options = {}, Progress progress = {}) const;
  // When this is done, the watch has started and reports every later change.
  Answer<Watch> watch(const Range& range, const WatchOptions& options = {}) const;
  // If another holder has it: not done, condition_failed, and Error::current names the holder.
  Answer<Lock> lock(std::string_view key, const LockOptions& options = {}) const;

  Call<Item> async_get(std::string_view key, const ReadOptions& options = {}) const;
  Call<std::vector<Item>> async_multi_get(std::vector<std::string> keys, const ReadOptions& options = {}) const;
  Call<Version> async_put(std::string_view key, std::string_view value, const WriteOptions& options = {}) const;
  Call<Deleted> async_del(std::string_view key, const WriteOptions& options = {}) const;
  Call<std::size_t> async_put_all(Pairs pairs, const WriteOptions& options = {}, Progress progress = {}) const;
  Call<Version> async_cas(const Item& seen, std::string_view value, const WriteOptions& options = {}) const;
  Call<Version> async_put_if_absent(std::string_view key, std::string_view value,
                                    const WriteOptions& options = {}) const;
  Call<std::int64_t> async_add(std::string_view key, std::int64_t amount, const WriteOptions& options = {}) const;
  Call<Version> async_replace(std::string_view key, const Context& seen, std::string_view value,
                              const WriteOptions& options = {}) const;
  Call<Version> async_discard(std::string_view key, const Context& seen, const WriteOptions& options = {}) const;
  Call<Version> async_add_elements(std::string_view key, const Elements& elements,
                                   const WriteOptions& options = {}) const;
  Call<Version> async_remove_elements(std::string_view key, const Elements& elements,
                                      const WriteOptions& options = {}) const;
  Call<std::uint64_t> async_del_range(const Range& range, const WriteOptions& options = {},
                                      Progress progress = {}) const;
  Call<Watch> async_watch(const Range& range, const WatchOptions& options = {}) const;
  Call<Lock> async_lock(std::string_view key, const LockOptions& options = {}) const;

 private:
  friend class Client;
  Keyspace(std::shared_ptr<detail::Core> core, std::string name) : core_(std::move(core)), name_(std::move(name)) {}

  std::shared_ptr<detail::Core> core_;
  std::string name_;
};

}  // namespace riftkv
