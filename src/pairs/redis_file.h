// Recognizes the files that users bring from Redis, which only the Redis port can load. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace rift::pairs {

struct RedisFileGuess {
  std::string_view separators;  // between key and value, in the format that the file would have
  bool trusts_format = false;   // a line with a separator is data, even if it begins with SET
};

// Says what the file that begins with `head` is, and how to load it: "is a Redis snapshot ...".
// Returns nothing for any other file.
std::optional<std::string> describe_redis_file(std::string_view head, const RedisFileGuess& guess);

}  // namespace rift::pairs
