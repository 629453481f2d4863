// The hosts that run one command of the user's to its end: `setup`, `check` and the drivers. A command that a
// fault has killed starts again.

#include "sim/programs/roles/role.h"

namespace pawl::sim::external {
namespace {

class CommandRole : public Role {
 public:
  CommandRole(const Boot& boot, Phase phase) : Role(boot), phase_(phase) {}

 protected:
  void direct() override {
    if (run_.faults.was_setup_interrupted()) {
      host_.remove();
      state_.is_done = true;
    }
    if (!state_.is_done && run_.phase() >= phase_) keep_running();
  }

  void on_end(Slot, const ProcessOutput& output) override {
    state_.is_done = true;
    // The status of a test suite that is cut short is no verdict. The run is unknown instead.
    end_command(output, output.end, host_.was_terminated() && state_.was_cut_short && !setup_.has_model);
  }

 private:
  /// The command starts in this phase.
  Phase phase_;
};

/// A driver is a command that the run stops in the end.
class DriverRole final : public CommandRole {
 public:
  explicit DriverRole(const Boot& boot) : CommandRole(boot, Phase::Driving) {}

 private:
  void direct() override {
    if (run_.phase() < Phase::Stopping) return CommandRole::direct();
    state_.is_done = stop();
  }
};

}  // namespace

std::unique_ptr<Role> make_command_role(const Role::Boot& boot) {
  const bool is_setup = boot.run.cluster.hosts[boot.index].role == HostSetup::Role::Setup;
  return std::make_unique<CommandRole>(boot, is_setup ? Phase::Setup : Phase::Checking);
}

std::unique_ptr<Role> make_driver_role(const Role::Boot& boot) { return std::make_unique<DriverRole>(boot); }

}  // namespace pawl::sim::external
