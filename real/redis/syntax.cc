#include "real/redis/syntax.h"

#include <algorithm>
#include <utility>

namespace pawl::real::resp {
namespace {

using Arguments = std::vector<Argument>;

Argument as_one(Arguments arguments, Argument::Kind kind) {
  if (arguments.size() == 1) return std::move(arguments.front());
  const std::string_view name = arguments.front().name;
  return {.kind = kind, .name = name, .parts = std::move(arguments)};
}

/// A token that begins a row belongs to what follows it.
Argument join_row(Arguments row) {
  std::string_view token;
  if (row.size() > 1 && row[0].kind == Argument::Kind::Token && !row[1].is_optional) {
    token = row[0].token;
    row.erase(row.begin());
  }
  Argument one = as_one(std::move(row), Argument::Kind::Block);
  if (!token.empty()) one.token = token;
  return one;
}

/// Adds "[again ...]" to the row.
void add_repeated(Arguments& row, Arguments again) {
  const bool follows_itself = row.size() >= again.size() &&
                              std::ranges::equal(row.end() - std::ssize(again), row.end(), again.begin(),
                                                 again.end(), {}, &Argument::name, &Argument::name);
  if (follows_itself) row.resize(row.size() - again.size());
  row.push_back(join_row(std::move(again)));
  row.back().is_multiple = true;
  row.back().is_optional = !follows_itself;
}

/// Takes from `text` what stands before the next bracket that closes, or before dots.
Arguments take_row(std::string_view& text) {
  Arguments choices;
  Arguments row;
  while (!text.empty() && text.front() != ']' && !text.starts_with("...")) {
    const std::string_view word = text.substr(0, std::max<std::size_t>(text.find_first_of(" []|"), 1));
    text.remove_prefix(word.size());
    if (word == " ") continue;
    if (word == "|") {
      choices.push_back(join_row(std::exchange(row, {})));
    } else if (word == "[") {
      Arguments inner = take_row(text);
      if (text.starts_with("...")) {
        add_repeated(row, std::move(inner));
      } else {
        row.push_back(join_row(std::move(inner)));
        row.back().is_optional = true;
      }
      text.remove_prefix(text.find(']') + 1);
    } else if (word.front() >= 'a' && word.front() <= 'z') {
      row.push_back({.name = word});
    } else {
      row.push_back({.kind = Argument::Kind::Token, .name = word, .token = word});
    }
  }
  if (choices.empty()) return row;
  choices.push_back(join_row(std::move(row)));
  return {as_one(std::move(choices), Argument::Kind::OneOf)};
}

}  // namespace

std::vector<Argument> read_syntax(std::string_view text) { return take_row(text); }

}  // namespace pawl::real::resp
