#include "pairs/redis_file.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"

namespace rift::pairs {
namespace {

constexpr std::string_view redis_guide = "see \"Move data from Redis\" in docs/guides/redis.md";
// The commands with which a file that loads data begins.
constexpr std::string_view loading_commands =
    " APPEND AUTH DECR DECRBY DEL EXPIRE FLUSHALL FLUSHDB GEOADD HINCRBY HMSET HSET HSETNX INCR INCRBY JSON.SET LPUSH "
    "MSET MSETNX MULTI PFADD PSETEX RESTORE RPUSH SADD SELECT SET SETBIT SETEX SETNX UNLINK XADD ZADD ZINCRBY ";

bool is_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

// A name and a version fill nine bytes. An opcode follows, which is no byte of UTF-8.
bool is_rdb(std::string_view head) {
  return head.size() > 9 && (head.starts_with("REDIS0") || head.starts_with("VALKEY")) &&
         is_digits(head.substr(6, 3)) && static_cast<unsigned char>(head[9]) >= 0xF5;
}

// Skips empty lines and comments, such as the timestamps of an AOF.
std::string_view take_command_line(std::string_view& text) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (!line.empty() && !line.starts_with('#')) return line;
  }
  return {};
}

// A key may begin with "Set of", and a command may have = in its value.
bool is_inline_command(std::string_view line, const RedisFileGuess& guess) {
  const std::string_view word = line.substr(0, line.find_first_of(" \t"));
  const std::string command = ascii_upper(word);
  if (loading_commands.find(' ' + command + ' ') == std::string_view::npos) return false;
  const std::size_t separator = line.find_first_of(guess.separators);
  if (separator == std::string_view::npos) return true;
  const std::string_view key = trimmed(line.substr(0, separator));
  return !guess.trusts_format && std::ranges::count(key, ' ') >= 2 &&
         (word == command || key.find_first_of("\":") != std::string_view::npos);
}

}  // namespace

std::optional<std::string> describe_redis_file(std::string_view head, const RedisFileGuess& guess) {
  if (is_rdb(head)) {
    return fmt::format(
        "is a Redis snapshot (RDB), or an AOF that begins with one; start a local Redis on it, and copy from there: {}",
        redis_guide);
  }
  const std::string_view first = take_command_line(head);
  const std::string_view second = take_command_line(head);
  const bool has_separator = first.find_first_of(guess.separators) != std::string_view::npos;
  if (!has_separator && first.starts_with("file ") && first.find(" seq ") != std::string_view::npos)
    return fmt::format("is the manifest of a Redis AOF; let Redis rewrite the AOF as commands: {}", redis_guide);
  const bool is_resp = first.starts_with('*') && is_digits(first.substr(1)) && second.starts_with('$');
  if (!is_resp && !is_inline_command(first, guess)) return std::nullopt;
  return fmt::format("holds Redis commands{}; send it to the Redis port with `redis-cli -p PORT --pipe < FILE`: {}{}",
                     is_resp ? " (RESP, as in an AOF)" : "", redis_guide,
                     has_separator ? ". If its lines are KEY=VALUE pairs, use --format pairs" : "");
}

}  // namespace rift::pairs
