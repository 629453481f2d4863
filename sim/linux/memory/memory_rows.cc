// The rows of call_table.h for memory.

#include <sys/mman.h>
#include <sys/sem.h>
#include <sys/shm.h>

#include <cerrno>

#include "sim/linux/call_table.h"
#include "sim/linux/kernel.h"

namespace pawl::sim::external {
namespace {

template <auto method>
constexpr CallHandler kWithSegment = handler_with<&SharedSegments::named_segment, method>;

CallSelector advice(std::string_view name, std::uint32_t value) { return {"madvise", name, {{2, value}}}; }

CallSelector segment_command(std::string_view name, std::uint32_t value) {
  return {"shmctl", name, {{1, value}}};
}

CallRow semaphore_row(std::string_view name, std::uint32_t value) {
  return simulated({"semctl", name, {{2, value}}}, handler<&Semaphores::control>, "semaphore_values",
                   "Acts on the simulated set.");
}

constexpr std::string_view kOwnMemory = "Concerns only the program's own memory.";
constexpr std::string_view kOnlySpeed = "Changes only real speed and memory use.";

}  // namespace

CallSection memory_rows() {
  return {
      "Memory",
      {
          passed_on({"brk membarrier"}, "children memory_calls", kOwnMemory),
          passed_on({"memfd_create"}, "memory_files", "The file is on no disk."),
          passed_on({"pkey_alloc pkey_free pkey_mprotect"}, "memory_calls", "Depends only on the CPU model."),
          ignored({"mlock mlock2 munlock mlockall munlockall"}, "hints",
                  "Simulated memory is never swapped out."),
          refused({"mbind get_mempolicy set_mempolicy"}, ENOSYS, "As on a kernel without NUMA."),
          refused({"mincore"}, ENOSYS, "The real page cache would show."),

          simulated({"shmget"}, handler<&SharedSegments::get>, "shared_segments",
                    "A segment belongs to the host. It survives a kill, and is lost at a power cut."),
          simulated({"shmat"}, kWithSegment<&SharedSegments::attach>, "shared_segments", "Maps the segment."),
          simulated({"shmdt"}, handler<&SharedSegments::detach>, "shared_segments", "Unmaps the segment."),
          simulated(segment_command("IPC_STAT", IPC_STAT), kWithSegment<&SharedSegments::report>,
                    "shared_segments", "Counts the attachments of the same command. The times are 0."),
          simulated(segment_command("IPC_SET", IPC_SET), kWithSegment<&SharedSegments::set_mode>,
                    "shared_segments", "Sets the mode."),
          simulated(segment_command("IPC_RMID", IPC_RMID), kWithSegment<&SharedSegments::remove>,
                    "shared_segments", "The segment stays while it is attached."),
          refused({"shmctl"}, EINVAL, "Only tools list or lock segments."),
          simulated({"semget"}, handler<&Semaphores::get>, "semaphore_values", "As `shmget`."),
          simulated({"semop semtimedop"}, handler<&Semaphores::operate>, "semaphore_waits",
                    "Waits in simulated time."),
          semaphore_row("IPC_STAT", IPC_STAT),
          semaphore_row("IPC_SET", IPC_SET),
          semaphore_row("IPC_RMID", IPC_RMID),
          semaphore_row("GETVAL", GETVAL),
          semaphore_row("SETVAL", SETVAL),
          semaphore_row("GETALL", GETALL),
          semaphore_row("SETALL", SETALL),
          refused({"semctl"}, EINVAL, "Waiters and last users are not recorded."),
          unsupported({"msgget mq_open"}, "message queues are not simulated"),

          passed_on(advice("MADV_DONTNEED", MADV_DONTNEED), "memory_advice", kOwnMemory),
          passed_on(advice("MADV_DONTFORK", MADV_DONTFORK), "memory_advice", kOwnMemory),
          passed_on(advice("MADV_DOFORK", MADV_DOFORK), "memory_advice", kOwnMemory),
          passed_on(advice("MADV_WIPEONFORK", MADV_WIPEONFORK), "memory_advice", kOwnMemory),
          passed_on(advice("MADV_KEEPONFORK", MADV_KEEPONFORK), "memory_advice", kOwnMemory),
          passed_on(advice("MADV_NORMAL", MADV_NORMAL), "memory_advice", kOnlySpeed),
          passed_on(advice("MADV_RANDOM", MADV_RANDOM), "memory_advice", kOnlySpeed),
          passed_on(advice("MADV_SEQUENTIAL", MADV_SEQUENTIAL), "memory_advice", kOnlySpeed),
          passed_on(advice("MADV_WILLNEED", MADV_WILLNEED), "memory_advice", kOnlySpeed),
          passed_on(advice("MADV_DONTDUMP", MADV_DONTDUMP), "memory_advice", kOwnMemory),
          passed_on(advice("MADV_DODUMP", MADV_DODUMP), "memory_advice", kOwnMemory),
          ignored(advice("MADV_FREE", MADV_FREE), "hints",
                  "The pages keep their content, as on Linux while memory is not short."),
          ignored(advice("MADV_HUGEPAGE", MADV_HUGEPAGE), "hints", kOnlySpeed),
          ignored(advice("MADV_NOHUGEPAGE", MADV_NOHUGEPAGE), "hints", kOnlySpeed),
          ignored(advice("MADV_COLD", MADV_COLD), "hints", kOnlySpeed),
          ignored(advice("MADV_PAGEOUT", MADV_PAGEOUT), "hints", kOnlySpeed),
          refused({"madvise"}, EINVAL, "As on a kernel without the advice."),
      }};
}

}  // namespace pawl::sim::external
