#pragma once
// The root file system of one container in one run: an overlay on its image, whose changes lie in memory.

#include <filesystem>

#include "sim/linux/disk/temporary_directory.h"
#include "sim/programs/host/container.h"

namespace pawl::sim::external {

/// Makes this process root of a new user namespace, unless it has done so before. Call it while no other
/// thread runs. Throws CannotSimulate, with the setting that allows it.
void enter_user_namespace(const std::filesystem::path& scratch);

/// Must stay on the thread that made it, which gets a mount namespace of its own. So no mount outlives a
/// worker that is killed. Members throw CannotSimulate.
class ContainerRoot {
 public:
  /// `container` must outlive this.
  ContainerRoot(const Container& container, const std::filesystem::path& scratch);

  ContainerFiles& files() { return files_; }
  /// Replaces a file of /etc. Only before any program has run.
  void put_into_etc(const std::string& name, const std::string& content);
  /// Docker does this at each start of a container.
  void empty_memory_mounts();

 private:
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
  friend void enter_user_namespace(const std::filesystem::path& scratch);

  void mount_overlay();
  void mount_system_directories();
  void make_mount_points();

  const Container& container_;
  MemoryDirectory base_;
  ContainerFiles files_;
};

}  // namespace pawl::sim::external
