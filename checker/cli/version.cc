#include "checker/cli/version.h"

namespace pawl::checker {

const char* program_version() { return PAWL_VERSION; }

}  // namespace pawl::checker
