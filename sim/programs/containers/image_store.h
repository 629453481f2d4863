#pragma once
// Finds images by their names, and unpacks each once into the cache. skopeo and umoci do the work.

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/disk/scratch_space.h"
#include "sim/programs/containers/image_archives.h"
#include "sim/programs/host/container.h"

namespace pawl::sim::external {

struct ImageRequest {
  /// A name, or the absolute path of an archive or an OCI layout.
  std::string name;
  /// Empty if it may come from a registry. Otherwise it says how to get the image.
  std::string remedy{};
};

/// Members throw CannotSimulate.
class ImageStore {
 public:
  /// `archives` and `recorded` are a scenario's `images` and `recorded_images`.
  ImageStore(std::vector<std::string> archives, const std::string& recorded,
             const std::filesystem::path& scratch);

  std::shared_ptr<const Image> find(const ImageRequest& request);
  /// Those that were found, in the form of `recorded`.
  std::string record() const;
  bool is_used() const { return !found_.empty(); }

 private:
  // Each of these returns the digest of an image that is in the cache.
  std::string locate(const ImageRequest& request);
  std::optional<std::string> from_archive(const std::string& path, const std::string& name);
  std::string only_image_of(const std::string& path);
  std::string import_archived(const ArchivedImage& image, const std::string& path);
  std::optional<std::string> from_engine(const std::string& name);
  std::optional<std::string> from_record(const std::string& name);
  std::string from_registry(const std::string& name);
  /// Returns the path of a copy if the archive is gzipped.
  std::string uncompressed(const std::string& path);
  /// `source` is as skopeo takes it.
  std::optional<std::string> import(const std::string& source);
  std::optional<std::string> remembered(const std::string& key) const;
  void remember(const std::string& key, const std::string& digest) const;

  std::vector<std::string> archives_;
  /// The images of those that have been opened.
  std::map<std::string, std::vector<ArchivedImage>> listed_;
  /// By name, the start of a digest.
  std::map<std::string, std::string> recorded_;
  std::filesystem::path cache_;
  std::map<std::string, std::shared_ptr<const Image>> found_;
  /// This is null until it is needed for such copies.
  std::unique_ptr<LockedDirectory> work_;
  /// Of the last import() that found no image.
  std::string last_error_;
};

}  // namespace pawl::sim::external
