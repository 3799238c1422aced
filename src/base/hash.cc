#include "base/hash.h"

#include <array>
#include <cstring>

#include <xxhash.h>

#if defined(__x86_64__)
#include <nmmintrin.h>
#endif

namespace rift {
namespace {

constexpr std::uint32_t castagnoli_reversed = 0x82f63b78U;

constexpr std::array<std::array<std::uint32_t, 256>, 8> make_tables() {
  std::array<std::array<std::uint32_t, 256>, 8> tables{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1U) != 0 ? castagnoli_reversed : 0U);
    tables[0][i] = crc;
  }
  for (std::size_t t = 1; t < 8; ++t) {
    for (std::size_t i = 0; i < 256; ++i) {
      tables[t][i] = (tables[t - 1][i] >> 8) ^ tables[0][tables[t - 1][i] & 0xffU];
    }
  }
  return tables;
}

constexpr auto tables = make_tables();

#if defined(__x86_64__)
constexpr std::size_t lane_bytes = 512;

// What `lane_bytes` zeros make of each byte of a CRC. That is linear, so single bits are enough.
constexpr auto lane_shifts = [] {
  std::array<std::array<std::uint32_t, 256>, 4> shifts{};
  for (std::size_t bit = 0; bit < 32; ++bit) {
    std::uint32_t crc = 1U << bit;
    for (std::size_t i = 0; i < lane_bytes; ++i) crc = (crc >> 8) ^ tables[0][crc & 0xffU];
    const std::size_t high = std::size_t{1} << bit % 8;
    for (std::size_t low = 0; low < high; ++low) shifts[bit / 8][high + low] = shifts[bit / 8][low] ^ crc;
  }
  return shifts;
}();

std::uint64_t past_lane(std::uint64_t crc) {
  return lane_shifts[0][crc & 0xffU] ^ lane_shifts[1][crc >> 8 & 0xffU] ^ lane_shifts[2][crc >> 16 & 0xffU] ^
         lane_shifts[3][crc >> 24];
}

std::uint64_t word_at(ByteView data, std::size_t at) {
  std::uint64_t word = 0;
  std::memcpy(&word, data.data() + at, 8);
  return word;
}

// Uses SSE 4.2, one instruction per eight bytes, because every log record and frame is checked.
__attribute__((target("sse4.2"))) std::uint32_t crc32c_sse(ByteView data, std::uint32_t seed) {
  std::uint64_t crc = ~seed;
  // The instruction takes three cycles, but one can begin in each. So run three lanes side by side.
  for (; data.size() >= 3 * lane_bytes; data.remove_prefix(3 * lane_bytes)) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (std::size_t at = 0; at < lane_bytes; at += 8) {
      crc = _mm_crc32_u64(crc, word_at(data, at));
      second = _mm_crc32_u64(second, word_at(data, lane_bytes + at));
      third = _mm_crc32_u64(third, word_at(data, 2 * lane_bytes + at));
    }
    crc = past_lane(past_lane(crc) ^ second) ^ third;
  }
  for (; data.size() >= 8; data.remove_prefix(8)) crc = _mm_crc32_u64(crc, word_at(data, 0));
  auto narrow = static_cast<std::uint32_t>(crc);
  for (const char byte : data) narrow = _mm_crc32_u8(narrow, static_cast<std::uint8_t>(byte));
  return ~narrow;
}

const bool has_sse42 = __builtin_cpu_supports("sse4.2") != 0;
#endif

std::uint8_t byte_at(ByteView data, std::size_t i) { return static_cast<std::uint8_t>(data[i]); }

}  // namespace

std::uint64_t xxh3_64(ByteView data) { return XXH3_64bits(data.data(), data.size()); }

std::uint32_t crc32c(ByteView data, std::uint32_t seed) {
#if defined(__x86_64__)
  if (has_sse42) return crc32c_sse(data, seed);
#endif
  return crc32c_portable(data, seed);
}

// Slicing-by-eight: eight table lookups per eight bytes.
std::uint32_t crc32c_portable(ByteView data, std::uint32_t seed) {
  std::uint32_t crc = ~seed;
  while (data.size() >= 8) {
    std::uint32_t low = 0;
    std::memcpy(&low, data.data(), 4);
    low ^= crc;
    crc = tables[7][low & 0xffU] ^ tables[6][(low >> 8) & 0xffU] ^ tables[5][(low >> 16) & 0xffU] ^
          tables[4][low >> 24] ^ tables[3][byte_at(data, 4)] ^ tables[2][byte_at(data, 5)] ^
          tables[1][byte_at(data, 6)] ^ tables[0][byte_at(data, 7)];
    data.remove_prefix(8);
  }
  for (std::size_t i = 0; i < data.size(); ++i) crc = (crc >> 8) ^ tables[0][(crc ^ byte_at(data, i)) & 0xffU];
  return ~crc;
}

}  // namespace rift
