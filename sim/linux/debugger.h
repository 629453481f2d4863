#pragma once
// Serves gdb's remote protocol for one program of a host. While gdb has stopped the program, the call into
// the supervisor does not return, so the whole run waits. Nothing that gdb asks for changes the run.

#include <memory>
#include <string>

#include "sim/linux/base/file_descriptor.h"

namespace pawl::sim::external {

class DebuggerHost {
 public:
  virtual ~DebuggerHost() = default;

  /// There is a process to attach to. Waits for gdb, and returns the socket to it.
  virtual FileDescriptor connect() = 0;
  virtual void on_disconnect(bool lets_run_go_on) = 0;
  /// Says where the run is.
  virtual std::string moment() const = 0;
};

/// It must be given to each command of its host from the start of the run, and outlive them.
class Debugger {
 public:
  virtual ~Debugger() = default;

  // All of these are called between two steps.
  /// Stops the program for gdb, or arranges that for its start. Otherwise it returns why it cannot.
  virtual std::string attach() = 0;
  /// Attaches if a process is about to crash or the program to exit, or else if a thread loops endlessly.
  virtual void attach_at_failure(bool is_endless_loop) = 0;
  /// Notices that the user has pressed Ctrl-C, or that the program has ended.
  virtual void between_steps() = 0;
  /// Shows the text in gdb, may stop the program once more, and ends it. Returns false if gdb is not there.
  virtual bool end_run(const std::string& text, bool stops) = 0;
};

/// `process` is an ID, the name of a program, or empty for the host's busiest program.
std::unique_ptr<Debugger> make_debugger(DebuggerHost& host, std::string process);

}  // namespace pawl::sim::external
