#pragma once
// The calls on a program's sockets. On a networked host they act on stand-ins (net/socket.h), or go to
// LocalSockets. Elsewhere there are only socket pairs.

#include <cstdint>

#include "sim/linux/descriptors/descriptors.h"
#include "sim/linux/site_call.h"
#include "sim/linux/sockets/datagrams.h"
#include "sim/linux/sockets/local_sockets.h"

namespace pawl::sim::external {

struct Socket;

class Sockets final : IoWaiter {
 public:
  struct Parts : IoParts {
    const Streams& streams;
    Datagrams& datagrams;
    /// It is null exactly if `host` is.
    LocalSockets* local;
  };

  explicit Sockets(const Parts& parts) : parts_(parts) {}

  LocalSockets* local() const { return parts_.local; }

  /// The Kind::Socket or Kind::Channel of the call's first argument. Otherwise the call is dealt with.
  std::optional<OpenFile> socket_file(Thread& thread);

  // System calls.
  void create(Thread& thread);
  void bind(Thread& thread, const OpenFile& file);
  void listen(Thread& thread, const OpenFile& file);
  void connect(Thread& thread, const OpenFile& file);
  void accept(Thread& thread, const OpenFile& file);
  /// getsockname and getpeername.
  void report_name(Thread& thread, const OpenFile& file);
  /// sendmmsg and recvmmsg.
  void transfer_many(Thread& thread);
  /// The ioctl FIONREAD.
  void count_unread(Thread& thread);
  void shut_down(Thread& thread);
  /// The simulated socket that the call's first argument names; null for any other descriptor.
  Socket* socket_of(Thread& thread) const;
  /// For a getsockopt that only describes the socket, and for SO_PEERCRED.
  void report_option(Thread& thread);
  void report_peer(Thread& thread);
  /// The thread is at a call with SO_RCVTIMEO or SO_SNDTIMEO.
  void note_timeout_option(Thread& thread);
  /// For how long the thread's transfer may wait by that option, if its channel is a socket pair.
  std::int64_t channel_timeout(Thread& thread, int option);
  /// Whether the program has shut down any socket that the kernel keeps.
  bool has_channel_shutdowns() const { return has_channel_shutdowns_; }
  /// The thread is at a read or write of this Kind::Socket.
  void read(Thread& thread, const OpenFile& file);
  void write(Thread& thread, const OpenFile& file);
  /// Nothing unless the thread is at a write to a connection that its host has made. It only reads memory.
  std::optional<SiteSend> send_of(Thread& thread) const;
  /// The program is on no host, and the thread is at a call that could lead a socket out of the simulation.
  void refuse(Thread& thread) const;

 private:
  HostNetwork& network() const { return parts_.host->network; }
  std::int64_t make_stand_in(Thread& thread, Socket& socket, int flags);
  void connect_stream(Thread& thread, const OpenFile& file);
  void connect_datagrams(Thread& thread, Socket& socket);
  void wait(Thread& thread, const OpenFile& file, int timeout_option);
  void try_call(Thread& thread) override;
  std::optional<std::vector<pollfd>> awaited(Thread& thread) override;
  void time_out(Thread& thread) override;
  void try_accept(Thread& thread, Socket& listener);
  void try_transfer(Thread& thread, const OpenFile& file);

  Parts parts_;
  bool has_channel_timeouts_ = false;
  bool has_channel_shutdowns_ = false;
};

}  // namespace pawl::sim::external
