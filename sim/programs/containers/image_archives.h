#pragma once
// Lists the images in an archive or an OCI layout, and compares names of images as Docker does.

#include <optional>
#include <string>
#include <vector>

namespace pawl::sim::external {

struct ArchivedImage {
  /// skopeo takes these before and after the archive's path. There is no reference if skopeo could not tell
  /// this image from another.
  std::string transport;
  std::optional<std::string> reference;
  std::vector<std::string> names{};
  /// That of its manifest, if the archive has one.
  std::string digest{};

  /// `name` may have a tag, a digest or both.
  bool has_name(const std::string& name) const;
};

/// An archive may be compressed. Throws CannotSimulate if the path is no archive of images.
std::vector<ArchivedImage> list_archive(const std::string& path);

/// A registry takes a tag or a digest, and Docker ignores the tag of a name with both.
std::string name_in_registry(const std::string& name);

}  // namespace pawl::sim::external
