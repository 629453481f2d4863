#pragma once
// A matcher for Lua patterns that charges its steps to the budget. Lua's own cannot be interrupted, takes
// exponential time on some patterns and recurses without a limit.

#include <bitset>
#include <optional>
#include <string_view>
#include <vector>

#include "real/scripts/lua/state.h"

namespace pawl::real::scripts::lua {

/// Errors are raised in `state`.
class Pattern {
 public:
  using ByteSet = std::bitset<256>;
  struct Span {
    std::size_t begin = 0;
    std::size_t end = 0;
    /// The capture `()`.
    bool is_position = false;
  };
  enum class Caret : std::uint8_t { Anchors, IsLiteral };

  Pattern(lua_State* state, std::string_view text, Caret caret);

  /// The first match at or after `from`.
  std::optional<Span> search(std::string_view subject, std::size_t from);
  /// Those of the last match.
  const std::vector<Span>& captures() const { return captures_; }
  bool is_anchored() const { return is_anchored_; }

 private:
  enum class Kind : std::uint8_t { Byte, Repetition, Open, Close, BackReference, Balanced, Frontier, End };
  struct Item {
    Kind kind;
    ByteSet set{};
    std::size_t capture = 0;
    /// The quantifier of a Repetition, or the two delimiters of Balanced.
    std::string_view symbols{};
  };

  bool skip(std::string_view prefix);
  std::string_view take(std::size_t count);
  Item parse_item();
  ByteSet parse_class();
  ByteSet parse_brackets();

  // These return where the match ends, or npos.
  std::size_t match_from(std::size_t index, std::size_t at);
  std::size_t match_repetition(std::size_t index, std::size_t at);
  std::size_t match_item(const Item& item, std::size_t at);
  std::size_t match_balanced(std::string_view delimiters, std::size_t at);
  /// 0 outside the subject.
  unsigned char byte_at(std::size_t at) const;

  lua_State* state_;
  std::string_view unparsed_;
  std::vector<std::size_t> open_captures_;
  bool is_anchored_;
  std::vector<Item> items_;
  std::vector<Span> captures_;
  std::string_view subject_;
};

}  // namespace pawl::real::scripts::lua
