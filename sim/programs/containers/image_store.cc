// The cache has a directory for each image, named by its digest. It holds `root`, `config.json`, and
// `owners`, which lists the files that are not root's. A file in `names` holds the digest that a name has led
// to.

#include "sim/programs/containers/image_store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/unknown_field_set.h>
#include <google/protobuf/util/time_util.h>
#include <openssl/evp.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <array>
#include <fstream>
#include <span>
#include <sstream>
#include <utility>

#include "sim/base/subprocess.h"
#include "sim/base/user_files.h"
#include "sim/cli/complain.h"
#include "sim/cli/interrupt.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/text.h"
#include "sim/linux/disk/scratch_space.h"
#include "sim/programs/base/json.h"
#include "sim/programs/host/disk_cache.h"

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;

/// As many digits of a digest as Docker shows.
constexpr std::size_t kShortDigestSize = 12;

std::string sha256_of(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_sha256(), nullptr);
  return fmt::format("{:02x}", fmt::join(std::span(digest).first(size), ""));
}

void write_whole(const fs::path& path, const std::string& text) {
  if (!(std::ofstream(path, std::ios::binary) << text).flush())
    throw CannotSimulate(fmt::format("cannot write {}; PAWL_SIM_CACHE names another cache", path.string()));
}

std::optional<ToolOutput> run_until_signal(const std::vector<std::string>& words) {
  std::optional<ToolOutput> output = run_tool(words, is_interrupted);
  if (is_interrupted()) throw CannotSimulate(fmt::format("{} was interrupted", words.front()));
  return output;
}

ToolOutput run_image_tool(const std::vector<std::string>& words) {
  std::optional<ToolOutput> output = run_until_signal(words);
  if (!output)
    throw CannotSimulate(fmt::format("images need skopeo and umoci, and {} is not in PATH", words.front()));
  return *std::move(output);
}

void require_success_of(const ToolOutput& output, const std::string& what) {
  if (!output.has_succeeded)
    throw CannotSimulate(fmt::format("cannot {}: {}", what, excerpt(output.errors, 500)));
}

/// Without root, umoci notes a file's owner in an attribute. Its fields 1 and 2 are the user and the group.
FileOwner noted_owner(const fs::path& path) {
  std::array<char, 32> bytes{};
  const ssize_t size = lgetxattr(path.c_str(), "user.rootlesscontainers", bytes.data(), bytes.size());
  google::protobuf::UnknownFieldSet fields;
  FileOwner owner;
  if (size <= 0 || !fields.ParseFromArray(bytes.data(), static_cast<int>(size))) return owner;
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (field.type() == google::protobuf::UnknownField::TYPE_VARINT && field.varint() != UINT32_MAX)
      (field.number() == 1 ? owner.user : owner.group) = static_cast<std::uint32_t>(field.varint());
  }
  return owner;
}

/// A copy of the cache may lose those attributes, so they are listed once.
std::string list_owners(const fs::path& root) {
  std::string list;
  for (const fs::directory_entry& entry :
       fs::recursive_directory_iterator(root, fs::directory_options::skip_permission_denied))
    if (const FileOwner owner = noted_owner(entry.path()); owner != FileOwner{})
      list += fmt::format("{} {} {}{}", owner.user, owner.group,
                          entry.path().lexically_relative(root).string(), '\0');
  return list;
}

ImageOwners read_owners(const fs::path& directory) {
  ImageOwners owners;
  std::ifstream list(directory / "owners", std::ios::binary);
  FileOwner owner;
  for (std::string path; std::getline((list >> owner.user >> owner.group).ignore(), path, '\0');)
    if (struct stat status{}; lstat((directory / "root" / path).c_str(), &status) == 0)
      owners[status.st_ino] = owner;
  return owners;
}

Image read_image(const std::string& name, const fs::path& directory) {
  Image image{name, directory.filename(), fs::canonical(directory / "root"),
              read_whole_file(directory / "config.json"), read_owners(directory)};
  const Json configuration = parse_object(image.configuration).value_or(Json());
  const std::string platform =
      text_of(member(configuration, "os")) + '/' + text_of(member(configuration, "architecture"));
  if (platform != "linux/amd64")
    throw CannotSimulate(
        fmt::format("the image {} is for {}, but only linux/amd64 can be simulated", name, platform));
  google::protobuf::Timestamp created;
  if (google::protobuf::util::TimeUtil::FromString(text_of(member(configuration, "created")), &created))
    image.created = created.seconds();
  return image;
}

/// A path differs between machines, but the name of its file does not.
std::string recorded_name(const std::string& name) {
  return name.starts_with('/') ? fs::path(name).filename().string() : name;
}

}  // namespace

ImageStore::ImageStore(std::vector<std::string> archives, const std::string& recorded,
                       const fs::path& scratch)
    : archives_(std::move(archives)),
      cache_((cache_directory().empty() ? scratch : cache_directory()) / "images") {
  for (const std::string& path : archives_)
    if (!fs::exists(path)) throw CannotSimulate(fmt::format("images: {} does not exist", path));
  std::istringstream items(recorded);
  for (std::string item; std::getline(items, item, ',');) {
    const std::size_t equals = item.rfind('=');
    if (equals == std::string::npos || item.size() - equals <= kShortDigestSize)
      throw CannotSimulate(fmt::format("recorded images: {:?} is not NAME=DIGEST", item));
    recorded_[item.substr(0, equals)] = item.substr(equals + 1);
  }
}

std::shared_ptr<const Image> ImageStore::find(const ImageRequest& request) {
  if (const auto known = found_.find(request.name); known != found_.end()) return known->second;
  if (const std::error_code error = create_result_directory(cache_ / "names"))
    throw CannotSimulate(fmt::format("cannot create {}: {}; PAWL_SIM_CACHE names another cache",
                                     cache_.string(), error.message()));
  remove_abandoned_directories(cache_);
  const std::string digest = locate(request);
  const auto recorded = recorded_.find(recorded_name(request.name));
  if (recorded != recorded_.end() && !digest.starts_with(recorded->second))
    warn(fmt::format("the image {} is now {}, but the failure was found with {}, so the run may differ",
                     request.name, digest.substr(0, kShortDigestSize), recorded->second));
  return found_[request.name] = std::make_shared<const Image>(read_image(request.name, cache_ / digest));
}

std::string ImageStore::record() const {
  std::vector<std::string> items;
  for (const auto& [name, image] : found_)
    items.push_back(fmt::format("{}={}", recorded_name(name), image->digest.substr(0, kShortDigestSize)));
  return fmt::format("{}", fmt::join(items, ","));
}

std::string ImageStore::locate(const ImageRequest& request) {
  const std::string& name = request.name;
  if (name.starts_with('/')) return only_image_of(name);
  if (name.empty() || name.starts_with('-'))
    throw CannotSimulate(fmt::format("{:?} is no name of an image", name));
  for (const std::string& path : archives_)
    if (const auto digest = from_archive(path, name)) return *digest;
  if (const auto digest = from_engine(name)) return *digest;
  if (const auto digest = from_record(name)) return *digest;
  if (!request.remedy.empty())
    throw CannotSimulate(fmt::format(
        "the image {} is neither in the scenario's `images` nor in a store of Docker or Podman; {}", name,
        request.remedy));
  return from_registry(name);
}

std::optional<std::string> ImageStore::from_archive(const std::string& path, const std::string& name) {
  if (!listed_.contains(path)) listed_[path] = list_archive(path);
  for (const ArchivedImage& image : listed_[path])
    if (image.has_name(name)) return import_archived(image, path);
  return std::nullopt;
}

std::string ImageStore::only_image_of(const std::string& path) {
  const std::vector<ArchivedImage> images = list_archive(path);
  if (images.size() > 1)
    throw CannotSimulate(
        fmt::format("{} has several images; list it under `images`, and name the image", path));
  return import_archived(images.front(), path);
}

/// Debian's skopeo cannot read a compressed archive of `docker save`.
std::string ImageStore::uncompressed(const std::string& path) {
  std::string start(2, '\0');
  if (!std::ifstream(path, std::ios::binary).read(start.data(), std::ssize(start)) || start != "\x1f\x8b")
    return path;
  if (!work_) work_ = std::make_unique<LockedDirectory>(cache_);
  const fs::path copy = work_->path() / sha256_of(path);
  if (!fs::exists(copy))
    require_success_of(run_image_tool({"sh", "-c", R"(exec gzip -dc "$0" > "$1")", path, copy}),
                       "read " + path);
  return copy;
}

std::string ImageStore::import_archived(const ArchivedImage& image, const std::string& path) {
  if (!image.reference)
    throw CannotSimulate(fmt::format("{} has several images with one tag; save {} in an archive of its own",
                                     path, fmt::join(image.names, ", ")));
  const auto digest = import(image.transport + uncompressed(path) + *image.reference);
  if (!digest) throw CannotSimulate(fmt::format("cannot read {}: {}", path, last_error_));
  return *digest;
}

std::optional<std::string> ImageStore::from_engine(const std::string& name) {
  for (const char* const engine : {"docker", "podman"}) {
    const auto id = run_until_signal({engine, "image", "inspect", "--format", "{{.Id}}", name});
    if (!id || !id->has_succeeded) continue;
    if (auto digest = remembered(id->output)) return digest;
    const LockedDirectory work(cache_);
    const std::string archive = work.path() / "image.tar";
    fmt::print(stderr, "saving {} from {}\n", name, engine);
    require_success_of(run_until_signal({engine, "save", "-o", archive, name}).value_or(ToolOutput{}),
                       "save " + name);
    std::string digest = only_image_of(archive);
    remember(id->output, digest);
    return digest;
  }
  return std::nullopt;
}

/// The image may have come to this machine under another name, or under none.
std::optional<std::string> ImageStore::from_record(const std::string& name) {
  const auto recorded = recorded_.find(name);
  if (recorded == recorded_.end()) return std::nullopt;
  for (const fs::directory_entry& entry : fs::directory_iterator(cache_))
    if (entry.path().filename().native().starts_with(recorded->second)) return entry.path().filename();
  return from_engine(recorded->second);
}

/// As Docker does, this asks for a name only once.
std::string ImageStore::from_registry(const std::string& name) {
  if (const auto digest = remembered(name)) return *digest;
  fmt::print(stderr, "looking for {} in its registry\n", name);
  const auto digest = import("docker://" + name_in_registry(name));
  if (!digest)
    throw CannotSimulate(
        fmt::format("the image {} is not in the scenario's `images`, in a store of Docker or Podman, or in "
                    "its registry: {}",
                    name, last_error_));
  remember(name, *digest);
  return *digest;
}

std::optional<std::string> ImageStore::import(const std::string& source) {
  const ToolOutput configuration = run_image_tool({"skopeo", "inspect", "--config", "--raw", source});
  if (!configuration.has_succeeded) {
    last_error_ = excerpt(configuration.errors, 400);
    return std::nullopt;
  }
  const std::string digest = sha256_of(configuration.output);
  if (fs::exists(cache_ / digest)) return digest;
  fmt::print(stderr, "unpacking {}\n", source);
  const LockedDirectory work(cache_);
  const std::string layout = fmt::format("{}/layout:image", work.path().string());
  const fs::path unpacked = work.path() / "unpacked";
  std::vector<std::string> copy{
      "skopeo", "copy", "--dest-compress-format=gzip", "--dest-compress-level=1", source, "oci:" + layout};
  // A policy for signatures concerns registries, and many machines have none.
  if (!source.starts_with("docker://")) copy.emplace_back("--insecure-policy");
  require_success_of(run_image_tool(copy), "copy " + source);
  fs::create_directory(unpacked);
  require_success_of(
      run_image_tool({"umoci", "raw", "unpack", "--rootless", "--image", layout, unpacked / "root"}),
      "unpack " + source);
  write_whole(unpacked / "config.json", configuration.output);
  write_whole(unpacked / "owners", list_owners(unpacked / "root"));
  // Another command may have unpacked it meanwhile.
  std::error_code error;
  fs::rename(unpacked, cache_ / digest, error);
  if (!fs::exists(cache_ / digest))
    throw CannotSimulate(fmt::format("cannot keep {}: {}", source, error.message()));
  return digest;
}

std::optional<std::string> ImageStore::remembered(const std::string& key) const {
  const std::string digest = read_whole_file(cache_ / "names" / sha256_of(key));
  return !digest.empty() && fs::exists(cache_ / digest) ? std::optional(digest) : std::nullopt;
}

void ImageStore::remember(const std::string& key, const std::string& digest) const {
  write_whole(cache_ / "names" / sha256_of(key), digest);
}

}  // namespace pawl::sim::external
