#include "sim/linux/files/paths.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/openat2.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>

#include "sim/linux/base/text.h"
#include "sim/linux/memory/memory_map.h"

namespace pawl::sim::external {
namespace {

constexpr int kNone = -1;
/// Two paths of the call and one of the supervisor lie in shared memory, each in a buffer of this size.
constexpr std::size_t kPathBufferSize = 8192;
constexpr int kOwnBuffer = 2;
static_assert(3 * kPathBufferSize <= sizeof SharedData::polls &&
              sizeof(struct stat) <= sizeof SharedData::words);
/// The kernel copies a program's path to its stack. Slashes fill the disk's real path up to this length, so
/// that TMPDIR moves nothing.
constexpr std::size_t kPaddedDiskSize = 512;

struct PathArgument {
  /// The descriptor to which a relative path refers; kNone: the working directory.
  int directory = kNone;
  int path = kNone;
};

std::array<PathArgument, 2> path_arguments(std::int64_t call) {
  switch (call) {
    case SYS_openat:
    case SYS_newfstatat:
    case SYS_statx:
    case SYS_faccessat:
    case SYS_faccessat2:
    case SYS_readlinkat:
    case SYS_mkdirat:
    case SYS_mknodat:
    case SYS_unlinkat:
    case SYS_fchmodat:
    case SYS_fchownat:
    case SYS_futimesat:
    case SYS_utimensat:
    case SYS_execveat: return {{{0, 1}, {}}};
    case SYS_fstat:
    case SYS_fstatfs:
    case SYS_fchmod:
    case SYS_fchown:
    case SYS_ftruncate: return {};
    case SYS_inotify_add_watch: return {{{kNone, 1}, {}}};
    // The target of a symbolic link is its second path here.
    case SYS_symlink: return {{{kNone, 1}, {kNone, 0}}};
    case SYS_symlinkat: return {{{1, 2}, {kNone, 0}}};
    case SYS_rename:
    case SYS_link: return {{{kNone, 0}, {kNone, 1}}};
    case SYS_renameat:
    case SYS_renameat2:
    case SYS_linkat: return {{{0, 1}, {2, 3}}};
    default: return {{{kNone, 0}, {}}};
  }
}

/// A node has only one directory beside its disk.
constexpr const char* kNodeTemporaryMount = "/tmp";

/// All pipes without a name lie on one device, and all sockets on another.
bool is_unnamed_channel(const struct stat& status) {
  static const std::array<dev_t, 2> devices = [] {
    std::array<int, 2> ends{};
    require_success(pipe2(ends.data(), O_CLOEXEC) == 0, "pipe");
    const FileDescriptor reader(ends[0]);
    const FileDescriptor writer(ends[1]);
    const FileDescriptor local(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    struct stat of_pipe{};
    struct stat of_socket{};
    require_success(fstat(reader.get(), &of_pipe) == 0 && fstat(local.get(), &of_socket) == 0, "stat");
    return std::array{of_pipe.st_dev, of_socket.st_dev};
  }();
  return std::ranges::count(devices, status.st_dev) > 0;
}

/// Such a directory holds few files.
bool holds_inode(const std::string& directory, std::uint64_t inode) {
  const auto is_same = [&](const std::filesystem::path& path) {
    struct stat other{};
    return lstat(path.c_str(), &other) == 0 && other.st_ino == inode;
  };
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(directory, error);
  for (; !error && entry != decltype(entry)(); entry.increment(error))
    if (is_same(entry->path())) return true;
  return is_same(directory);
}

/// A stat that costs no stop. Nothing if the answer may depend on who asks, which takes a symbolic link such
/// as /proc/self.
std::optional<std::expected<struct stat, int>> status_from_outside(const Thread& thread, const CallPath& path,
                                                                   int flags, int root) {
  struct stat status{};
  if ((flags & ~(AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW)) != 0) return std::nullopt;
  if (path.path.empty()) {
    const bool is_found =
        (flags & AT_EMPTY_PATH) != 0 && fstat(thread.group->copies.of(path.directory), &status) == 0;
    return is_found ? std::optional(status) : std::nullopt;
  }
  if (!path.path.starts_with('/')) return std::nullopt;
  const open_how how{.flags = O_PATH | O_CLOEXEC,
                     .mode = 0,
                     .resolve = RESOLVE_NO_SYMLINKS | (root == AT_FDCWD ? 0U : RESOLVE_IN_ROOT)};
  const FileDescriptor file(
      static_cast<int>(syscall(SYS_openat2, root, path.path.c_str(), &how, sizeof how)));
  if (!file.is_open() && errno == ENOENT) return std::unexpected(ENOENT);
  return fstat(file.get(), &status) == 0 ? std::optional(status) : std::nullopt;
}

}  // namespace

Paths::Paths(const ProcessSetup& setup, Tracer& tracer, ThreadTable& threads)
    : host_(setup.host),
      container_(setup.container()),
      observer_(container_ == nullptr ? setup.paths : nullptr),
      disk_(setup.directory),
      memory_(setup.memory_directory),
      real_paths_(setup.real_paths),
      node_arguments_(host_ == nullptr ? setup.program.arguments : std::vector<std::string>()),
      tracer_(tracer),
      threads_(threads) {
  struct stat status{};
  require_success(stat(disk_.c_str(), &status) == 0, "stat");
  disk_inode_ = status.st_ino;
  disk_device_ = status.st_dev;
  if (host_ == nullptr) {
    memory_mounts_ = {{kNodeTemporaryMount, memory_}, {kMemoryMount, memory_}};
    return;
  }
  const std::string& run = host_->ipc.run_directory;
  if (container_ == nullptr)
    memory_mounts_ = {
        {kMemoryMount, memory_}, {kRunMount, run}, {"/var/run", run}, {"/var/lock", run + "/lock"}};
  host_->ipc.commands.push_back(&threads_);
}

Paths::~Paths() {
  if (host_ != nullptr) std::erase(host_->ipc.commands, &threads_);
}

void Paths::with_real_paths(Thread& thread, const std::function<void()>& handler) {
  const std::int64_t call = thread.call();
  const Tracee original{.registers = thread.registers};
  std::array<std::size_t, 2> used{};
  for (std::size_t i = 0; i < used.size(); ++i) {
    const std::optional<CallPath> path = path_of(thread, i);
    if (!path) continue;
    const bool is_target = i == 1 && (call == SYS_symlink || call == SYS_symlinkat);
    const std::string real = is_target ? real_path(path->path) : resolve(thread, *path);
    if (!is_target) show_path(thread, {path->directory, real});
    if (real == path->path) continue;
    used[i] = std::min(real.size(), kPathBufferSize);
    thread.set_argument(path_arguments(call)[i].path, store(static_cast<int>(i), real));
  }
  handler();
  if (used == decltype(used){}) return;
  if (thread.call() == call) thread.answer(tracer_.perform(thread));
  for (int i = 0; i < 4; ++i) thread.set_argument(i, original.argument(i));
  // Real paths differ between runs, so they must not stay in the program's memory.
  std::memset(buffer(0), 0, used[0]);
  std::memset(buffer(1), 0, used[1]);
}

void Paths::translate_program(Thread& thread) {
  const std::optional<CallPath> path = path_of(thread, 0);
  if (!path) return;
  std::string real = resolve(thread, *path);
  show_path(thread, {path->directory, real});
  if (real == path->path) return;
  if (lies_in(real, disk_) && disk_.size() < kPaddedDiskSize)
    real.insert(disk_.size(), kPaddedDiskSize - disk_.size(), '/');
  thread.set_argument(path_arguments(thread.call())[0].path, store(0, real));
}

void Paths::show_path(const Thread& thread, const CallPath& real) const {
  if (observer_ == nullptr || real.path.empty()) return;
  const std::string start = real.path.starts_with('/') ? "" : directory_path(thread, real.directory) + '/';
  observer_->on_path(thread.tid, start + real.path, thread.call() == SYS_open || thread.call() == SYS_openat);
}

void Paths::show_interpreters(const Thread& thread) const {
  if (observer_ == nullptr) return;
  // The first argument of a script's interpreter is the path in its #! line.
  const auto first =
      thread.read_path(thread.load<std::uint64_t>(thread.registers.rsp + sizeof(std::uint64_t)));
  show_path(thread, {AT_FDCWD, first.value_or("")});
  for (const MemoryRegion& region : memory_map_of(thread.tid))
    if (region.inode != 0 && !region.path.starts_with("/memfd:")) show_path(thread, {AT_FDCWD, region.path});
}

void Paths::hide_script_path(const Thread& thread) const {
  // The interpreter and perhaps one option come first.
  constexpr std::uint64_t kLastScriptIndex = 2;
  const std::size_t prefix_size = std::max(kPaddedDiskSize, disk_.size());
  const auto count = thread.load<std::uint64_t>(thread.registers.rsp);
  for (std::uint64_t i = 1; i <= kLastScriptIndex && i < count; ++i) {
    const std::uint64_t pointer = thread.registers.rsp + (i + 1) * sizeof(std::uint64_t);
    const auto address = thread.load<std::uint64_t>(pointer);
    const std::string real = thread.read_path(address).value_or("");
    if (!lies_in(real, disk_) || real.size() <= prefix_size) continue;
    const std::string prefix =
        std::string(prefix_size - visible_root().size(), '/') + std::string(visible_root());
    thread.write(address, prefix.data(), prefix.size());
    thread.store(pointer, address + prefix_size - visible_root().size());
  }
}

std::optional<CallPath> Paths::path_of(const Thread& thread, std::size_t index) {
  const PathArgument argument = path_arguments(thread.call())[index];
  auto path = argument.path == kNone ? std::nullopt : thread.read_path(thread.argument(argument.path));
  if (!path) return std::nullopt;
  return CallPath{argument.directory == kNone ? AT_FDCWD : thread.int_argument(argument.directory),
                  std::move(*path)};
}

int Paths::error_of_path(const Thread& thread, std::size_t index) {
  char first = 0;
  return thread.read(thread.argument(path_arguments(thread.call())[index].path), &first, 1) ? ENAMETOOLONG
                                                                                            : EFAULT;
}

std::expected<struct stat, int> Paths::status_of(Thread& thread, const CallPath& path, int flags) {
  if (container_ != nullptr && !root_.is_open())
    root_ = FileDescriptor(open(fmt::format("/proc/{}/root", thread.tid).c_str(), O_PATH | O_CLOEXEC));
  if (auto status = status_from_outside(thread, path, flags, container_ != nullptr ? root_.get() : AT_FDCWD))
    return *status;
  auto& words = tracer_.shared().words;
  const std::int64_t result =
      tracer_.inject(thread, SYS_newfstatat,
                     {static_cast<std::uint64_t>(path.directory), store(kOwnBuffer, path.path),
                      tracer_.address_of(&words), static_cast<std::uint64_t>(flags)});
  struct stat status{};
  std::memcpy(&status, words.data(), sizeof status);
  words = {};
  std::memset(buffer(kOwnBuffer), 0, std::min(path.path.size(), kPathBufferSize));
  if (result < 0) return std::unexpected(static_cast<int>(-result));
  return status;
}

std::expected<std::string, int> Paths::read_real_path(Thread& thread, int buffer_argument) {
  const std::uint64_t address = thread.argument(buffer_argument);
  const std::uint64_t room = thread.argument(buffer_argument + 1);
  thread.set_argument(buffer_argument, tracer_.address_of(buffer(kOwnBuffer)));
  thread.set_argument(buffer_argument + 1, kPathBufferSize);
  const std::int64_t result = tracer_.perform(thread);
  thread.set_argument(buffer_argument, address);
  thread.set_argument(buffer_argument + 1, room);
  if (result < 0) return std::unexpected(static_cast<int>(-result));
  const auto size = static_cast<std::size_t>(result);
  std::string path(buffer(kOwnBuffer), strnlen(buffer(kOwnBuffer), size));
  std::memset(buffer(kOwnBuffer), 0, size);
  return path;
}

std::string Paths::visible_path(const std::string& real) const {
  for (const MemoryMount& mount : memory_mounts_)
    if (lies_in(real, mount.real)) return std::string(mount.place) + real.substr(mount.real.size());
  if (host_ != nullptr && real.starts_with("/proc/"))
    for (ThreadTable* const command : commands())
      for (const Group& process : command->groups())
        if (const std::string own = fmt::format("/proc/{}", process.pid); lies_in(real, own))
          return fmt::format("/proc/{}{}", process.id, real.substr(own.size()));
  if (!lies_in(real, disk_)) return real;
  const std::string visible = std::string(visible_root()) + real.substr(disk_.size());
  return visible.empty() ? "/" : visible;
}

const Paths::MemoryMount* Paths::memory_mount_of(std::string_view path) const {
  const auto found = std::ranges::find_if(
      memory_mounts_, [&](const MemoryMount& mount) { return lies_in(path, mount.place); });
  return found == memory_mounts_.end() ? nullptr : &*found;
}

template <class Test>
bool Paths::is_any_mount(const Test& test) const {
  if (container_ != nullptr) return false;
  return (host_ != nullptr ? std::ranges::any_of(host_->mounts, test) : test(kNodeDirectory)) ||
         std::ranges::any_of(memory_mounts_, test, &MemoryMount::place);
}

bool Paths::is_mounted(const std::string& path) const {
  const auto holds_path = [&](std::string_view directory) { return lies_in(path, directory); };
  return is_any_mount(holds_path) && !holds_path(disk_) &&
         std::ranges::none_of(memory_mounts_, holds_path, &MemoryMount::real) &&
         std::ranges::none_of(real_paths_, holds_path);
}

std::string Paths::real_path(const std::string& path) const {
  if (!is_mounted(path)) return host_ != nullptr ? real_process_path(path) : path;
  if (const MemoryMount* const mount = memory_mount_of(path))
    return mount->real + path.substr(mount->place.size());
  return disk_ + path.substr(visible_root().size());
}

/// Puts the real ID into a path such as /proc/ID/exe. No real process has the ID 0.
std::string Paths::real_process_path(const std::string& path) const {
  constexpr std::string_view kProc = "/proc/";
  if (!path.starts_with(kProc)) return path;
  int id = 0;
  const auto [rest, error] = std::from_chars(path.data() + kProc.size(), path.data() + path.size(), id);
  if (error != std::errc()) return path;
  for (ThreadTable* const command : commands())
    if (const Thread* const thread = command->find(id)) return fmt::format("/proc/{}{}", thread->tid, rest);
  return fmt::format("/proc/0{}", rest);
}

/// Those directories lie beside the disk.
bool Paths::is_in_memory(const struct stat& status) const {
  if (container_ != nullptr) return container_->files.holds(status.st_dev);
  return status.st_dev == disk_device_ &&
         (holds_inode(memory_, status.st_ino) ||
          (host_ != nullptr && holds_inode(host_->ipc.run_directory, status.st_ino)));
}

bool Paths::is_own(const struct stat& status) const {
  return status.st_nlink == 0 || is_unnamed_channel(status) || is_in_memory(status);
}

void Paths::refuse_change(Thread& thread, std::size_t path_index) const {
  const std::optional<CallPath> path = path_of(thread, path_index);
  for (const std::string& argument : node_arguments_)
    if (path && argument.size() > 1 && argument.starts_with('/') && path->path.starts_with(argument))
      throw CannotSimulate(
          fmt::format("a node tried to change {}, but its argument {} exists on this machine, and is "
                      "read-only; give it a "
                      "new name, which then lies on its own disk",
                      path->path, argument));
  // On Linux the program might be allowed to, so this is a gap of the simulator.
  thread.decline(EROFS,
                 "writing outside the simulated disk" + (path ? ", to " + visible_path(path->path) : ""));
  thread.group->gaps->back().is_outside_write = true;
}

std::expected<CallPath, int> Paths::follow_links(Thread& thread, CallPath path) {
  constexpr int kLinksMax = 40;
  for (int count = 0; count <= kLinksMax; ++count) {
    // The target takes the place of the path.
    char* const place = buffer(kOwnBuffer);
    const std::int64_t size =
        tracer_.inject(thread, SYS_readlinkat,
                       {static_cast<std::uint64_t>(path.directory), store(kOwnBuffer, path.path),
                        tracer_.address_of(place), kPathBufferSize});
    const std::string target(place, static_cast<std::size_t>(std::max<std::int64_t>(size, 0)));
    std::memset(place, 0, kPathBufferSize);
    if (size == -ENAMETOOLONG) return std::unexpected(ENAMETOOLONG);
    if (size < 0) return path;
    path.path =
        target.starts_with('/') ? target : path.path.substr(0, path.path.find_last_of('/') + 1) + target;
  }
  return std::unexpected(ELOOP);
}

std::string Paths::resolve(const Thread& thread, const CallPath& path) const {
  const std::string text = anchored_in_proc(thread, path);
  return real_path(may_enter_mount(text) ? walk_into_mounts(thread, path).value_or(text) : text);
}

std::string Paths::anchored_in_proc(const Thread& thread, const CallPath& path) const {
  if (host_ == nullptr || path.directory == AT_FDCWD || path.path.empty() || path.path.starts_with('/'))
    return path.path;
  std::error_code error;
  const std::string directory = std::filesystem::read_symlink(descriptor_path(thread, path.directory), error);
  return lies_in(directory, "/proc") ? visible_path(directory) + '/' + path.path : path.path;
}

/// Whether the path may lead into a mount although it does not begin with one, as "log/a" does in /var.
bool Paths::may_enter_mount(const std::string& path) const {
  if (container_ != nullptr) return false;
  if (path.contains("..")) return true;
  if (is_mounted(path)) return false;
  if (path.starts_with('/'))
    return (path.contains("//") || path.contains("/./")) &&
           is_mounted(std::filesystem::path(path).lexically_normal());
  const std::string_view rest =
      std::string_view(path).substr(std::min(path.find_first_not_of("./"), path.size()));
  return is_any_mount([&](std::string_view mount) {
    for (std::size_t slash = 0; slash != std::string_view::npos; slash = mount.find('/', slash + 1))
      if (lies_in(rest, mount.substr(slash + 1))) return true;
    return false;
  });
}

/// The absolute, visible form of a path such as "../tmp/a" that leads through a directory above a mount,
/// where the real kernel would miss the mounts. Nothing for any other path.
std::optional<std::string> Paths::walk_into_mounts(const Thread& thread, const CallPath& path) const {
  namespace fs = std::filesystem;
  std::error_code error;
  fs::path at = "/";
  if (!path.path.starts_with('/'))
    at = visible_path(fs::read_symlink(directory_path(thread, path.directory), error));
  const auto is_above_mount = [&] {
    return at == "/" || (!is_mounted(at) &&
                         is_any_mount([&](std::string_view mount) { return lies_in(mount, at.native()); }));
  };
  // The last time that the walk is in such a directory decides.
  std::optional<fs::path> from_above;
  if (is_above_mount()) from_above = at;
  for (const fs::path& part : fs::path(path.path).relative_path()) {
    // The supervisor's /proc/self is not the program's.
    if (error || lies_in(at.native(), "/proc") || lies_in(at.native(), "/dev/fd")) return std::nullopt;
    if (part == "..")
      at = fs::path(visible_path(fs::canonical(real_path(at), error))).parent_path();
    else if (part != ".")
      at /= part;
    if (is_above_mount())
      from_above = at;
    else if (from_above)
      *from_above /= part;
  }
  if (error || !from_above) return std::nullopt;
  return from_above->string();
}

/// Returns where the program sees it.
std::uint64_t Paths::store(int buffer_index, const std::string& path) const {
  char* const place = buffer(buffer_index);
  place[path.copy(place, kPathBufferSize - 1)] = '\0';
  return tracer_.address_of(place);
}

char* Paths::buffer(int index) const {
  return reinterpret_cast<char*>(tracer_.shared().polls.data()) +
         static_cast<std::size_t>(index) * kPathBufferSize;
}

}  // namespace pawl::sim::external
