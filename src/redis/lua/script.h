// One run of a Lua script, shared by the files of this folder.
//
// Lua raises an error with longjmp(), which runs no destructors. So no local object with a
// destructor may be alive during a call that can raise, and any call that allocates can. Script
// owns such objects instead.
#pragma once

#include "redis/command.h"
#include "redis/lua/decoding.h"
#include "redis/lua/pattern.h"

struct lua_State;

namespace rift::redis {

struct Script {
  const Call* call = nullptr;  // null: it is only compiled
  ByteView source{};
  std::span<const Bytes> keys{};
  bool forbids_writes = false;  // by its first line
  CpuBudget budget{script_time_max};
  std::size_t reply_bytes = 0;
  std::size_t idle_calls = 0;  // since the last one that added a miss to the snapshot
  bool is_over_limit = false;
  Reply reply{};
  // On their way into Lua.
  Reply pushed{};
  std::vector<Token> tokens{};
  std::string text{};
  Pattern pattern{};  // the last one used
};

Script& script_of(lua_State* lua);
// Raises an error that pcall() does not catch, if the script must stop.
void check_limits(lua_State* lua);
// Leaves only what a script may use, and forbids new globals. The table `redis` must exist.
void open_libraries(lua_State* lua);
// Raises an error unless the argument is a string or a number.
ByteView text_argument(lua_State* lua, int index);

// The functions of the library `struct`.
int struct_pack(lua_State* lua);
int struct_unpack(lua_State* lua);
int struct_size(lua_State* lua);

Result<void> check_syntax(ByteView source);

}  // namespace rift::redis
