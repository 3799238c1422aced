#include "redis/lua/shebang.h"

#include <algorithm>
#include <array>

#include "redis/words.h"

namespace rift::redis {
namespace {

// Only the first has an effect. The others concern maxmemory, replicas and Redis Cluster.
constexpr auto shebang_flags =
    std::to_array<ByteView>({"no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"});

ByteView take_part(ByteView& text, ByteView separators) {
  const ByteView part = text.substr(0, text.find_first_of(separators));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

auto shebang_error(const char* what, ByteView part) {
  constexpr std::size_t shown_bytes_max = 128;
  return error(what + std::string(part.substr(0, shown_bytes_max)));
}

}  // namespace

Result<Shebang> shebang_of(ByteView source) {
  constexpr ByteView blanks = " \t\r";
  if (!source.starts_with("#!")) return Shebang();
  Shebang shebang{.bytes = source.find('\n')};
  if (shebang.bytes == ByteView::npos) return error("Invalid script shebang");
  ByteView line = source.substr(0, shebang.bytes);
  if (const ByteView engine = take_part(line, blanks); engine != "#!lua")
    return shebang_error("Unexpected engine in script shebang: ", engine);
  while (!line.empty()) {
    ByteView option = take_part(line, blanks);
    if (!option.empty() && !option.starts_with("flags=")) return shebang_error("Unknown lua shebang option: ", option);
    take_part(option, "=");
    if (option.size() > 1 && (option.front() == '"' || option.front() == '\'') && option.back() == option.front())
      option = option.substr(1, option.size() - 2);
    for (auto left = option.empty() ? 0 : 1 + std::ranges::count(option, ','); left > 0; --left) {
      const ByteView flag = take_part(option, ",");
      if (std::ranges::count(shebang_flags, flag) == 0)
        return shebang_error("Unexpected flag in script shebang: ", flag);
      shebang.forbids_writes = shebang.forbids_writes || flag == shebang_flags.front();
    }
  }
  return shebang;
}

}  // namespace rift::redis
