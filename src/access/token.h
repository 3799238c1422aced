// Tokens: the secrets by which users identify themselves. A token has 256 random bits, so a plain
// SHA-256 is enough to store it. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace rift::access {

constexpr std::string_view token_prefix = "rift_";

Result<std::string> make_token();
std::string hash_token(std::string_view token);
// The token in the value of an Authorization header; empty if it has none.
std::string_view bearer_token(std::string_view authorization);

}  // namespace rift::access
