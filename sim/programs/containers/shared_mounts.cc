#include "sim/programs/containers/shared_mounts.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "sim/linux/base/text.h"
#include "sim/programs/containers/image_files.h"
#include "sim/programs/containers/volume_files.h"
#include "sim/programs/host/file_copies.h"

namespace pawl::sim::external {
namespace {

struct SourceUse {
  MountRequest* mount = nullptr;
  const ComposeService* service = nullptr;
};

/// The name of a volume has no slash, so it lies in no path and contains none.
std::map<std::string, std::vector<SourceUse>> uses_by_outermost_source(
    std::vector<ComposeService>& services) {
  std::vector<SourceUse> all;
  for (ComposeService& service : services)
    for (MountRequest& mount : service.container.mounts)
      if (mount.kind != MountRequest::Kind::Text && !mount.source.empty()) all.push_back({&mount, &service});
  std::map<std::string, std::vector<SourceUse>> uses;
  for (const SourceUse& use : all) {
    std::string outermost = use.mount->source;
    for (const SourceUse& other : all)
      if (lies_in(outermost, other.mount->source)) outermost = other.mount->source;
    uses[outermost].push_back(use);
  }
  return uses;
}

/// Whether what one host writes through its mount can show in a mount of another host.
bool is_seen_by_another_host(const SourceUse& writer, const std::vector<SourceUse>& uses) {
  return !writer.mount->is_read_only && std::ranges::any_of(uses, [&](const SourceUse& reader) {
    return (reader.service != writer.service || reader.service->replica_count > 1) &&
           (lies_in(reader.mount->source, writer.mount->source) ||
            lies_in(writer.mount->source, reader.mount->source));
  });
}

/// Returns what a mount brings to its source, under the source's shared path.
std::vector<CopiedFile> first_files_of(const MountRequest& mount, const Image& image) {
  const std::string name = mount.shared_path.substr(1);
  if (mount.kind == MountRequest::Kind::Bind)
    return std::filesystem::exists(mount.source) ? copy_of_bind(mount.source, name)
                                                 : std::vector<CopiedFile>();
  if (mount.kind != MountRequest::Kind::Volume) return {};
  const std::string place = resolve_in_image(image, mount.place);
  std::vector<CopiedFile> files = files_in_image(image, place);
  for (CopiedFile& file : files) file.name.replace(0, place.size() - 1, name);
  return files;
}

/// Docker makes the mount point of an inner mount within the source of the outer one.
void add_mount_points(const ContainerRequest& request, const Image& image, VolumeFiles& files) {
  const MountsByPlace mounts = mounts_by_place(image, request);
  for (auto inner = mounts.begin(); inner != mounts.end(); ++inner) {
    auto outer = mounts.end();
    for (auto each = mounts.begin(); each != inner; ++each)
      if (lies_in(inner->first, each->first)) outer = each;
    if (outer == mounts.end() || outer->second.shared_path.empty()) continue;
    files.require(outer->second.shared_path + inner->first.substr(outer->first.size()),
                  inner->second.is_file());
  }
}

}  // namespace

void mark_shared_mounts(std::vector<ComposeService>& services) {
  std::size_t count = 0;
  for (const auto& [source, uses] : uses_by_outermost_source(services)) {
    if (std::ranges::none_of(uses, [&](const SourceUse& use) { return is_seen_by_another_host(use, uses); }))
      continue;
    for (const SourceUse& use : uses)
      use.mount->shared_path = fmt::format("/{}{}", count, use.mount->source.substr(source.size()));
    ++count;
  }
}

SharedContent shared_content_of(const std::vector<ComposeService>& services, ImageStore& images) {
  SharedContent content;
  // An outer source comes before those within it, and a volume is filled by the first image that has files.
  std::map<std::string, std::vector<CopiedFile>> sources;
  for (const ComposeService& service : services)
    for (const MountRequest& mount : service.container.mounts) {
      if (mount.shared_path.empty()) continue;
      const auto [source, is_new] = sources.try_emplace(mount.shared_path);
      if (is_new && mount.shared_path.rfind('/') == 0)
        content.names.push_back(mount.kind == MountRequest::Kind::Bind
                                    ? "the bind mount " + std::filesystem::proximate(mount.source).string()
                                    : "the volume " + mount.source);
      if (source->second.size() > 1) continue;
      if (auto files = first_files_of(mount, *images.find(service.container.image));
          files.size() > source->second.size())
        source->second = std::move(files);
    }
  VolumeFiles files;
  for (auto& [path, first_files] : sources)
    first_files.empty() ? files.require(path, false) : files.add(path, std::move(first_files));
  for (const ComposeService& service : services)
    if (!sources.empty()) add_mount_points(service.container, *images.find(service.container.image), files);
  content.files = files.take();
  return content;
}

}  // namespace pawl::sim::external
