#pragma once
// Finds the instructions rdrand and rdseed in the code of a file.

#include <cstdint>
#include <string>
#include <vector>

namespace pawl::sim::external {

/// Where their opcodes lie in this part of the file, counted from `offset`. Thread-safe; results are cached.
std::vector<std::uint64_t> random_sites(const std::string& path, std::uint64_t offset, std::uint64_t size);

}  // namespace pawl::sim::external
