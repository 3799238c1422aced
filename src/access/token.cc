#include "access/token.h"

#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include "base/text.h"

namespace rift::access {

Result<std::string> make_token() {
  std::array<unsigned char, 32> secret{};
  if (RAND_bytes(secret.data(), secret.size()) != 1)
    return fail(Code::io, "cannot get random bytes from the operating system");
  return fmt::format("{}{:02x}", token_prefix, fmt::join(secret, ""));
}

std::string hash_token(std::string_view token) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(token.data()), token.size(), hash.data());
  return {hash.begin(), hash.end()};
}

std::string_view bearer_token(std::string_view authorization) {
  constexpr std::string_view scheme = "bearer ";
  if (ascii_lower(std::string(authorization.substr(0, scheme.size()))) != scheme) return {};
  authorization.remove_prefix(std::min(authorization.find_first_not_of(' ', scheme.size()), authorization.size()));
  return authorization.substr(0, authorization.find_first_of(" \t"));
}

}  // namespace rift::access
