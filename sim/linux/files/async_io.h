#pragma once
// The kernel's asynchronous I/O. io_submit does the work at once, and waits for any sync that it asks for, as
// Linux does for files that go through the page cache.

#include <linux/aio_abi.h>

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "sim/linux/descriptors/io_waits.h"
#include "sim/linux/files/files.h"

namespace pawl::sim::external {

class AsyncIo final : IoWaiter {
 public:
  struct Parts : IoParts {
    Files& files;
  };

  explicit AsyncIo(const Parts& parts) : parts_(parts) {}

  // System calls.
  void create(Thread& thread);
  void destroy(Thread& thread);
  void submit(Thread& thread);
  void get_events(Thread& thread);

  /// Publishes the results of the submissions whose syncs have ended. Must come before their threads run.
  void finish_submissions();

 private:
  /// The ID of a process, and the address that names the context there.
  using ContextId = std::pair<int, std::uint64_t>;
  struct Completion {
    io_event event{};
    /// The eventfd that counts it.
    std::optional<std::uint32_t> counter{};
    bool needs_sync = false;
  };
  struct Submission {
    int thread_id = 0;
    ContextId context;
    std::vector<Completion> completions{};
  };

  std::deque<io_event>* context_of(Thread& thread);
  int error_of(Thread& thread, const iocb& request);
  std::int64_t transfer(Thread& thread, const iocb& request, const OpenFile& file);
  void try_call(Thread& thread) override;
  void time_out(Thread& thread) override;
  void deliver_events(Thread& thread, std::deque<io_event>& events);

  Parts parts_;
  std::map<ContextId, std::deque<io_event>> contexts_;
  std::vector<Submission> submissions_;
};

}  // namespace pawl::sim::external
