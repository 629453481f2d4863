#pragma once
// The table of all commands of the Redis protocol that are served here, and of those that are not, with what
// to write instead. COMMAND, the checks of arguments and docs/reference/redis.md say what stands here. Pure.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "real/redis/parser.h"

namespace pawl::real::resp {

/// One command as COMMAND tells it.
struct CommandFacts {
  /// In lower case; of a subcommand as Redis writes it, "client|list".
  std::string_view name;
  /// How many words it has, its name included; -n: n or more.
  int arity = 1;
  /// Words of Redis, separated by blanks: write, readonly, fast, ...
  std::string_view flags{};
  /// Where the names of sequences stand: first, last (-1: up to the end), and the step between them; 0:
  /// nowhere. With the flag movablekeys their count stands before the first, and `last_key` is the first.
  int first_key = 0;
  int last_key = 0;
  int key_step = 0;
  /// generic, string, sequence, connection, server or transactions.
  std::string_view group{};
  /// What follows its name.
  std::string_view arguments{};
  std::string_view summary{};

  bool has_flag(std::string_view flag) const { return flags.contains(flag); }
  bool takes(std::size_t words) const {
    return arity >= 0 ? words == static_cast<std::size_t>(arity) : words >= static_cast<std::size_t>(-arity);
  }
};

std::span<const CommandFacts> commands();
/// By its name in any mixture of cases; null: there is none.
const CommandFacts* find_command(std::string_view name);

std::span<const CommandFacts> subcommands();
/// Those of one command; most have none.
std::span<const CommandFacts> subcommands_of(const CommandFacts& command);
/// By the word behind the command's name, in any mixture of cases; null: there is none.
const CommandFacts* find_subcommand(const CommandFacts& command, std::string_view word);

/// The names of sequences or locks among `words`, which `command` takes.
std::vector<std::string_view> names_among(std::span<const std::string_view> words,
                                          const CommandFacts& command);

/// A command of Redis that pawl cannot serve, and what does.
struct Advice {
  std::string_view name;
  std::string_view text;
};
std::span<const Advice> advices();

/// The whole error for a command that is not in the table: "ERR ...".
std::string unknown_command(std::string_view name);
/// As Redis says it, for its clients compare the text; then how to write the command.
std::string wrong_arity(const CommandFacts& command);
/// The whole error for words that cannot be read: how to write the command, which is in the table.
std::string wrong_words(const Command& command);
std::string wrong_words(const CommandFacts& facts);

/// Whether two words are equal but for the case of ASCII letters; `upper` has no lower-case ones.
bool is_word(std::string_view word, std::string_view upper);
std::string lower(std::string_view word);
std::string upper(std::string_view word);

/// A decimal number that is all of `text`.
std::optional<std::int64_t> read_integer(std::string_view text);

/// Many texts are held against all of a pattern.
inline constexpr std::size_t kPatternBytesMax = 256;
inline constexpr std::string_view kPatternTooLong = "ERR the pattern is too long: give at most 256 bytes";

/// Whether `text` fits a pattern of Redis: * any bytes, ? one byte, [abc], [a-c], [^a], and \ before a byte
/// that means itself.
bool is_like(std::string_view text, std::string_view pattern);

}  // namespace pawl::real::resp
