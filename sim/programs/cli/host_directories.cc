#include "sim/programs/cli/host_directories.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "sim/linux/base/text.h"
#include "sim/programs/cli/command.h"

namespace pawl::sim::external {
namespace {

/// An empty directory in its place would hide what every program needs.
bool is_system_directory(const std::string& path) {
  const auto holds_path = [&](const char* directory) { return lies_in(path, directory); };
  const auto lies_in_path = [&](const char* directory) { return lies_in(directory, path); };
  return std::ranges::any_of(std::array{"/proc", "/sys", "/dev"}, holds_path) ||
         std::ranges::any_of(std::array{"/bin", "/sbin", "/etc", "/lib", "/lib64", "/usr/bin", "/usr/sbin",
                                        "/usr/lib", "/usr/lib64"},
                             lies_in_path);
}

}  // namespace

std::string add_directory(const std::string& path, HostSetup& host) {
  std::string directory = std::filesystem::path(path).lexically_normal();
  if (directory.ends_with('/')) directory.pop_back();
  if (!path.starts_with('/') || path.find_first_of(std::string_view(" \n\0", 3)) != std::string::npos)
    return fmt::format("{:?} is not an absolute path without spaces", path);
  if (is_system_directory(directory))
    return fmt::format("{} belongs to the system; name a directory of the server's own", path);
  if (lies_in(directory, "/var/run")) directory.erase(0, std::string_view("/var").size());
  if (lies_in(directory, "/var/lock")) directory.replace(0, std::string_view("/var").size(), kRunMount);
  if (directory == kRunMount) return {};
  host.directories.push_back(directory);
  const auto holds_it = [&](const std::string& mount) { return lies_in(directory, mount); };
  if (holds_it(kRunMount) || std::ranges::any_of(host.mounts, holds_it)) return {};
  // The directories above a mount are real, so they must exist.
  std::filesystem::path mount = directory;
  std::error_code error;
  while (!std::filesystem::is_directory(mount.parent_path(), error)) mount = mount.parent_path();
  host.mounts.push_back(mount);
  return {};
}

std::vector<std::string> mentioned_real_paths(const HostSet& cluster, const std::string& commands) {
  const std::string environment = fmt::format("{}", fmt::join(cluster.environment, " "));
  std::vector<std::string> paths =
      real_paths_in(environment + ' ' + commands,
                    {kDataMount, kTemporaryMount, kMemoryMount, kHomeMount, kLastingTemporaryMount});
  // A command that names a directory there means to write to it. Only search paths lead to programs.
  for (std::string& path : real_paths_in(environment, {kRunMount})) paths.push_back(std::move(path));
  for (const HostSetup& host : cluster.hosts)
    for (const std::string& directory : host.directories)
      std::erase_if(paths, [&](const std::string& path) { return lies_in(directory, path); });
  return paths;
}

}  // namespace pawl::sim::external
