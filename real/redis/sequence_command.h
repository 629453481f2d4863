#pragma once
// The commands that ask the node something, from words to asks. Pure. How each is written stands in
// command_table.cc.

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/ask.h"
#include "real/redis/parser.h"
#include "real/redis/shape.h"

namespace pawl::real::resp {

struct SequenceCommand {
  node::Ask content;
  Shape shape;
  /// What becomes of several asks' answers; meaningless for one that stands alone, but for Array.
  Join join = Join::Each;
  std::vector<node::Ask> more;
  /// Changes that are several requests, each for itself; else those of one command are one.
  bool is_apart = false;
  /// Of an acquire: it is answered when the lock is held. Of a listing of locks: its prefix is the whole
  /// name.
  bool blocks = false;
  bool is_of_one_lock = false;
};

/// A command that is one ask.
inline SequenceCommand one(node::Ask content, Shape shape) {
  return {.content = std::move(content), .shape = shape, .join = Join::Each, .more = {}};
}

/// Whether `name` is a command of this kind, in any mixture of cases.
bool is_sequence_command(std::string_view name);

/// What the command asks for. The error is a whole error answer ("ERR ...") that says how to write it.
std::expected<SequenceCommand, std::string> read_sequence_command(const Command& command);

/// The ask as a step of a transaction; nothing if it cannot be one: it has a key, or lists.
std::optional<machine::Step> step_of(node::Ask&& content);

}  // namespace pawl::real::resp
