#include "sim/programs/host/container_root.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <system_error>
#include <utility>

#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {
namespace {

namespace fs = std::filesystem;

void require_namespace(bool is_ok, std::string_view what) {
  if (is_ok) return;
  throw CannotSimulate(fmt::format(
      "images need user namespaces, but {} has failed: {}. On Ubuntu, run `sysctl "
      "kernel.apparmor_restrict_unprivileged_userns=0`; elsewhere set user.max_user_namespaces above 0 and "
      "kernel.unprivileged_userns_clone to 1; in Docker, pass `--security-opt seccomp=unconfined "
      "--security-opt "
      "apparmor=unconfined`",
      what, std::generic_category().message(errno)));
}

void write_setting(const char* path, const std::string& text) {
  const FileDescriptor file(open(path, O_WRONLY | O_CLOEXEC));
  require_namespace(file.is_open() && write(file.get(), text.data(), text.size()) == std::ssize(text),
                    fmt::format("writing {}", path));
}

void bind_mount(const fs::path& source, const fs::path& place) {
  require_namespace(mount(source.c_str(), place.c_str(), nullptr, MS_BIND | MS_REC, nullptr) == 0,
                    fmt::format("mounting {}", source.string()));
}

struct stat real_status(const fs::path& path) {
  struct stat status{};
  require_file(stat(path.c_str(), &status) == 0, path);
  return status;
}

/// Whatever the simulator's own umask is.
void make_directories(const fs::path& path, mode_t mode = 0755) {
  if (fs::is_directory(path)) return;
  make_directories(path.parent_path());
  require_file(mkdir(path.c_str(), mode) == 0 && chmod(path.c_str(), mode) == 0, path);
}

/// The image may have a link or a file of this name.
void make_real_directory(const fs::path& path) {
  std::error_code error;
  if (!fs::is_directory(fs::symlink_status(path, error))) unlink(path.c_str());
  make_directories(path);
}

void write_new_file(const fs::path& path, std::string_view content, mode_t mode) {
  const FileDescriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
  require_file(file.is_open() && fchmod(file.get(), mode) == 0 &&
                   write(file.get(), content.data(), content.size()) == std::ssize(content),
               path);
}

void make_mount_point(const fs::path& path, bool is_file, mode_t directory_mode = 0755) {
  if (!is_file) return make_directories(path, directory_mode);
  make_directories(path.parent_path());
  if (!fs::exists(path)) require_file(std::ofstream(path).good(), path);
}

}  // namespace

void enter_user_namespace(const fs::path& scratch) {
  static bool has_entered = false;
  if (std::exchange(has_entered, true)) return;
  const uid_t user = geteuid();
  const gid_t group = getegid();
  require_namespace(unshare(CLONE_NEWUSER) == 0, "making one");
  write_setting("/proc/self/setgroups", "deny");
  write_setting("/proc/self/uid_map", fmt::format("0 {} 1", user));
  write_setting("/proc/self/gid_map", fmt::format("0 {} 1", group));
  // Some systems grant the namespace, and refuse each mount in it.
  const MemoryDirectory trial(scratch);
}

void enter_own_mount_namespace() {
  // A forked worker inherits the variable, but needs a namespace of its own.
  thread_local pid_t owner = 0;
  if (std::exchange(owner, gettid()) == gettid()) return;
  require_namespace(
      unshare(CLONE_NEWNS) == 0 && mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0,
      "making a mount namespace");
}

MemoryDirectory::MemoryDirectory(const fs::path& scratch) : place_(scratch) {
  enter_own_mount_namespace();
  require_namespace(mount("tmpfs", path().c_str(), "tmpfs", 0, "mode=755") == 0, "mounting a tmpfs");
}

MemoryDirectory::~MemoryDirectory() { umount2(path().c_str(), MNT_DETACH); }

SharedRoot::SharedRoot(const SharedContent& content, const fs::path& scratch)
    : base_(scratch), files_{base_.path(), real_status(base_.path()).st_dev} {
  for (const CopiedFile& file : *content.files) {
    const fs::path path = base_.path() / file.name;
    if (!file.link_target.empty())
      require_file(symlink(file.link_target.c_str(), path.c_str()) == 0, path);
    else if (file.content)
      write_new_file(path, *file.content, file.mode);
    else
      make_directories(path, file.mode);
    struct stat status{};
    require_file(lstat(path.c_str(), &status) == 0, path);
    files_.attributes[{status.st_dev, status.st_ino}] = {file.owner, 0};
  }
}

ContainerRoot::ContainerRoot(const Container& container, std::shared_ptr<SharedRoot> shared,
                             const fs::path& scratch)
    : container_(container),
      shared_(std::move(shared)),
      base_(scratch),
      files_{.image = container.image->root,
             .root = base_.path() / "root",
             .changes = base_.path() / "changes",
             .memory = base_.path() / "memory",
             .image_owners = &container.image->owners,
             .shared = shared_ ? &shared_->files() : nullptr} {
  try {
    mount_overlay();
    mount_system_directories();
    make_mount_points();
  } catch (const fs::filesystem_error& error) {
    throw CannotSimulate(fmt::format("cannot set up the image {}: {}", container.image->name, error.what()));
  }
  empty_memory_mounts();
}

void ContainerRoot::mount_overlay() {
  const fs::path work = base_.path() / "work";
  for (const fs::path& directory : {fs::path(files_.root), fs::path(files_.changes), work})
    make_directories(directory);
  // Descriptors stand for the paths, in which a comma or a colon would be syntax.
  const auto open_directory = [](const fs::path& path) {
    FileDescriptor directory(open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    require_file(directory.is_open(), path);
    return directory;
  };
  const FileDescriptor lower = open_directory(files_.image);
  const FileDescriptor upper = open_directory(files_.changes);
  const FileDescriptor working = open_directory(work);
  const std::string options = fmt::format(
      "lowerdir=/proc/self/fd/{},upperdir=/proc/self/fd/{},workdir=/proc/self/fd/{},userxattr,xino=on",
      lower.get(), upper.get(), working.get());
  if (mount("overlay", files_.root.c_str(), "overlay", 0, options.c_str()) != 0)
    throw CannotSimulate(
        fmt::format("cannot mount an overlay on {}: {}; images need Linux 5.12 or later with overlayfs",
                    files_.image, std::generic_category().message(errno)));
  files_.devices = {real_status(files_.root).st_dev, real_status(base_.path()).st_dev};
  files_.made_at = real_status(base_.path()).st_ctim.tv_sec;
}

void ContainerRoot::mount_system_directories() {
  const fs::path root = files_.root;
  for (const char* const name : {"proc", "dev"}) make_real_directory(root / name);
  // The supervisor hands its own descriptors to the programs through /proc.
  bind_mount("/proc", root / "proc");
  const fs::path devices = base_.path() / "dev";
  make_directories(devices);
  bind_mount(devices, root / "dev");
  for (const char* const name : {"null", "zero", "full", "random", "urandom"}) {
    make_mount_point(devices / name, true);
    bind_mount(fs::path("/dev") / name, root / "dev" / name);
  }
  fs::create_symlink("/proc/self/fd", devices / "fd");
  int descriptor = 0;
  for (const char* const name : {"stdin", "stdout", "stderr"})
    fs::create_symlink(fmt::format("/proc/self/fd/{}", descriptor++), devices / name);
}

/// No part of these paths is a link in the image, and no program has run yet.
void ContainerRoot::make_mount_points() {
  for (const ContainerMount& mount : container_.settings.mounts)
    make_mount_point(files_.root + mount.place, mount.is_file);
  make_directories(files_.root + container_.directory);
}

void ContainerRoot::put_file(const fs::path& path, std::string_view content, mode_t mode) {
  fs::path real = files_.root;
  for (const fs::path& part : path.parent_path().relative_path()) make_real_directory(real /= part);
  real /= path.filename();
  unlink(real.c_str());
  write_new_file(real, content, mode);
}

void ContainerRoot::empty_memory_mounts() {
  std::error_code error;
  fs::remove_all(files_.memory, error);
  require_file(!error, files_.memory);
  // Each mount gets a place here, in case it lies within one in memory.
  for (const ContainerMount& mount : container_.settings.mounts)
    make_mount_point(files_.memory + mount.place, mount.is_file,
                     mount.kind == ContainerMount::Kind::Memory ? 01777 : 0755);
}

}  // namespace pawl::sim::external
