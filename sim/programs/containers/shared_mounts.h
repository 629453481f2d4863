#pragma once
// Finds the volumes and bind mounts that several services use, and collects what they contain at first.

#include <vector>

#include "sim/programs/containers/compose_file.h"

namespace pawl::sim::external {

/// Sets MountRequest::shared_path in each mount whose source several hosts use, if one of them may write to
/// it. A bind mount of a directory within another one's source is a part of that source.
void mark_shared_mounts(std::vector<ComposeService>& services);

/// Reads the first content of the marked mounts. Throws CannotSimulate and filesystem_error.
SharedContent shared_content_of(const std::vector<ComposeService>& services, ImageStore& images);

}  // namespace pawl::sim::external
