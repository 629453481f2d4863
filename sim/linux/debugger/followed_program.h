#pragma once
// The program that gdb sees: a process, and all that have been forked from it without executing another file.
// They have their code at the same addresses, so gdb can take their threads for those of one process.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

class FollowedProgram {
 public:
  // All commands of the host tell these.
  void add_command(ThreadTable& command);
  void remove_command(const ThreadTable& command);
  void on_exec(const Group& process);
  void on_fork(const Group& parent, const Group& child);
  void on_resume(const Group& process) { ++resume_counts_[layout_of(process)]; }

  /// The main thread of the process that `wanted` means, as for make_debugger(). It is null if there is none.
  Thread* choose(const std::string& wanted) const;
  /// Whether `wanted` allows this process.
  static bool matches(const Group& process, const std::string& wanted);
  /// The host's processes, for a message.
  std::string listing() const;

  void follow(const Group& process);
  /// Makes the next start of the program with this name the successor.
  void await(const std::string& name);
  /// Whether the program has ended, and this process is a later start of it.
  bool is_successor(const Group& process) const;
  bool contains(const Group& process) const { return layout_ != 0 && layout_of(process) == layout_; }
  const std::string& name() const { return name_; }
  /// In the order of their IDs.
  std::vector<Thread*> threads() const;
  /// It is null if the program has no such thread.
  Thread* find(std::uint64_t id) const;

 private:
  /// Numbers the executions of files on the host from 1. A process that has executed none yet has 0.
  int layout_of(const Group& process) const;

  /// Oldest first.
  std::vector<ThreadTable*> commands_;
  std::map<pid_t, int> layouts_;
  std::map<int, std::uint64_t> resume_counts_;
  int last_layout_ = 0;
  int layout_ = 0;
  std::string name_;
};

}  // namespace pawl::sim::external
