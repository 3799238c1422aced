// A Lua state that runs one script after another. Opening the libraries and compiling take longer
// than most scripts do, so it keeps both. A script may change a global or a library, but no later
// one may notice: such an interpreter is not used again.
#pragma once

#include <map>
#include <memory>
#include <string>

struct lua_State;

namespace rift::redis {

struct Script;

class Interpreter {
 public:
  Interpreter();
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;
  ~Interpreter();
  static Interpreter& of(lua_State* lua);

  // Lends the state to `script`. What earlier scripts have left counts towards its memory.
  lua_State* begin(Script& script);
  Script& script() const { return *script_; }
  // Returns whether another script may use this interpreter.
  bool end();

  bool has_globals() const { return globals_ != 0; }
  // These two may raise. The first notes the globals as every script must find them.
  void remember_globals();
  void push_compiled_script();

 private:
  static void* allocate(void* owner, void* block, std::size_t old_size, std::size_t size);
  static int check_globals(lua_State* lua);

  Script* script_ = nullptr;
  std::size_t bytes_ = 0;  // in Lua
  std::size_t source_bytes_ = 0;
  // The numbers are references into Lua's registry.
  std::map<std::string, int, std::less<>> compiled_;  // by source
  int globals_ = 0;
  lua_State* const lua_;
};

// What the scripts of a node have cost so far, including the runs that were repeated.
struct ScriptWork {
  std::size_t compilations = 0;
  std::size_t commands = 0;
};

// What the scripts of a node share. A running or suspended script owns its interpreter.
struct ScriptRuntime {
  std::unique_ptr<Interpreter> idle{};
  ScriptWork work{};
};

}  // namespace rift::redis
