#include "real/redis/commands.h"

#include <algorithm>
#include <charconv>

namespace pawl::real::resp {
namespace {

bool is_in_set(char c, std::string_view set) {
  bool is_found = false;
  for (std::size_t i = 0; i < set.size(); ++i) {
    if (set[i] == '\\' && i + 1 < set.size()) {
      is_found = is_found || set[++i] == c;
    } else if (i + 2 < set.size() && set[i + 1] == '-') {
      is_found = is_found || (std::min(set[i], set[i + 2]) <= c && c <= std::max(set[i], set[i + 2]));
      i += 2;
    } else {
      is_found = is_found || set[i] == c;
    }
  }
  return is_found;
}

/// What a pattern begins with, if it is not a star: how long that is, and whether `c` fits it.
struct Element {
  std::size_t length = 1;
  bool fits = false;
};

Element first_of(std::string_view pattern, char c) {
  if (pattern.front() == '?') return {1, true};
  if (pattern.front() == '\\' && pattern.size() > 1) return {2, pattern[1] == c};
  if (pattern.front() != '[') return {1, pattern.front() == c};
  std::size_t end = 1;
  while (end < pattern.size() && pattern[end] != ']') end += pattern[end] == '\\' ? 2 : 1;
  std::string_view set = pattern.substr(1, std::min(end, pattern.size()) - 1);
  const bool is_inverted = set.starts_with('^');
  if (is_inverted) set.remove_prefix(1);
  return {std::min(end + 1, pattern.size()), is_in_set(c, set) != is_inverted};
}

}  // namespace

const CommandFacts* find_command(std::string_view name) {
  const auto is_it = [&](const CommandFacts& facts) {
    return name.size() == facts.name.size() &&
           std::ranges::equal(name, facts.name, [](char a, char b) { return a == b || (a ^ 0x20) == b; });
  };
  const auto found = std::ranges::find_if(commands(), is_it);
  return found == commands().end() ? nullptr : &*found;
}

std::span<const CommandFacts> subcommands_of(const CommandFacts& command) {
  const auto is_its = [&](const CommandFacts& it) {
    return it.name.starts_with(command.name) && it.name.substr(command.name.size()).starts_with('|');
  };
  const auto first = std::ranges::find_if(subcommands(), is_its);
  return {first, std::find_if_not(first, subcommands().end(), is_its)};
}

const CommandFacts* find_subcommand(const CommandFacts& command, std::string_view word) {
  for (const CommandFacts& it : subcommands_of(command)) {
    const std::string_view name = it.name.substr(command.name.size() + 1);
    if (name.size() == word.size() && name == lower(word)) return &it;
  }
  return nullptr;
}

std::vector<std::string_view> names_among(std::span<const std::string_view> words,
                                          const CommandFacts& command) {
  std::vector<std::string_view> names;
  if (command.first_key == 0) return names;
  const auto first = static_cast<std::size_t>(command.first_key);
  std::int64_t count = command.last_key < 0 ? INT64_MAX : command.last_key - command.first_key + 1;
  if (command.has_flag("movablekeys")) count = read_integer(words[first - 1]).value_or(0);
  for (std::size_t at = first; at < words.size() && std::ssize(names) < count;
       at += static_cast<std::size_t>(command.key_step))
    names.push_back(words[at]);
  return names;
}

std::string unknown_command(std::string_view name) {
  const std::string word = lower(name.substr(0, 64));
  const auto advice = std::ranges::find(advices(), word, &Advice::name);
  if (advice != advices().end())
    return "ERR unknown command '" + std::string(name) + "': " + std::string(advice->text);
  return "ERR unknown command '" + std::string(name.substr(0, 64)) +
         "'; COMMAND DOCS lists the supported commands";
}

std::string wrong_arity(const CommandFacts& command) {
  std::string text = "ERR wrong number of arguments for '" + std::string(command.name) + "' command";
  if (command.group != "sequence") return text;
  return text + "; usage: " + upper(command.name) + " " + std::string(command.arguments);
}

std::string wrong_words(const Command& command) { return wrong_words(*find_command(command[0])); }

std::string wrong_words(const CommandFacts& facts) {
  return "ERR wrong arguments: use " + upper(facts.name) + " " + std::string(facts.arguments);
}

bool is_word(std::string_view word, std::string_view upper) {
  if (word.size() != upper.size()) return false;
  for (std::size_t i = 0; i < word.size(); ++i) {
    const char c = word[i] >= 'a' && word[i] <= 'z' ? static_cast<char>(word[i] - 'a' + 'A') : word[i];
    if (c != upper[i]) return false;
  }
  return true;
}

std::string lower(std::string_view word) {
  std::string text(word);
  for (char& c : text) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return text;
}

std::string upper(std::string_view word) {
  std::string text(word);
  for (char& c : text) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return text;
}

std::optional<std::int64_t> read_integer(std::string_view text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size() || text.empty()) return std::nullopt;
  return number;
}

/// One way back is enough: what an earlier star could take, the newest can, too.
bool is_like(std::string_view text, std::string_view pattern) {
  std::size_t at = 0;
  std::size_t wanted = 0;
  std::size_t star = std::string_view::npos;
  std::size_t star_at = 0;
  while (at < text.size()) {
    if (wanted < pattern.size() && pattern[wanted] == '*') {
      star = wanted++;
      star_at = at;
      continue;
    }
    const Element element = wanted < pattern.size() ? first_of(pattern.substr(wanted), text[at]) : Element{};
    if (element.fits) {
      wanted += element.length;
      ++at;
    } else if (star != std::string_view::npos) {
      wanted = star + 1;
      at = ++star_at;
    } else {
      return false;
    }
  }
  while (wanted < pattern.size() && pattern[wanted] == '*') ++wanted;
  return wanted == pattern.size();
}

}  // namespace pawl::real::resp
