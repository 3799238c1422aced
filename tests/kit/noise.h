// Values that cannot be compressed.
#pragma once

#include <string>

#include "base/rng.h"

namespace rift {

// Tests are not optimized, so an iterator would cost more than the generator.
inline std::string noise(Rng& random, std::size_t size) {
  std::string value(size, '\0');
  char* const bytes = value.data();
  for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>(random.next());
  return value;
}

}  // namespace rift
