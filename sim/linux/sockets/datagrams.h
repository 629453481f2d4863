#pragma once
// Sending and receiving on UDP and netlink sockets. Their datagrams lie in the Socket, and the stand-in holds
// only a byte for each, so that it polls as readable.

#include <cstdint>
#include <vector>

#include "sim/linux/descriptors/descriptors.h"

namespace pawl::sim::external {

struct Socket;

class Datagrams final : IoWaiter {
 public:
  explicit Datagrams(const IoParts& parts) : parts_(parts) {}

  /// The thread is at any call that reads or writes this socket, also recvmmsg or sendmmsg.
  void read(Thread& thread, const OpenFile& file);
  void write(Thread& thread, Socket& socket);

 private:
  /// One of the call's datagrams.
  struct Slot {
    std::vector<iovec> buffers;
    /// Of its msghdr; 0 if it has none.
    std::uint64_t header = 0;
  };

  static std::vector<Slot> slots_of(const Thread& thread);
  static void transfer_slots(Thread& thread, const auto& transfer);
  void try_call(Thread& thread) override;
  std::optional<std::vector<pollfd>> awaited(Thread& thread) override;
  std::int64_t receive(Thread& thread, Socket& socket, const Slot& slot);
  void take_first(Thread& thread, Socket& socket);
  std::int64_t send(Thread& thread, Socket& socket, const Slot& slot);

  IoParts parts_;
};

}  // namespace pawl::sim::external
