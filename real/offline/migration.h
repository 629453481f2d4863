#pragma once
// `pawld migrate`: converts a stopped cluster's format 1 data directories into new ones.
//
// The most advanced log of a majority holds every acknowledged write. Every member gets the state at the end
// of that log, so no running node has to apply an entry by the rules of format 1.

#include <expected>
#include <span>
#include <string>

#include "real/base/failure.h"
#include "real/base/progress.h"

namespace pawl::real {

/// Takes the arguments after `migrate`, and returns the report. The sources are only read, and the target
/// appears complete or not at all. Errors: kExitUsage, kExitData, kExitCannotCreate, kExitDisk,
/// kExitTryLater.
std::expected<std::string, Failure> migrate(std::span<const char* const> words, ProgressReporter& progress);

}  // namespace pawl::real
