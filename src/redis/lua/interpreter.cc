#include "redis/lua/interpreter.h"

extern "C" {
#include <lauxlib.h>
#include <lua.h>
}

#include <cstdlib>

#include "redis/lua/script.h"

namespace rift::redis {
namespace {

// Compiling can take long too, so the compiler gets the source in pieces.
const char* read_piece(lua_State* lua, void* source, std::size_t* size) {
  constexpr std::size_t piece_bytes = 1024;
  check_limits(lua);
  ByteView& rest = *static_cast<ByteView*>(source);
  const ByteView piece = rest.substr(0, piece_bytes);
  rest.remove_prefix(piece.size());
  *size = piece.size();
  return piece.data();
}

// Calls `visit` with the stack index of each key and value of the table on top, and of the tables
// in it. A nil and the metatable end each table.
void visit_table(lua_State* lua, const auto& visit) {
  const int table = lua_gettop(lua);
  for (lua_pushnil(lua); lua_next(lua, table) != 0; lua_pop(lua, 1)) {
    visit(table + 1);
    visit(table + 2);
    if (lua_istable(lua, -1) && lua_rawequal(lua, -1, table) == 0) visit_table(lua, visit);
  }
  lua_pushnil(lua);
  if (lua_getmetatable(lua, table) == 0) lua_pushnil(lua);
  visit(table + 1);
  visit(table + 2);
  lua_settop(lua, table);
}

// Clears KEYS and ARGV, then visits all that a script can change and a later one can reach. The
// metatable of the globals is protected, and no function of the libraries keeps any state.
void visit_globals(lua_State* lua, const auto& visit) {
  for (const char* name : {"KEYS", "ARGV"}) {
    lua_pushstring(lua, name);
    lua_pushboolean(lua, 0);
    lua_rawset(lua, LUA_GLOBALSINDEX);
  }
  lua_pushvalue(lua, LUA_GLOBALSINDEX);
  visit_table(lua, visit);
  lua_pushstring(lua, "");
  lua_getmetatable(lua, -1);
  visit_table(lua, visit);
  lua_pop(lua, 3);
}

}  // namespace

Interpreter::Interpreter() : lua_(lua_newstate(allocate, this)) { ASSERT(lua_ != nullptr); }
Interpreter::~Interpreter() { lua_close(lua_); }

Interpreter& Interpreter::of(lua_State* lua) {
  void* owner = nullptr;
  lua_getallocf(lua, &owner);
  return *static_cast<Interpreter*>(owner);
}

void* Interpreter::allocate(void* owner, void* block, std::size_t old_size, std::size_t size) {
  Interpreter& self = *static_cast<Interpreter*>(owner);
  if (self.script_ != nullptr && size > old_size && size - old_size > script_memory_bytes_max - self.bytes_) {
    self.script_->is_over_limit = true;
    if (self.script_->call != nullptr) self.script_->call->effects.has_filled_interpreter = true;
    return nullptr;
  }
  self.bytes_ += size - old_size;
  if (size != 0) return std::realloc(block, size);
  std::free(block);
  return nullptr;
}

lua_State* Interpreter::begin(Script& script) {
  ASSERT(script_ == nullptr);
  script_ = &script;
  return lua_;
}

bool Interpreter::end() {
  script_ = nullptr;
  lua_settop(lua_, 0);
  if (!has_globals() || bytes_ + source_bytes_ > idle_interpreter_bytes_max) return false;
  return lua_cpcall(lua_, check_globals, nullptr) == 0;
}

void Interpreter::remember_globals() {
  lua_newtable(lua_);
  const int list = lua_gettop(lua_);
  int position = 0;
  visit_globals(lua_, [&](int index) {
    lua_pushvalue(lua_, index);
    lua_rawseti(lua_, list, ++position);
  });
  globals_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
}

// Raises at the first difference, so it never enters a table of the script.
int Interpreter::check_globals(lua_State* lua) {
  lua_rawgeti(lua, LUA_REGISTRYINDEX, of(lua).globals_);
  const int list = lua_gettop(lua);
  int position = 0;
  visit_globals(lua, [&](int index) {
    lua_rawgeti(lua, list, ++position);
    if (lua_rawequal(lua, index, -1) == 0) lua_error(lua);
    lua_pop(lua, 1);
  });
  return 0;
}

void Interpreter::push_compiled_script() {
  const ByteView source = script_->source;
  if (const auto found = compiled_.find(source); found != compiled_.end())
    return lua_rawgeti(lua_, LUA_REGISTRYINDEX, found->second);
  if (script_->call != nullptr) ++script_->call->services.scripts->work.compilations;
  if (ByteView rest = source; lua_load(lua_, read_piece, &rest, "@user_script") != 0) lua_error(lua_);
  lua_pushvalue(lua_, -1);
  const int reference = luaL_ref(lua_, LUA_REGISTRYINDEX);
  compiled_.emplace(source, reference);
  source_bytes_ += source.size();
}

}  // namespace rift::redis
