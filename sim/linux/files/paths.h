#pragma once
// The paths of a program. Its mounts, such as /tmp on a networked host, lead to the simulated disk, whose
// real path differs between runs. Calls get the real paths, and the program sees only its own. In a container
// the kernel has the mounts, so both are the same.

#include <sys/stat.h>

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/descriptors/descriptors.h"

namespace pawl::sim::external {

/// A path that a call takes.
struct CallPath {
  /// The descriptor to which a relative path refers.
  int directory = 0;
  std::string path;
};

class Paths {
 public:
  Paths(const ProcessSetup& setup, Tracer& tracer, ThreadTable& threads);
  ~Paths();
  Paths(const Paths&) = delete;
  Paths& operator=(const Paths&) = delete;

  /// Runs the handler while the thread's call has real paths. If the handler does not answer the call, the
  /// real kernel makes it.
  void with_real_paths(Thread& thread, const std::function<void()>& handler);
  /// Gives an execve the real path, for the real kernel to make the call.
  void translate_program(Thread& thread);
  /// The thread is at the entry of a new program. If that is a script, its name must not be the real one.
  void hide_script_path(const Thread& thread) const;
  /// At the same point: tells the PathObserver of the files that the kernel has opened by itself.
  void show_interpreters(const Thread& thread) const;

  /// The first or second path of the call. Nothing if it has none, or if the kernel will refuse its address.
  static std::optional<CallPath> path_of(const Thread& thread, std::size_t index);
  /// The errno for a path of the call that path_of() cannot read.
  static int error_of_path(const Thread& thread, std::size_t index);
  /// Makes a stat in the thread's name, so that /proc/self is its own. The error is an errno.
  std::expected<struct stat, int> status_of(Thread& thread, const CallPath& path, int flags);
  /// Makes a getcwd or readlink, whose buffer and its size are these two arguments, and returns the real
  /// path.
  std::expected<std::string, int> read_real_path(Thread& thread, int buffer_argument);
  std::string resolve(const Thread& thread, const CallPath& path) const;
  /// The path as it is, but absolute if it is relative to a directory of a host's /proc.
  std::string anchored_in_proc(const Thread& thread, const CallPath& path) const;
  std::string visible_path(const std::string& real) const;
  /// By how many bytes a real path on the disk is longer than the visible one.
  std::int64_t real_surplus() const { return std::ssize(disk_) - std::ssize(visible_root()); }
  bool is_on_host() const { return host_ != nullptr; }
  /// May be null.
  const ContainerView* container() const { return container_; }
  /// The processes that /proc shows. Only on a host.
  const std::vector<ThreadTable*>& commands() const { return host_->ipc.commands; }
  /// Whether the file lies in ProcessSetup::memory_directory, in /run of a host, or in a container outside
  /// its volumes.
  bool is_in_memory(const struct stat& status) const;
  /// Whether a file that is not on the disk can be changed: it lies in memory, or has no name.
  bool is_own(const struct stat& status) const;
  /// Fails a call that would change a real file through this path of it. Throws CannotSimulate if a node was
  /// given that file as an argument.
  void refuse_change(Thread& thread, std::size_t path_index = 0) const;
  /// The path, after all symbolic links at its end. The error is an errno.
  std::expected<CallPath, int> follow_links(Thread& thread, CallPath path);
  /// Whether programs can make files on its device.
  bool is_on_own_device(const struct stat& status) const {
    return status.st_dev == disk_device_ || (container_ != nullptr && container_->files.holds(status.st_dev));
  }
  /// Whether this is the real directory in which the mounts of a networked host lie.
  bool holds_mounts(const struct stat& status) const {
    return host_ != nullptr && status.st_ino == disk_inode_;
  }

 private:
  struct MemoryMount {
    std::string_view place;
    std::string real;
  };

  std::string_view visible_root() const { return host_ != nullptr ? "" : kNodeDirectory; }
  /// Null if the path does not lead to memory.
  const MemoryMount* memory_mount_of(std::string_view path) const;
  template <class Test>
  bool is_any_mount(const Test& test) const;
  bool may_enter_mount(const std::string& path) const;
  bool is_mounted(const std::string& path) const;
  std::string real_path(const std::string& path) const;
  std::string real_process_path(const std::string& path) const;
  std::optional<std::string> walk_into_mounts(const Thread& thread, const CallPath& path) const;
  std::uint64_t store(int buffer_index, const std::string& path) const;
  char* buffer(int index) const;

  void show_path(const Thread& thread, const CallPath& real) const;

  const NetworkedHost* host_;
  const ContainerView* container_;
  /// The root of the container, once it is needed.
  FileDescriptor root_;
  PathObserver* observer_;
  std::string disk_;
  std::string memory_;
  /// Of several for one real directory, the first is its own place.
  std::vector<MemoryMount> memory_mounts_;
  std::vector<std::string> real_paths_;
  /// Empty on a host.
  std::vector<std::string> node_arguments_;
  std::uint64_t disk_inode_ = 0;
  std::uint64_t disk_device_ = 0;
  Tracer& tracer_;
  ThreadTable& threads_;
};

}  // namespace pawl::sim::external
