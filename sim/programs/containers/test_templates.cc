#include "sim/programs/containers/test_templates.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>

#include "sim/linux/base/text.h"
#include "sim/programs/containers/image_files.h"

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;

constexpr const char* kTemplatesDirectory = "/opt/antithesis/test/v1";
/// In the order of TestCommand::Kind.
constexpr std::array kCommandPrefixes{"first_",   "parallel_driver_", "serial_driver_", "singleton_driver_",
                                      "anytime_", "eventually_",      "finally_"};

/// The names in a directory as the host sees it, which may come from a mount. `path` is resolved.
std::set<std::string> names_in(const HostSetup& host, const SharedContent& shared, const std::string& path) {
  const Container& container = *host.container;
  std::set<std::string> names;
  for (const CopiedFile& file : *host.files)
    if (const fs::path copy = '/' + file.name; copy.parent_path() == path) names.insert(copy.filename());
  const auto hides_it = [&](const ContainerMount& mount) { return lies_in(path, mount.place); };
  for (const ContainerMount& mount : container.settings.mounts) {
    if (mount.kind != ContainerMount::Kind::Shared || !hides_it(mount)) continue;
    for (const CopiedFile& file : *shared.files)
      if (const fs::path copy = '/' + file.name;
          copy.parent_path() == mount.shared_path + path.substr(mount.place.size()))
        names.insert(copy.filename());
  }
  std::error_code error;
  if (std::ranges::none_of(container.settings.mounts, hides_it))
    for (const fs::directory_entry& entry : fs::directory_iterator(container.image->root + path, error))
      names.insert(entry.path().filename());
  return names;
}

void add_test_commands(HostSetup& host, const SharedContent& shared, std::uint32_t index,
                       std::map<std::string, TestTemplate>& templates) {
  Container container = *host.container;
  for (const std::string& directory :
       names_in(host, shared, resolve_in_image(*container.image, kTemplatesDirectory))) {
    if (directory.starts_with("helper_")) continue;
    const std::string place = fmt::format("{}/{}", kTemplatesDirectory, directory);
    for (const std::string& file : names_in(host, shared, resolve_in_image(*container.image, place))) {
      const auto prefix =
          std::ranges::find_if(kCommandPrefixes, [&](const char* each) { return file.starts_with(each); });
      if (prefix == kCommandPrefixes.end()) continue;
      const std::string path = fmt::format("{}/{}", place, file);
      templates[directory].push_back({static_cast<TestCommand::Kind>(prefix - kCommandPrefixes.begin()),
                                      index, path, fmt::format("{}/{}", directory, file)});
      container.direct_commands[path] = {{path}};
      host.has_test_commands = true;
    }
  }
  if (host.has_test_commands) host.container = std::make_shared<const Container>(std::move(container));
}

}  // namespace

std::vector<TestTemplate> find_test_templates(HostSet& cluster) {
  std::map<std::string, TestTemplate> by_name;
  for (std::uint32_t i = 0; i < cluster.server_count; ++i)
    if (HostSetup& host = cluster.hosts[i]; host.container && !host.service.is_one_shot)
      add_test_commands(host, cluster.shared, i, by_name);
  std::vector<TestTemplate> templates;
  for (auto& [name, commands] : by_name) templates.push_back(std::move(commands));
  return templates;
}

}  // namespace pawl::sim::external
