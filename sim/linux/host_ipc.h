#pragma once
// What the programs of one host share beside its disk and its network. It survives the end of every process,
// and is lost at a power cut.

#include <sys/socket.h>
#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {

inline constexpr const char* kMemoryMount = "/dev/shm";
inline constexpr const char* kRunMount = "/run";

class ThreadTable;

struct SharedSegment {
  /// IPC_PRIVATE once it is removed.
  key_t key = 0;
  std::uint64_t size = 0;
  int mode = 0;
  int creator_id = 0;
  /// It stays until nobody has it attached.
  bool is_removed = false;
  FileDescriptor file{};
  std::uint64_t inode = 0;
};

struct SemaphoreSet {
  key_t key = 0;
  int mode = 0;
  std::vector<int> values{};
  /// By process ID, what to add to each value when the process ends.
  std::map<int, std::vector<int>> undo{};
};

/// The address of an AF_UNIX socket.
struct LocalName {
  /// A path, or a null byte and an abstract name.
  std::string name;
  /// Of the real socket, as /proc/net/unix lists it.
  std::uint64_t socket_inode = 0;
};

struct HostIpc {
  /// The real directories that the programs find at kMemoryMount and at kRunMount.
  std::string memory_directory{};
  std::string run_directory{};
  /// The processes of each command that runs.
  std::vector<ThreadTable*> commands{};
  /// A real, private directory. The real address of a named socket is a file in it, named by its index here.
  FileDescriptor socket_directory{};
  std::vector<LocalName> socket_names{};
  /// Those indexes by the inode number of the file that the program sees, and by abstract name.
  std::map<std::uint64_t, std::size_t> sockets_by_file{};
  std::map<std::string, std::size_t> abstract_sockets{};
  /// By real ID, what programs see of the processes that have used a named socket.
  std::map<pid_t, ucred> socket_users{};

  /// System V objects by ID.
  std::map<int, SharedSegment> segments{};
  std::map<int, SemaphoreSet> semaphores{};
  int last_id = 0;

  /// Until then, no open has to look for one.
  bool has_named_pipes = false;
  /// Any call may then queue an event of inotify.
  bool has_watches = false;

  /// One command has sent another a signal, and may do so again.
  bool has_passed_signals = false;

  /// Whether a call of one command can end a wait in another.
  bool connects_commands() const {
    return !socket_names.empty() || !semaphores.empty() || has_named_pipes || has_watches ||
           has_passed_signals;
  }
};

}  // namespace pawl::sim::external
