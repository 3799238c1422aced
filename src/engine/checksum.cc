// Debian builds RocksDB for processors without the CRC instruction. So the linker sends RocksDB's
// calls of crc32c::Extend() here, if cmake/packages.cmake finds that function in a static library.
// The checksums are the same.
#include "base/hash.h"

// NOLINTNEXTLINE(clang-diagnostic-reserved-identifier): the linker's --wrap sets the name
extern "C" std::uint32_t __wrap__ZN7rocksdb6crc32c6ExtendEjPKcm(std::uint32_t seed, const char* data,
                                                                std::size_t size) {
  return rift::crc32c({data, size}, seed);
}
