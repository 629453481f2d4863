#pragma once
// The arguments of `pawl export` and `pawl import`.

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>

#include "real/cli/command.h"

namespace pawl::real::cli {

struct ExportCommand {
  std::string prefix{};
  std::string space{};
  /// A timestamp; 0 for the present, or the instant of the backup.
  std::uint64_t as_of = 0;
  /// The path of a backup; none to read the cluster.
  std::optional<std::string> backup{};
};

struct ImportCommand {
  /// A path, or - for standard input.
  std::string file{};
  bool overwrites = false;
  bool is_dry_run = false;
  /// How many values each sequence skips; none to leave the sequences out.
  std::optional<std::int64_t> skip{};
};

/// `words` are those after the command's name, whose verb is Export or Import.
std::expected<Command, std::string> parse_transfer_command(const Usage& usage,
                                                           std::span<const std::string> words,
                                                           StandardInput input);

}  // namespace pawl::real::cli
