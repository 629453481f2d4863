#include "sim/linux/threads/crash_watch.h"

#include <fmt/format.h>
#include <sys/ptrace.h>
#include <sys/wait.h>

#include <cstring>

#include "sim/linux/memory/core_file.h"
#include "sim/linux/threads/signals.h"

namespace pawl::sim::external {
namespace {

/// An abort within this time is taken for the answer to a disk error.
constexpr std::int64_t kAbortDelayMax = kSecond;
/// Of one command. A scenario may allow a worker to crash again and again.
constexpr int kCoreFilesMax = 3;

}  // namespace

bool is_crash_signal(int signal) {
  return signal == SIGSEGV || signal == SIGBUS || signal == SIGILL || signal == SIGFPE || signal == SIGABRT;
}

CrashWatch::CrashWatch(const ProcessSetup& setup, ThreadTable& threads, const VirtualClock& clock,
                       const Files& files)
    : threads_(threads),
      clock_(clock),
      files_(files),
      disk_(setup.directory),
      core_prefix_(setup.core_prefix),
      first_process_(threads.groups().front().id) {}

void CrashWatch::on_signal(const Thread& thread, int signal) {
  if (!is_crash_signal(signal)) return;
  siginfo_t info{};
  ptrace(PTRACE_GETSIGINFO, thread.tid, nullptr, &info);
  // Only the kernel's own signals have a positive code.
  if (info.si_code <= 0 && info.si_code != SI_TIMER && info.si_pid != thread.group->id)
    targets_.insert(thread.group->id);
  if (core_prefix_.empty() || targets_.contains(thread.group->id) || core_count_ == kCoreFilesMax ||
      !has_default_action(*thread.group, signal))
    return;
  ++core_count_;
  write_core_file(threads_, thread, {core_prefix_, disk_, signal});
}

void CrashWatch::on_death(const Thread& thread, int status) {
  const Group& process = *thread.group;
  if (process.id == first_process_) has_left_processes_ = threads_.groups().size() > 1;
  if (!WIFSIGNALED(status) || !is_crash_signal(WTERMSIG(status)) || targets_.contains(process.id)) return;
  const std::optional<std::int64_t> error_at = files_.last_disk_error();
  signals_.push_back({.program = process.program,
                      .name = fmt::format("SIG{}", sigabbrev_np(WTERMSIG(status))),
                      .is_of_first_process = process.id == first_process_,
                      .is_abort = WTERMSIG(status) == SIGABRT,
                      .follows_disk_error = error_at && clock_.now() - *error_at <= kAbortDelayMax});
}

void CrashWatch::move_to(ProcessOutput& output) {
  output.fatal_signals = std::exchange(signals_, {});
  output.has_left_processes = has_left_processes_;
}

void CrashWatch::write_core_files(const std::string& prefix) {
  for (const Thread& thread : threads_)
    if (thread.id == thread.group->id) write_core_file(threads_, thread, {prefix, disk_, 0});
}

}  // namespace pawl::sim::external
