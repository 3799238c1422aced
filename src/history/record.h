// Turns a request and its answer (src/kv) into an operation of a history. Used by the SDK and by
// chaos/load. Pure functions.
#pragma once

#include <string>

#include "history/history.h"
#include "kv/request.h"

namespace rift::history {

// The name of an operation that deletes a range of keys: from `key` to `expected`.
constexpr const char* deleted_range = "delete of a range";
// Begins the name of a key that is recorded in hexadecimal.
constexpr std::string_view hex_prefix = "hex:";
// The name of a FaultRecord which says that its keyspace is ap.
constexpr const char* ap_keyspace = "ap_keyspace";

// What was asked: kind, keyspace, key, value, condition, level and time to live. Times, node and
// numbers are left to the caller. Operations on several keys become Kind::other.
struct Asked {
  const std::string& keyspace;
  Verb verb = Verb::get;
  Level level = Level::unspecified;
  const Bytes& key;
  const Bytes& value;
  const Condition& condition;
  const Boxed<Operands>& operands;
  Duration max_staleness{};
};
Operation record_of(const Asked& asked);

// The value that an answer shows. Of a set or of siblings: all their words, each once, separated by
// spaces.
Value value_in(const Response& response);

// Adds the outcome, its reason and the version. A read without an answer is unknown: the SDK calls
// it not done.
void note_outcome(Operation& op, const Response& response);
// The same, and what the answer showed: the value that was read, or that a failed condition found.
// A read of a set or of siblings also notes their number, in Operation::seen.
void note_answer(Operation& op, const Response& response);

// How the SDK records what programs store. Values above 1 KiB, and those that are no text, by their
// hash; keys that are no text by their bytes in hex.
Text recorded_value(std::string_view value);
Text recorded_key(std::string_view key);

// The form of Operation::version. Empty for no version.
std::string version_text(const Version& version);

}  // namespace rift::history
