#pragma once
// The real file system that holds the simulated disks. Its limits must never reach a program.

#include <cstdint>
#include <filesystem>

#include "sim/linux/base/file_descriptor.h"
#include "sim/linux/disk/temporary_directory.h"

namespace pawl::sim::external {

/// TMPDIR, or else the first of the usual places with plenty of space, or else the one with the most. Places
/// from which no program can run come last. It first removes the abandoned directories in those places.
std::filesystem::path choose_scratch_parent();
bool allows_programs(const std::filesystem::path& directory);

/// A temporary directory that a later command removes if this process is killed. It holds a file that is
/// locked for as long as the process lives.
class LockedDirectory {
 public:
  /// Throws CannotSimulate.
  explicit LockedDirectory(const std::filesystem::path& parent);

  const std::filesystem::path& path() const { return directory_.path(); }

 private:
  /// The lock outlives the directory.
  FileDescriptor lock_;
  TemporaryDirectory directory_;
};

/// Removes each LockedDirectory of this user in `parent` whose process has ended.
void remove_abandoned_directories(const std::filesystem::path& parent);
/// Removes a directory as far as possible, with its read-only subdirectories.
void remove_directory(const std::filesystem::path& path);

/// Throws CannotSimulate unless the file system of this directory has room for so many bytes, and some more.
/// Returns its free bytes.
std::uint64_t require_scratch_space(const std::filesystem::path& directory, std::uint64_t bytes);
/// Throws CannotSimulate if a real call has failed with this errno for lack of space.
void refuse_real_shortage(int error, const std::filesystem::path& directory);

}  // namespace pawl::sim::external
