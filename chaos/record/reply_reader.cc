#include "chaos/record/reply_reader.h"

#include <utility>

#include "redis/limits.h"
#include "redis/words.h"

namespace rift::chaos::record {
namespace {

using redis::Reply;

constexpr std::size_t reply_size_max = 2 * redis::reply_bytes_max;
constexpr std::size_t nesting_max = 256;

auto malformed() { return fail(Code::invalid, "the Redis reply is malformed or too large"); }

}  // namespace

void ReplyReader::add(ByteView bytes) { buffer_.erase(0, std::exchange(begin_, 0)).append(bytes); }

Result<std::optional<Reply>> ReplyReader::next() {
  while (true) {
    const std::size_t start = begin_;
    std::optional<Reply> element = TRY(read_element());
    if (!element) begin_ = start;
    reply_bytes_ += begin_ - start;
    const std::size_t incomplete_bytes = element ? 0 : buffer_.size() - begin_;
    if (reply_bytes_ + incomplete_bytes > reply_size_max || open_.size() > nesting_max) return malformed();
    if (!element) return std::nullopt;
    open_.push_back(std::move(*element));
    while (open_.back().kind == Reply::Kind::integer || open_.back().number == 0) {
      Reply complete = std::move(open_.back());
      open_.pop_back();
      if (open_.empty()) {
        reply_bytes_ = 0;
        return complete;
      }
      open_.back().elements.push_back(std::move(complete));
      --open_.back().number;
    }
  }
}

// Reads a scalar, or the header of an array.
Result<std::optional<Reply>> ReplyReader::read_element() {
  const std::size_t end = buffer_.find("\r\n", begin_ + 1);
  if (end == std::string::npos) return std::nullopt;
  const char type = buffer_[begin_];
  const ByteView line = ByteView(buffer_).substr(begin_ + 1, end - begin_ - 1);
  begin_ = end + 2;
  if (type == '_') return Reply::null();
  if (type == '-') return Reply::error(Bytes(line));
  if (type == '+' || type == ',' || type == '#' || type == '(') return Reply::status(Bytes(line));
  const std::int64_t number = TRY(redis::to_integer(line));
  if (type == ':') return Reply::integer(number);
  if (number == -1) return Reply::null();
  const auto size = static_cast<std::size_t>(number);
  if (size > reply_size_max) return malformed();
  if (type == '*' || type == '~') return Reply{.kind = Reply::Kind::array, .number = number};
  if (type == '%') return Reply{.kind = Reply::Kind::array, .number = 2 * number};
  if (type == '>') return Reply{.kind = Reply::Kind::push, .number = number};
  if (type != '$' && type != '=') return malformed();
  if (buffer_.size() < begin_ + size + 2) return std::nullopt;
  begin_ += size + 2;
  return Reply::bulk(Bytes(ByteView(buffer_).substr(end + 2, size)));
}

}  // namespace rift::chaos::record
