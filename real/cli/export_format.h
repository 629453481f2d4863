#pragma once
// The lines that `pawl export` writes and `pawl import` reads (docs/backups.md). Each is a JSON object that
// stands alone, so a file can be filtered and concatenated.

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/bytes.h"
#include "core/machine/operation.h"

namespace pawl::real::cli {

struct ExportedKey {
  std::string space{};
  std::string key{};
  Bytes value{};
  /// The time that was left; 0 if there is no time to live.
  std::uint64_t ttl_ms = 0;
  /// The lock with which the key ends; empty if there is none.
  std::string session{};
};

struct ExportedSequence {
  std::string name{};
  machine::SequenceParameters parameters{};
  std::int64_t current = 0;
  std::uint64_t ttl_ms = 0;
};

using Exported = std::variant<ExportedKey, ExportedSequence>;

/// With its line feed.
std::string export_line(const Exported& item);
/// Also checks the limits of keys, values and parameters. The error says what is wrong with the line.
std::expected<Exported, std::string> parse_export_line(std::string_view line);

}  // namespace pawl::real::cli
