#include "tests/fuzz/support.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "base/assert.h"
#include "tests/places.h"

namespace rift::fuzz {

bool any(std::initializer_list<bool> accepted) { return std::ranges::count(accepted, true) > 0; }

Seeds lines_in(const std::string& text) {
  Seeds lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) lines.push_back(line);
  return lines;
}

std::string source_file(const std::string& path) {
  std::ifstream file(places::source_dir() + "/" + path);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::string file_with(ByteView bytes) {
  static const int file = ::memfd_create("input", MFD_CLOEXEC);
  ASSERT(::ftruncate(file, 0) == 0 && ::pwrite(file, bytes.data(), bytes.size(), 0) == std::ssize(bytes));
  return "/proc/self/fd/" + std::to_string(file);
}

ByteView take_until(char separator, ByteView& bytes) {
  const ByteView taken = bytes.substr(0, bytes.find(separator));
  bytes.remove_prefix(std::min(bytes.size(), taken.size() + 1));
  return taken;
}

}  // namespace rift::fuzz
