#pragma once
// The file failure.json of the evidence, through which a command can name a run by its directory.

#include <cstdint>
#include <expected>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "sim/run/report.h"

namespace pawl::sim {

inline constexpr const char* kFailureRecordName = "failure.json";

struct FailureRecord {
  /// Empty if flags took the place of a file.
  std::string scenario;
  std::uint64_t seed = 1;
  /// Words of the command line: the other options, and the nodes' command that follows `--`.
  std::vector<std::string> options;
  std::vector<std::string> command;
  /// The command had a credential, which the record leaves out.
  bool is_command_masked = false;
  /// Nothing for the report of a run that passed.
  std::optional<ExpectedFailure> expected;
  /// The hash of the run.
  std::string hash;
  RunInputs inputs;
  /// Set if the seed does not make the run.
  std::optional<ChoiceList> choices;
};

/// The text of the file for a run whose evidence goes into `folder`. `choices` is null if the seed makes it.
std::string failure_record_text(const Invocation& invocation, const RunResult& result, const Story& story,
                                const ChoiceList* choices, const std::filesystem::path& folder);

bool has_failure_record(const std::filesystem::path& folder);
/// The paths in the result are right for the working directory, wherever the run was made.
std::expected<FailureRecord, std::string> read_failure_record(const std::filesystem::path& folder);

}  // namespace pawl::sim
