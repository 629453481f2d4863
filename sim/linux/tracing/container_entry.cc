#include "sim/linux/tracing/container_entry.h"

#include <fcntl.h>
#include <linux/mount.h>
#include <linux/openat2.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <ranges>

namespace pawl::sim::external {
namespace {

bool make_read_only(int directory, const char* path) {
  const mount_attr change{.attr_set = MOUNT_ATTR_RDONLY, .attr_clr = 0, .propagation = 0, .userns_fd = 0};
  return syscall(__NR_mount_setattr, directory, path, AT_EMPTY_PATH, &change, sizeof change) == 0;
}

}  // namespace

ContainerEntry::ContainerEntry(const ContainerView& container, const Program& program)
    : container_(container), copies_(container.settings.mounts.size()) {
  for (const ContainerMount& mount : container.settings.mounts)
    sources_.push_back(container.source_of(mount));
  constexpr std::string_view kSearchPath = "PATH=";
  for (const std::string_view setting : program.environment)
    if (setting.starts_with(kSearchPath) && !program.path.contains('/'))
      for (const auto directory : std::views::split(setting.substr(kSearchPath.size()), ':'))
        program_paths_.push_back(std::string(directory.begin(), directory.end()) + '/' + program.path);
  if (program_paths_.empty()) program_paths_.push_back(program.path);
}

bool ContainerEntry::copy_sources() {
  // The container may have put a link in the place of a source that lies within another mount.
  const open_how how{.flags = O_PATH | O_CLOEXEC, .mode = 0, .resolve = RESOLVE_NO_SYMLINKS};
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    const long source = syscall(SYS_openat2, AT_FDCWD, sources_[i].c_str(), &how, sizeof how);
    if (source < 0) return false;
    copies_[i] = static_cast<int>(
        syscall(__NR_open_tree, source, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH));
    if (copies_[i] < 0 || (container_.settings.mounts[i].is_read_only && !make_read_only(copies_[i], "")))
      return false;
  }
  return true;
}

bool ContainerEntry::enter() {
  // pivot_root would fail on a machine that runs from its initial RAM disk.
  if (unshare(CLONE_NEWNS) != 0 || !copy_sources() || chdir(container_.files.root.c_str()) != 0 ||
      syscall(SYS_mount, ".", "/", nullptr, MS_MOVE, nullptr) != 0 || chroot(".") != 0 ||
      (container_.settings.is_read_only && !make_read_only(AT_FDCWD, "/")))
    return false;
  for (std::size_t i = 0; i < copies_.size(); ++i)
    if (syscall(__NR_move_mount, copies_[i], "", AT_FDCWD, container_.settings.mounts[i].place.c_str(),
                MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_SYMLINKS) != 0)
      return false;
  return true;
}

const char* ContainerEntry::find_program() const {
  const auto found = std::ranges::find_if(program_paths_, [](const std::string& path) {
    struct stat status{};
    return stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) && access(path.c_str(), X_OK) == 0;
  });
  return (found == program_paths_.end() ? program_paths_.back() : *found).c_str();
}

}  // namespace pawl::sim::external
