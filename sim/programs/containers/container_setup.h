#pragma once
// Joins what a Compose service or a block of a scenario asks for with what its image says, by Docker's rules.

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/programs/containers/image_store.h"
#include "sim/programs/host/host_setup.h"

namespace pawl::sim::external {

/// Where a host with an image finds the `files` of its block.
inline constexpr const char* kBlockFilesMount = "/pawl-files";

struct MountRequest {
  enum class Kind : std::uint8_t {
    /// It starts with what the image has there.
    Volume,
    EmptyVolume,
    /// A copy of the real file or directory at `source`.
    Bind,
    /// A file whose content is `source`.
    Text,
    Memory,
  };
  Kind kind = Kind::Volume;
  std::string place;
  std::string source{};
  bool is_read_only = false;
  /// Of Kind::Text.
  std::uint32_t mode = 0444;
  FileOwner owner{};
  /// Not empty if several hosts use its source. See ContainerMount::shared_path.
  std::string shared_path{};

  bool is_file() const {
    return kind == Kind::Text || (kind == Kind::Bind && std::filesystem::is_regular_file(source));
  }
};

/// The times of a health check, by the names that an image gives them, such as StartPeriod. Durations are in
/// nanoseconds.
using HealthSettings = std::map<std::string, std::int64_t>;

/// A command of `post_start` or `pre_stop`. What is empty is as in its container.
struct HookRequest {
  std::vector<std::string> arguments;
  std::string user{};
  std::string directory{};
  std::vector<std::string> environment{};
};

/// What is absent or empty is left to the image.
struct ContainerRequest {
  using Words = std::vector<std::string>;
  ImageRequest image;
  std::optional<Words> entry_point{};
  std::optional<Words> arguments{};
  /// As in HEALTHCHECK: NONE, or CMD or CMD-SHELL and the command.
  std::optional<Words> health_test{};
  HealthSettings health_settings{};
  std::vector<HookRequest> post_start{};
  std::vector<HookRequest> pre_stop{};
  Words environment{};
  std::string user{};
  Words more_groups{};
  std::string directory{};
  ContainerNames names{};
  std::string stop_signal{};
  std::optional<Duration> stop_time{};
  std::vector<MountRequest> mounts{};
  bool is_read_only = false;
  bool has_input = false;
  bool has_init = false;
  std::map<int, rlimit> limits{};
};

/// The key is the resolved place, so each mount comes after those that contain it.
using MountsByPlace = std::map<std::string, MountRequest>;

/// Returns the mounts of the request and those of the image. Throws CannotSimulate.
MountsByPlace mounts_by_place(const Image& image, const ContainerRequest& request);

/// Gives the host its container, and moves its files to where the container finds them. A host without a
/// command or a sign of readiness gets the image's. Throws CannotSimulate.
void give_container(HostSetup& host, const ContainerRequest& request, ImageStore& images);

}  // namespace pawl::sim::external
