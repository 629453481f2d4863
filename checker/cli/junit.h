#pragma once
// The --junit report: one test case for the history.

#include <cstdint>
#include <string>
#include <string_view>

#include "checker/cli/arguments.h"
#include "checker/cli/brief.h"

namespace pawl::checker {

enum class JunitOutcome : std::uint8_t { Passed, Failure, Error, Skipped };

/// A violation is a failure, an unknown verdict is an error, and a vacuous pass is skipped.
JunitOutcome junit_outcome(const Brief& brief);

/// The XML document. The first line of `report` becomes the message.
std::string junit_xml(std::string_view history_name, JunitOutcome outcome, std::string_view report);

/// Writes the file that --junit names, if any. On failure, prints why and returns false.
bool write_junit(const Arguments& arguments, JunitOutcome outcome, std::string_view report);

/// Writes a provisional error report, so that a killed run does not leave an earlier pass behind and a bad
/// path is noticed at once. Returns as write_junit().
bool start_junit(const Arguments& arguments);

}  // namespace pawl::checker
