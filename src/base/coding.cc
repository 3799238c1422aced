#include "base/coding.h"

#include <bit>
#include <cstring>

namespace rift {
namespace {

static_assert(std::endian::native == std::endian::little, "the key encoding requires a little-endian machine");

template <class Integer>
void put_memory_of(std::string& out, Integer value) {
  char bytes[sizeof(Integer)];
  std::memcpy(bytes, &value, sizeof bytes);
  out.append(bytes, sizeof bytes);
}

template <class Integer>
Integer get_big_endian(ByteView data) {
  Integer value = 0;
  for (char c : data) value = static_cast<Integer>((value << 8) | static_cast<std::uint8_t>(c));
  return value;
}

}  // namespace

void put_u32(std::string& out, std::uint32_t value) { put_memory_of(out, __builtin_bswap32(value)); }
void put_u64(std::string& out, std::uint64_t value) { put_memory_of(out, __builtin_bswap64(value)); }

Result<ByteView> KeyReader::take(std::size_t size) {
  if (rest_.size() < size) return fail(Code::corruption, "corrupt storage key: it is too short");
  const ByteView taken = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return taken;
}

Result<std::uint32_t> KeyReader::u32() { return get_big_endian<std::uint32_t>(TRY(take(4))); }
Result<std::uint64_t> KeyReader::u64() { return get_big_endian<std::uint64_t>(TRY(take(8))); }

std::string end_of_prefix(ByteView prefix) {
  std::string end(prefix);
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (!end.empty()) end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return end;
}

}  // namespace rift
