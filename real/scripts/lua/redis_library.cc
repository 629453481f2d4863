// The `redis` table, and Redis's conversions between Lua values and replies.

#include <algorithm>
#include <array>
#include <cmath>

#include "real/scripts/cache.h"
#include "real/scripts/lua/state.h"
#include "real/scripts/number_text.h"
#include "real/scripts/reply_reader.h"

namespace pawl::real::scripts::lua {
namespace {

void push_tagged(lua_State* state, const char* tag, std::string_view text) {
  lua_newtable(state);
  push_string(state, text);
  lua_setfield(state, -2, tag);
}

void push_reply(lua_State* state, std::string_view& bytes) {
  using Kind = ReplyToken::Kind;
  const auto token = take_token(bytes);
  if (!token) fail(state, "the command returned a malformed reply");
  switch (token->kind) {
    case Kind::Nil: return lua_pushboolean(state, 0);
    case Kind::Integer: return lua_pushinteger(state, token->number);
    case Kind::String: return push_string(state, token->text);
    case Kind::Status: return push_tagged(state, "ok", token->text);
    case Kind::Error: return push_tagged(state, "err", token->text);
    case Kind::Array: break;
  }
  lua_newtable(state);
  for (int index = 1; index <= token->number; ++index) {
    push_reply(state, bytes);
    lua_rawseti(state, -2, index);
  }
}

std::string execute_arguments(lua_State* state) {
  if (lua_gettop(state) == 0) return "-ERR Please specify at least one argument for this redis lib call\r\n";
  resp::Command command;
  std::size_t bytes = 0;
  for (int index = 1; index <= lua_gettop(state); ++index) {
    if (lua_isstring(state, index) == 0)
      return "-ERR Lua redis lib command arguments must be strings or integers\r\n";
    if (lua_type(state, index) == LUA_TNUMBER) {
      command.add_kept(number_text(lua_tonumber(state, index)));
    } else {
      command.add(string_at(state, index));
    }
    bytes += command.arguments().back().size();
  }
  if (bytes > resp::kCommandBytesMax) return "-ERR the command is too large\r\n";
  return (*context_of(state).handler)(command);
}

template <bool kRaisesErrors>
int redis_call(lua_State* state) {
  const std::string reply = execute_arguments(state);
  std::string_view rest = reply;
  push_reply(state, rest);
  return kRaisesErrors && reply.starts_with('-') ? lua_error(state) : 1;
}

int redis_error_reply(lua_State* state) {
  std::string text(string_at(state, 1).substr(0, kErrorBytesMax));
  if (text.starts_with('-')) text.erase(0, 1);
  push_tagged(state, "err", text.contains(' ') ? text : "ERR " + text);
  return 1;
}

int redis_status_reply(lua_State* state) {
  push_tagged(state, "ok", string_at(state, 1));
  return 1;
}

int redis_sha1hex(lua_State* state) {
  push_string(state, sha1_hex(string_at(state, 1)));
  return 1;
}

int accept_and_ignore(lua_State* state) {
  lua_pushboolean(state, 1);
  return 1;
}

/// Out of range, Redis on x86-64 returns the lowest integer.
std::int64_t truncated(lua_Number number) {
  return std::fabs(number) < 0x1p63 ? static_cast<std::int64_t>(number) : INT64_MIN;
}

void require_room(lua_State* state, std::size_t bytes) {
  if (bytes > kReplyBytesMax) fail(state, "the script's reply is too large");
}

/// Pushes a field of the table on top of the stack, if it has this type. Calls no metamethod.
bool push_field(lua_State* state, const char* name, int type) {
  lua_pushstring(state, name);
  lua_rawget(state, -2);
  if (lua_type(state, -1) == type) return true;
  lua_pop(state, 1);
  return false;
}

std::string as_line(lua_State* state, std::string_view text) {
  require_room(state, text.size());
  std::string line(text);
  std::ranges::replace_if(line, [](char c) { return c == '\r' || c == '\n'; }, ' ');
  return line;
}

/// RESP2 has only strings for the types that are a line in RESP3.
void add_typed_line(std::string& out, char type, std::string_view line, resp::Protocol protocol) {
  if (protocol == resp::Protocol::Resp2) return resp::add_bulk(out, line);
  out.append(1, type).append(line).append("\r\n");
}

std::string double_text(lua_Number number) {
  if (std::isnan(number)) return "nan";
  return number == 0 && std::signbit(number) ? "-0" : number_text(number);
}

bool add_verbatim_string(lua_State* state, resp::Protocol protocol, std::string& out) {
  if (!push_field(state, "verbatim_string", LUA_TTABLE)) return false;
  const auto format = string_field(state, "format");
  const auto text = string_field(state, "string");
  lua_pop(state, 1);
  if (!format || !text) return false;
  require_room(state, text->size());
  if (protocol == resp::Protocol::Resp2) {
    resp::add_bulk(out, *text);
    return true;
  }
  std::string prefix(format->substr(0, std::min<std::size_t>(format->find('\0'), 3)));
  prefix.resize(3, ' ');
  const std::size_t start = out.size();
  resp::add_bulk(out, prefix.append(":").append(*text));
  out[start] = '=';
  return true;
}

/// Adds the table on top of the stack if it stands for a single value.
bool add_tagged_value(lua_State* state, resp::Protocol protocol, std::string& out) {
  if (const auto error = string_field(state, "err")) {
    resp::add_error(out, error->substr(0, kErrorBytesMax));
  } else if (const auto status = string_field(state, "ok")) {
    resp::add_simple(out, as_line(state, *status));
  } else if (push_field(state, "double", LUA_TNUMBER)) {
    add_typed_line(out, ',', double_text(lua_tonumber(state, -1)), protocol);
    lua_pop(state, 1);
  } else if (const auto digits = string_field(state, "big_number")) {
    add_typed_line(out, '(', as_line(state, *digits), protocol);
  } else {
    return add_verbatim_string(state, protocol, out);
  }
  return true;
}

/// Pops a table, and adds its pairs as a map, or else its keys as a set.
void pop_collection(lua_State* state, bool is_map, resp::Protocol protocol, std::string& out, int depth) {
  const std::size_t start = out.size();
  std::size_t count = 0;
  for (lua_pushnil(state); lua_next(state, -2) != 0; ++count) {
    lua_pushvalue(state, -2);
    pop_reply(state, protocol, out, depth + 1);
    is_map ? pop_reply(state, protocol, out, depth + 1) : lua_pop(state, 1);
  }
  lua_pop(state, 1);
  std::string header;
  is_map ? resp::add_map(header, count, protocol) : resp::add_array(header, count);
  if (!is_map && protocol == resp::Protocol::Resp3) header.front() = '~';
  out.insert(start, header);
}

void add_table(lua_State* state, resp::Protocol protocol, std::string& out, int depth) {
  luaL_checkstack(state, LUA_MINSTACK, "reply");
  if (add_tagged_value(state, protocol, out)) return;
  if (depth >= kReplyDepthMax) fail(state, "the script's reply is nested too deeply");
  if (push_field(state, "map", LUA_TTABLE)) return pop_collection(state, true, protocol, out, depth);
  if (push_field(state, "set", LUA_TTABLE)) return pop_collection(state, false, protocol, out, depth);
  const std::size_t start = out.size();
  int count = 0;
  for (lua_rawgeti(state, -1, 1); !lua_isnil(state, -1); lua_rawgeti(state, -1, ++count + 1))
    pop_reply(state, protocol, out, depth + 1);
  lua_pop(state, 1);
  std::string header;
  resp::add_array(header, static_cast<std::size_t>(count));
  out.insert(start, header);
}

}  // namespace

std::optional<std::string_view> string_field(lua_State* state, const char* name) {
  if (!lua_istable(state, -1)) return std::nullopt;
  lua_pushstring(state, name);
  lua_rawget(state, -2);
  const auto text = lua_type(state, -1) == LUA_TSTRING ? std::optional(string_at(state, -1)) : std::nullopt;
  lua_pop(state, 1);
  return text;
}

void pop_reply(lua_State* state, resp::Protocol protocol, std::string& out, int depth) {
  charge(state, 1);
  const int type = lua_type(state, -1);
  if (type == LUA_TSTRING) {
    require_room(state, lua_objlen(state, -1));
    resp::add_bulk(out, string_at(state, -1));
  } else if (type == LUA_TNUMBER) {
    resp::add_integer(out, truncated(lua_tonumber(state, -1)));
  } else if (type == LUA_TTABLE) {
    add_table(state, protocol, out, depth);
  } else if (type == LUA_TBOOLEAN && lua_toboolean(state, -1) != 0) {
    resp::add_integer(out, 1);
  } else {
    resp::add_nil(out, protocol);
  }
  require_room(state, out.size());
  lua_pop(state, 1);
}

void open_redis(lua_State* state) {
  static constexpr auto kFunctions = std::to_array<luaL_Reg>({{"call", redis_call<true>},
                                                              {"pcall", redis_call<false>},
                                                              {"error_reply", redis_error_reply},
                                                              {"status_reply", redis_status_reply},
                                                              {"sha1hex", redis_sha1hex},
                                                              {"log", accept_and_ignore},
                                                              {"replicate_commands", accept_and_ignore},
                                                              {nullptr, nullptr}});
  luaL_register(state, "redis", kFunctions.data());
  for (int level = 0; const char* name : {"LOG_DEBUG", "LOG_VERBOSE", "LOG_NOTICE", "LOG_WARNING"}) {
    lua_pushinteger(state, level++);
    lua_setfield(state, -2, name);
  }
  lua_pop(state, 1);
}

}  // namespace pawl::real::scripts::lua
