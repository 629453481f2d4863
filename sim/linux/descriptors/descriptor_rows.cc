// The rows of call_table.h for reads, writes and descriptors of any kind.

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>

#include <cerrno>

#include "sim/linux/call_table.h"
#include "sim/linux/kernel.h"

namespace pawl::sim::external {
namespace {

void wake_waiters(Kernel& kernel, Thread&) { kernel.threads.note_io(); }

void deny_terminal(Kernel& kernel, Thread& thread) {
  const bool is_open = kernel.tracer.inject(thread, SYS_fcntl, {thread.argument(0), F_GETFD}) >= 0;
  thread.answer(is_open ? -ENOTTY : -EBADF);
}

CallSelector fcntl_command(std::string_view name, std::uint32_t value) {
  return {"fcntl", name, {{1, value}}};
}
CallSelector ioctl_command(std::string_view name, std::uint32_t value) {
  return {"ioctl", name, {{1, value}}};
}

constexpr std::string_view kOwnDescriptor = "Concerns only the program's own descriptor.";

}  // namespace

CallSection descriptor_rows() {
  return {
      "Descriptors",
      {
          simulated({"read readv recvfrom recvmsg"}, handler<&Transfers::read>,
                    "pipe_ends socket_pair vectors scattered_transfers",
                    "Waits in simulated time. `/dev/urandom` gives bytes from the seed."),
          simulated(
              {"write writev pwrite64 pwritev sendto sendmsg"}, handler<&Transfers::write>,
              "blocking_writes_are_whole offsets vectors socket_pair scattered_transfers",
              "Goes to the simulated disk, the simulated network or the log, and waits in simulated time."),
          simulated({"poll ppoll select pselect6 epoll_wait epoll_pwait"}, handler<&Polling::wait>,
                    "timeouts polling_calls", "Waits in simulated time."),
          simulated({"epoll_ctl"}, wake_waiters, "edge_trigger", "May wake a waiting thread."),
          simulated(
              {"close"}, handler<&Descriptors::close>, "pipe_ends ends_of_waits",
              "A call of another thread that waits on the descriptor goes on, and keeps the file open."),
          simulated({"close_range"}, handler<&Descriptors::close_range>, "duplicates", "As `close`."),
          simulated({"dup2 dup3"}, handler<&Descriptors::replace>, "duplicates",
                    "As `close`, for the descriptor that is replaced."),
          passed_on({"dup pipe pipe2 eventfd eventfd2 epoll_create epoll_create1"},
                    "duplicates new_descriptors", "The new descriptor leads nowhere outside the program."),
          refused({"epoll_pwait2"}, ENOSYS, "Programs fall back to `epoll_pwait`, as before Linux 5.11."),
          refused({"io_uring_setup"}, ENOSYS, "Programs fall back to ordinary calls, as in most containers."),

          passed_on(fcntl_command("F_DUPFD", F_DUPFD), "duplicates", kOwnDescriptor),
          passed_on(fcntl_command("F_DUPFD_CLOEXEC", F_DUPFD_CLOEXEC), "duplicates", kOwnDescriptor),
          passed_on(fcntl_command("F_GETFD", F_GETFD), "descriptor_flags", kOwnDescriptor),
          passed_on(fcntl_command("F_SETFD", F_SETFD), "descriptor_flags", kOwnDescriptor),
          simulated(fcntl_command("F_GETFL", F_GETFL), handler<&Files::get_flags>,
                    "descriptor_flags direct_writes", "Also shows the simulated `O_DIRECT`."),
          simulated(fcntl_command("F_SETFL", F_SETFL), handler<&Descriptors::change_flags>,
                    "duplicates_share_flags", "Decides whether later calls wait."),
          simulated(fcntl_command("F_SETOWN", F_SETOWN), handler<&Signals::set_owner>, "io_signals",
                    "The process gets SIGIO. A process group is refused."),
          simulated(fcntl_command("F_GETOWN", F_GETOWN), handler<&Signals::get_owner>, "io_signals",
                    "Gives the simulated process ID."),
          simulated(fcntl_command("F_GETOWN_EX", F_GETOWN_EX), handler<&Signals::get_owner>, "io_signals",
                    "As `F_GETOWN`."),
          passed_on(fcntl_command("F_GETPIPE_SZ", F_GETPIPE_SZ), "pipe_size", kOwnDescriptor),
          simulated(fcntl_command("F_SETPIPE_SZ", F_SETPIPE_SZ), wake_waiters, "pipe_size",
                    "May wake a waiting writer."),
          passed_on(fcntl_command("F_ADD_SEALS", F_ADD_SEALS), "memory_files", kOwnDescriptor),
          passed_on(fcntl_command("F_GET_SEALS", F_GET_SEALS), "memory_files", kOwnDescriptor),
          ignored(fcntl_command("F_SET_RW_HINT", F_SET_RW_HINT), "hints",
                  "Only tells a real disk where to place data."),
          refused({"fcntl"}, EINVAL, "Leases and directory notifications are not simulated."),

          simulated(ioctl_command("FIONBIO", FIONBIO), handler<&Descriptors::change_flags>,
                    "descriptor_flags", "As `F_SETFL`."),
          simulated(ioctl_command("FIOASYNC", FIOASYNC), handler<&Descriptors::change_flags>, "io_signals",
                    "As `F_SETFL`."),
          passed_on(ioctl_command("FIOCLEX", FIOCLEX), "descriptor_flags", kOwnDescriptor),
          passed_on(ioctl_command("FIONCLEX", FIONCLEX), "descriptor_flags", kOwnDescriptor),
          passed_on(ioctl_command("TCGETS", TCGETS), "no_terminal",
                    "The standard streams are pipes, so `isatty` is false."),
          passed_on(ioctl_command("TIOCGWINSZ", TIOCGWINSZ), "no_terminal", "As `TCGETS`."),
          simulated(ioctl_command("TIOCGPGRP", TIOCGPGRP), deny_terminal, "no_terminal",
                    "There is no controlling terminal."),
          simulated(ioctl_command("TIOCSPGRP", TIOCSPGRP), deny_terminal, "no_terminal", "As `TIOCGPGRP`."),
          refused({"ioctl"}, ENOTTY, "Terminals and devices are not simulated."),
      }};
}

}  // namespace pawl::sim::external
