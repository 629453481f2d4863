#include "sim/linux/files/container_paths.h"

#include "sim/linux/time/virtual_clock.h"

namespace pawl::sim::external {
namespace {

/// An overlay with `xino=on` marks the inode numbers of its lower layer in their highest bits.
constexpr unsigned kLayerMarkShift = 48;

}  // namespace

std::string readable_path(const ContainerView* container, const std::string& path) {
  if (container == nullptr || !path.starts_with('/')) return path;
  if (const ContainerMount* const mount = container->mount_of(path))
    return container->source_of(*mount) + path.substr(mount->place.size());
  const std::string changed = container->files.changes + path;
  struct stat status{};
  return lstat(changed.c_str(), &status) == 0 ? changed : container->files.image + path;
}

void note_sync_outside_disk(const ContainerView* container, const std::string& path) {
  if (container == nullptr || !path.starts_with('/') || container->mount_of(path) != nullptr) return;
  struct stat status{};
  if (lstat(readable_path(container, path).c_str(), &status) == 0 && S_ISREG(status.st_mode))
    container->files.synced_paths.insert(path);
}

void show_container_attributes(ContainerFiles& files, struct stat& status) {
  const AttributesByFile& attributes = files.attributes_on(status.st_dev);
  const auto found = attributes.find({status.st_dev, status.st_ino});
  const auto set = found == attributes.end() ? ShownAttributes{} : found->second;
  FileOwner owner;
  if (status.st_ino >> kLayerMarkShift != 0) {
    const auto in_image = files.image_owners->find(status.st_ino & ((1ULL << kLayerMarkShift) - 1));
    if (in_image != files.image_owners->end()) owner = in_image->second;
  }
  owner = set.owner.value_or(owner);
  status.st_uid = owner.user;
  status.st_gid = owner.group;
  // Unpacking gives its own time to the directories that a layer does not list.
  if (set.modified)
    status.st_mtim = file_timespec(*set.modified);
  else if (S_ISDIR(status.st_mode) || status.st_mtim.tv_sec >= files.made_at)
    status.st_mtim = {};
}

}  // namespace pawl::sim::external
