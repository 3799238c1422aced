// The functions in C++ on which the prelude (prelude.h) builds the libraries of a script.
extern "C" {
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>
}

#include <array>
#include <bit>
#include <cmath>
#include <cstring>

#include "redis/lua/prelude.h"
#include "redis/lua/script.h"
#include "redis/script_cache.h"

namespace rift::redis {
namespace {

// Pushes the value that begins at `token`, and returns the token after it.
const Token* push_tokens(lua_State* lua, const Token* token) {
  const auto is = [&](Mark mark) { return std::holds_alternative<Mark>(*token) && std::get<Mark>(*token) == mark; };
  check_limits(lua);
  luaL_checkstack(lua, 3, "too many values");
  if (const auto* text = std::get_if<std::string>(token)) lua_pushlstring(lua, text->data(), text->size());
  if (const auto* number = std::get_if<double>(token)) lua_pushnumber(lua, *number);
  if (const auto* truth = std::get_if<bool>(token)) lua_pushboolean(lua, *truth ? 1 : 0);
  if (is(Mark::nil)) lua_pushnil(lua);
  if (is(Mark::json_null)) lua_pushlightuserdata(lua, nullptr);
  const bool is_map = is(Mark::map);
  if (!is_map && !is(Mark::array)) return token + 1;
  lua_newtable(lua);
  ++token;
  for (int index = 1; !is(Mark::end); ++index) {
    token = push_tokens(lua, is_map ? push_tokens(lua, token) : token);
    is_map ? lua_rawset(lua, -3) : lua_rawseti(lua, -2, index);
  }
  return token + 1;
}

// Takes a result into the script's keeping, before anything can raise.
template <class T>
bool keep(Result<T> result, T& place, Script& script) {
  if (result) place = std::move(*result);
  if (!result) script.text = result.error().detail;
  return result.has_value();
}

template <auto decode>
int decoded(lua_State* lua) {
  Script& script = script_of(lua);
  const ByteView input = text_argument(lua, 1);
  if (!keep(decode(input), script.tokens, script)) return luaL_error(lua, "%s", script.text.c_str());
  int values = 0;
  for (const Token* next = script.tokens.data(); next != script.tokens.data() + script.tokens.size(); ++values)
    next = push_tokens(lua, next);
  return values;
}

int push_kept_text(lua_State* lua) {
  check_limits(lua);
  lua_pushlstring(lua, script_of(lua).text.data(), script_of(lua).text.size());
  return 1;
}

template <std::string (*convert)(ByteView)>
int converted(lua_State* lua) {
  const ByteView input = text_argument(lua, 1);
  script_of(lua).text = convert(input);
  return push_kept_text(lua);
}

int packed_scalar(lua_State* lua) {
  if (lua_type(lua, 1) != LUA_TNUMBER) return converted<encode_msgpack>(lua);
  script_of(lua).text = encode_msgpack(lua_tonumber(lua, 1));
  return push_kept_text(lua);
}

std::optional<Span> find_plain(ByteView text, ByteView part, std::size_t from) {
  const void* found = memmem(text.data() + from, text.size() - from, part.data(), part.size());
  if (found == nullptr) return std::nullopt;
  const auto begin = static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
  return Span{begin, begin + part.size()};
}

int string_find(lua_State* lua) {
  Script& script = script_of(lua);
  const ByteView text = text_argument(lua, 1);
  const ByteView source = text_argument(lua, 2);
  const lua_Integer start = luaL_optinteger(lua, 3, 1);
  const auto from = static_cast<std::size_t>(
      std::clamp<lua_Integer>(start < 0 ? start + std::ssize(text) : start - 1, 0, std::ssize(text)));
  const bool is_plain = lua_toboolean(lua, 4) != 0 || source.find_first_of("^$*+?.([%-") == ByteView::npos;
  if (!is_plain && script.pattern.source() != source && !keep(Pattern::compile(source), script.pattern, script))
    return luaL_error(lua, "%s", script.text.c_str());
  const auto found = is_plain ? find_plain(text, source, from) : script.pattern.find(text, from, script.budget);
  check_limits(lua);
  found ? lua_pushnumber(lua, static_cast<double>(found->begin + 1)) : lua_pushnil(lua);
  if (!found) return 1;
  lua_pushnumber(lua, static_cast<double>(found->end));
  if (is_plain) return 2;
  for (const auto& [span, is_position] : script.pattern.captures()) {
    luaL_checkstack(lua, 1, "too many captures");
    is_position ? lua_pushnumber(lua, static_cast<double>(span.begin + 1))
                : lua_pushlstring(lua, text.data() + span.begin, span.size());
  }
  return 2 + static_cast<int>(script.pattern.captures().size());
}

std::uint32_t bits_argument(lua_State* lua, int index) {
  const double wrapped = std::fmod(std::nearbyint(luaL_checknumber(lua, index)), 0x1p32);
  return std::isnan(wrapped) ? 0 : static_cast<std::uint32_t>(static_cast<std::int64_t>(wrapped));
}

template <class Operation>
int folded_bits(lua_State* lua) {
  std::uint32_t bits = bits_argument(lua, 1);
  for (int i = 2; i <= lua_gettop(lua); ++i) bits = Operation()(bits, bits_argument(lua, i));
  lua_pushnumber(lua, static_cast<std::int32_t>(bits));
  return 1;
}

int random_fraction(lua_State* lua) {
  lua_pushnumber(lua, script_of(lua).call->random.unit());
  return 1;
}

int checked_limits(lua_State* lua) {
  check_limits(lua);
  return 0;
}

// Compiling it would take longer than most scripts do.
const std::string& compiled_prelude() {
  static const std::string code = [] {
    const std::unique_ptr<lua_State, void (*)(lua_State*)> lua(luaL_newstate(), lua_close);
    const int failed = luaL_loadbuffer(lua.get(), prelude.data(), prelude.size(), "=library");
    ASSERT(failed == 0);
    const auto collect = [](lua_State*, const void* piece, std::size_t size, void* all) {
      static_cast<std::string*>(all)->append(static_cast<const char*>(piece), size);
      return 0;
    };
    std::string dumped;
    lua_dump(lua.get(), collect, &dumped);
    return dumped;
  }();
  return code;
}

}  // namespace

ByteView text_argument(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* text = luaL_checklstring(lua, index, &size);
  return {text, size};
}

void open_libraries(lua_State* lua) {
  for (const lua_CFunction open : {luaopen_base, luaopen_table, luaopen_string, luaopen_math}) {
    lua_pushcfunction(lua, open);
    lua_call(lua, 0, 0);
  }
  constexpr auto natives = std::to_array<luaL_Reg>({{"find", string_find},
                                                    {"from_json", decoded<decode_json>},
                                                    {"from_msgpack", decoded<decode_msgpack>},
                                                    {"quote", converted<encode_json>},
                                                    {"pack", packed_scalar},
                                                    {"struct_pack", struct_pack},
                                                    {"struct_unpack", struct_unpack},
                                                    {"struct_size", struct_size},
                                                    {"sha1", converted<sha1_hex>},
                                                    {"band", folded_bits<std::bit_and<>>},
                                                    {"bor", folded_bits<std::bit_or<>>},
                                                    {"bxor", folded_bits<std::bit_xor<>>},
                                                    {"random", random_fraction},
                                                    {"check_limits", checked_limits},
                                                    {nullptr, nullptr}});
  if (luaL_loadbuffer(lua, compiled_prelude().data(), compiled_prelude().size(), "=library") != 0) lua_error(lua);
  lua_newtable(lua);
  luaL_register(lua, nullptr, natives.data());
  lua_pushlightuserdata(lua, nullptr);
  lua_call(lua, 2, 0);
}

}  // namespace rift::redis
