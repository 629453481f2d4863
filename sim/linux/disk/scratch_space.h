#pragma once
// The real file system that holds the simulated disks. Its limits must never reach a program.

#include <cstdint>
#include <filesystem>

namespace pawl::sim::external {

/// TMPDIR, or else the first of the usual places with plenty of space, or else the one with the most. Places
/// from which no program can run come last.
std::filesystem::path choose_scratch_parent();
bool allows_programs(const std::filesystem::path& directory);

/// Throws CannotSimulate unless the file system of this directory has room for so many bytes, and some more.
/// Returns its free bytes.
std::uint64_t require_scratch_space(const std::filesystem::path& directory, std::uint64_t bytes);
/// Throws CannotSimulate if a real call has failed with this errno for lack of space.
void refuse_real_shortage(int error, const std::filesystem::path& directory);

}  // namespace pawl::sim::external
