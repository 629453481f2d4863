#include "checker/own/form.h"

#include <utility>
#include <vector>

#include "checker/history/byte_source.h"
#include "checker/history/lexer.h"

namespace pawl::checker {
namespace {

std::expected<Value, Damage> read_as(Syntax syntax, std::string_view form) {
  const std::string text = std::string(form) + std::string(kSlackBytes, '\0');
  Lexer lexer;
  lexer.syntax = syntax;
  lexer.reset(text.data(), text.data() + form.size(), true);
  std::vector<Atom> atoms;
  Scan scan = lexer.skip_space();
  if (scan == Scan::Ok) scan = lexer.form(atoms);
  if (scan == Scan::Ok) scan = lexer.skip_space();
  if (scan == Scan::Ok && !lexer.is_at_end()) scan = lexer.bad("expected a single value");
  if (scan == Scan::Ok) return value_of(atoms);
  const char* line_begin = lexer.line_begin() ? lexer.line_begin() : text.data();
  return std::unexpected(Damage{.place = {.line = lexer.newlines() + 1,
                                          .column = static_cast<std::uint32_t>(lexer.at() - line_begin + 1)},
                                .what = lexer.what()});
}

// A map of EDN may begin with a text as well, but then what follows it is no colon.
bool looks_like_json(std::string_view text) {
  const std::size_t open = text.find_first_not_of(" \t\r\n");
  if (open == std::string_view::npos || text[open] != '{') return false;
  const std::size_t key = text.find_first_not_of(" \t\r\n", open + 1);
  return key != std::string_view::npos && text[key] == '"';
}

}  // namespace

std::expected<Value, Damage> read_json(std::string_view json) { return read_as(Syntax::Json, json); }

std::expected<Value, Damage> read_json_or_edn(std::string_view text) {
  if (looks_like_json(text)) return read_json(text);
  auto value = read_as(Syntax::Edn, text);
  if (!value) return value;
  return plain(*value);
}

std::string to_json(const Value& value) {
  std::string json;
  append_json(json, value);
  return json;
}

bool is_word(const Value& value, std::string_view word) { return value.text() && *value.text() == word; }

Value plain(const Value& value) {
  if (value.is_nil() || value.integer() || value.boolean() || value.text()) return value;
  auto read = read_json(to_json(value));
  return read ? std::move(*read) : Value{};
}

}  // namespace pawl::checker
