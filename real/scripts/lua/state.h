#pragma once
// What the functions that Lua calls share. Lua is linked in its C++ build, whose errors are exceptions and
// therefore run destructors.

#include <lua.hpp>
#include <random>
#include <string>
#include <string_view>
#include <utility>

#include "real/scripts/lua/interpreter.h"

namespace pawl::real::scripts::lua {

struct Context {
  Budget& budget;
  const CommandHandler* handler = nullptr;
  /// Seeded on first use.
  std::optional<std::mt19937_64> random{};
  /// While set, allocations succeed even if the budget has stopped.
  bool allows_overdraft = false;
  /// The run has left something in the state that KeptState cannot see, so no other run may use it.
  bool has_spoiled_state = false;
};

inline Context& context_of(lua_State* state) {
  void* context = nullptr;
  lua_getallocf(state, &context);
  return *static_cast<Context*>(context);
}

[[noreturn]] inline void fail(lua_State* state, const char* message) {
  luaL_error(state, "%s", message);
  std::unreachable();
}

/// Raises an error if the run has stopped.
inline void charge(lua_State* state, std::uint64_t instructions) {
  if (!context_of(state).budget.charge_instructions(instructions)) fail(state, "the script was stopped");
}

/// Accepts a string or a number.
inline std::string_view string_at(lua_State* state, int index) {
  std::size_t size = 0;
  const char* data = luaL_checklstring(state, index, &size);
  return {data, size};
}

inline void push_string(lua_State* state, std::string_view text) {
  lua_pushlstring(state, text.empty() ? "" : text.data(), text.size());
}

/// The safe parts of the standard library, cjson and bit.
void open_libraries(lua_State* state);
/// Replaces the pattern functions of the `string` table.
void open_patterns(lua_State* state);
void open_redis(lua_State* state);

/// Appends the value on top of the stack as RESP, and pops it.
void pop_reply(lua_State* state, resp::Protocol protocol, std::string& out, int depth = 0);
/// A string field of the value on top of the stack, if that is a table. Calls no metamethod.
std::optional<std::string_view> string_field(lua_State* state, const char* name);

}  // namespace pawl::real::scripts::lua
