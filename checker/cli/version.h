#pragma once
// The version of this build.

namespace pawl::checker {

/// MAJOR.MINOR.PATCH, followed by "+COMMIT" if the source was a git checkout.
const char* program_version();

}  // namespace pawl::checker
