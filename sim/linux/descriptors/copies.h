#pragma once
// sendfile, splice and copy_file_range. The supervisor looks at the source without consuming it, writes a
// copy as any write would, and then consumes what was written. The real calls would pass references to pages,
// so the reader would see later overwrites, and the amounts would depend on the real kernel.

#include <cstdint>
#include <optional>

#include "sim/linux/descriptors/io_waits.h"
#include "sim/linux/files/files.h"

namespace pawl::sim::external {

class Copies final : IoWaiter {
 public:
  struct Parts : IoParts {
    Files& files;
  };

  explicit Copies(const Parts& parts) : parts_(parts) {}

  /// The thread is at one of the three calls.
  void copy(Thread& thread);

 private:
  /// The source or the target.
  struct End {
    int descriptor = 0;
    /// Of its offset in the program's memory; 0: the descriptor's own applies.
    std::uint64_t offset_address = 0;
    OpenFile file{};
    /// S_IFREG, S_IFIFO or the like; 0 if it is not open.
    mode_t type = 0;
  };
  struct Request {
    End source;
    End target;
    std::uint64_t size = 0;
    bool may_wait = true;
  };

  Request request_of(Thread& thread);
  static int error_of(const Thread& thread, const Request& request);
  void try_call(Thread& thread) override;
  std::int64_t peek(Thread& thread, const End& source, std::uint64_t size);
  std::int64_t put(Thread& thread, const End& target, std::uint64_t size);
  void consume(Thread& thread, const End& source, std::uint64_t size);

  Parts parts_;
};

}  // namespace pawl::sim::external
