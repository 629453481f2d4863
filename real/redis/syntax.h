#pragma once
// How the table of commands writes arguments, read into the tree that COMMAND DOCS tells. Pure.
//
//   WORD  stands for itself     word  is a value     [a]  may be missing     a|b  one of them
//   [a ...]  any number of a, and at least one behind an a

#include <cstdint>
#include <string_view>
#include <vector>

namespace pawl::real::resp {

struct Argument {
  enum class Kind : std::uint8_t {
    Value,
    Token,  ///< nothing but its token
    Block,  ///< its parts, one behind the other
    OneOf,  ///< one of its parts
  };
  Kind kind = Kind::Value;
  /// Of a value; else that of the token, or of the first part.
  std::string_view name{};
  /// What stands before it, if anything.
  std::string_view token{};
  bool is_optional = false;
  bool is_multiple = false;
  std::vector<Argument> parts{};
};

/// `text` is of the table, not from outside; the views point into it.
std::vector<Argument> read_syntax(std::string_view text);

}  // namespace pawl::real::resp
