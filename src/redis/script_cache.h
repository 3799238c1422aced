// The scripts that this node has seen, by the SHA-1 of their text. Clients send a script again when
// they are told NOSCRIPT, so the cache may forget them at any time.
#pragma once

#include <map>
#include <string>

#include "base/bytes.h"

namespace rift::redis {

std::string sha1_hex(ByteView text);

class ScriptCache {
 public:
  std::string add(const Bytes& source);  // returns the hash
  const Bytes* find(ByteView hash) const;
  void clear() { *this = {}; }

 private:
  std::map<std::string, Bytes> sources_;
  std::size_t bytes_ = 0;
};

}  // namespace rift::redis
