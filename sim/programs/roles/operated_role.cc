#include "sim/programs/roles/operated_role.h"

#include <fmt/format.h>

#include "sim/linux/base/text.h"

namespace pawl::sim::external {

bool OperatedRole::perform_actions() {
  const SimTime due = run_.faults.time_of_action(index_);
  if (run_.now() < due) {
    host_.wake_at(due);
    return true;
  }
  const OperatorAction& action = *run_.faults.next_action(index_);
  if (action.takes_turns() && run_.faults.host_in_turn() != index_) return true;
  run_.faults.begin_action(index_);
  if (!action.is_live) {
    state_.is_done = false;
    if (!stop()) return false;
    if (faults_.on_interruption("was stopped by an action")) step_.is_stopped_by_action = true;
  }
  if (action.command.empty() || has_command_ended_) {
    complete_action();
    return true;
  }
  run_action_command(action);
  return action.is_live;
}

void OperatedRole::complete_action() {
  has_command_ended_ = false;
  if (const std::string& command = run_.faults.next_action(index_)->restart_with; !command.empty())
    state_.command = command;
  run_.faults.complete_action(index_);
}

void OperatedRole::run_action_command(const OperatorAction& action) {
  constexpr Duration kLiveAttemptTime = seconds(30);
  if (is_in_action() && host_.now() >= give_up_action_at_) {
    host_.note("the action is killed, because it has not ended in time");
    host_.machine().remove(Slot::kSide);
    end_action(true);
  }
  if (is_in_action()) return;
  if (host_.now() < retry_action_at_) return host_.wake_by(retry_action_at_);
  host_.note("an operator runs: " + excerpt(action.command, 300));
  // The sites and holds of a live command would be taken for those of the server beside it.
  host_.start_beside(action.command,
                     {.count = state_.start_count,
                      .sites = action.is_live ? nullptr : faults_.observer(),
                      .follows_interruption = state_.action_command == ActionCommand::Interrupted,
                      .holds = action.is_live ? nullptr : holds_});
  faults_.take_struck_request();
  state_.action_command = ActionCommand::Running;
  // A fault may leave it waiting forever.
  give_up_action_at_ =
      action.is_live && run_.phase() == Phase::Driving ? host_.now() + kLiveAttemptTime.ns : kNoDeadline;
}

bool OperatedRole::judge_action(const ProcessOutput& output, bool is_excused) {
  const bool is_live = run_.faults.next_action(index_)->is_live;
  const bool was_disturbed = is_live || host_.machine().command(Slot::kSide)->has_seen_disk_error() ||
                             faults_.take_struck_request() || is_excused;
  host_.machine().remove(Slot::kSide);
  const ExitStatus status = status_of({.exit_code = output.exit_code, .was_disturbed = was_disturbed});
  if (status == ExitStatus::Excused)
    host_.note(
        fmt::format("the action {}{}", output.end, is_live ? ", and is tried again" : " after a fault"));
  if (status == ExitStatus::Failed)
    host_.fail_by_exit(command_obligation(setup_), "ran an action that " + output.end);
  return status == ExitStatus::Excused;
}

void OperatedRole::on_output(Slot slot, const Output& output) {
  if (slot == Slot::kMain || (slot == Slot::kSide && is_in_action()))
    host_.judge_signals(output.process.fatal_signals);
}

void OperatedRole::on_killed() {
  state_.is_done = false;
  if (is_in_action()) end_action(true);
}

bool OperatedRole::is_steady() {
  return Role::is_steady() && run_.faults.next_action(index_) == nullptr &&
         (host_.is_running() || run_.members.of(index_) == Membership::Gone);
}

}  // namespace pawl::sim::external
