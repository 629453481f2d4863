#pragma once
// The mark of a data directory that `pawld restore` or `pawld recover` has begun and not finished. Without
// it, a node would take the directory for a new one, and found an empty cluster.

#include <expected>
#include <string>

#include "real/base/failure.h"

namespace pawl::real {

inline constexpr const char* kUnfinishedFile = "unfinished";

bool is_unfinished(const std::string& directory);
/// Error: kExitData, with what to do.
std::expected<void, Failure> refuse_if_unfinished(const std::string& directory);
/// The directory must exist. Both are durable.
std::expected<void, Failure> mark_unfinished(const std::string& directory);
std::expected<void, Failure> mark_finished(const std::string& directory);

}  // namespace pawl::real
