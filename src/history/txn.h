// The steps of a list-append transaction (Kind::txn). Such an operation has no key. Its value holds
// the steps as Jepsen writes them: [["append","x",3],["r","y",[1,2]]]. Pure functions.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "history/history.h"

namespace rift::history {

struct MicroOp {
  Kind kind = Kind::read;  // or append
  std::string key{};
  std::string element{};            // append: no other append to this key may have it
  std::vector<std::string> list{};  // read: what it returned, if the transaction is done
  friend bool operator==(const MicroOp&, const MicroOp&) = default;
};

// Writes elements that are integers as numbers, and an empty list as null.
Text txn_value(std::span<const MicroOp> steps);
// Accepts untrusted text. Error: invalid.
Result<std::vector<MicroOp>> parse_txn(std::string_view value);
std::vector<MicroOp> steps_of(const Operation& op);  // none unless it is a transaction
std::set<std::string, std::less<>> keys_of_txns(std::span<const Operation> operations, std::string_view keyspace);

}  // namespace rift::history
