#include "real/scripts/lua/interpreter.h"

#include <memory>

#include "real/scripts/lua/kept_state.h"

namespace pawl::real::scripts {
namespace lua {
namespace {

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
Reply protect(const KeptState& kept, const Budget& budget, const std::function<Reply()>& body) {
  Reply reply = script_failed("ERR not enough memory");
  std::function<void()> task = [&] { reply = body(); };
  const auto enter = [](lua_State* entered) {
    (*static_cast<std::function<void()>*>(lua_touserdata(entered, 1)))();
    return 0;
  };
  if (kept.get() != nullptr && lua_cpcall(kept.get(), enter, &task) != 0) reply = error_on_stack(kept.get());
  if (const auto& reason = budget.stop_reason()) return std::unexpected(*reason);
  return reply;
}

Reply run_script(KeptState& kept, const Script& script, resp::Protocol protocol) {
  lua_State* state = kept.get();
  kept.prepare();
  set_global_list(state, "KEYS", script.keys);
  set_global_list(state, "ARGV", script.arguments);
  kept.push_script(script.source.view());
  // Calls count too, because a library function can call another in a loop without running an instruction.
  lua_sethook(
      state, [](lua_State* hooked, lua_Debug*) { charge(hooked, 1); }, LUA_MASKCOUNT | LUA_MASKCALL, 1);
  const int status = lua_pcall(state, 0, 1, 0);
  lua_sethook(state, nullptr, 0, 0);
  // An error can interrupt a library function, or leave the stacks at their limits.
  if (status != 0) context_of(state).has_spoiled_state = true;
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
  thread_local std::unique_ptr<lua::KeptState> idle;
  lua::Context context{budget, &handler};
  std::unique_ptr<lua::KeptState> kept = idle ? std::move(idle) : std::make_unique<lua::KeptState>(context);
  if (kept->get() != nullptr) kept->charge_to(&context);
  bool is_clean = false;
  Reply reply = lua::protect(*kept, budget, [&] {
    Reply own = lua::run_script(*kept, script, protocol);
    is_clean = kept->clean_up();
    return own;
  });
  if (is_clean && !budget.stop_reason()) {
    kept->charge_to(nullptr);
    idle = std::move(kept);
  }
  return reply;
}

std::expected<void, Error> check_syntax(std::string_view source, Budget& budget) {
  lua::Context context{budget};
  const lua::KeptState empty(context);
  const Reply compiled = lua::protect(empty, budget, [&] {
    lua::push_compiled(empty.get(), source);
    return Reply();
  });
  if (!compiled) return std::unexpected(compiled.error());
  return {};
}

}  // namespace pawl::real::scripts
