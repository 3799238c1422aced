// A key and value that `rift mput` reads from a file or the command line.
#pragma once

#include <optional>
#include <string>

#include "base/time.h"

namespace rift::pairs {

struct Pair {
  std::string key;
  std::string value;
  std::optional<Duration> ttl;  // from the file; absent: that of --ttl
  std::string rows{};           // of an export: Item::rows
};

// Where the pairs stand in a table or in JSON Lines, as the flags say.
struct PairLayout {
  std::optional<bool> has_header{};  // absent: the first row decides
  // A name, a column's number from 1, or a path into a JSON object. Empty: the default.
  std::string key{};
  std::string value{};
  bool only_warns = false;  // of a row that is probably a header or a total
  bool is_whole = false;    // the value is the whole JSON object
};

}  // namespace rift::pairs
