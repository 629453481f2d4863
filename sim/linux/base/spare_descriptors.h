#pragma once

#include <fmt/format.h>
#include <unistd.h>

#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {

/// Throws CannotSimulate while the supervisor still has descriptors for its own work. A new descriptor's
/// number tells how many are in use.
inline void require_spare_descriptors(const FileDescriptor& newest) {
  constexpr long kSpareDescriptors = 128;
  if (const long limit = sysconf(_SC_OPEN_MAX); newest.get() + kSpareDescriptors >= limit)
    throw CannotSimulate(
        fmt::format("the simulator keeps each simulated file and socket open, and this shell allows it "
                    "only {} descriptors; raise `ulimit -Hn`",
                    limit));
}

}  // namespace pawl::sim::external
