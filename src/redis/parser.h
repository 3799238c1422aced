// Splits the bytes of one connection into commands: arrays of bulk strings, as client libraries
// send them, or lines of words, as people type them. Accepts any bytes, in pieces of any size.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace rift::redis {

// The name of the command, then its arguments. Never empty.
using Words = std::vector<Bytes>;

class Parser {
 public:
  void add(ByteView bytes);
  // Returns nothing if the next command is incomplete. After an error the connection must close:
  // nobody knows where the next command begins. The exception is Code::too_large: such a command
  // was skipped to its end, because a client reads no reply before it has sent everything.
  Result<std::optional<Words>> next();
  std::size_t waiting_bytes() const { return buffer_.size() - begin_; }

 private:
  ByteView rest() const { return ByteView(buffer_).substr(begin_); }
  Result<bool> read_inline();
  Result<bool> read_count();
  Result<bool> read_word();
  Result<std::optional<std::int64_t>> read_header(char type);

  std::string buffer_;
  std::size_t begin_ = 0;  // of what is not parsed yet
  // Of the command that has begun.
  Words words_;
  std::size_t words_left_ = 0;
  std::size_t bytes_ = 0;
  bool is_skipped_ = false;
  std::optional<std::size_t> word_bytes_;  // of the word whose header was read
  std::size_t searched_ = 0;               // so many bytes of an inline command hold no line end
};

}  // namespace rift::redis
