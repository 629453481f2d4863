#include "core/base/version.h"

namespace pawl {

const char* program_version() { return PAWL_VERSION; }

}  // namespace pawl
