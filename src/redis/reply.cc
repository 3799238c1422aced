#include "redis/reply.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include <fmt/format.h>

#include "redis/limits.h"

namespace rift::redis {
namespace {

using Kind = Reply::Kind;

template <class Number>
void put_header(char type, Number number, std::string& out) {
  const fmt::format_int digits(number);
  out.append(1, type).append(digits.data(), digits.size()).append("\r\n");
}

// A line end in the text would end the reply, and the rest would be read as the next one.
void put_line(char type, ByteView text, std::string& out) {
  out += type;
  for (const char letter : text) out += letter == '\r' || letter == '\n' ? ' ' : letter;
  out += "\r\n";
}

void put_bulk(ByteView text, std::string& out) {
  put_header('$', text.size(), out);
  // Else the line end would double the buffer of a large value.
  if (text.size() > out.capacity()) out.reserve(out.size() + text.size() + 2);
  out.append(text).append("\r\n");
}

// Gives up when `out` is too long.
void put(const Reply& reply, Protocol protocol, std::string& out) {
  const bool is_resp3 = protocol == Protocol::resp3;
  const std::size_t count = reply.elements.size();
  switch (reply.kind) {
    case Kind::null:
      out += is_resp3 ? "_\r\n" : "$-1\r\n";
      return;
    case Kind::null_array:
      out += is_resp3 ? "_\r\n" : "*-1\r\n";
      return;
    case Kind::status:
      return put_line('+', reply.text, out);
    case Kind::error:
      return put_line('-', reply.text, out);
    case Kind::integer:
      return put_header(':', reply.number, out);
    case Kind::bulk:
      return put_bulk(reply.text, out);
    case Kind::real:
      return is_resp3 ? put_line(',', reply.text, out) : put_bulk(reply.text, out);
    case Kind::array:
      put_header('*', count, out);
      break;
    case Kind::map:
      put_header(is_resp3 ? '%' : '*', is_resp3 ? count / 2 : count, out);
      break;
    case Kind::set:
      put_header(is_resp3 ? '~' : '*', count, out);
      break;
    case Kind::pairs:
      put_header('*', is_resp3 ? count / 2 : count, out);
      break;
    case Kind::nested_map:
      put_header(is_resp3 ? '%' : '*', count, out);
      if (!is_resp3) break;
      for (const Reply& pair : reply.elements) {
        for (const Reply& part : pair.elements) put(part, protocol, out);
      }
      return;
    case Kind::push:
      put_header(is_resp3 ? '>' : '*', count, out);
      break;
  }
  for (std::size_t i = 0; i < count && out.size() <= reply_bytes_max; ++i) {
    if (reply.kind == Kind::pairs && is_resp3 && i % 2 == 0) out += "*2\r\n";
    put(reply.elements[i], protocol, out);
  }
}

}  // namespace

// The shortest digits that read back as the number. Usual magnitudes have no exponent.
Reply Reply::real(double number) {
  if (!(std::abs(number) >= 1e-6 && std::abs(number) < 1e19))
    return {.kind = Kind::real, .text = fmt::format("{}", number)};
  std::array<char, 32> digits{};
  char* end = std::to_chars(digits.begin(), digits.end(), number, std::chars_format::fixed).ptr;
  return {.kind = Kind::real, .text = std::string(digits.data(), end)};
}

bool encode(const Reply& reply, Protocol protocol, std::string& out) {
  const std::size_t before = out.size();
  put(reply, protocol, out);
  if (out.size() <= reply_bytes_max) return true;
  out.resize(before);
  put_line(
      '-',
      fmt::format("ERR the command ran, but its reply exceeds {} bytes; request less data at a time", reply_bytes_max),
      out);
  return false;
}

std::string encode(const Reply& reply, Protocol protocol) {
  std::string out;
  encode(reply, protocol, out);
  return out;
}

Reply error_of(const Response& response) {
  if (response.outcome == Outcome::unknown)
    return Reply::error(fmt::format("UNKNOWN the command may or may not have taken effect: {}", response.why));
  const bool is_mistake = response.code == Code::invalid || response.code == Code::too_large;
  return Reply::error(fmt::format("{} {}", is_mistake ? "ERR" : "REFUSED nothing was changed:", response.why));
}

std::string in_quotes(ByteView text) {
  constexpr std::size_t shown_max = 64;
  std::string shown(text.substr(0, shown_max));
  std::replace_if(
      shown.begin(), shown.end(), [](char letter) { return letter < ' ' || letter > '~'; }, '?');
  return "'" + shown + "'";
}

}  // namespace rift::redis
