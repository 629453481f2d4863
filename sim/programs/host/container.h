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
#include "sim/linux/disk/copied_file.h"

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

/// A command that needs no shell.
struct DirectCommand {
  std::vector<std::string> arguments;
  /// These three replace the container's, unless they are empty.
  std::optional<Credentials> user{};
  std::string directory{};
  std::vector<std::string> environment{};
};

/// What a Compose file says about a container's own name, and about how it resolves others.
struct ContainerNames {
  /// Empty if it is the host's name.
  std::string hostname{};
  std::string domain{};
  /// Each name with an address.
  std::multimap<std::string, std::string> extra_hosts{};
  std::vector<std::string> name_servers{};
  std::vector<std::string> search_domains{};
  std::vector<std::string> resolver_options{};
};

/// What the directories that several hosts share contain at the start of a run.
struct SharedContent {
  /// Such as "the volume uploads".
  std::vector<std::string> names{};
  /// Their names are relative to SharedFiles::directory.
  std::shared_ptr<const std::vector<CopiedFile>> files{};
};

struct Container {
  std::shared_ptr<const Image> image;
  ContainerSettings settings{};
  /// The entry point and the like, by their text in the HostSetup. They run in `directory`, and get none of
  /// the variables that describe the host.
  std::map<std::string, DirectCommand> direct_commands{};
  /// The texts of the hooks, in their order.
  std::vector<std::string> post_start{};
  std::vector<std::string> pre_stop{};
  std::string directory{};
  /// Where the other commands run.
  std::string script_directory{};
  std::vector<std::string> environment{};
  ContainerNames names{};
  /// Docker's own init is process 1, and the entry point is its child.
  bool has_init = false;
  int stop_signal = SIGTERM;
  /// From that signal to SIGKILL.
  Duration stop_time = kKillAfterSigterm;
};

}  // namespace pawl::sim::external
