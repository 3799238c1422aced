// Integers in big-endian order, for keys on disk that sort like their numbers, and a reader that
// checks bounds.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace rift {

void put_u32(std::string& out, std::uint32_t value);
void put_u64(std::string& out, std::uint64_t value);

// Returns the first key after all keys that begin with `prefix`, or "" if no key follows them.
std::string end_of_prefix(ByteView prefix);

// Reads values from the front of a view. Reading past the end is Code::corruption.
class KeyReader {
 public:
  explicit KeyReader(ByteView data) : rest_(data) {}
  Result<std::uint32_t> u32();
  Result<std::uint64_t> u64();
  ByteView rest() const { return rest_; }

 private:
  Result<ByteView> take(std::size_t size);
  ByteView rest_;
};

}  // namespace rift
