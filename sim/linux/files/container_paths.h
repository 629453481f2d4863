#pragma once
// Finds the files of a container from outside its mount namespace, and says who owns them.

#include <sys/stat.h>

#include <string>

#include "sim/linux/container.h"

namespace pawl::sim::external {

/// Where the supervisor can read the file that the kernel names so. A file that the container has not changed
/// is the image's own, so all runs share what is cached about it. Without a container, this is `path`.
std::string readable_path(const ContainerView* container, const std::string& path);

/// Gives a file outside the volumes the owner and the time of modification that the programs are to see.
void show_container_attributes(ContainerFiles& files, struct stat& status);

/// A program has asked for the file that the kernel names so to be durable. `container` may be null.
void note_sync_outside_disk(const ContainerView* container, const std::string& path);

}  // namespace pawl::sim::external
