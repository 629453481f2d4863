#pragma once
// The names of AF_UNIX sockets on a networked host. The sockets are real, and the kernel moves their bytes. A
// program's address stands for a file in the host's private directory, so nothing reaches another socket of
// the real machine, and the real length of a path does not matter.

#include <sys/socket.h>
#include <sys/un.h>

#include <expected>
#include <string>

#include "sim/linux/descriptors/io_waits.h"
#include "sim/linux/files/file_names.h"
#include "sim/linux/host_ipc.h"

namespace pawl::sim::external {

class LocalSockets final : IoWaiter {
 public:
  struct Parts : IoParts {
    HostIpc& ipc;
    ProcessDisk& disk;
    Paths& paths;
    FileNames& names;
  };

  explicit LocalSockets(const Parts& parts) : parts_(parts) {}

  // System calls on a Kind::Channel.
  void bind(Thread& thread);
  void listen(Thread& thread);
  /// connect, accept and accept4.
  void wait(Thread& thread, std::int64_t timeout);
  /// getsockname and getpeername.
  void report_name(Thread& thread);

  /// Whether the thread's transfer has an address or control messages, which need translation.
  static bool has_envelope(const Thread& thread);
  /// Makes such a transfer, and returns its result.
  std::int64_t transfer(Thread& thread);
  /// What programs see of a real process.
  ucred credentials_of(pid_t pid) const;

 private:
  struct Scratch;

  void try_call(Thread& thread) override;
  std::optional<std::vector<pollfd>> awaited(Thread& thread) override;
  std::int64_t try_connect(Thread& thread);
  std::int64_t try_accept(Thread& thread);
  std::expected<std::uint64_t, int> make_file(Thread& thread, const std::string& path);
  std::expected<std::uint64_t, int> file_at(Thread& thread, const std::string& path);
  int aim_at(Thread& thread, std::uint64_t address, std::uint64_t size);
  void set_real_address(std::size_t index);
  std::string visible_address() const;
  void translate_credentials(const Thread& thread, std::string& control, bool is_received) const;
  Scratch& scratch() const;

  Parts parts_;
};

}  // namespace pawl::sim::external
