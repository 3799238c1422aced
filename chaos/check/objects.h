// Checkers for keys that are more than registers (model.h): sets, lists, counters, stocks, locks,
// wallets, and registers with a time to live. Each finds the keys whose answers fit no single order
// of the operations, or that broke a rule of their own, such as two holders of one lock. An attempt
// with an unknown outcome may have happened once or not at all. Pure functions, called after a run.
//
// In a cp keyspace every finding is a violation. An ap keyspace promises none of this, except that
// no value comes from nowhere: there the findings are what availability has cost.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "chaos/check/history.h"
#include "chaos/check/model.h"
#include "chaos/check/zone.h"

namespace rift::chaos::check {

struct ObjectFinding {
  Model model = Model::none;
  KeyFinding finding;  // its answer is never yes
};

struct ObjectsReport {
  std::uint64_t keys = 0;
  std::uint64_t operations = 0;
  std::vector<ObjectFinding> findings;  // violations first, then by key
};

// Whether a key must be gone soon after its time to live.
enum class Expiry : std::uint8_t { prompt, eventual };

// The final state, if given, counts as a last read of each key.
ObjectsReport check_objects(std::span<const Operation> operations, std::string_view keyspace,
                            const FinalState* final_state, Expiry expiry = Expiry::prompt, SearchBudget budget = {});

// What a checker gets: the operations of one key. model.h names the checker of each model.
struct ObjectKey {
  std::string key;
  std::span<const Operation* const> operations;
  // Those that were done, and the final state as the last one.
  std::vector<const Operation*> reads;
  // The write that gave a set, list or counter its first value, before all other operations.
  const Operation* opening = nullptr;
  // For how long the keyspace acknowledged no write, in all. Leases do not end meanwhile.
  Duration standstill{};
  Expiry expiry = Expiry::prompt;
  SearchBudget* budget = nullptr;  // shared by the keys of the keyspace
};
KeyFinding check_elements(const ObjectKey& object, bool is_list);
KeyFinding check_lock(const ObjectKey& object);
// The part of that which needs no clock: a later holder gets a greater token.
KeyFinding check_fencing_tokens(const std::string& key, std::span<const Operation* const> operations);

// The first moment at which the time to live or the lease can be over.
Time end_of_lease(const Operation& op);

// Adds the times at which the operation began and ended: "n1's add of milk (8.2 s)".
std::string describe(const Operation& op);

}  // namespace rift::chaos::check
