#pragma once
// A host that runs an image, as all its runs share it.

#include <csignal>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/linux/container.h"

namespace pawl::sim::external {

inline constexpr Duration kKillAfterSigterm = seconds(10);

/// An image that has been unpacked.
struct Image {
  /// As the scenario or its Compose file gives it.
  std::string name;
  /// The SHA-256 of its configuration, in hexadecimal. Docker calls this the ID.
  std::string digest;
  /// The real directory of its files.
  std::string root;
  /// That configuration, as JSON.
  std::string configuration;
  ImageOwners owners{};
  /// In Unix seconds.
  std::int64_t created = 0;
};

struct Container {
  std::shared_ptr<const Image> image;
  ContainerSettings settings{};
  /// The arguments of the commands that need no shell, such as the entry point, by their text in the
  /// HostSetup. They run in `directory`, and get none of the variables that describe the host.
  std::map<std::string, std::vector<std::string>> direct_commands{};
  std::string directory{};
  /// Where the other commands run.
  std::string script_directory{};
  std::vector<std::string> environment{};
  /// Empty if it is the host's name.
  std::string hostname{};
  int stop_signal = SIGTERM;
  /// From that signal to SIGKILL.
  Duration stop_time = kKillAfterSigterm;
};

}  // namespace pawl::sim::external
