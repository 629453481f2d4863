#pragma once
// The files of /proc that a networked host has. They describe the simulated machine and processes. Figures of
// memory are fixed, because real ones vary from run to run.

#include <optional>
#include <string>
#include <string_view>

#include "sim/linux/files/file_status.h"

namespace pawl::sim::external {

/// A path such as /proc/self/stat or /proc/ID/stat.
struct ProcessPath {
  /// Null if there is no such process.
  const Group* process = nullptr;
  /// Such as "stat". Empty for the directory itself.
  std::string_view file;
  /// The one that has `process`.
  const ThreadTable* command = nullptr;
};

class ProcFiles {
 public:
  ProcFiles(const ProcessSetup& setup, ThreadTable& threads, const VirtualClock& clock, const Paths& paths,
            FileStatus& status)
      : host_(setup.host),
        cpu_count_(setup.cpu_count),
        threads_(threads),
        clock_(clock),
        paths_(paths),
        status_(status) {}

  /// Nothing if the path is not about a process.
  std::optional<ProcessPath> process_path(const Thread& thread, std::string_view path) const;
  /// Nothing if the host has no such file. `path` is as the program gives it.
  std::optional<std::string> content_of(const Thread& thread, std::string_view path) const;
  /// By the wall clock.
  std::int64_t boot_time() const { return clock_.wall_time() - clock_.now(); }

 private:
  std::optional<std::string> machine_file(std::string_view name) const;
  std::optional<std::string> process_file(const ProcessPath& path) const;
  std::string status_of(const Group& process, std::size_t thread_count) const;
  std::string maps_of(const Group& process) const;

  const NetworkedHost* host_;
  std::uint32_t cpu_count_;
  ThreadTable& threads_;
  const VirtualClock& clock_;
  const Paths& paths_;
  FileStatus& status_;
};

}  // namespace pawl::sim::external
