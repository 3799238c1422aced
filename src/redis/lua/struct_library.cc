// The library `struct`, which converts between values and binary records. On every machine, the
// sizes and the default byte order are those of Redis on x86-64.
extern "C" {
#include <lauxlib.h>
#include <lua.h>
}

#include <algorithm>
#include <bit>

#include "redis/lua/script.h"

namespace rift::redis {
namespace {

struct StructField {
  enum class Kind : std::uint8_t { signed_integer, unsigned_integer, real, filler, text, terminated_text };
  Kind kind = Kind::filler;
  std::size_t bytes = 0;    // of a text, 0 means that the data decide
  std::size_t padding = 0;  // before the field
  bool is_big_endian = false;

  bool is_number() const { return kind <= Kind::real; }
  bool is_text() const { return kind >= Kind::text; }
  // Where the byte of this significance is.
  std::size_t place_of(std::size_t byte) const { return is_big_endian ? bytes - 1 - byte : byte; }
};

// Reads the format, which is the first argument. Raises an error if it is malformed.
class StructFormat {
 public:
  explicit StructFormat(lua_State* lua) : lua_(lua), rest_(luaL_checkstring(lua, 1)) {}

  // `offset` is where the previous field ends.
  std::optional<StructField> next(std::size_t offset) {
    for (check_limits(lua_); !rest_.empty(); check_limits(lua_)) {
      const char letter = rest_.front();
      rest_.remove_prefix(1);
      if (letter == '<' || letter == '>') {
        is_big_endian_ = letter == '>';
      } else if (letter == '!') {
        alignment_max_ = take_number(8);
        luaL_argcheck(lua_, std::has_single_bit(alignment_max_), 1, "the alignment is not a power of 2");
      } else if (letter != ' ') {
        return placed(take_field(letter), offset);
      }
    }
    return std::nullopt;
  }

 private:
  std::size_t take_number(std::size_t otherwise) {
    std::optional<std::size_t> number;
    for (; !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9'; rest_.remove_prefix(1)) {
      number = 10 * number.value_or(0) + static_cast<std::size_t>(rest_.front() - '0');
      luaL_argcheck(lua_, *number <= INT32_MAX, 1, "a size is too large");
    }
    return number.value_or(otherwise);
  }

  StructField take_field(char letter) {
    const auto integer = letter >= 'a' ? StructField::Kind::signed_integer : StructField::Kind::unsigned_integer;
    if (letter == 'b' || letter == 'B') return {integer, 1};
    if (letter == 'h' || letter == 'H') return {integer, 2};
    if (letter == 'i' || letter == 'I') return {integer, take_number(4)};
    if (letter == 'l' || letter == 'L' || letter == 'T') return {integer, 8};
    if (letter == 'f' || letter == 'd') return {StructField::Kind::real, letter == 'f' ? 4U : 8U};
    if (letter == 'c') return {StructField::Kind::text, take_number(1)};
    if (letter == 's') return {StructField::Kind::terminated_text, 0};
    if (letter != 'x') luaL_error(lua_, "invalid format option '%c'", letter);
    return {StructField::Kind::filler, 1};
  }

  StructField placed(StructField field, std::size_t offset) const {
    if (!field.is_number() || field.bytes == 0) return field;
    luaL_argcheck(lua_, field.bytes <= 32, 1, "an integer can have at most 32 bytes");
    // Redis pads by a mask, also if the size is not a power of two.
    const std::size_t mask = std::min(field.bytes, alignment_max_) - 1;
    field.padding = ((~offset & mask) + 1) & mask;
    field.is_big_endian = is_big_endian_;
    return field;
  }

  lua_State* lua_;
  ByteView rest_;
  std::size_t alignment_max_ = 1;
  bool is_big_endian_ = false;
};

// A number that does not fit has the same result as in Redis.
std::uint64_t integer_bits(double number) {
  if (number >= 0) return number < 0x1p64 ? static_cast<std::uint64_t>(number) : 0;
  return static_cast<std::uint64_t>(number > -0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN);
}

std::uint64_t field_bits(const StructField& field, double number) {
  if (field.kind == StructField::Kind::real)
    return field.bytes == 4 ? std::bit_cast<std::uint32_t>(static_cast<float>(number))
                            : std::bit_cast<std::uint64_t>(number);
  return integer_bits(number);
}

// Only the lowest eight bytes of an integer count.
double field_number(const StructField& field, ByteView data) {
  const std::size_t bytes = std::min<std::size_t>(field.bytes, 8);
  std::uint64_t bits = 0;
  for (std::size_t i = 0; i < bytes; ++i)
    bits |= std::uint64_t{static_cast<unsigned char>(data[field.place_of(i)])} << (8 * i);
  if (field.kind == StructField::Kind::real)
    return bytes == 4 ? double{std::bit_cast<float>(static_cast<std::uint32_t>(bits))} : std::bit_cast<double>(bits);
  if (field.kind == StructField::Kind::unsigned_integer || bytes == 0) return static_cast<double>(bits);
  const std::size_t unused = 64 - 8 * bytes;
  return static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused);
}

// Appends zeros to Script::text, whose memory Lua does not count, and returns the first of them.
char* extend_record(lua_State* lua, std::size_t bytes) {
  Script& script = script_of(lua);
  const std::size_t before = script.text.size();
  if (before + bytes > script_memory_bytes_max) script.is_over_limit = true;
  check_limits(lua);
  script.text.resize(before + bytes);
  return script.text.data() + before;
}

// The length of `c0` is the value before it, which is then not returned.
std::size_t pop_length(lua_State* lua, int arguments) {
  if (lua_gettop(lua) == arguments || lua_isnumber(lua, -1) == 0) luaL_error(lua, "format 'c0' needs a previous size");
  const double length = lua_tonumber(lua, -1);
  lua_pop(lua, 1);
  return static_cast<std::size_t>(integer_bits(length));
}

}  // namespace

int struct_pack(lua_State* lua) {
  StructFormat format(lua);
  std::string& record = script_of(lua).text;
  record.clear();
  int argument = 1;
  while (const auto field = format.next(record.size())) {
    if (field->is_text()) {
      const ByteView text = text_argument(lua, ++argument);
      luaL_argcheck(lua, text.size() >= field->bytes, argument, "string too short");
      const std::size_t bytes = field->bytes == 0 ? text.size() : field->bytes;
      text.copy(extend_record(lua, field->kind == StructField::Kind::text ? bytes : bytes + 1), bytes);
      continue;
    }
    std::uint64_t bits = field->is_number() ? field_bits(*field, luaL_checknumber(lua, ++argument)) : 0;
    char* out = extend_record(lua, field->padding + field->bytes) + field->padding;
    for (std::size_t i = 0; i < field->bytes; ++i, bits >>= 8) out[field->place_of(i)] = static_cast<char>(bits);
  }
  lua_pushlstring(lua, record.data(), record.size());
  return 1;
}

int struct_unpack(lua_State* lua) {
  StructFormat format(lua);
  const ByteView data = text_argument(lua, 2);
  const double first = luaL_optnumber(lua, 3, 1);
  luaL_argcheck(lua, first >= 1 && first < 0x1p31, 3, "position out of bounds");
  std::size_t offset = static_cast<std::size_t>(first) - 1;
  luaL_argcheck(lua, offset <= data.size() || lua_objlen(lua, 1) == 0, 2, "data string too short");
  const int arguments = lua_gettop(lua);
  while (const auto field = format.next(offset)) {
    luaL_checkstack(lua, 2, "too many values");
    offset += field->padding;
    luaL_argcheck(lua, offset <= data.size(), 2, "data string too short");
    const ByteView rest = data.substr(offset);
    const bool is_terminated = field->kind == StructField::Kind::terminated_text;
    std::size_t bytes = field->bytes;
    if (field->is_text() && bytes == 0) bytes = is_terminated ? rest.find('\0') : pop_length(lua, arguments);
    luaL_argcheck(lua, bytes <= rest.size(), 2, "data string too short");
    if (field->is_text()) lua_pushlstring(lua, rest.data(), bytes);
    if (field->is_number()) lua_pushnumber(lua, field_number(*field, rest));
    offset += is_terminated ? bytes + 1 : bytes;
  }
  lua_pushnumber(lua, static_cast<double>(offset + 1));
  return lua_gettop(lua) - arguments;
}

int struct_size(lua_State* lua) {
  StructFormat format(lua);
  std::size_t bytes = 0;
  while (const auto field = format.next(bytes)) {
    luaL_argcheck(lua, !field->is_text() || field->bytes > 0, 1, "'s' and 'c0' have no fixed size");
    bytes += field->padding + field->bytes;
  }
  lua_pushnumber(lua, static_cast<double>(bytes));
  return 1;
}

}  // namespace rift::redis
