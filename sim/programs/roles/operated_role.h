#pragma once
// A host on which an operator performs actions: a server, or the host `tool`.

#include <cstdint>

#include "sim/programs/roles/role.h"

namespace pawl::sim::external {

class OperatedRole : public Role {
 public:
  using Role::Role;

 protected:
  using ActionCommand = HostState::ActionCommand;

  /// Works on the action that is due. Returns false while that keeps the host's own command stopped.
  bool perform_actions();
  bool is_in_action() const { return state_.action_command == ActionCommand::Running; }
  /// The command of the action has ended, and is removed. Returns whether a fault has interrupted it.
  bool judge_action(const ProcessOutput& output, bool is_excused);
  /// The command of the action is over. It runs again unless this completes the action.
  virtual void end_action(bool is_interrupted) = 0;
  /// Completes the action, and gives the host its new command if the action has one.
  void complete_action();

  void on_output(Slot slot, const Output& output) override;
  void on_killed() override;
  bool is_steady() override;

  /// The command of the current action has ended without an interruption.
  bool has_command_ended_ = false;
  /// The command of an action does not start again before this time.
  std::int64_t retry_action_at_ = 0;

 private:
  void run_action_command(const OperatorAction& action);

  /// The time at which a live action that still hangs is killed, to be tried again.
  std::int64_t give_up_action_at_ = kNoDeadline;
};

}  // namespace pawl::sim::external
