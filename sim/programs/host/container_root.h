#pragma once
// The root file system of one container in one run: an overlay on its image, whose changes lie in memory.

#include <filesystem>
#include <memory>
#include <string_view>

#include "sim/linux/disk/temporary_directory.h"
#include "sim/programs/host/container.h"

namespace pawl::sim::external {

/// Makes this process root of a new user namespace, unless it has done so before. Call it while no other
/// thread runs. Throws CannotSimulate, with the setting that allows it.
void enter_user_namespace(const std::filesystem::path& scratch);

/// Gives this thread a mount namespace of its own, unless it has one. Throws CannotSimulate.
void enter_own_mount_namespace();

// The objects of these classes must stay on the thread that made them, which gets a mount namespace of its
// own. So no mount outlives a worker that is killed. Members throw CannotSimulate.

/// A tmpfs, which takes the mounts below it along when it goes.
class MemoryDirectory {
 public:
  explicit MemoryDirectory(const std::filesystem::path& scratch);
  ~MemoryDirectory();
  MemoryDirectory(const MemoryDirectory&) = delete;
  MemoryDirectory& operator=(const MemoryDirectory&) = delete;
  const std::filesystem::path& path() const { return place_.path(); }

 private:
  TemporaryDirectory place_;
};

/// The directories that the containers of one run share.
class SharedRoot {
 public:
  SharedRoot(const SharedContent& content, const std::filesystem::path& scratch);
  SharedFiles& files() { return files_; }

 private:
  MemoryDirectory base_;
  SharedFiles files_;
};

class ContainerRoot {
 public:
  /// `container` must outlive this. `shared` is null unless it has shared mounts.
  ContainerRoot(const Container& container, std::shared_ptr<SharedRoot> shared,
                const std::filesystem::path& scratch);

  ContainerFiles& files() { return files_; }
  /// Replaces the file at this absolute path. Only before any program has run.
  void put_file(const std::filesystem::path& path, std::string_view content, mode_t mode = 0644);
  /// Docker does this at each start of a container.
  void empty_memory_mounts();

 private:
  void mount_overlay();
  void mount_system_directories();
  void make_mount_points();

  const Container& container_;
  std::shared_ptr<SharedRoot> shared_;
  MemoryDirectory base_;
  ContainerFiles files_;
};

}  // namespace pawl::sim::external
