#include "sim/programs/containers/container_setup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

#include "sim/base/strings.h"
#include "sim/linux/base/text.h"
#include "sim/programs/base/json.h"
#include "sim/programs/containers/image_files.h"
#include "sim/programs/containers/volume_files.h"
#include "sim/programs/host/environment.h"
#include "sim/programs/host/file_copies.h"

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;
using Words = ContainerRequest::Words;

constexpr const char* kDockerSearchPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

constexpr rlim_t kDockerDescriptors = 1U << 20U;
/// These keep the sums of times within range.
constexpr Duration kHealthTimeMax = seconds(3'600);
constexpr std::int64_t kHealthRetriesMax = 10'000;
/// A health check with many retries would take much CPU time to fail.
constexpr Duration kHealthWaitMax = seconds(300);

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

Json configuration_of(const Image& image) {
  return member(parse_object(image.configuration).value_or(Json()), "config");
}

std::string text_or(const std::string& own, const Json& of_image) {
  return !own.empty() ? own : of_image.is_string() ? of_image.get<std::string>() : "";
}

/// Returns the text by which the HostSetup names it.
std::string add_direct_command(Container& container, DirectCommand command) {
  Words quoted;
  std::ranges::transform(command.arguments, std::back_inserter(quoted), shell_word);
  std::string text = fmt::format("{}", fmt::join(quoted, " "));
  // Two hooks may differ only in their users.
  while (container.direct_commands.contains(text)) text += ' ';
  container.direct_commands[text] = std::move(command);
  return text;
}

Words add_hooks(Container& container, const std::vector<HookRequest>& hooks) {
  Words texts;
  for (const HookRequest& hook : hooks) {
    DirectCommand command{hook.arguments, std::nullopt, hook.directory, hook.environment};
    if (!hook.user.empty()) command.user = user_in_image(*container.image, hook.user, {}).credentials;
    texts.push_back(add_direct_command(container, std::move(command)));
  }
  return texts;
}

/// As in Docker, 0 stands for the image's value, and there for the default.
HealthTimes health_times(const ContainerRequest& request, const Json& configuration) {
  const auto value_of = [&](const char* name, std::int64_t usual) {
    if (const auto own = request.health_settings.find(name);
        own != request.health_settings.end() && own->second > 0)
      return own->second;
    const std::int64_t of_image = integer_of(member(member(configuration, "Healthcheck"), name)).value_or(0);
    return of_image > 0 ? of_image : usual;
  };
  const auto time_of = [&](const char* name, Duration usual) {
    return std::min(nanoseconds(value_of(name, usual.ns)), kHealthTimeMax);
  };
  const HealthTimes usual;
  return {
      .interval = time_of("Interval", usual.interval),
      .timeout = time_of("Timeout", usual.timeout),
      .start_period = time_of("StartPeriod", usual.start_period),
      .start_interval = time_of("StartInterval", usual.start_interval),
      .retries = static_cast<std::uint32_t>(std::min(value_of("Retries", usual.retries), kHealthRetriesMax))};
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

/// The first is that at the place itself.
std::vector<CopiedFile> content_of_mount(const Image& image, const MountRequest& mount) {
  const std::string name = mount.place.substr(1);
  if (!mount.shared_path.empty())
    return {{name, mount.is_file() ? std::optional<std::string>("") : std::nullopt, 0755}};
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

/// The first disk of a container has each mount at its place. Those in memory and the shared ones are only
/// mount points there.
void add_mounts(HostSetup& host, Container& container, MountsByPlace mounts) {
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
    using Kind = ContainerMount::Kind;
    const Kind kind = mount.kind == MountRequest::Kind::Memory ? Kind::Memory
                      : mount.shared_path.empty()              ? Kind::Disk
                                                               : Kind::Shared;
    container.settings.mounts.push_back({place, kind, mount.is_read_only, is_file, mount.shared_path});
  }
  host.files = volumes.take();
}

}  // namespace

MountsByPlace mounts_by_place(const Image& image, const ContainerRequest& request) {
  const Json configuration = configuration_of(image);
  std::vector<MountRequest> all{{MountRequest::Kind::Memory, kMemoryMount}};
  for (const auto& volume : member(configuration, "Volumes").items())
    all.push_back({MountRequest::Kind::Volume, volume.key()});
  all.insert(all.end(), request.mounts.begin(), request.mounts.end());
  MountsByPlace mounts;
  for (MountRequest& mount : all) {
    mount.place = resolve_in_image(image, mount.place);
    if (mount.place == "/" || lies_in(mount.place, "/proc") || lies_in(mount.place, "/sys") ||
        (lies_in(mount.place, "/dev") && !lies_in(mount.place, kMemoryMount)))
      throw CannotSimulate(fmt::format("nothing can be mounted at {}", mount.place));
    mounts.insert_or_assign(mount.place, mount);
  }
  return mounts;
}

void give_container(HostSetup& host, const ContainerRequest& request, ImageStore& images) {
  Container container{images.find(request.image)};
  const Image& image = *container.image;
  const Json configuration = configuration_of(image);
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
  container.settings.limits.try_emplace(RLIMIT_NOFILE, rlimit{kDockerDescriptors, kDockerDescriptors});
  container.names = request.names;
  container.has_init = request.has_init;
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
    host.command = add_direct_command(container, {entry_command(request, configuration)});
  const Words health = health_command(request, configuration);
  if (host.role == HostSetup::Role::Server && !host.ready.is_set() && !health.empty()) {
    host.ready.command = add_direct_command(container, {health});
    const HealthTimes times = host.ready.health.emplace(health_times(request, configuration));
    host.health_time = times.start_period + times.interval + times.timeout +
                       std::min(times.interval * (times.retries - 1), kHealthWaitMax);
  }
  container.post_start = add_hooks(container, request.post_start);
  container.pre_stop = add_hooks(container, request.pre_stop);
  add_mounts(host, container, mounts_by_place(image, request));
  host.container = std::make_shared<const Container>(std::move(container));
}

}  // namespace pawl::sim::external
