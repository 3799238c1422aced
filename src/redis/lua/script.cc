// EVAL: runs a Lua script, without anything that reaches files, loads code, or cannot be
// interrupted.
#include "redis/lua/script.h"

extern "C" {
#include <lauxlib.h>
#include <lua.h>
}

#include <algorithm>
#include <array>
#include <memory>

#include <fmt/format.h>

#include "base/text.h"
#include "redis/command.h"
#include "redis/limits.h"
#include "redis/lua/interpreter.h"
#include "redis/lua/shebang.h"

namespace rift::redis {
namespace {

constexpr int instructions_between_looks = 100;
constexpr int depth_max = 16;  // of the tables that a script returns
// After a miss, the script runs on only to find more of them.
constexpr std::size_t idle_calls_max = 64;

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
  luaL_checkstack(lua, 2, "reply");
  lua_newtable(lua);
  if (reply.kind == Kind::status || reply.kind == Kind::error) {
    push_text(lua, reply.text);
    return lua_setfield(lua, -2, reply.kind == Kind::status ? "ok" : "err");
  }
  int index = 0;
  for (const Reply& element : reply.elements) {
    check_limits(lua);  // similar strings collide in Lua's hash table
    push_reply(lua, element);
    lua_rawseti(lua, -2, ++index);
  }
}

// Pushes the field of the table on top of the stack, if it has this type.
bool push_field(lua_State* lua, const char* field, int type) {
  lua_pushstring(lua, field);
  lua_rawget(lua, -2);
  if (lua_type(lua, -1) == type) return true;
  lua_pop(lua, 1);
  return false;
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

Reply lost_reply(lua_State* lua, const char* why) {
  script_of(lua).call->effects.has_lost_reply = true;
  return Reply::error(why);
}

void fill_reply(lua_State* lua, Reply& reply, int depth);

void fill_entries(lua_State* lua, Reply& reply, Kind kind, int depth) {
  reply.kind = kind;
  for (lua_pushnil(lua); lua_next(lua, -2) != 0; lua_pop(lua, 1)) {
    lua_pushvalue(lua, -2);
    fill_reply(lua, reply.elements.emplace_back(), depth + 1);
    lua_pop(lua, 1);
    if (kind == Kind::map) fill_reply(lua, reply.elements.emplace_back(), depth + 1);
  }
}

// Converts the value on top of the stack into `reply`, which is a part of Script::reply. A table
// may contain itself, or one string many times.
void fill_reply(lua_State* lua, Reply& reply, int depth) {
  script_of(lua).reply_bytes += sizeof(Reply) + (lua_type(lua, -1) == LUA_TSTRING ? lua_objlen(lua, -1) : 0);
  check_limits(lua);
  if (!lua_istable(lua, -1) || depth > depth_max) {
    reply = lua_istable(lua, -1) ? lost_reply(lua, "ERR reached lua stack limit") : scalar_reply(lua);
    return;
  }
  luaL_checkstack(lua, 4, "reply");
  if (const bool is_error = push_field(lua, "err", LUA_TSTRING); is_error || push_field(lua, "ok", LUA_TSTRING)) {
    fill_reply(lua, reply, depth);
    reply.kind = is_error ? Kind::error : Kind::status;
  } else if (push_field(lua, "double", LUA_TNUMBER)) {
    reply = Reply::real(lua_tonumber(lua, -1));
  } else if (push_field(lua, "big_number", LUA_TSTRING) || push_field(lua, "verbatim_string", LUA_TTABLE)) {
    reply = lost_reply(lua, "ERR a script cannot return a big_number or verbatim_string");
  } else if (const bool is_map = push_field(lua, "map", LUA_TTABLE); is_map || push_field(lua, "set", LUA_TTABLE)) {
    fill_entries(lua, reply, is_map ? Kind::map : Kind::set, depth);
  } else {
    reply.kind = Kind::array;
    for (int index = 1; lua_rawgeti(lua, -1, index), !lua_isnil(lua, -1); ++index, lua_pop(lua, 1))
      fill_reply(lua, reply.elements.emplace_back(), depth + 1);
  }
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
  if (words.empty()) return error("Please specify at least one argument for this redis lib call");
  const Call& call = *script.call;
  const Command* command = find_command(ascii_lower(words[0]));
  if (command == nullptr || (command->flags & Command::is_script) != 0)
    return error("a script cannot call " + in_quotes(words[0]) + ": only PUBLISH and the commands that work on keys");
  const Invocation invocation = TRY(invocation_of(*command, std::move(words)));
  const bool is_write = (invocation.flags & Command::writes) != 0;
  if (script.forbids_writes ? is_write || command->name == "publish" : is_write && call.name().ends_with("_ro"))
    return error("Write commands are not allowed from read-only scripts.");
  for (const Bytes& key : invocation.keys) {
    if (call.services.is_in_partition && !call.services.is_in_partition(key))
      return fail(Code::invalid, "CROSSSLOT the key " + in_quotes(key) +
                                     " is not in the script's partition; give all keys the same {tag}");
  }
  const std::size_t misses = call.draft.snapshot().misses();
  ++call.services.scripts->work.commands;
  Context inner = static_cast<const Context&>(call);
  inner.is_in_script = true;
  Reply reply = run(invocation, inner);
  script.idle_calls = misses > 0 && misses == call.draft.snapshot().misses() ? script.idle_calls + 1 : 0;
  script.is_over_limit = script.idle_calls > idle_calls_max || !call.draft.visit(0) ||
                         call.draft.snapshot().is_too_large() || !call.effects.excess.empty();
  return reply;
}

template <bool raises>
int call_command(lua_State* lua) {
  Script& script = script_of(lua);
  check_limits(lua);
  script.pushed = reply_of(run_command(lua));
  push_reply(lua, script.pushed);
  return raises && script.pushed.kind == Reply::Kind::error ? lua_error(lua) : 1;
}

void open_globals(lua_State* lua) {
  const std::array<luaL_Reg, 3> functions{{{"call", call_command<true>}, {"pcall", call_command<false>}, {}}};
  luaL_register(lua, "redis", functions.data());
  lua_pop(lua, 1);
  open_libraries(lua);
  Interpreter::of(lua).remember_globals();
}

int run_script(lua_State* lua) {
  Script& script = script_of(lua);
  Interpreter::of(lua).push_compiled_script();
  if (script.call == nullptr) return 0;
  if (!Interpreter::of(lua).has_globals()) open_globals(lua);
  script.pushed = Reply::bulks(script.keys);
  push_reply(lua, script.pushed);
  lua_setglobal(lua, "KEYS");
  script.pushed = Reply::bulks(script.call->from(3 + script.keys.size()));
  push_reply(lua, script.pushed);
  lua_setglobal(lua, "ARGV");
  lua_sethook(
      lua, [](lua_State* running, lua_Debug*) { check_limits(running); }, LUA_MASKCOUNT, instructions_between_looks);
  lua_call(lua, 0, 1);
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

Reply interpret(Script& script, ScriptRuntime& runtime) {
  // Lua does not check compiled code, so such code can leave the interpreter.
  if (script.source.starts_with(LUA_SIGNATURE[0]))
    return Reply::error("ERR a script must be source code, not Lua bytecode");
  auto interpreter = runtime.idle ? std::move(runtime.idle) : std::make_unique<Interpreter>();
  lua_State* lua = interpreter->begin(script);
  Reply reply = lua_cpcall(lua, run_script, nullptr) == 0 ? std::move(script.reply) : to_error(lua);
  if (interpreter->end()) runtime.idle = std::move(interpreter);
  return reply;
}

std::string exceeded_limit(Script& script) {
  if (script.reply_bytes > reply_bytes_max) return fmt::format("{} bytes for its reply", reply_bytes_max);
  if (script.budget.is_spent()) return fmt::format("{} ms of CPU time", to_milliseconds(script_time_max));
  return fmt::format("{} bytes of memory", script_memory_bytes_max);
}

// As in Redis, a script that fails keeps what it has written. One that is stopped keeps nothing.
Result<Reply> eval(const Call& call) {
  TRY(to_integer(call.words[2]));
  const std::size_t keys = TRY(to_at_least(call.words[2], 0, "Number of keys can't be negative"));
  if (keys > call.from(3).size()) return error("Number of keys can't be greater than number of args");
  const Shebang shebang = TRY(shebang_of(call.words[1]));
  if (shebang.bytes > 0 && !shebang.forbids_writes && call.name().ends_with("_ro"))
    return error("Can not execute a script with write flag using *_ro command.");
  Script script{.call = &call,
                .source = call.words[1].view().substr(shebang.bytes),
                .keys = call.from(3).first(keys),
                .forbids_writes = shebang.forbids_writes,
                .budget = call.draft.cpu_budget(call.effects.script_time_left)};
  if (call.services.needs_new_interpreter) call.services.scripts->idle.reset();
  Reply reply = interpret(script, *call.services.scripts);
  call.effects.script_time_left = script.budget.left();
  if (script.is_over_limit && call.effects.excess.empty())
    call.effects.excess = "it exceeded the limit of " + exceeded_limit(script);
  return reply;
}

// The session puts the source in place of the hash.
constexpr int script_flags = Command::is_script | Command::reads_ttl;
constexpr auto script_table = std::to_array<Command>({
    {"eval", -3, eval, script_flags | Command::writes, Command::Keys::counted},
    {"evalsha", -3, eval, script_flags | Command::writes, Command::Keys::counted},
    {"eval_ro", -3, eval, script_flags, Command::Keys::counted},
    {"evalsha_ro", -3, eval, script_flags, Command::Keys::counted},
});

}  // namespace

Script& script_of(lua_State* lua) { return Interpreter::of(lua).script(); }

void check_limits(lua_State* lua) {
  Script& script = script_of(lua);
  const bool is_late = script.budget.is_spent();
  script.is_over_limit = script.is_over_limit || is_late || script.reply_bytes > reply_bytes_max;
  if (script.is_over_limit) luaL_error(lua, "the script exceeded a resource limit");
}

Result<void> check_syntax(ByteView source) {
  const Shebang shebang = TRY(shebang_of(source));
  Script script{.source = source.substr(shebang.bytes)};
  ScriptRuntime runtime;
  const Reply reply = interpret(script, runtime);
  return reply.kind == Reply::Kind::error ? fail(Code::invalid, reply.text.to_string()) : Result<void>();
}

std::span<const Command> script_commands() { return script_table; }

}  // namespace rift::redis
