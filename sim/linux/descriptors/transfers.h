#pragma once
// Reads and writes. Each goes to the owner of its descriptor; those of channels are made here.

#include "sim/linux/files/file_watches.h"
#include "sim/linux/files/files.h"
#include "sim/linux/machine/machine.h"
#include "sim/linux/sockets/sockets.h"

namespace pawl::sim::external {

class Transfers final : IoWaiter {
 public:
  struct Parts : IoParts {
    Streams& streams;
    Files& files;
    Machine& machine;
    Sockets& sockets;
    const Signals& signals;
    FileWatches& watches;
    Timers& timers;
  };

  explicit Transfers(const Parts& parts) : parts_(parts) {}

  // System calls.
  void read(Thread& thread);
  void write(Thread& thread);

 private:
  void read_random(Thread& thread);
  bool has_envelope(const Thread& thread) const;
  void correct_signals(const Thread& thread, std::uint64_t size) const;
  void try_call(Thread& thread) override;
  std::optional<std::vector<pollfd>> awaited(Thread& thread) override;
  std::int64_t continue_call(Thread& thread);

  Parts parts_;
};

}  // namespace pawl::sim::external
