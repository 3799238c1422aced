// Transactions and locks, both of cp keyspaces.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "riftkv/answer.h"
#include "riftkv/options.h"

namespace riftkv {

namespace detail {
struct Held;
}

struct Released {};

// A lock that this program has acquired. A thread renews its lease until it is released or lost, or
// until the last copy of this object is destroyed. A paused program may have lost it without
// knowing: guard writes with Txn::if_held().
class Lock {
 public:
  std::uint64_t fence() const;  // the fencing token; increases with each new holder
  bool is_lost() const;         // true as soon as it may no longer be held
  Answer<Released> release() const { return async_release().wait(); }
  Call<Released> async_release() const;

 private:
  friend struct detail::Access;
  explicit Lock(std::shared_ptr<detail::Held> held) : held_(std::move(held)) {}
  std::shared_ptr<detail::Held> held_;
};

class Committed {
 public:
  // The item after a step. Steps are numbered from 0, and conditions do not count. Throws Failure
  // if there is no such step, or if the commit was retried and its results were too large to be
  // kept.
  const Item& step(std::size_t index) const;

  struct Part {
    std::uint32_t partition = 0;
    // 0 if nothing was written there, or if the response does not tell, as after a retry. The
    // version of a written item then has revision 0 too, and meets no condition: read the key.
    std::uint64_t revision = 0;
  };
  // The partitions of a two-phase commit; empty if the transaction needed none.
  const std::vector<Part>& parts() const { return parts_; }

 private:
  friend struct detail::Access;
  std::vector<Item> steps_;
  std::vector<Part> parts_;
};

// If all conditions hold, all steps run atomically. If not, nothing happens, and the answer is
// that of a failed cas(): not done, condition_failed. The keys may be any of the keyspace. At most
// 128 conditions and steps, or else 1,024 gets, which read one consistent state.
class [[nodiscard]] Txn {
 public:
  // The key has not been written since `seen` was read. If it was absent, it still is.
  Txn& if_unchanged(const Item& seen);
  Txn& if_version(std::string_view key, const Version& version);
  Txn& if_equals(std::string_view key, std::string_view value);
  Txn& if_absent(std::string_view key);
  Txn& if_exists(std::string_view key);
  Txn& if_held(const Lock& lock);
  // These compare the value as a number. An absent key counts as 0. All four are false for a value
  // that is no 64-bit decimal integer.
  Txn& if_less_than(std::string_view key, std::int64_t number);
  Txn& if_at_most(std::string_view key, std::int64_t number);
  Txn& if_greater_than(std::string_view key, std::int64_t number);
  Txn& if_at_least(std::string_view key, std::int64_t number);

  Txn& get(std::string_view key);
  Txn& put(std::string_view key, std::string_view value, Duration ttl = {});
  Txn& add(std::string_view key, std::int64_t amount, Duration ttl = {});
  Txn& del(std::string_view key);

  Answer<Committed> commit(const WriteOptions& options = {}) const { return async_commit(options).wait(); }
  Call<Committed> async_commit(const WriteOptions& options = {}) const;

  Txn(const Txn& other);
  Txn& operator=(const Txn& other);
  ~Txn();

 private:
  friend class Keyspace;
  struct Draft;
  Txn(std::shared_ptr<detail::Core> core, std::string keyspace);

  std::unique_ptr<Draft> draft_;  // never null
};

}  // namespace riftkv
