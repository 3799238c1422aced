// Reads one line of a JSON Lines file as a pair. Pure.
#pragma once

#include <set>
#include <string>

#include "base/result.h"
#include "pairs/pair.h"

namespace rift::pairs {

// Accepts {"key":"a","value":"1","ttl":"10s"}. Bytes that are not text are given as key_base64 and
// value_base64, as `rift get -o json` prints them. Adds the names of other fields to `ignored`.
// A value that is not a string is taken as it is written.
Result<Pair> pair_of_json(const std::string& line, std::set<std::string>& ignored, const PairLayout& layout = {});

}  // namespace rift::pairs
