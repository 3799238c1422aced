#include "redis/script_cache.h"

#include <openssl/sha.h>

#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "redis/limits.h"
#include "redis/words.h"

namespace rift::redis {

std::string sha1_hex(ByteView text) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

std::string ScriptCache::add(const Bytes& source) {
  constexpr std::size_t entry_bytes = 256;
  std::string hash = sha1_hex(source);
  if (sources_.contains(hash)) return hash;
  if (bytes_ + source.size() + entry_bytes > cached_script_bytes_max) clear();
  bytes_ += source.size() + entry_bytes;
  sources_[hash] = source;
  return hash;
}

const Bytes* ScriptCache::find(ByteView hash) const {
  const auto found = sources_.find(ascii_lower(hash));
  return found == sources_.end() ? nullptr : &found->second;
}

}  // namespace rift::redis
