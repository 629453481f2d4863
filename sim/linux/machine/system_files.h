#pragma once
// Files through which the real machine would show, and what the program finds in their place.

#include <map>
#include <string>
#include <string_view>

#include "sim/linux/files/file_status.h"
#include "sim/linux/machine/machine.h"
#include "sim/linux/machine/proc_files.h"

namespace pawl::sim::external {

class SystemFiles {
 public:
  SystemFiles(const ProcessSetup& setup, Tracer& tracer, const Paths& paths, const ProcFiles& proc,
              FileStatus& status, Machine& machine);

  /// Answers a call that opens or looks up one of these files. False for any other.
  bool handle(Thread& thread);

 private:
  struct Substitute {
    std::string content;
    std::string name = "pawl-file";
    bool is_writable = false;
    /// Made on first use.
    FileDescriptor file{};
  };

  std::string path_of(const Thread& thread) const;
  std::optional<std::string> current_content_of(const Thread& thread, const std::string& path) const;
  int descriptor_of(Substitute& substitute);
  void look_up_substitute(Thread& thread, Substitute& substitute);
  bool is_hidden(const Thread& thread, std::string_view path) const;
  void open_substitute(Thread& thread, Substitute& substitute);

  Tracer& tracer_;
  const Paths& paths_;
  const ProcFiles& proc_;
  FileStatus& status_;
  Machine& machine_;
  bool is_networked_;
  std::string cpu_times_ = "cpu  0 0 0 0 0 0 0 0 0 0\n";
  std::map<std::string, Substitute> substitutes_;
};

}  // namespace pawl::sim::external
