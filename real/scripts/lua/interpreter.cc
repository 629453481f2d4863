#include "real/scripts/lua/interpreter.h"

#include <cstdlib>
#include <memory>

#include "real/scripts/lua/state.h"

namespace pawl::real::scripts {
namespace lua {
namespace {

void* allocate(void* user, void* block, std::size_t old_size, std::size_t size) {
  Context& context = *static_cast<Context*>(user);
  if (size <= old_size) {
    context.budget.release_memory(old_size - size);
    if (size != 0) return std::realloc(block, size);
    std::free(block);
    return nullptr;
  }
  const bool is_allowed = context.budget.charge_memory(size - old_size) || context.allows_overdraft;
  void* grown = is_allowed ? std::realloc(block, size) : nullptr;
  if (grown == nullptr) context.budget.release_memory(size - old_size);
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

void push_compiled(lua_State* state, std::string_view source) {
  if (source.starts_with(LUA_SIGNATURE[0])) fail(state, "Error compiling script: bytecode is not accepted");
  // Lua 5.1's parser does not protect the chunk name from the collector.
  lua_gc(state, LUA_GCSTOP, 0);
  if (lua_load(state, read_source, &source, "@user_script") != 0)
    luaL_error(state, "Error compiling script: %s", lua_tostring(state, -1));
  lua_gc(state, LUA_GCRESTART, 0);
}

void set_global_list(lua_State* state, const char* name, const std::vector<std::string>& items) {
  lua_newtable(state);
  for (int index = 0; const std::string& item : items) {
    push_string(state, item);
    lua_rawseti(state, -2, ++index);
  }
  lua_setglobal(state, name);
}

std::unexpected<Error> error_on_stack(lua_State* state) {
  if (lua_type(state, -1) != LUA_TSTRING)
    return script_failed("ERR the script raised an error without a message");
  return script_failed("ERR " + std::string(string_at(state, -1).substr(0, kErrorBytesMax)));
}

/// Runs `body` in protected mode, outside of which a failed allocation would end the process.
Reply with_new_state(Context context, const std::function<Reply(lua_State*)>& body) {
  Reply reply = script_failed("ERR not enough memory");
  const std::unique_ptr<lua_State, void (*)(lua_State*)> state(lua_newstate(allocate, &context), lua_close);
  std::function<void()> task = [&] { reply = body(state.get()); };
  const auto enter = [](lua_State* entered) {
    (*static_cast<std::function<void()>*>(lua_touserdata(entered, 1)))();
    return 0;
  };
  if (state && lua_cpcall(state.get(), enter, &task) != 0) reply = error_on_stack(state.get());
  if (const auto& reason = context.budget.stop_reason()) return std::unexpected(*reason);
  return reply;
}

Reply run_script(lua_State* state, const Script& script, resp::Protocol protocol) {
  open_libraries(state);
  open_patterns(state);
  open_redis(state);
  set_global_list(state, "KEYS", script.keys);
  set_global_list(state, "ARGV", script.arguments);
  push_compiled(state, script.source.view());
  // Calls count too, because a library function can call another in a loop without running an instruction.
  lua_sethook(
      state, [](lua_State* hooked, lua_Debug*) { charge(hooked, 1); }, LUA_MASKCOUNT | LUA_MASKCALL, 1);
  const int status = lua_pcall(state, 0, 1, 0);
  // The hook would interrupt the finalizer that frees cjson's buffer.
  lua_sethook(state, nullptr, 0, 0);
  if (const auto error = string_field(state, "err")) return script_failed(*error);
  if (status != 0) return error_on_stack(state);
  std::string out;
  pop_reply(state, protocol, out);
  return out;
}

}  // namespace
}  // namespace lua

std::size_t Script::size_bytes() const {
  std::size_t bytes = source.size();
  for (const auto* list : {&keys, &arguments})
    for (const std::string& item : *list) bytes += sizeof(std::string) + item.size();
  return bytes;
}

Reply interpret(const Script& script, resp::Protocol protocol, Budget& budget,
                const CommandHandler& handler) {
  return lua::with_new_state({budget, &handler},
                             [&](lua_State* state) { return lua::run_script(state, script, protocol); });
}

std::expected<void, Error> check_syntax(std::string_view source, Budget& budget) {
  const Reply compiled = lua::with_new_state({budget}, [&](lua_State* state) {
    lua::push_compiled(state, source);
    return Reply();
  });
  if (!compiled) return std::unexpected(compiled.error());
  return {};
}

}  // namespace pawl::real::scripts
