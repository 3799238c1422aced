// What a key is, by the operations on it: each model has its checker. Pure functions.
#pragma once

#include <cstdint>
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
