#include "redis/parser.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "redis/limits.h"
#include "redis/reply.h"

namespace rift::redis {
namespace {

constexpr std::size_t header_bytes_max = 24;
constexpr std::size_t skipped_bytes_max = 64 * limits::mebi;  // also the number of skipped words

auto protocol_error(const std::string& why) { return fail(Code::invalid, "ERR Protocol error: " + why); }

bool is_space(char letter) { return letter == ' ' || letter == '\t' || letter == '\r'; }

// Takes what follows a backslash between double quotes.
char take_escaped(ByteView& line) {
  unsigned byte = 0;
  if (line.size() >= 3 && line[0] == 'x' &&
      std::from_chars(&line[1], line.data() + 3, byte, 16).ptr == line.data() + 3) {
    line.remove_prefix(3);
    return static_cast<char>(byte);
  }
  const char letter = line.front();
  line.remove_prefix(1);
  const std::size_t named = ByteView("nrtba").find(letter);
  return named == ByteView::npos ? letter : "\n\r\t\b\a"[named];
}

Result<std::string> take_word(ByteView& line) {
  std::string word;
  char quote = 0;
  while (!line.empty() && (quote != 0 || !is_space(line.front()))) {
    const char letter = line.front();
    line.remove_prefix(1);
    if (quote == 0 && (letter == '"' || letter == '\'')) {
      quote = letter;
    } else if (quote != 0 && letter == quote) {
      if (line.empty() || is_space(line.front())) return word;
      break;
    } else if (letter == '\\' && !line.empty() && (quote == '"' || (quote == '\'' && line.front() == quote))) {
      word += take_escaped(line);
    } else {
      word += letter;
    }
  }
  if (quote != 0) return protocol_error("unbalanced quotes in request");
  return word;
}

}  // namespace

void Parser::add(ByteView bytes) {
  if (begin_ >= waiting_bytes()) buffer_.erase(0, std::exchange(begin_, 0));
  if (buffer_.empty() && buffer_.capacity() > inline_bytes_max) buffer_.shrink_to_fit();
  buffer_.append(bytes);
}

Result<std::optional<Words>> Parser::next() {
  while (words_left_ > 0 || (words_.empty() && !is_skipped_)) {
    if (rest().empty()) return std::optional<Words>();
    if (!TRY(words_left_ > 0 ? read_word() : rest().front() == '*' ? read_count() : read_inline()))
      return std::optional<Words>();
  }
  bytes_ = 0;
  if (std::exchange(is_skipped_, false)) {
    words_.clear();
    return fail(Code::too_large,
                fmt::format("ERR a command can have at most {} arguments and {} bytes, and a value at most {}",
                            arguments_max, command_bytes_max, limits::value_bytes_max));
  }
  return std::optional(std::exchange(words_, {}));
}

// This and the next two return false if they need more bytes.
Result<bool> Parser::read_inline() {
  const std::size_t end = rest().find('\n', searched_);
  if (std::min(end, rest().size()) > inline_bytes_max) return protocol_error("too big inline request");
  searched_ = end == ByteView::npos ? rest().size() : 0;
  if (end == ByteView::npos) return false;
  ByteView line = rest().substr(0, end);
  begin_ += end + 1;
  while (!line.empty()) {
    if (is_space(line.front())) {
      line.remove_prefix(1);
    } else {
      words_.emplace_back(TRY(take_word(line)));
    }
  }
  // A web page can make a browser send a request to this port, with commands in its body.
  const bool is_http = words_.size() == 3 && words_.back().view().starts_with("HTTP/1.");
  if (is_http) return protocol_error("this port speaks the Redis protocol, not HTTP");
  return true;
}

Result<bool> Parser::read_count() {
  const auto count = TRY(read_header('*'));
  if (!count) return false;
  if (*count > static_cast<std::int64_t>(skipped_bytes_max))
    return protocol_error(fmt::format("a command can have at most {} arguments", arguments_max));
  words_left_ = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
  is_skipped_ = words_left_ > arguments_max;
  words_.reserve(std::min<std::size_t>(words_left_, 8));
  return true;
}

Result<bool> Parser::read_word() {
  if (!word_bytes_) {
    const auto size = TRY(read_header('$'));
    if (!size) return false;
    if (*size < 0) return protocol_error("invalid bulk length");
    word_bytes_ = static_cast<std::size_t>(*size);
    if (*word_bytes_ > skipped_bytes_max - bytes_) {
      return protocol_error(fmt::format("a command can have at most {} bytes, and a value at most {}",
                                        command_bytes_max, limits::value_bytes_max));
    }
    bytes_ += *word_bytes_;
    is_skipped_ = is_skipped_ || bytes_ > command_bytes_max;
  }
  if (is_skipped_) {
    const std::size_t dropped = std::min(*word_bytes_, rest().size());
    begin_ += dropped;
    *word_bytes_ -= dropped;
  }
  if (rest().size() < *word_bytes_ + 2) return false;
  if (rest().substr(*word_bytes_, 2) != "\r\n")
    return protocol_error("a bulk string is longer than its declared length");
  if (!is_skipped_) words_.emplace_back(rest().substr(0, *word_bytes_));
  begin_ += *std::exchange(word_bytes_, std::nullopt) + 2;
  --words_left_;
  return true;
}

Result<std::optional<std::int64_t>> Parser::read_header(char type) {
  const ByteView head = rest().substr(0, header_bytes_max);
  if (head.front() != type)
    return protocol_error(fmt::format("expected '{}', got {}", type, in_quotes(head.substr(0, 1))));
  const std::size_t end = head.find("\r\n");
  if (end == ByteView::npos && head.size() < header_bytes_max) return std::optional<std::int64_t>();
  std::int64_t number = 0;
  const char* last = head.data() + std::min(end, head.size());
  const auto parsed = std::from_chars(head.data() + 1, last, number);
  if (end == ByteView::npos || parsed.ec != std::errc() || parsed.ptr != last)
    return protocol_error(type == '*' ? "invalid multibulk length" : "invalid bulk length");
  begin_ += end + 2;
  return std::optional(number);
}

}  // namespace rift::redis
