#include "real/scripts/lua/kept_state.h"

#include <array>
#include <bit>
#include <cstdlib>
#include <set>
#include <utility>

namespace pawl::real::scripts::lua {
namespace {

// Fields of the registry.
/// A list of the tables that scripts can reach.
constexpr const char* kReachableTables = "pawl.tables";
/// Their first keys and values. These must stay alive, or a script's own object could get the same address.
constexpr const char* kOriginalObjects = "pawl.objects";
/// Functions by their source.
constexpr const char* kCompiledScripts = "pawl.scripts";

constexpr std::array kArgumentGlobals{"KEYS", "ARGV"};

/// `user` is a Context, or null between runs.
void* allocate(void* user, void* block, std::size_t old_size, std::size_t size) {
  auto* context = static_cast<Context*>(user);
  if (size <= old_size) {
    if (context != nullptr) context->budget.release_memory(old_size - size);
    if (size != 0) return std::realloc(block, size);
    std::free(block);
    return nullptr;
  }
  if (context == nullptr) return std::realloc(block, size);
  const bool is_allowed = context->budget.charge_memory(size - old_size) || context->allows_overdraft;
  void* grown = is_allowed ? std::realloc(block, size) : nullptr;
  if (grown == nullptr) context->budget.release_memory(size - old_size);
  return grown;
}

/// Compiling can take quadratic time, so the source is read in pieces with a check between them.
const char* read_source(lua_State* state, void* user, std::size_t* size) {
  constexpr std::size_t kPieceBytes = 256;
  charge(state, 0);
  auto& rest = *static_cast<std::string_view*>(user);
  const std::string_view piece = rest.substr(0, kPieceBytes);
  rest.remove_prefix(piece.size());
  *size = piece.size();
  return piece.data();
}

/// Equal for the same value. Strings are interned, so their addresses identify them too.
void describe_value(lua_State* state, int index, std::vector<std::uint64_t>& out) {
  const int type = lua_type(state, index);
  out.push_back(static_cast<std::uint64_t>(type));
  switch (type) {
    case LUA_TNUMBER: return out.push_back(std::bit_cast<std::uint64_t>(lua_tonumber(state, index)));
    case LUA_TBOOLEAN: return out.push_back(static_cast<std::uint64_t>(lua_toboolean(state, index)));
    case LUA_TSTRING: return out.push_back(std::bit_cast<std::uintptr_t>(lua_tostring(state, index)));
    default: return out.push_back(std::bit_cast<std::uintptr_t>(lua_topointer(state, index)));
  }
}

/// Pops a value, and appends it to the list at the absolute index.
void append_to(lua_State* state, int list) {
  lua_rawseti(state, list, static_cast<int>(lua_objlen(state, list)) + 1);
}

/// A placeholder keeps the place of each name, so that setting it does not rearrange the globals.
void clear_arguments(lua_State* state) {
  for (const char* name : kArgumentGlobals) {
    lua_pushstring(state, name);
    lua_pushboolean(state, 0);
    lua_rawset(state, LUA_GLOBALSINDEX);
  }
}

}  // namespace

void push_compiled(lua_State* state, std::string_view source) {
  if (source.starts_with(LUA_SIGNATURE[0])) fail(state, "Error compiling script: bytecode is not accepted");
  // Lua 5.1's parser does not protect the chunk name from the collector.
  lua_gc(state, LUA_GCSTOP, 0);
  if (lua_load(state, read_source, &source, "@user_script") != 0)
    luaL_error(state, "Error compiling script: %s", lua_tostring(state, -1));
  lua_gc(state, LUA_GCRESTART, 0);
}

KeptState::KeptState(Context& context) : state_(lua_newstate(allocate, &context)) {}

KeptState::~KeptState() {
  if (state_ == nullptr) return;
  charge_to(nullptr);
  // The hook would interrupt the finalizer that frees cjson's buffer.
  lua_sethook(state_, nullptr, 0, 0);
  lua_close(state_);
}

void KeptState::charge_to(Context* context) { lua_setallocf(state_, allocate, context); }

void KeptState::prepare() {
  if (!original_.empty()) return;
  open_libraries(state_);
  open_patterns(state_);
  open_redis(state_);
  clear_arguments(state_);
  lua_newtable(state_);
  lua_setfield(state_, LUA_REGISTRYINDEX, kCompiledScripts);
  record_tables();
  describe_tables(original_);
}

/// Scripts can reach the globals and the metatable of strings, and from there other tables and metatables.
/// They have no access to the environments and upvalues of functions.
void KeptState::record_tables() {
  lua_newtable(state_);
  const int objects = lua_gettop(state_);
  lua_newtable(state_);
  const int tables = lua_gettop(state_);
  std::set<const void*> seen;
  const auto keep = [&](int index) {
    lua_pushvalue(state_, index);
    const bool is_new_table = lua_istable(state_, -1) && seen.insert(lua_topointer(state_, -1)).second;
    append_to(state_, is_new_table ? tables : objects);
  };
  const auto keep_metatable = [&] {
    if (lua_getmetatable(state_, -1) == 0) return;
    keep(-1);
    lua_pop(state_, 1);
  };
  keep(LUA_GLOBALSINDEX);
  push_string(state_, "");
  keep_metatable();
  lua_pop(state_, 1);
  for (int next = 1; std::cmp_less_equal(next, seen.size()); ++next) {
    lua_rawgeti(state_, tables, next);
    keep_metatable();
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1)) {
      keep(-2);
      keep(-1);
    }
    lua_pop(state_, 1);
  }
  lua_setfield(state_, LUA_REGISTRYINDEX, kReachableTables);
  lua_setfield(state_, LUA_REGISTRYINDEX, kOriginalObjects);
}

/// In the order of traversal, which a script can observe too. It stops once it has found more than there was.
void KeptState::describe_tables(std::vector<std::uint64_t>& out) const {
  const std::size_t size_max = &out == &original_ ? SIZE_MAX : original_.size();
  out.clear();
  const int top = lua_gettop(state_);
  lua_getfield(state_, LUA_REGISTRYINDEX, kReachableTables);
  const int count = static_cast<int>(lua_objlen(state_, -1));
  for (int next = 1; next <= count && out.size() <= size_max; ++next) {
    lua_rawgeti(state_, top + 1, next);
    if (lua_getmetatable(state_, -1) == 0) lua_pushnil(state_);
    describe_value(state_, -1, out);
    lua_pop(state_, 1);
    for (lua_pushnil(state_); out.size() <= size_max && lua_next(state_, -2) != 0; lua_pop(state_, 1)) {
      describe_value(state_, -2, out);
      describe_value(state_, -1, out);
    }
    lua_settop(state_, top + 1);
  }
  lua_settop(state_, top);
}

void KeptState::push_script(std::string_view source) {
  if (source.size() > kKeptStateBytesMax / 16) return push_compiled(state_, source);
  lua_getfield(state_, LUA_REGISTRYINDEX, kCompiledScripts);
  push_string(state_, source);
  lua_rawget(state_, -2);
  if (lua_isnil(state_, -1)) {
    lua_pop(state_, 1);
    push_compiled(state_, source);
    push_string(state_, source);
    lua_pushvalue(state_, -2);
    lua_rawset(state_, -4);
  }
  lua_remove(state_, -2);
}

bool KeptState::clean_up() {
  const auto bytes = static_cast<std::size_t>(lua_gc(state_, LUA_GCCOUNT, 0)) << 10U;
  if (context_of(state_).has_spoiled_state || bytes > kKeptStateBytesMax) return false;
  clear_arguments(state_);
  describe_tables(current_);
  return current_ == original_;
}

}  // namespace pawl::real::scripts::lua
