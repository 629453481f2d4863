#pragma once
// Finds the data that a container keeps outside its volumes, where no fault can reach it.

#include <string>
#include <vector>

#include "sim/linux/container.h"

namespace pawl::sim::external {

/// Returns the directories that would have to be volumes, for the files that the container has synced.
std::vector<std::string> unprotected_directories(const ContainerFiles& files);

/// Returns the field of a server block that makes them volumes.
std::string directories_field(const std::vector<std::string>& directories);

}  // namespace pawl::sim::external
