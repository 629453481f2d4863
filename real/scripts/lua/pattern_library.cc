// string.find, match, gmatch and gsub on top of Pattern.

#include <algorithm>
#include <array>
#include <cstring>

#include "real/scripts/lua/pattern.h"

namespace pawl::real::scripts::lua {
namespace {

void push_offset(lua_State* state, std::size_t offset) {
  lua_pushinteger(state, static_cast<lua_Integer>(offset));
}

int push_nil(lua_State* state) {
  lua_pushnil(state);
  return 1;
}

struct Match {
  std::string_view subject;
  Pattern::Span whole;
  const std::vector<Pattern::Span>& captures;

  /// Number 0 is the whole match, and so is number 1 of a pattern without captures.
  void push(lua_State* state, std::size_t number) const {
    if (number > count()) fail(state, "invalid capture index");
    const Pattern::Span& span = number == 0 || captures.empty() ? whole : captures[number - 1];
    if (span.is_position) return push_offset(state, span.begin + 1);
    push_string(state, subject.substr(span.begin, span.end - span.begin));
  }
  int push_all(lua_State* state) const {
    luaL_checkstack(state, LUA_MAXCAPTURES, "too many captures");
    for (std::size_t number = 1; number <= count(); ++number) push(state, number);
    return static_cast<int>(count());
  }
  std::size_t count() const { return std::max<std::size_t>(captures.size(), 1); }
};

/// Where the search continues; an empty match must not be found again.
std::size_t offset_after(const Pattern::Span& match) { return std::max(match.end, match.begin + 1); }

std::size_t start_offset(lua_State* state, std::string_view subject) {
  const lua_Integer position = luaL_optinteger(state, 3, 1);
  const lua_Integer size = std::ssize(subject);
  return static_cast<std::size_t>(
      std::clamp<lua_Integer>(position < 0 ? size + position : position - 1, 0, size));
}

int string_find(lua_State* state) {
  const std::string_view subject = string_at(state, 1);
  const std::string_view text = string_at(state, 2);
  const std::size_t from = start_offset(state, subject);
  if (lua_toboolean(state, 4) != 0 || text.find_first_of("^$*+?.([%-") == std::string_view::npos) {
    // Unlike string_view::find, memmem takes linear time.
    const void* found = ::memmem(subject.data() + from, subject.size() - from, text.data(), text.size());
    if (found == nullptr) return push_nil(state);
    const auto begin = static_cast<std::size_t>(static_cast<const char*>(found) - subject.data());
    push_offset(state, begin + 1);
    push_offset(state, begin + text.size());
    return 2;
  }
  Pattern pattern(state, text, Pattern::Caret::Anchors);
  const auto found = pattern.search(subject, from);
  if (!found) return push_nil(state);
  push_offset(state, found->begin + 1);
  push_offset(state, found->end);
  return 2 + (pattern.captures().empty() ? 0 : Match{subject, *found, pattern.captures()}.push_all(state));
}

int string_match(lua_State* state) {
  const std::string_view subject = string_at(state, 1);
  Pattern pattern(state, string_at(state, 2), Pattern::Caret::Anchors);
  const auto found = pattern.search(subject, start_offset(state, subject));
  return found ? Match{subject, *found, pattern.captures()}.push_all(state) : push_nil(state);
}

/// The upvalues are the subject, the pattern and the offset.
int next_match(lua_State* state) {
  const std::string_view subject = string_at(state, lua_upvalueindex(1));
  Pattern pattern(state, string_at(state, lua_upvalueindex(2)), Pattern::Caret::IsLiteral);
  const auto found =
      pattern.search(subject, static_cast<std::size_t>(lua_tointeger(state, lua_upvalueindex(3))));
  if (!found) return 0;
  push_offset(state, offset_after(*found));
  lua_replace(state, lua_upvalueindex(3));
  return Match{subject, *found, pattern.captures()}.push_all(state);
}

int string_gmatch(lua_State* state) {
  for (const int argument : {1, 2}) push_string(state, string_at(state, argument));
  push_offset(state, 0);
  lua_pushcclosure(state, next_match, 3);
  return 1;
}

constexpr int kReplacementArgument = 3;

void expand_template(lua_State* state, const Match& match, luaL_Buffer& out) {
  bool is_escaped = false;
  for (const char symbol : string_at(state, kReplacementArgument)) {
    charge(state, 1);
    if (is_escaped && symbol >= '0' && symbol <= '9') {
      match.push(state, static_cast<std::size_t>(symbol - '0'));
      luaL_addvalue(&out);
    } else if (is_escaped || symbol != '%') {
      luaL_addlstring(&out, &symbol, 1);
    }
    is_escaped = !is_escaped && symbol == '%';
  }
}

void add_replacement(lua_State* state, const Match& match, luaL_Buffer& out) {
  if (lua_istable(state, kReplacementArgument)) {
    match.push(state, 1);
    lua_gettable(state, kReplacementArgument);
  } else if (lua_isfunction(state, kReplacementArgument)) {
    lua_pushvalue(state, kReplacementArgument);
    lua_call(state, match.push_all(state), 1);
  } else {
    return expand_template(state, match, out);
  }
  if (lua_toboolean(state, -1) == 0) {
    lua_pop(state, 1);
    match.push(state, 0);
  }
  if (lua_isstring(state, -1) == 0) fail(state, "invalid replacement value");
  luaL_addvalue(&out);
}

int string_gsub(lua_State* state) {
  const std::string_view subject = string_at(state, 1);
  Pattern pattern(state, string_at(state, 2), Pattern::Caret::Anchors);
  luaL_checkany(state, kReplacementArgument);
  const lua_Integer limit = luaL_optinteger(state, 4, PTRDIFF_MAX);
  luaL_Buffer out;
  luaL_buffinit(state, &out);
  std::size_t copied = 0;
  lua_Integer count = 0;
  for (std::size_t from = 0; count < limit && (count == 0 || !pattern.is_anchored()); ++count) {
    charge(state, 1);
    const auto found = pattern.search(subject, from);
    if (!found) break;
    luaL_addlstring(&out, subject.data() + copied, found->begin - copied);
    add_replacement(state, {subject, *found, pattern.captures()}, out);
    copied = found->end;
    from = offset_after(*found);
  }
  luaL_addlstring(&out, subject.data() + copied, subject.size() - copied);
  luaL_pushresult(&out);
  lua_pushinteger(state, count);
  return 2;
}

}  // namespace

void open_patterns(lua_State* state) {
  static constexpr auto kFunctions = std::to_array<luaL_Reg>({{"find", string_find},
                                                              {"match", string_match},
                                                              {"gmatch", string_gmatch},
                                                              {"gsub", string_gsub},
                                                              {nullptr, nullptr}});
  luaL_register(state, "string", kFunctions.data());
  lua_pop(state, 1);
}

}  // namespace pawl::real::scripts::lua
