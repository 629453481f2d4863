#pragma once
// System V shared memory. Each segment is a memfd of the supervisor, so none can outlive it.

#include <sys/ipc.h>

#include <cerrno>

#include "sim/linux/host_ipc.h"
#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

class SharedSegments {
 public:
  SharedSegments(HostIpc& ipc, Tracer& tracer, ThreadTable& threads)
      : ipc_(ipc), tracer_(tracer), threads_(threads) {}

  /// The segment of the call's first argument. Answers the call if there is none.
  SharedSegment* named_segment(Thread& thread);

  // System calls.
  void get(Thread& thread);
  void attach(Thread& thread, const SharedSegment& segment);
  void detach(Thread& thread);
  void report(Thread& thread, const SharedSegment& segment);
  void set_mode(Thread& thread, SharedSegment& segment);
  void remove(Thread& thread, SharedSegment& segment);

 private:
  std::uint64_t attachment_count(const SharedSegment& segment);
  void free_removed();

  HostIpc& ipc_;
  Tracer& tracer_;
  ThreadTable& threads_;
};

/// Answers an shmget or semget that names an existing object or may not create one. Otherwise returns false.
template <class Object, class Fits>
bool answers_ipc_lookup(Thread& thread, const std::map<int, Object>& objects, const Fits& fits) {
  const int flags = thread.int_argument(2);
  if (thread.int_argument(0) == IPC_PRIVATE) return false;
  for (const auto& [id, object] : objects) {
    if (object.key != thread.int_argument(0)) continue;
    thread.answer((flags & IPC_CREAT) != 0 && (flags & IPC_EXCL) != 0 ? -EEXIST
                  : fits(object)                                      ? id
                                                                      : -EINVAL);
    return true;
  }
  if ((flags & IPC_CREAT) == 0) thread.answer(-ENOENT);
  return (flags & IPC_CREAT) == 0;
}

ipc_perm ipc_permissions(key_t key, int mode);

}  // namespace pawl::sim::external
