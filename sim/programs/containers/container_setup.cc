#include "sim/programs/containers/container_setup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <map>

#include "sim/base/strings.h"
#include "sim/linux/base/text.h"
#include "sim/programs/base/json.h"
#include "sim/programs/containers/image_files.h"
#include "sim/programs/host/environment.h"
#include "sim/programs/host/file_copies.h"

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;
using Words = ContainerRequest::Words;

constexpr const char* kDockerSearchPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

int signal_named(std::string name) {
  if (name.starts_with("SIG")) name.erase(0, 3);
  for (int signal = 1; signal < NSIG; ++signal) {
    const char* const known = sigabbrev_np(signal);
    if (name == std::to_string(signal) || (known != nullptr && name == known) ||
        (signal >= SIGRTMIN && name == fmt::format("RTMIN+{}", signal - SIGRTMIN)))
      return signal;
  }
  throw CannotSimulate(fmt::format("there is no stop signal {:?}", name));
}

std::string text_or(const std::string& own, const Json& of_image) {
  return !own.empty() ? own : of_image.is_string() ? of_image.get<std::string>() : "";
}

/// Returns the text by which the HostSetup names it.
std::string add_direct_command(Container& container, const Words& words) {
  Words quoted;
  std::ranges::transform(words, std::back_inserter(quoted), shell_word);
  std::string text = fmt::format("{}", fmt::join(quoted, " "));
  container.direct_commands[text] = words;
  return text;
}

Words entry_command(const ContainerRequest& request, const Json& configuration) {
  Words words = request.entry_point.value_or(texts_of(member(configuration, "Entrypoint")));
  if (words == Words{""}) words.clear();
  // The image's arguments belong to the image's entry point.
  const Words arguments =
      request.arguments.value_or(request.entry_point ? Words() : texts_of(member(configuration, "Cmd")));
  words.insert(words.end(), arguments.begin(), arguments.end());
  if (words.empty())
    throw CannotSimulate(fmt::format("the image {} has no command, and none is given", request.image.name));
  return words;
}

/// Empty if there is none.
Words health_command(const ContainerRequest& request, const Json& configuration) {
  Words test = request.health_test.value_or(texts_of(member(member(configuration, "Healthcheck"), "Test")));
  if (test.size() < 2) return {};
  if (test.front() == "CMD") return {test.begin() + 1, test.end()};
  Words shell = texts_of(member(configuration, "Shell"));
  if (shell.empty()) shell = {"/bin/sh", "-c"};
  shell.insert(shell.end(), test.begin() + 1, test.end());
  return shell;
}

/// By their resolved places, so that each comes after those that hold it.
std::map<std::string, MountRequest> mounts_by_place(const Image& image, const ContainerRequest& request,
                                                    const Json& configuration) {
  std::vector<MountRequest> all{{MountRequest::Kind::Memory, kMemoryMount}};
  for (const auto& volume : member(configuration, "Volumes").items())
    all.push_back({MountRequest::Kind::Volume, volume.key()});
  all.insert(all.end(), request.mounts.begin(), request.mounts.end());
  std::map<std::string, MountRequest> mounts;
  for (MountRequest& mount : all) {
    mount.place = resolve_in_image(image, mount.place);
    if (mount.place == "/" || lies_in(mount.place, "/proc") || lies_in(mount.place, "/sys") ||
        (lies_in(mount.place, "/dev") && !lies_in(mount.place, kMemoryMount)))
      throw CannotSimulate(fmt::format("nothing can be mounted at {}", mount.place));
    mounts.insert_or_assign(mount.place, mount);
  }
  return mounts;
}

/// The first is that at the place itself.
std::vector<CopiedFile> content_of_mount(const Image& image, const MountRequest& mount) {
  const std::string name = mount.place.substr(1);
  std::vector<CopiedFile> files;
  if (mount.kind == MountRequest::Kind::Volume) files = files_in_image(image, mount.place);
  if (mount.kind == MountRequest::Kind::Text)
    files = {{.name = name, .content = mount.source, .mode = mount.mode, .owner = mount.owner}};
  // Docker makes an empty directory of a source that does not exist.
  if (mount.kind == MountRequest::Kind::Bind && fs::exists(mount.source))
    files = copy_of_bind(mount.source, name);
  if (files.empty()) files = {{name, std::nullopt, 0755}};
  return files;
}

/// The first disk of a container has each mount at its place. Those in memory are only mount points there.
class VolumeFiles {
 public:
  void add(const std::string& place, std::vector<CopiedFile> content) {
    const std::string name = place.substr(1);
    for (fs::path parent = fs::path(name).parent_path(); !parent.empty(); parent = parent.parent_path()) {
      const CopiedFile& above =
          files_.try_emplace(parent, CopiedFile{parent, std::nullopt, 0755}).first->second;
      if (above.content || !above.link_target.empty())
        throw CannotSimulate(
            fmt::format("nothing can be mounted at {}, because /{} is no directory", place, above.name));
    }
    std::erase_if(files_, [&](const auto& each) { return lies_in(each.first, name); });
    for (CopiedFile& file : content) files_.emplace(file.name, std::move(file));
  }

  std::shared_ptr<const std::vector<CopiedFile>> take() {
    std::vector<CopiedFile> files;
    files.reserve(files_.size());
    for (auto& [name, file] : files_) files.push_back(std::move(file));
    return std::make_shared<const std::vector<CopiedFile>>(std::move(files));
  }

 private:
  std::map<std::string, CopiedFile> files_;
};

void add_mounts(HostSetup& host, Container& container, std::map<std::string, MountRequest> mounts) {
  const Image& image = *container.image;
  const std::string own_place = resolve_in_image(image, kBlockFilesMount);
  const bool has_own_files = host.files && !host.files->empty();
  if (has_own_files) {
    mounts[own_place] = {MountRequest::Kind::EmptyVolume, own_place};
    container.script_directory = own_place;
  }
  VolumeFiles volumes;
  for (const auto& [place, mount] : mounts) {
    std::vector<CopiedFile> content = content_of_mount(image, mount);
    const bool is_file = content.front().content.has_value();
    if (const fs::file_status there = fs::symlink_status(image.root + place);
        !lies_in(place, "/dev") && fs::exists(there) && fs::is_directory(there) == is_file)
      throw CannotSimulate(fmt::format("{} is {} in the image {}, but its mount is not", place,
                                       is_file ? "a directory" : "a file", image.name));
    for (CopiedFile file : has_own_files&& place == own_place ? *host.files : std::vector<CopiedFile>()) {
      file.name.insert(0, place.substr(1) + '/');
      content.push_back(std::move(file));
    }
    volumes.add(place, std::move(content));
    const bool is_in_memory = mount.kind == MountRequest::Kind::Memory;
    container.settings.mounts.push_back(
        {place, is_in_memory ? ContainerMount::Kind::Memory : ContainerMount::Kind::Disk, mount.is_read_only,
         is_file});
  }
  host.files = volumes.take();
}

}  // namespace

void give_container(HostSetup& host, const ContainerRequest& request, ImageStore& images) {
  Container container{images.find(request.image)};
  const Image& image = *container.image;
  const Json configuration = member(parse_object(image.configuration).value_or(Json()), "config");
  const ImageUser user =
      user_in_image(image, text_or(request.user, member(configuration, "User")), request.more_groups);
  container.settings = {.is_read_only = request.is_read_only,
                        .has_input = request.has_input,
                        .user = user.credentials,
                        .limits = request.limits};
  container.directory =
      resolve_in_image(image, text_or(request.directory, member(configuration, "WorkingDir")));
  if (lies_in(container.directory, "/proc") || lies_in(container.directory, "/dev"))
    throw CannotSimulate(fmt::format("the working directory cannot be {}", container.directory));
  container.script_directory = container.directory;
  container.hostname = request.hostname;
  container.environment = {kDockerSearchPath, "HOME=" + user.home};
  container.environment.insert(container.environment.end(), kRuntimeVariables.begin(),
                               kRuntimeVariables.end());
  for (const Words& settings : {texts_of(member(configuration, "Env")), request.environment})
    for (const std::string& setting : settings) set_variable(container.environment, setting);
  if (const std::string signal = text_or(request.stop_signal, member(configuration, "StopSignal"));
      !signal.empty())
    container.stop_signal = signal_named(signal);
  container.stop_time = request.stop_time.value_or(container.stop_time);
  if (host.command.empty())
    host.command = add_direct_command(container, entry_command(request, configuration));
  const Words health = health_command(request, configuration);
  if (host.role == HostSetup::Role::Server && !host.ready.is_set() && !health.empty())
    host.ready.command = add_direct_command(container, health);
  add_mounts(host, container, mounts_by_place(image, request, configuration));
  host.container = std::make_shared<const Container>(std::move(container));
}

}  // namespace pawl::sim::external
