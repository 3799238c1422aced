// What a key is, by the operations on it: each model has its checker. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "chaos/check/history.h"

namespace rift::chaos::check {

enum class Model : std::uint8_t {
  reg,       // a register: read, write, compare-and-set, delete (zone.h, staleness.h, lost.h)
  set,       // elements are added (objects.h, as all that follow)
  list,      // elements are appended
  counter,   // incremented
  stock,     // one item that several clients try to buy
  lock,      // held by one client at a time
  wallet,    // accounts whose sum must stay
  expiring,  // a register with a time to live
  queue,     // jobs that workers run (jobs.h)
  txn,       // all transactions of a keyspace, as one key (isolation.h)
  none,      // operations that nobody checks
};

// The checkers, each for the operations of one key (objects.h).
struct ObjectKey;
struct KeyFinding;
KeyFinding check_set(const ObjectKey& object);
KeyFinding check_list(const ObjectKey& object);
KeyFinding check_counter(const ObjectKey& object);
KeyFinding check_stock(const ObjectKey& object);
KeyFinding check_lock_or_mutex(const ObjectKey& object);
KeyFinding check_wallet(const ObjectKey& object);
KeyFinding check_expiry(const ObjectKey& object);
KeyFinding check_queue(const ObjectKey& object);

// The one description of a model.
struct ModelInfo {
  Model model = Model::none;
  std::string_view name;
  // An operation of either kind gives its key this model.
  std::optional<Kind> kind{};
  std::optional<Kind> other_kind{};
  KeyFinding (*check)(const ObjectKey&) = nullptr;  // null: check_objects() skips the key
  // Whether the final state must show the acknowledged writes. A lock or a key with a time to live
  // vanishes by itself. A wallet is several keys, whose total is checked only in its audits.
  bool stays = false;
  // Reports say "3 counters returned wrong counts".
  std::string_view noun = "key";
  std::string_view anomaly = "returned inconsistent results";
};

inline constexpr ModelInfo models[] = {
    {.model = Model::reg, .name = "register", .stays = true},
    {.model = Model::set,
     .name = "set",
     .kind = Kind::add,
     .check = check_set,
     .stays = true,
     .noun = "cart",
     .anomaly = "had reads with missing or unexpected items"},
    {.model = Model::list,
     .name = "list",
     .kind = Kind::append,
     .check = check_list,
     .stays = true,
     .noun = "list",
     .anomaly = "had reads with missing, unexpected or reordered elements"},
    {.model = Model::counter,
     .name = "counter",
     .kind = Kind::increment,
     .check = check_counter,
     .stays = true,
     .noun = "counter",
     .anomaly = "returned wrong counts"},
    {.model = Model::stock,
     .name = "stock",
     .kind = Kind::buy,
     .check = check_stock,
     .stays = true,
     .noun = "item",
     .anomaly = "had inconsistent sales"},
    {.model = Model::lock,
     .name = "lock",
     .kind = Kind::lock,
     .other_kind = Kind::unlock,
     .check = check_lock_or_mutex,
     .noun = "lock",
     .anomaly = "violated mutual exclusion"},
    {.model = Model::wallet,
     .name = "wallet",
     .kind = Kind::transfer,
     .check = check_wallet,
     .noun = "wallet",
     .anomaly = "had a wrong total balance"},
    {.model = Model::expiring,
     .name = "register with a time to live",
     .check = check_expiry,
     .anomaly = "with a TTL expired too early or too late"},
    {.model = Model::queue,
     .name = "queue",
     .kind = Kind::enqueue,
     .other_kind = Kind::run,
     .check = check_queue,
     .noun = "queue",
     .anomaly = "lost jobs"},
    {.model = Model::txn, .name = "transactions", .stays = true},
    {.model = Model::none, .name = "none"},
};
const ModelInfo& info_of(Model model);
std::string_view to_string(Model model);  // "register", "set", ...

// Whether the operation may have changed its key in a way that no checker knows.
bool is_unknown_write(const Operation* op);
bool has_transactions(std::span<const Operation> operations, std::string_view keyspace);

// `operations` are those of one key.
Model model_of(std::span<const Operation* const> operations);

// The operations of one key, in the order of the history.
struct OfKey {
  std::string_view key;
  std::span<const Operation* const> operations;
};

// The operations of a keyspace, grouped by key. The keys are in no particular order. Transactions
// and all other operations on their keys form one group.
class ByKey {
 public:
  ByKey(std::span<const Operation> operations, std::string_view keyspace);
  ByKey(ByKey&&) = default;  // a copy would point into the original
  ByKey& operator=(ByKey&&) = default;

  auto begin() const { return keys_.begin(); }
  auto end() const { return keys_.end(); }
  void keep(Model model);  // drops the keys of other models

 private:
  std::vector<const Operation*> operations_;
  std::vector<OfKey> keys_;
};
ByKey by_key(std::span<const Operation> operations, std::string_view keyspace);
ByKey by_key(std::span<const Operation> operations, std::string_view keyspace, Model model);

}  // namespace rift::chaos::check
