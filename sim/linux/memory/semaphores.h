#pragma once
// System V semaphores, which exist only in the supervisor.

#include <set>

#include "sim/linux/descriptors/io_waits.h"
#include "sim/linux/host_ipc.h"

namespace pawl::sim::external {

class Semaphores final : IoWaiter {
 public:
  Semaphores(HostIpc& ipc, ThreadTable& threads, IoWaits& waits)
      : ipc_(ipc), threads_(threads), waits_(waits) {}
  /// Its processes are being killed.
  ~Semaphores() override;
  Semaphores(const Semaphores&) = delete;
  Semaphores& operator=(const Semaphores&) = delete;

  // System calls.
  void get(Thread& thread);
  /// semop and semtimedop.
  void operate(Thread& thread);
  void control(Thread& thread);

 private:
  void try_call(Thread& thread) override;
  void undo_ended();
  void undo(int process_id);
  std::int64_t set_values(Thread& thread, SemaphoreSet& set);

  HostIpc& ipc_;
  ThreadTable& threads_;
  IoWaits& waits_;
  /// The processes of this program that have used SEM_UNDO.
  std::set<int> undoers_;
};

}  // namespace pawl::sim::external
