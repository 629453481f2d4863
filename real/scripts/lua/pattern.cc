#include "real/scripts/lua/pattern.h"

#include <algorithm>
#include <array>
#include <cctype>

namespace pawl::real::scripts::lua {
namespace {

constexpr std::size_t kNoMatch = std::string_view::npos;

/// What `%` followed by each byte stands for.
std::array<Pattern::ByteSet, 256> make_escapes() {
  constexpr std::pair<char, int (*)(int)> kClasses[] = {
      {'a', ::isalpha},  {'c', ::iscntrl},
      {'d', ::isdigit},  {'l', ::islower},
      {'p', ::ispunct},  {'s', ::isspace},
      {'u', ::isupper},  {'w', ::isalnum},
      {'x', ::isxdigit}, {'z', [](int byte) { return byte == 0 ? 1 : 0; }}};
  std::array<Pattern::ByteSet, 256> escapes;
  for (std::size_t byte = 0; byte < escapes.size(); ++byte) escapes[byte].set(byte);
  for (const auto& [letter, contains] : kClasses) {
    Pattern::ByteSet& set = escapes[static_cast<unsigned char>(letter)];
    for (std::size_t byte = 0; byte < set.size(); ++byte) set[byte] = contains(static_cast<int>(byte)) != 0;
    escapes[static_cast<unsigned char>(std::toupper(letter))] = ~set;
  }
  return escapes;
}

unsigned char first_byte(std::string_view text) { return static_cast<unsigned char>(text.front()); }

const Pattern::ByteSet& escaped(std::string_view symbol) {
  static const auto escapes = make_escapes();
  return escapes[first_byte(symbol)];
}

}  // namespace

Pattern::Pattern(lua_State* state, std::string_view text, Caret caret)
    : state_(state), unparsed_(text), is_anchored_(caret == Caret::Anchors && skip("^")) {
  // This also bounds the recursion, which goes one level deeper for each repetition.
  if (text.size() > kLuaPatternBytesMax) fail(state_, "the pattern is too long");
  while (!unparsed_.empty()) items_.push_back(parse_item());
  if (!open_captures_.empty()) fail(state_, "unfinished capture");
  if (captures_.size() > LUA_MAXCAPTURES) fail(state_, "too many captures");
}

bool Pattern::skip(std::string_view prefix) {
  if (!unparsed_.starts_with(prefix)) return false;
  unparsed_.remove_prefix(prefix.size());
  return true;
}

std::string_view Pattern::take(std::size_t count) {
  if (unparsed_.size() < count) fail(state_, "malformed pattern (unexpected end)");
  return std::exchange(unparsed_, unparsed_.substr(count)).substr(0, count);
}

Pattern::Item Pattern::parse_item() {
  if (skip("(")) {
    open_captures_.push_back(captures_.size());
    captures_.push_back({.is_position = unparsed_.starts_with(')')});
    return {.kind = Kind::Open, .capture = open_captures_.back()};
  }
  if (skip(")")) {
    if (open_captures_.empty()) fail(state_, "invalid pattern capture");
    const std::size_t capture = open_captures_.back();
    open_captures_.pop_back();
    return {.kind = Kind::Close, .capture = capture};
  }
  if (unparsed_.size() == 1 && skip("$")) return {Kind::End};
  if (skip("%b")) return {.kind = Kind::Balanced, .symbols = take(2)};
  if (skip("%f[")) return {Kind::Frontier, parse_brackets()};
  if (skip("%f")) fail(state_, "missing '[' after '%f' in pattern");
  if (unparsed_.size() > 1 && unparsed_[0] == '%' && unparsed_[1] >= '0' && unparsed_[1] <= '9') {
    const auto capture = static_cast<std::size_t>(take(2)[1] - '1');
    if (capture >= captures_.size() || std::ranges::count(open_captures_, capture) > 0)
      fail(state_, "invalid capture index");
    return {.kind = Kind::BackReference, .capture = capture};
  }
  const ByteSet set = parse_class();
  if (unparsed_.empty() || !std::string_view("*+-?").contains(unparsed_.front())) return {Kind::Byte, set};
  return {.kind = Kind::Repetition, .set = set, .symbols = take(1)};
}

Pattern::ByteSet Pattern::parse_class() {
  if (skip(".")) return ByteSet().set();
  if (skip("%")) return escaped(take(1));
  if (skip("[")) return parse_brackets();
  return ByteSet().set(first_byte(take(1)));
}

Pattern::ByteSet Pattern::parse_brackets() {
  const bool is_negated = skip("^");
  ByteSet set;
  for (bool is_first = true; is_first || !skip("]"); is_first = false) {
    if (skip("%")) {
      set |= escaped(take(1));
      continue;
    }
    const std::size_t low = first_byte(take(1));
    const std::size_t high = !unparsed_.starts_with("-]") && skip("-") ? first_byte(take(1)) : low;
    for (std::size_t byte = low; byte <= high; ++byte) set.set(byte);
  }
  return is_negated ? ~set : set;
}

std::optional<Pattern::Span> Pattern::search(std::string_view subject, std::size_t from) {
  subject_ = subject;
  for (std::size_t begin = from; begin <= subject.size(); ++begin) {
    if (const std::size_t end = match_from(0, begin); end != kNoMatch) return Span{begin, end};
    if (is_anchored_) break;
  }
  return std::nullopt;
}

/// Patterns have no alternatives, so a match sets every capture, and backtracking need not restore any.
std::size_t Pattern::match_from(std::size_t index, std::size_t at) {
  for (; index < items_.size() && at != kNoMatch; ++index) {
    charge(state_, 1);
    if (items_[index].kind == Kind::Repetition) return match_repetition(index, at);
    at = match_item(items_[index], at);
  }
  return at;
}

std::size_t Pattern::match_repetition(std::size_t index, std::size_t at) {
  const Item& item = items_[index];
  const char quantifier = item.symbols.front();
  if (quantifier == '-') {
    for (; at != kNoMatch; at = match_item(item, at))
      if (const std::size_t end = match_from(index + 1, at); end != kNoMatch) return end;
    return kNoMatch;
  }
  std::size_t count = 0;
  for (; (quantifier != '?' || count == 0) && match_item(item, at + count) != kNoMatch; ++count)
    charge(state_, 1);
  for (; count > 0; --count)
    if (const std::size_t end = match_from(index + 1, at + count); end != kNoMatch) return end;
  return quantifier == '+' ? kNoMatch : match_from(index + 1, at);
}

std::size_t Pattern::match_item(const Item& item, std::size_t at) {
  switch (item.kind) {
    case Kind::Byte:
    case Kind::Repetition: return at < subject_.size() && item.set[byte_at(at)] ? at + 1 : kNoMatch;
    case Kind::Open: return captures_[item.capture].begin = at;
    case Kind::Close: return captures_[item.capture].end = at;
    case Kind::Balanced: return match_balanced(item.symbols, at);
    case Kind::Frontier: return !item.set[byte_at(at - 1)] && item.set[byte_at(at)] ? at : kNoMatch;
    case Kind::End: return at == subject_.size() ? at : kNoMatch;
    case Kind::BackReference: break;
  }
  const Span& capture = captures_[item.capture];
  const std::string_view text = subject_.substr(capture.begin, capture.end - capture.begin);
  return !capture.is_position && subject_.substr(at).starts_with(text) ? at + text.size() : kNoMatch;
}

std::size_t Pattern::match_balanced(std::string_view delimiters, std::size_t at) {
  if (!subject_.substr(at).starts_with(delimiters[0])) return kNoMatch;
  for (std::int64_t depth = 1; depth > 0; depth += subject_[at] == delimiters[1] ? -1 : 1) {
    charge(state_, 1);
    at = subject_.find_first_of(delimiters, at + 1);
    if (at == kNoMatch) return kNoMatch;
  }
  return at + 1;
}

unsigned char Pattern::byte_at(std::size_t at) const {
  return static_cast<unsigned char>(at < subject_.size() ? subject_[at] : '\0');
}

}  // namespace pawl::real::scripts::lua
