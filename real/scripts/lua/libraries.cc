// The libraries that a script sees. A function that could run long, or allocate, without reaching the hook or
// the allocator is wrapped in a check.

#include <algorithm>
#include <climits>
#include <cmath>

#include "real/base/random_choices.h"
#include "real/scripts/lua/state.h"

extern "C" {
#include <lua-bitop.h>
#include <lua-cjson.h>
}

namespace pawl::real::scripts::lua {
namespace {

int call_original(lua_State* state) {
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_insert(state, 1);
  lua_call(state, lua_gettop(state) - 1, LUA_MULTRET);
  return lua_gettop(state);
}

/// The original runs the handler where the error is raised. That may be inside the hook, where hooks are off.
int guarded_xpcall(lua_State* state) {
  luaL_checkany(state, 2);
  lua_settop(state, 2);
  lua_insert(state, 1);
  const bool succeeded = lua_pcall(state, 0, LUA_MULTRET, 0) == 0;
  if (succeeded) {
    lua_remove(state, 1);
  } else {
    lua_pcall(state, 1, 1, 0);
  }
  lua_pushboolean(state, succeeded ? 1 : 0);
  lua_insert(state, 1);
  return lua_gettop(state);
}

/// As in Redis 7, the error of a failed command is caught as a string.
int guarded_pcall(lua_State* state) {
  const int results = call_original(state);
  if (lua_toboolean(state, 1) != 0) return results;
  if (const auto error = string_field(state, "err")) {
    push_string(state, *error);
    lua_replace(state, 2);
  }
  return results;
}

/// The length of a sparse table can be far above the number of its elements.
int table_length(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  const std::size_t length = lua_objlen(state, 1);
  if (length > kMemoryBytesMax / sizeof(lua_Number)) fail(state, "the table is too long");
  return static_cast<int>(length);
}

int guarded_unpack(lua_State* state) {
  const std::int64_t last = luaL_optint(state, 3, table_length(state));
  if (last == INT_MAX || last - luaL_optint(state, 2, 1) >= LUAI_MAXCSTACK)
    fail(state, "too many results to unpack");
  return call_original(state);
}

/// In KiB. The state's own count would include the garbage of earlier runs.
lua_Number memory_of_run(lua_State* state) {
  return static_cast<lua_Number>(context_of(state).budget.memory_bytes()) / 1024;
}

int private_gcinfo(lua_State* state) {
  lua_pushnumber(state, std::floor(memory_of_run(state)));
  return 1;
}

int guarded_collectgarbage(lua_State* state) {
  const std::string_view option = luaL_optstring(state, 1, "collect");
  if (option.starts_with("set")) fail(state, "scripts cannot tune the garbage collector");
  if (option == "count") {
    lua_pushnumber(state, memory_of_run(state));
    return 1;
  }
  context_of(state).has_spoiled_state = true;
  return call_original(state);
}

int guarded_rep(lua_State* state) {
  if (!string_at(state, 1).empty()) return call_original(state);
  push_string(state, "");
  return 1;
}

int guarded_insert(lua_State* state) {
  table_length(state);
  if (lua_gettop(state) == 3 && luaL_checkint(state, 2) < 0) fail(state, "position out of bounds");
  return call_original(state);
}

int guarded_remove(lua_State* state) {
  table_length(state);
  return call_original(state);
}

int is_less(lua_State* state) {
  lua_pushboolean(state, lua_lessthan(state, 1, 2));
  return 1;
}

/// With a comparison function, every comparison reaches the hook.
int guarded_sort(lua_State* state) {
  table_length(state);
  if (lua_isnoneornil(state, 2)) {
    lua_settop(state, 1);
    lua_pushcfunction(state, is_less);
  }
  return call_original(state);
}

/// The original shares the C library's generator with the whole process.
int private_random(lua_State* state) {
  auto& random = context_of(state).random;
  if (!random) random.emplace(RandomChoices::fresh());
  const int count = lua_gettop(state);
  if (count > 2) fail(state, "wrong number of arguments");
  if (count == 0) {
    lua_pushnumber(state, std::uniform_real_distribution<lua_Number>()(*random));
    return 1;
  }
  const lua_Integer low = count == 2 ? luaL_checkinteger(state, 1) : 1;
  const lua_Integer high = luaL_checkinteger(state, count);
  if (low > high) fail(state, "interval is empty");
  lua_pushinteger(state, std::uniform_int_distribution<lua_Integer>(low, high)(*random));
  return 1;
}

int private_randomseed(lua_State* state) {
  context_of(state).random.emplace(static_cast<std::uint64_t>(luaL_checkinteger(state, 1)));
  return 0;
}

/// The original overruns its buffer for a width of -2^31.
int guarded_tohex(lua_State* state) {
  if (lua_gettop(state) >= 2) {
    lua_pushinteger(state, std::clamp<lua_Integer>(luaL_checkinteger(state, 2), -8, 8));
    lua_replace(state, 2);
  }
  return call_original(state);
}

/// Adds the approximate JSON size of the value on top of the stack.
void measure_json(lua_State* state, int depth, std::size_t& bytes) {
  constexpr int kJsonDepthMax = 1000;
  constexpr std::size_t kBytesPerValue = 4;
  charge(state, 1);
  bytes += kBytesPerValue + (lua_type(state, -1) == LUA_TSTRING ? lua_objlen(state, -1) : 0);
  if (bytes > kReplyBytesMax || depth > kJsonDepthMax)
    fail(state, "the value is too large or too deep for cjson.encode");
  if (!lua_istable(state, -1)) return;
  luaL_checkstack(state, LUA_MINSTACK, "cjson.encode");
  lua_pushnil(state);
  while (lua_next(state, -2) != 0) {
    measure_json(state, depth + 1, bytes);
    lua_pop(state, 1);
    if (!lua_istable(state, -1)) measure_json(state, depth + 1, bytes);
  }
}

/// cjson's buffer does not come from Lua's allocator.
int guarded_encode(lua_State* state) {
  luaL_checkany(state, 1);
  std::size_t bytes = 0;
  measure_json(state, 0, bytes);
  // The buffer never shrinks.
  if (bytes > kKeptStateBytesMax / 16) context_of(state).has_spoiled_state = true;
  return call_original(state);
}

/// cjson would leak its buffer if an allocation failed, so it runs to the end, on a bounded input.
int guarded_decode(lua_State* state) {
  if (string_at(state, 1).size() > kJsonInputBytesMax) fail(state, "the text is too large for cjson.decode");
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_pushvalue(state, 1);
  context_of(state).allows_overdraft = true;
  const int status = lua_pcall(state, 1, 1, 0);
  context_of(state).allows_overdraft = false;
  return status == 0 ? 1 : lua_error(state);
}

int missing_global(lua_State* state) {
  return luaL_error(state, "Script attempted to access nonexistent global variable '%s'",
                    luaL_checkstring(state, 2));
}

/// Leaves the library's table on the stack. A replacement has the original as its upvalue; null removes it.
void open_library(lua_State* state, lua_CFunction open, std::initializer_list<luaL_Reg> replacements) {
  lua_pushcfunction(state, open);
  lua_call(state, 0, 1);
  for (const auto& [name, function] : replacements) {
    if (function == nullptr) {
      lua_pushnil(state);
    } else {
      lua_getfield(state, -1, name);
      lua_pushcclosure(state, function, 1);
    }
    lua_setfield(state, -2, name);
  }
}

/// Without cjson's settings, which could lift its limits on depth and sparse arrays.
void open_json(lua_State* state) {
  open_library(state, luaopen_cjson, {{"encode", guarded_encode}, {"decode", guarded_decode}});
  // The registry keeps cjson from being finalized while the hook is set.
  lua_pushvalue(state, -1);
  lua_setfield(state, LUA_REGISTRYINDEX, "cjson");
  lua_newtable(state);
  for (const char* name : {"encode", "decode", "null"}) {
    lua_getfield(state, -2, name);
    lua_setfield(state, -2, name);
  }
  lua_setglobal(state, "cjson");
}

}  // namespace

void open_libraries(lua_State* state) {
  const int top = lua_gettop(state);
  // newproxy makes finalizers, which run without hooks. Resuming a coroutine grows its stack outside
  // protected mode, where reaching the memory limit would end the process.
  open_library(state, luaopen_base,
               {{"dofile", nullptr},
                {"loadfile", nullptr},
                {"load", nullptr},
                {"loadstring", nullptr},
                {"print", nullptr},
                {"newproxy", nullptr},
                {"coroutine", nullptr},
                {"getfenv", nullptr},
                {"setfenv", nullptr},
                {"gcinfo", private_gcinfo},
                {"pcall", guarded_pcall},
                {"xpcall", guarded_xpcall},
                {"unpack", guarded_unpack},
                {"collectgarbage", guarded_collectgarbage}});
  open_library(state, luaopen_string, {{"dump", nullptr}, {"gfind", nullptr}, {"rep", guarded_rep}});
  open_library(state, luaopen_table,
               {{"insert", guarded_insert}, {"remove", guarded_remove}, {"sort", guarded_sort}});
  open_library(state, luaopen_math, {{"random", private_random}, {"randomseed", private_randomseed}});
  open_library(state, luaopen_bit, {{"tohex", guarded_tohex}});
  open_json(state);
  lua_newtable(state);
  lua_pushcfunction(state, missing_global);
  lua_setfield(state, -2, "__index");
  lua_setmetatable(state, LUA_GLOBALSINDEX);
  lua_settop(state, top);
}

}  // namespace pawl::real::scripts::lua
