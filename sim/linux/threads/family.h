#pragma once
// Parents, children, process groups and sessions. The supervisor is the real parent of every process, and all
// are in one real process group, so these relations exist only here.

#include "sim/linux/descriptors/io_waits.h"
#include "sim/linux/threads/signals.h"

namespace pawl::sim::external {

class Family final : IoWaiter {
 public:
  Family(ThreadTable& threads, IoWaits& waits, Signals& signals)
      : threads_(threads), waits_(waits), signals_(signals) {}

  // System calls.
  void get_process_group(Thread& thread);
  void set_process_group(Thread& thread);
  void get_session(Thread& thread);
  void create_session(Thread& thread);
  /// wait4 and waitid.
  void wait(Thread& thread);

  /// The process has just become a zombie with this wait status. Tells its parent, and finds its children
  /// another. May remove the zombie.
  void on_end(Group& process, int status);

 private:
  void try_call(Thread& thread) override;
  std::optional<std::vector<pollfd>> awaited(Thread&) override { return std::vector<pollfd>{}; }
  void report_child(Thread& thread, Group& child);
  int adopter_for(const Group& process);
  void notify_parent(Group& zombie);
  void hang_up_if_orphaned(int job_id);

  ThreadTable& threads_;
  IoWaits& waits_;
  Signals& signals_;
};

}  // namespace pawl::sim::external
