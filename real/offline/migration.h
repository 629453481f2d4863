#pragma once
// `pawld migrate`: converts the data directories of a stopped cluster that are too old for a node to start
// on.
//
// Formats 7 to 10 differ from format 11 only in what they may contain, so only the format number changes. The
// log stays as it is, because one node cannot know how much of it is committed.
//
// Format 1 is converted into new directories. The most advanced log of a majority holds every acknowledged
// write. Every member gets the state at the end of that log, so no running node has to apply an entry by the
// rules of format 1.

#include <expected>
#include <span>
#include <string>

#include "real/base/failure.h"
#include "real/base/progress.h"

namespace pawl::real {

/// Takes the arguments after `migrate`, and returns the report. Sources of format 1 are only read. Each
/// result appears complete or not at all. Errors: kExitUsage, kExitData, kExitCannotCreate, kExitDisk,
/// kExitTryLater.
std::expected<std::string, Failure> migrate(std::span<const char* const> words, ProgressReporter& progress);

}  // namespace pawl::real
