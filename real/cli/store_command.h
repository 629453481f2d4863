#pragma once
// Parses the key/value commands, alone or as steps of a transaction.

#include <cstdint>
#include <expected>
#include <span>
#include <string>

#include "real/cli/command.h"
#include "real/cli/store_table.h"

namespace pawl::real::cli {

struct StoreCommand {
  /// With Verb::Store.
  v1::Step step;
  /// With Verb::Watch.
  v1::WatchRequest watch;
  /// The watch ends after this many events; 0 means never.
  std::uint64_t times = 0;
  /// `stream read` keeps waiting for records.
  bool follow = false;
  /// `delete-range` does not ask before a deletion that cannot be undone.
  bool is_confirmed = false;
  /// `stream append` keeps every byte of each line of its input.
  bool is_raw = false;
};

/// `words` are those after the command's name.
std::expected<Command, std::string> parse_store_command(const StoreSyntax& syntax,
                                                        std::span<const std::string> words,
                                                        StandardInput input);

/// The same for a step: consumes `words` up to the first `and` or `else` that is not a mandatory argument or
/// the value of an option.
std::expected<Command, std::string> take_store_step(const StoreSyntax& syntax,
                                                    std::span<const std::string>& words, StandardInput input);

/// `stream`, `help stream` and `help stream read`, or the error for an unknown subcommand. None if the words
/// are not about a two-word command.
std::optional<std::expected<Command, std::string>> parse_subcommand_help(std::span<const std::string> words);

machine::StoreOperation store_operation_of(v1::Step step);

}  // namespace pawl::real::cli
