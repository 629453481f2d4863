#pragma once
// Decides when the program stops for gdb, and serves gdb until it lets the program go on.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sim/linux/debugger.h"
#include "sim/linux/debugger/gdb_connection.h"
#include "sim/linux/debugger/gdb_queries.h"
#include "sim/linux/debugger/run_control.h"

namespace pawl::sim::external {

class GdbSession final : public Debugger {
 public:
  GdbSession(DebuggerHost& host, std::string process) : host_(host), wanted_(std::move(process)) {}

  std::string attach() override;
  void attach_at_failure(bool is_endless_loop) override;
  void between_steps() override;
  bool end_run(const std::string& text, bool stops) override;

  // The supervisors of the host use these.
  FollowedProgram& program() { return program_; }
  /// Takes the place of SpinLoops::resume.
  std::optional<int> resume(Kernel& kernel, SpinLoops& spins, Thread& thread, int signal);
  /// As SpinLoops::should_return.
  bool wants_running_thread(bool is_endless);

 private:
  enum class State : std::uint8_t { Idle, AwaitsStart, AwaitsFailure, AwaitsEndlessLoop, Attached, Left };

  bool is_failing(const Thread& thread, int signal) const;
  void stop_before_resume(Thread& thread, int signal);
  void connect(Thread& thread, int signal);
  bool is_interrupted();
  Thread* thread_to_stop() const;
  /// `details` go into the stop reply, and each ends with a semicolon.
  void stop(Thread& thread, int signal, std::string_view details = {});
  void serve(const std::string& stop_reply);
  std::string change_breakpoint(bool adds, std::string_view request);
  std::string change_watchpoint(bool adds, std::string_view request);
  std::string run_monitor_command(std::string_view digits) const;
  void show(const std::string& text) const;
  void leave(bool lets_run_go_on);

  DebuggerHost& host_;
  std::string wanted_;
  State state_ = State::Idle;
  FollowedProgram program_;
  RunControl control_;
  std::optional<GdbConnection> connection_;
  std::optional<GdbQueries> queries_;
  /// With State::AwaitsFailure, the real ID of the process that attach() would have taken before this step.
  pid_t usual_process_ = 0;
  int last_stopped_id_ = 0;
  bool has_found_endless_loop_ = false;
  bool has_interrupt_ = false;
  bool has_told_of_end_ = false;
};

}  // namespace pawl::sim::external
