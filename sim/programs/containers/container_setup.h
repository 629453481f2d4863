#pragma once
// Joins what a Compose service or a block of a scenario asks for with what its image says, by Docker's rules.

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
};

/// What is absent or empty is left to the image.
struct ContainerRequest {
  using Words = std::vector<std::string>;
  ImageRequest image;
  std::optional<Words> entry_point{};
  std::optional<Words> arguments{};
  /// As in HEALTHCHECK: NONE, or CMD or CMD-SHELL and the command.
  std::optional<Words> health_test{};
  Words environment{};
  std::string user{};
  Words more_groups{};
  std::string directory{};
  std::string hostname{};
  std::string stop_signal{};
  std::optional<Duration> stop_time{};
  std::vector<MountRequest> mounts{};
  bool is_read_only = false;
  bool has_input = false;
  std::map<int, rlimit> limits{};
};

/// Gives the host its container, and moves its files to where the container finds them. A host without a
/// command or a sign of readiness gets the image's. Throws CannotSimulate.
void give_container(HostSetup& host, const ContainerRequest& request, ImageStore& images);

}  // namespace pawl::sim::external
