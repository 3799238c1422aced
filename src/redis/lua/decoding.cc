#include "redis/lua/decoding.h"

#include <cmath>
#include <sstream>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace rift::redis {
namespace {

using nlohmann::json;

constexpr std::size_t tokens_max = 500'000;
constexpr int nesting_max = 200;

struct TokenCollector final : nlohmann::json_sax<json> {
  explicit TokenCollector(Mark of_null) : null_mark(of_null) {}

  bool null() override { return add(null_mark); }
  bool boolean(bool value) override { return add(value); }
  bool number_integer(std::int64_t value) override { return add(static_cast<double>(value)); }
  bool number_unsigned(std::uint64_t value) override { return add(static_cast<double>(value)); }
  bool number_float(double value, const std::string&) override { return add(value); }
  bool string(std::string& value) override { return add(value); }
  bool binary(binary_t& value) override { return add(std::string(value.begin(), value.end())); }
  bool key(std::string& value) override { return add(value); }
  bool start_object(std::size_t) override { return ++depth <= nesting_max && add(Mark::map); }
  bool start_array(std::size_t) override { return ++depth <= nesting_max && add(Mark::array); }
  bool end_object() override { return end_array(); }
  bool end_array() override { return depth-- > 0 && add(Mark::end); }
  bool parse_error(std::size_t, const std::string&, const json::exception& failure) override {
    const std::string_view what = failure.what();
    why = what.substr(what.find(' ') + 1, 200);
    return false;
  }
  bool add(const auto& value) {
    tokens.emplace_back(value);
    return tokens.size() <= tokens_max;
  }

  Mark null_mark;
  std::vector<Token> tokens;
  int depth = 0;
  std::string why = fmt::format("more than {} values, or {} levels of nesting", tokens_max, nesting_max);
};

std::string to_msgpack(const json& value) {
  std::string out;
  json::to_msgpack(value, out);
  return out;
}

}  // namespace

Result<std::vector<Token>> decode_json(ByteView text) {
  TokenCollector found(Mark::json_null);
  std::istringstream input{std::string(text)};
  if (!json::sax_parse(input, &found)) return fail(Code::invalid, "cjson.decode: " + found.why);
  return std::move(found.tokens);
}

Result<std::vector<Token>> decode_msgpack(ByteView bytes) {
  TokenCollector found(Mark::nil);
  for (std::istringstream input{std::string(bytes)}; input.peek() != EOF;) {
    if (!json::sax_parse(input, &found, json::input_format_t::msgpack, /*strict=*/false))
      return fail(Code::invalid, "cmsgpack.unpack: " + found.why);
  }
  return std::move(found.tokens);
}

std::string encode_msgpack(double number) {
  const bool is_integer = number >= -0x1p63 && number < 0x1p63 && number == std::floor(number);
  return is_integer ? to_msgpack(static_cast<std::int64_t>(number)) : to_msgpack(number);
}

std::string encode_msgpack(ByteView text) { return to_msgpack(std::string(text)); }

std::string encode_json(ByteView text) {
  std::string out = "\"";
  for (const char letter : text) {
    if (const std::size_t named = ByteView("\"\\/\b\f\n\r\t").find(letter); named != ByteView::npos) {
      out.append(1, '\\').append(1, "\"\\/bfnrt"[named]);
    } else if (static_cast<unsigned char>(letter) < ' ' || letter == '\x7f') {
      out += fmt::format("\\u{:04x}", static_cast<int>(letter));
    } else {
      out += letter;
    }
  }
  return out + '"';
}

}  // namespace rift::redis
