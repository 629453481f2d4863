// The rows of call_table.h for the machine, its user and its scheduler.

#include <cerrno>

#include "sim/linux/call_table.h"
#include "sim/linux/kernel.h"
#include "sim/linux/machine/user_ids.h"

namespace pawl::sim::external {
namespace {

constexpr std::string_view kReadBack =
    "A thread reads back what it has set, but the seed decides which thread runs.";

}  // namespace

CallSection machine_rows() {
  return {
      "The machine",
      {
          simulated({"getrandom"}, handler<&Machine::get_random>, "random_bytes",
                    "The bytes come from the seed."),
          simulated({"sysinfo"}, handler<&Machine::get_memory>, "machine",
                    "The machine has 8 GiB of free memory."),
          simulated({"uname"}, handler<&Machine::get_names>, "machine",
                    "Linux 6.1, with the name of the simulated host.")
              .on_hosts(),
          refused({"sethostname setdomainname mount umount2 reboot"}, EPERM,
                  "As for a user other than root."),

          simulated({"getuid geteuid getgid getegid"}, get_user_id, "user",
                    "The user and group are `pawl`, with ID 1000, or those of the image.")
              .on_hosts(),
          simulated({"getresuid getresgid"}, get_user_ids, "user", "As `getuid`.").on_hosts(),
          simulated({"getgroups"}, get_more_groups, "user", "Only the user of an image has further groups.")
              .on_hosts(),
          simulated({"setuid setgid setreuid setregid setresuid setresgid setgroups setfsuid setfsgid"},
                    set_user_ids, "changing_the_user",
                    "In an image, the process sees its new IDs. Elsewhere the call succeeds and does "
                    "nothing, so a server "
                    "that is configured to give up root's rights still starts."),
          simulated({"capget"}, get_capabilities, "no_capabilities",
                    "Root in an image sees the capabilities that Docker grants. Other programs have none."),
          ignored({"capset"}, "no_capabilities", "Capabilities decide nothing."),

          simulated({"sched_yield"}, handler<&Polling::yield>, "scheduler",
                    "Other threads run. A thread that keeps yielding sleeps for up to 5 ms."),
          simulated({"sched_getaffinity"}, handler<&Scheduling::get_affinity>, "scheduler",
                    "At first, all simulated CPUs."),
          simulated({"sched_setaffinity"}, handler<&Scheduling::set_affinity>, "scheduler", kReadBack),
          simulated({"getcpu"}, handler<&Scheduling::get_cpu>, "scheduler",
                    "The first CPU on which the thread may run."),
          simulated({"getpriority"}, handler<&Scheduling::get_priority>, "scheduler", "At first, 0."),
          simulated({"setpriority"}, handler<&Scheduling::set_priority>, "scheduler", kReadBack),
          simulated({"sched_getscheduler"}, handler<&Scheduling::get_policy>, "scheduler",
                    "At first, `SCHED_OTHER`."),
          simulated({"sched_setscheduler"}, handler<&Scheduling::set_policy>, "scheduler", kReadBack),
          simulated({"sched_getparam"}, handler<&Scheduling::get_parameter>, "scheduler", "At first, 0."),
          simulated({"sched_setparam"}, handler<&Scheduling::set_parameter>, "scheduler", kReadBack),
          simulated({"sched_rr_get_interval"}, handler<&Scheduling::get_time_slice>, "scheduler", "1 ms."),
          passed_on({"sched_get_priority_min sched_get_priority_max"}, "scheduler",
                    "The same on every Linux."),
          ignored({"sched_setattr ioprio_set"}, "hints",
                  "The seed decides which thread runs, and how long the disk takes."),
          ignored({"ioprio_get"}, "hints", "Says that no priority is set."),
          refused({"sched_getattr"}, ENOSYS, "Programs fall back to `sched_getscheduler`."),
      }};
}

}  // namespace pawl::sim::external
