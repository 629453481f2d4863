#pragma once
// Reads commands of the Redis protocol from bytes: arrays of bulk strings, or one inline line. Pure: no
// socket. What is malformed or too large is refused at the
// first byte that shows it, before anything is stored.

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace pawl::real::resp {

/// More than the names and counts of the largest transaction.
inline constexpr std::size_t kWordsMax = 1U << 17U;
/// The largest value of a key.
inline constexpr std::size_t kArgumentBytesMax = 1536U << 10U;
/// A whole command with its framing: as much as a transaction may count.
inline constexpr std::size_t kCommandBytesMax = 2U << 20U;
inline constexpr std::size_t kInlineBytesMax = 4096;

/// One command; the views point into the bytes that were parsed, or into what the command keeps.
class Command {
 public:
  std::span<const std::string_view> arguments() const { return arguments_; }
  std::size_t size() const { return arguments_.size(); }
  std::string_view operator[](std::size_t i) const { return arguments_[i]; }
  void clear() {
    arguments_.clear();
    if (!kept_.empty()) kept_.clear();
  }
  void add(std::string_view argument) { arguments_.push_back(argument); }
  /// For an argument that stands otherwise in the bytes.
  void add_kept(std::string argument) { add(kept_.emplace_back(std::move(argument))); }

 private:
  std::vector<std::string_view> arguments_;
  std::deque<std::string> kept_;
};

enum class ParseState : std::uint8_t {
  Complete,    ///< a command was read; it may be empty (an empty line)
  Incomplete,  ///< so far well formed; more bytes are needed
  TooLarge,    ///< it is to be skipped; the command has its name, unless that is what is too large
  Malformed,   ///< no later byte can make it good: the connection is to be closed
};

struct ParseResult {
  ParseState state = ParseState::Incomplete;
  /// Complete: how many bytes the command took.
  std::size_t consumed = 0;
  /// Incomplete: fewer bytes than these hold no whole command.
  std::size_t wanted = 0;
  /// TooLarge, Malformed: what is wrong. Lives until the command is read into again.
  std::string_view problem;
};

/// Reads one command from the beginning of `bytes` into `command`.
ParseResult parse(std::string_view bytes, Command& command);

/// Finds the end of an array without keeping any of it, so that the next command can be read.
class Skipper {
 public:
  /// `bytes` begin where the last call left off, those of the first with the array. Complete or Incomplete,
  /// both with what was consumed; or Malformed.
  ParseResult skip(std::string_view bytes);

 private:
  /// None: the first line is still to come.
  std::optional<std::size_t> words_left_;
  /// Of the word that has begun, without its line end.
  std::optional<std::size_t> bytes_left_;
};

}  // namespace pawl::real::resp
