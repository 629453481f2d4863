#include "sim/programs/containers/image_archives.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "sim/base/subprocess.h"
#include "sim/cli/interrupt.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/text.h"
#include "sim/programs/base/json.h"

namespace pawl::sim::external {
namespace {

struct ImageName {
  std::string repository;
  /// Both may be empty.
  std::string tag{};
  std::string digest{};
};

ImageName split_image_name(const std::string& name) {
  const std::size_t at = name.find('@');
  ImageName parts{name.substr(0, at), "", at == std::string::npos ? "" : name.substr(at + 1)};
  if (const std::size_t colon = parts.repository.find(':', parts.repository.rfind('/') + 1);
      colon != std::string::npos) {
    parts.tag = parts.repository.substr(colon + 1);
    parts.repository.erase(colon);
  }
  return parts;
}

/// Engines store a short name with these prefixes. Podman gives `localhost` to what it builds.
ImageName short_image_name(const std::string& name) {
  ImageName parts = split_image_name(name);
  for (const std::string_view prefix : {"localhost/", "index.docker.io/", "docker.io/", "library/"})
    if (parts.repository.starts_with(prefix)) parts.repository.erase(0, prefix.size());
  if (parts.tag.empty() && parts.digest.empty()) parts.tag = "latest";
  return parts;
}

ToolOutput file_in_archive(const std::string& path, const std::string& name) {
  return run_tool({"tar", "--force-local", "--no-anchored", "--occurrence", "-xOf", path, name},
                  is_interrupted)
      .value_or(ToolOutput{false, "", "tar is not in PATH"});
}

std::vector<ArchivedImage> images_in_docker_manifest(const std::string& text) {
  const Json manifest = parse_object(R"({"images":)" + text + '}').value_or(Json());
  std::vector<ArchivedImage> images;
  for (const Json& image : member(manifest, "images"))
    images.push_back(
        {"docker-archive:", fmt::format(":@{}", images.size()), texts_of(member(image, "RepoTags"))});
  return images;
}

/// buildx and containerd put only the tag into the usual annotation, and the whole name into their own.
std::vector<ArchivedImage> images_in_oci_index(const std::string& transport, const std::string& text) {
  const Json index = parse_object(text).value_or(Json());
  const Json& manifests = member(index, "manifests");
  const auto reference_of = [](const Json& manifest) -> const Json& {
    return member(member(manifest, "annotations"), "org.opencontainers.image.ref.name");
  };
  std::vector<ArchivedImage> images;
  for (const Json& manifest : manifests) {
    const Json& reference = reference_of(manifest);
    const Json& whole_name = member(member(manifest, "annotations"), "io.containerd.image.name");
    const auto first = std::find_if(manifests.begin(), manifests.end(),
                                    [&](const Json& other) { return reference_of(other) == reference; });
    const bool is_distinct = reference.is_string() && member(*first, "digest") == member(manifest, "digest");
    images.push_back({transport,
                      manifests.size() == 1 ? std::optional<std::string>("")
                      : is_distinct         ? std::optional(':' + text_of(reference))
                                            : std::nullopt,
                      {text_of(whole_name.is_string() ? whole_name : reference)},
                      text_of(member(manifest, "digest"))});
  }
  return images;
}

}  // namespace

bool ArchivedImage::has_name(const std::string& name) const {
  const ImageName wanted = short_image_name(name);
  if (!wanted.digest.empty() && wanted.digest == digest) return true;
  // `docker save` writes other manifests than a registry has, so the tag must do.
  return std::ranges::any_of(names, [&](const std::string& each) {
    const ImageName own = short_image_name(each);
    return own.repository == wanted.repository &&
           (wanted.tag.empty() ? own.digest == wanted.digest : own.tag == wanted.tag);
  });
}

std::vector<ArchivedImage> list_archive(const std::string& path) {
  std::vector<ArchivedImage> images;
  std::string errors;
  if (std::filesystem::is_directory(path)) {
    images = images_in_oci_index("oci:", read_whole_file(path + "/index.json"));
  } else if (const ToolOutput manifest = file_in_archive(path, "manifest.json"); manifest.has_succeeded) {
    images = images_in_docker_manifest(manifest.output);
  } else {
    const ToolOutput index = file_in_archive(path, "index.json");
    images = images_in_oci_index("oci-archive:", index.output);
    errors = index.errors;
  }
  if (images.empty())
    throw CannotSimulate(fmt::format("{} is no OCI layout or archive of `docker save`{}{}", path,
                                     errors.empty() ? "" : ": ", excerpt(errors, 300)));
  return images;
}

std::string name_in_registry(const std::string& name) {
  const ImageName parts = split_image_name(name);
  return parts.digest.empty() ? name : parts.repository + '@' + parts.digest;
}

}  // namespace pawl::sim::external
