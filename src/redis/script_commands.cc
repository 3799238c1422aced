// EVAL: runs a Lua script on the keys that it names. The locks of the client libraries need it.
//
// A script gets a new interpreter, without anything that reaches files, loads code, or cannot be
// interrupted.
//
// Lua raises an error with longjmp(), which runs no destructors on its way to lua_cpcall(). So no
// local object with a destructor may be alive during a call that can raise, and any call that
// allocates can. Script owns such objects instead.
extern "C" {
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>
}

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <memory>

#include <fmt/format.h>

#include "base/text.h"
#include "redis/command.h"
#include "redis/limits.h"

namespace rift::redis {
namespace {

constexpr int instructions_between_looks = 100;
constexpr int depth_max = 16;  // of the tables that a script returns

// Removes every function that is not listed: matching a pattern cannot be interrupted, and pcall()
// would catch the time limit. Three functions of `table` would loop too long between two checks of
// that limit, so they get bounds, and sort() a comparison in Lua. foreach() and foreachi() are
// written in Lua for the same reason. unpack() gets bounds because its count can overflow, and then
// it writes beyond the stack (CVE-2025-46817).
constexpr ByteView prelude = R"(
  local pairs, gmatch = pairs, string.gmatch
  local function keep(library, names)
    local kept = {}
    for name in gmatch(names, '%S+') do kept[name] = true end
    for name in pairs(library) do if not kept[name] then library[name] = nil end end
  end
  function redis.error_reply(text) return {err = text} end
  function redis.status_reply(text) return {ok = text} end
  math.random, math.randomseed = nil, nil
  for _, name in ipairs{'insert', 'remove', 'sort'} do
    local plain, assert, select = table[name], assert, select
    table[name] = function(list, ...)
      assert(#list <= 100000 and (select('#', ...) < 2 or (...) >= 0 and (...) <= 100001), 'position out of bounds')
      return plain(list, ...)
    end
  end
  local sort = table.sort
  function table.sort(list, less) return sort(list, less or function(a, b) return a < b end) end
  function table.foreach(list, visit)
    for key, value in pairs(list) do local found = visit(key, value) if found ~= nil then return found end end
  end
  function table.foreachi(list, visit)
    for i = 1, #list do local found = visit(i, list[i]) if found ~= nil then return found end end
  end
  local plain_unpack, assert, abs = unpack, assert, math.abs
  function unpack(list, first, last)
    first, last = first or 1, last or #list
    assert(abs(first) <= 1e9 and abs(last) <= 1e9, 'position out of bounds')
    return plain_unpack(list, first, last)
  end
  keep(table, 'concat foreach foreachi getn insert maxn remove sort')
  keep(string, 'byte char format len lower reverse sub upper')
  keep(_G, 'ARGV KEYS assert error ipairs math next pairs redis select string table tonumber tostring type unpack')
)";

struct Script {
  const Call& call;
  std::span<const Bytes> keys;
  std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::now() + call.script_time_left;
  std::size_t memory = 0;
  std::size_t calls = 0;
  std::size_t reply_bytes = 0;
  bool is_over_limit = false;
  Reply pushed{};  // the value that push_reply() is copying into Lua
  Reply reply{};
};

Script& script_of(lua_State* lua) {
  void* script = nullptr;
  lua_getallocf(lua, &script);
  return *static_cast<Script*>(script);
}

void* allocate(void* owner, void* block, std::size_t old_size, std::size_t size) {
  Script& script = *static_cast<Script*>(owner);
  if (size > old_size && size - old_size > script_memory_bytes_max - script.memory) {
    script.is_over_limit = true;
    return nullptr;
  }
  script.memory += size - old_size;
  if (size != 0) return std::realloc(block, size);
  std::free(block);
  return nullptr;
}

void check_limits(lua_State* lua, lua_Debug*) {
  Script& script = script_of(lua);
  const bool is_late = std::chrono::steady_clock::now() > script.deadline;
  script.is_over_limit =
      script.is_over_limit || is_late || script.calls > queued_commands_max || script.reply_bytes > reply_bytes_max;
  if (script.is_over_limit) luaL_error(lua, "the script exceeded a resource limit");
}

void push_text(lua_State* lua, ByteView text) { lua_pushlstring(lua, text.data(), text.size()); }

Bytes text_at(lua_State* lua, int index) {
  std::size_t size = 0;
  const char* text = lua_tolstring(lua, index, &size);
  return Bytes(ByteView(text, size));
}

// As a client of RESP2 would see the reply.
using Kind = Reply::Kind;

void push_reply(lua_State* lua, const Reply& reply) {
  if (reply.kind == Kind::null || reply.kind == Kind::null_array) return lua_pushboolean(lua, 0);
  if (reply.kind == Kind::integer) return lua_pushnumber(lua, static_cast<double>(reply.number));
  if (reply.kind == Kind::bulk || reply.kind == Kind::real) return push_text(lua, reply.text);
  lua_newtable(lua);
  if (reply.kind == Kind::status || reply.kind == Kind::error) {
    push_text(lua, reply.text);
    return lua_setfield(lua, -2, reply.kind == Kind::status ? "ok" : "err");
  }
  int index = 0;
  for (const Reply& element : reply.elements) {
    push_reply(lua, element);
    lua_rawseti(lua, -2, ++index);
  }
}

std::optional<Bytes> text_in_field(lua_State* lua, const char* field) {
  lua_getfield(lua, -1, field);
  auto text = lua_type(lua, -1) == LUA_TSTRING ? std::optional(text_at(lua, -1)) : std::nullopt;
  lua_pop(lua, 1);
  return text;
}

// Converts the value on top of the stack, which is not a table. Cannot raise.
Reply scalar_reply(lua_State* lua) {
  const int type = lua_type(lua, -1);
  if (type == LUA_TSTRING) return Reply::bulk(text_at(lua, -1));
  if (type == LUA_TBOOLEAN && lua_toboolean(lua, -1) != 0) return Reply::integer(1);
  if (type != LUA_TNUMBER) return Reply::null();
  const double number = lua_tonumber(lua, -1);
  return Reply::integer(number > -0x1p63 && number < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN);
}

// Converts the value on top of the stack into `reply`, which is a part of Script::reply. A table
// may contain itself, or one string many times.
void fill_reply(lua_State* lua, Reply& reply, int depth) {
  script_of(lua).reply_bytes += sizeof(Reply) + (lua_type(lua, -1) == LUA_TSTRING ? lua_objlen(lua, -1) : 0);
  check_limits(lua, nullptr);
  if (!lua_istable(lua, -1) || depth > depth_max) {
    reply = lua_istable(lua, -1) ? Reply::error("ERR reached lua stack limit") : scalar_reply(lua);
    return;
  }
  luaL_checkstack(lua, 2, "reply");
  for (const char* field : {"err", "ok"}) {
    const auto text = text_in_field(lua, field);
    if (!text) continue;
    script_of(lua).reply_bytes += text->size();
    reply = *field == 'e' ? Reply::error(*text) : Reply::status(*text);
    return;
  }
  reply = Reply::array({});
  for (int index = 1; lua_rawgeti(lua, -1, index), !lua_isnil(lua, -1); ++index, lua_pop(lua, 1))
    fill_reply(lua, reply.elements.emplace_back(), depth + 1);
  lua_pop(lua, 1);
}

// Only reads the arguments, which cannot raise.
Result<Reply> run_command(lua_State* lua) {
  Script& script = script_of(lua);
  Words words;
  std::size_t bytes = 0;
  for (int i = 1; i <= lua_gettop(lua); ++i) {
    if (lua_isstring(lua, i) == 0) return error("Lua redis lib command arguments must be strings or integers");
    const bool is_number = lua_type(lua, i) == LUA_TNUMBER;  // Lua would round it to 14 digits
    words.push_back(is_number ? Bytes(fmt::format("{:.17g}", lua_tonumber(lua, i))) : text_at(lua, i));
    bytes += words.back().size();
    if (bytes > command_bytes_max) return error(fmt::format("a command can have at most {} bytes", command_bytes_max));
  }
  const Command* command = words.empty() ? nullptr : find_command(ascii_lower(words[0]));
  if (command == nullptr || command->name == "eval")
    return error("a script can only call the commands that work on keys");
  const Invocation invocation = TRY(invocation_of(*command, std::move(words)));
  for (const Bytes& key : invocation.keys) {
    if (std::ranges::find(script.keys, key) == script.keys.end())
      return error("the script uses the key " + in_quotes(key) + ", which is not in KEYS; pass it there");
  }
  return run(invocation, script.call);
}

template <bool raises>
int call_command(lua_State* lua) {
  Script& script = script_of(lua);
  ++script.calls;
  check_limits(lua, nullptr);
  script.pushed = reply_of(run_command(lua));
  push_reply(lua, script.pushed);
  return raises && script.pushed.kind == Reply::Kind::error ? lua_error(lua) : 1;
}

// Compiling can take long too, so the compiler gets the source in pieces.
const char* read_piece(lua_State* lua, void* source, std::size_t* size) {
  constexpr std::size_t piece_bytes = 1024;
  check_limits(lua, nullptr);
  ByteView& rest = *static_cast<ByteView*>(source);
  const ByteView piece = rest.substr(0, piece_bytes);
  rest.remove_prefix(piece.size());
  *size = piece.size();
  return piece.data();
}

void run_source(lua_State* lua, ByteView source) {
  if (lua_load(lua, read_piece, &source, "@user_script") != 0) lua_error(lua);
  lua_call(lua, 0, 1);
}

int run_script(lua_State* lua) {
  Script& script = script_of(lua);
  for (const lua_CFunction open : {luaopen_base, luaopen_table, luaopen_string, luaopen_math}) {
    lua_pushcfunction(lua, open);
    lua_call(lua, 0, 0);
  }
  const std::array<luaL_Reg, 3> functions{{{"call", call_command<true>}, {"pcall", call_command<false>}, {}}};
  luaL_register(lua, "redis", functions.data());
  script.pushed = Reply::bulks(script.keys);
  push_reply(lua, script.pushed);
  lua_setglobal(lua, "KEYS");
  script.pushed = Reply::bulks(script.call.from(3 + script.keys.size()));
  push_reply(lua, script.pushed);
  lua_setglobal(lua, "ARGV");
  run_source(lua, prelude);
  lua_sethook(lua, check_limits, LUA_MASKCOUNT, instructions_between_looks);
  run_source(lua, script.call.words[1]);
  fill_reply(lua, script.reply, 0);
  return 0;
}

// Nothing here may allocate in Lua: no lua_cpcall() would catch a failure.
Reply to_error(lua_State* lua) {
  if (lua_type(lua, -1) == LUA_TSTRING) return Reply::error("ERR " + text_at(lua, -1).to_string());
  if (lua_istable(lua, -1)) {
    for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
      const bool has_texts = lua_type(lua, -2) == LUA_TSTRING && lua_type(lua, -1) == LUA_TSTRING;
      if (has_texts && text_at(lua, -2).view() == "err") return Reply::error(text_at(lua, -1));
    }
  }
  return Reply::error("ERR the script failed");
}

// As in Redis, a script that fails keeps what it has written. One that is stopped keeps nothing.
Result<Reply> eval(const Call& call) {
  // Lua does not check compiled code, so such code can leave the interpreter.
  if (call.words[1].view().starts_with(LUA_SIGNATURE[0]))
    return error("a script must be source code, not Lua bytecode");
  Script script{.call = call, .keys = call.from(3).first(TRY(to_count(call.words[2])))};
  const Draft before = call.draft;
  const std::unique_ptr<lua_State, void (*)(lua_State*)> lua(lua_newstate(allocate, &script), lua_close);
  const bool has_run = lua && lua_cpcall(lua.get(), run_script, nullptr) == 0;
  call.script_time_left = script.deadline - std::chrono::steady_clock::now();
  if (has_run) return std::move(script.reply);
  if (lua && !script.is_over_limit) return to_error(lua.get());
  call.draft = before;
  return error(
      fmt::format("the script was stopped and has changed nothing: it exceeded a limit ({} ms, {} bytes of memory, {} "
                  "commands or {} bytes of replies)",
                  to_milliseconds(script_time_max), script_memory_bytes_max, queued_commands_max, reply_bytes_max));
}

constexpr std::array script_table = {
    Command{"eval", -3, eval, Command::writes | Command::reads_ttl, Command::Keys::counted}};

}  // namespace

std::span<const Command> script_commands() { return script_table; }

}  // namespace rift::redis
