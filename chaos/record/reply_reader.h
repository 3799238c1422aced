// Splits the bytes that a Redis server sends into replies, in RESP2 or RESP3. Accepts any bytes, in
// pieces of any size. (Debian 12's hiredis reads only RESP2.)
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "redis/reply.h"

namespace rift::chaos::record {

class ReplyReader {
 public:
  void add(ByteView bytes);
  // Returns nothing if the next reply is incomplete. Maps and sets become arrays. After an error
  // the connection must close.
  Result<std::optional<redis::Reply>> next();

 private:
  Result<std::optional<redis::Reply>> read_element();

  std::string buffer_;
  std::size_t begin_ = 0;           // of the bytes that are not parsed yet
  std::size_t reply_bytes_ = 0;     // parsed so far, of the current reply
  std::vector<redis::Reply> open_;  // nested arrays; `number` is how many elements each lacks
};

}  // namespace rift::chaos::record
