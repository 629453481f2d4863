// The host `tool` runs each single command under test once, as an action, and then the check.

#include "sim/linux/base/text.h"
#include "sim/programs/roles/operated_role.h"

namespace pawl::sim::external {
namespace {

class ToolRole final : public OperatedRole {
 public:
  explicit ToolRole(const Boot& boot) : OperatedRole(boot) {
    // A power cut has ended the command.
    if (is_in_action()) end_action(true);
  }

 private:
  void direct() override {
    if (!host_.machine().has_durable_files() || !perform_actions()) return;
    const bool is_cancelled = run_.faults.was_setup_interrupted();
    state_.is_done =
        run_.phase() < Phase::Driving || is_cancelled || run_.faults.next_action(index_) == nullptr;
    if (run_.phase() != Phase::Checking || is_cancelled || state_.has_checked || host_.is_running()) return;
    host_.note("runs the check: " + excerpt(setup_.command, 300));
    host_.start(setup_.command,
                {.count = 1, .follows_interruption = state_.action_command == ActionCommand::Interrupted});
  }

  void on_end(Slot slot, const ProcessOutput& output) override {
    if (slot == Slot::kMain) {
      state_.has_checked = true;
      return end_command(output, "ran the check, which " + output.end, false);
    }
    const bool is_interrupted = judge_action(output, run_.faults.was_service_interrupted());
    faults_.end_action(output.exit_code == 0);
    end_action(is_interrupted);
  }

  /// An interrupted command does not start over, because what it has left is to be checked.
  void end_action(bool is_interrupted) override {
    state_.action_command = is_interrupted ? ActionCommand::Interrupted : ActionCommand::Idle;
    complete_action();
  }
};

}  // namespace

std::unique_ptr<Role> make_tool_role(const Role::Boot& boot) { return std::make_unique<ToolRole>(boot); }

}  // namespace pawl::sim::external
