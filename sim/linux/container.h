#pragma once
// What the supervisor knows of a host that runs an image. Its programs live in a mount namespace, so their
// paths need no translation, and the kernel names their files as they see them.

#include <sys/resource.h>

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/linux/base/text.h"
#include "sim/linux/disk/process_disk.h"

namespace pawl::sim::external {

/// The user and group of the programs of a host without an image.
inline constexpr std::uint32_t kHostUser = 1000;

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
  enum class Kind : std::uint8_t { Disk, Memory };
  /// Absolute, and without symbolic links.
  std::string place;
  Kind kind = Kind::Disk;
  bool is_read_only = false;
  /// It is one file, and no directory.
  bool is_file = false;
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

/// The files of one container outside its volumes, for the whole of a run.
struct ContainerFiles {
  /// What a program has set, or would have set as the user that it takes itself for.
  struct Attributes {
    std::optional<FileOwner> owner{};
    std::optional<std::int64_t> modified{};
  };

  // Real directories.
  std::string image{};
  /// The overlay of `changes` on `image`.
  std::string root{};
  std::string changes{};
  /// It has each Kind::Memory mount at its place.
  std::string memory{};
  /// Of `root` and of `memory`. Nothing else outside the simulated disk may be changed.
  std::array<std::uint64_t, 2> devices{};
  /// The real time of modification of a file that this run has written is at least this.
  std::int64_t made_at = 0;
  const ImageOwners* image_owners = nullptr;
  /// By real device and inode.
  std::map<std::pair<std::uint64_t, std::uint64_t>, Attributes> attributes{};

  bool holds(std::uint64_t device) const { return device == devices[0] || device == devices[1]; }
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
  const std::string& source_of(const ContainerMount& mount) const {
    return mount.kind == ContainerMount::Kind::Disk ? volumes : files.memory;
  }
};

}  // namespace pawl::sim::external
