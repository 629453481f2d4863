#pragma once
// What the supervisor knows of a host that runs an image. Its programs live in a mount namespace, so their
// paths need no translation, and the kernel names their files as they see them.

#include <sys/resource.h>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/linux/base/text.h"
#include "sim/linux/disk/process_disk.h"

namespace pawl::sim::external {

/// The user and group of the programs of a host without an image.
inline constexpr std::uint32_t kHostUser = 1000;

inline constexpr const char* kControlGroupMount = "/sys/fs/cgroup";

/// The IDs that a process sees. All processes have the same real ones.
struct Credentials {
  /// The real, the effective and the saved ID.
  using Ids = std::array<std::uint32_t, 3>;
  Ids users{kHostUser, kHostUser, kHostUser};
  Ids groups{kHostUser, kHostUser, kHostUser};
  std::vector<std::uint32_t> more_groups{};

  FileOwner effective() const { return {users[1], groups[1]}; }
};

struct ContainerMount {
  enum class Kind : std::uint8_t { Disk, Memory, Shared };
  /// Absolute, and without symbolic links.
  std::string place;
  Kind kind = Kind::Disk;
  bool is_read_only = false;
  /// It is one file, and no directory.
  bool is_file = false;
  /// With Kind::Shared, the absolute path of its source within SharedFiles::directory.
  std::string shared_path{};
};

/// How the processes of a container start.
struct ContainerSettings {
  /// A mount comes after those that hold it.
  std::vector<ContainerMount> mounts{};
  bool is_read_only = false;
  /// Otherwise standard input is /dev/null.
  bool has_input = false;
  Credentials user{};
  /// By resource.
  std::map<int, rlimit> limits{};
};

/// The owners of an unpacked image's files that are not root's, by real inode number.
using ImageOwners = std::map<std::uint64_t, FileOwner>;

/// What a program has set on a file outside the simulated disk, or would have set as the user that it takes
/// itself for.
struct ShownAttributes {
  std::optional<FileOwner> owner{};
  std::optional<std::int64_t> modified{};
};
/// The key is the real device and inode.
using AttributesByFile = std::map<std::pair<std::uint64_t, std::uint64_t>, ShownAttributes>;

struct ContainerFiles;

/// The directories that several containers mount, for the whole of a run. They lie in memory.
struct SharedFiles {
  /// This real directory contains them all.
  std::string directory{};
  std::uint64_t device = 0;
  AttributesByFile attributes{};
  /// By inode, the container that has made each socket.
  std::map<std::uint64_t, const ContainerFiles*> socket_owners{};
};

/// The files of one container outside its volumes, for the whole of a run.
struct ContainerFiles {
  // Real directories.
  std::string image{};
  /// The overlay of `changes` on `image`.
  std::string root{};
  std::string changes{};
  /// It has each Kind::Memory mount at its place.
  std::string memory{};
  /// Of `root` and of `memory`. Outside the simulated disk, only their files and the shared ones may change.
  std::array<std::uint64_t, 2> devices{};
  /// The real time of modification of a file that this run has written is at least this.
  std::int64_t made_at = 0;
  const ImageOwners* image_owners = nullptr;
  /// This is null if the container shares no directory.
  SharedFiles* shared = nullptr;
  AttributesByFile attributes{};
  /// The files outside all mounts that a program has asked to be durable.
  std::set<std::string> synced_paths{};

  bool is_shared(std::uint64_t device) const { return shared != nullptr && device == shared->device; }
  bool holds(std::uint64_t device) const {
    return device == devices[0] || device == devices[1] || is_shared(device);
  }
  AttributesByFile& attributes_on(std::uint64_t device) {
    return is_shared(device) ? shared->attributes : attributes;
  }
};

struct ContainerView {
  const ContainerSettings& settings;
  ContainerFiles& files;
  /// The real directory that has each Kind::Disk mount at its place.
  std::string volumes;

  /// The innermost one; null if the path lies in none.
  const ContainerMount* mount_of(std::string_view path) const {
    const ContainerMount* found = nullptr;
    for (const ContainerMount& mount : settings.mounts)
      if (lies_in(path, mount.place)) found = &mount;
    return found;
  }
  /// The real path of what is mounted there.
  std::string source_of(const ContainerMount& mount) const {
    if (mount.kind == ContainerMount::Kind::Shared) return files.shared->directory + mount.shared_path;
    return (mount.kind == ContainerMount::Kind::Disk ? volumes : files.memory) + mount.place;
  }
};

}  // namespace pawl::sim::external
