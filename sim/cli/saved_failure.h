#pragma once
// A scenario that `minimize` has saved begins with the violation that it reproduced.

#include <cstdio>
#include <string>
#include <string_view>

namespace pawl::sim {

/// The first lines of such a file.
std::string saved_failure_header(std::string_view oracle, std::string_view detail);

/// The scenario at this path has had no violation. Says so on `out` if it was saved for one.
/// Returns what it has printed, if anything.
std::string tell_if_not_reproduced(std::FILE* out, const std::string& path);

}  // namespace pawl::sim
