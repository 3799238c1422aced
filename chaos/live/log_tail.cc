#include "chaos/live/log_tail.h"

#include <algorithm>
#include <fstream>

#include "chaos/live/placeholders.h"

namespace rift::chaos::live {
namespace {

constexpr std::streamoff tail_bytes_max = 1500;

}  // namespace

std::string tail_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  const std::streamoff size = std::clamp<std::streamoff>(file.tellg(), 0, tail_bytes_max);
  std::string tail(static_cast<std::size_t>(size), '\0');
  file.seekg(-size, std::ios::end).read(tail.data(), size);
  tail.erase(tail.find_last_not_of('\n') + 1);
  return size == tail_bytes_max ? "..." + tail : tail;
}

std::string quoted_tail(const std::string& path) {
  std::string tail = tail_of(path);
  std::ranges::replace(tail, '\t', ' ');
  std::ranges::replace_if(
      tail, [](char c) { return c != '\n' && (c < ' ' || c > '~'); }, '?');
  replace_all(tail, "\n", "\n  ");
  return tail.empty() ? "" : ":\n  " + tail;
}

}  // namespace rift::chaos::live
