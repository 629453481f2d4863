// A server runs from the start of the run to its end, and starts again after each fault.

#include <algorithm>

#include "sim/programs/roles/operated_role.h"
#include "sim/programs/roles/service_hooks.h"
#include "sim/programs/roles/test_commands.h"

namespace pawl::sim::external {
namespace {

/// The pauses before a failed action is tried again.
constexpr Duration kActionRetryDelay = milliseconds(500);
constexpr Duration kLiveRetryDelay = seconds(2);
constexpr Duration kRestartWhileLeaving = seconds(5);

class ServerRole final : public OperatedRole {
 public:
  explicit ServerRole(const Boot& boot) : OperatedRole(boot) {
    // A power cut has ended the command of an action.
    if (is_in_action()) end_action(true);
  }

 private:
  void direct() override {
    if (may_start() && perform_actions()) direct_server();
    if (setup_.has_test_commands) tests_.direct();
  }

  bool may_start() {
    // A power cut at the first site would lose nothing before the files are durable.
    if (host_.has_ended() || (!host_.machine().has_durable_files() && run_.faults.watches_disks()))
      return false;
    const auto is_ready = [&](std::size_t other) {
      return run_.hosts[other].is_done || run_.members.of(other) == Membership::Gone;
    };
    const auto is_up = [&](std::size_t other) { return run_.hosts[other].has_come_up || is_ready(other); };
    return state_.start_count > 0 || run_.phase() != Phase::Starting ||
           (std::ranges::all_of(setup_.after, is_ready) && std::ranges::all_of(setup_.after_start, is_up));
  }

  void direct_server() {
    const Membership membership = run_.members.of(index_);
    const bool must_stop = membership == Membership::Gone || run_.stops.keeps_down(index_);
    if (must_stop && (!host_.is_running() || stop())) state_.is_done = false;
    if (must_stop || membership == Membership::Awaited) return;
    if ((membership == Membership::Removed && !host_.is_running()) || !keep_running()) return;
    if (!hooks_.complete_start()) return;
    state_.has_come_up = state_.has_come_up || host_.has_come_up();
    if (is_in_action()) return;
    const Phase phase = run_.phase();
    if (!state_.is_done &&
        (phase == Phase::Starting || phase == Phase::Recovering || phase == Phase::StoppingMembers))
      state_.is_done = is_ready();
    state_.was_ready = state_.was_ready || state_.is_done;
    if ((phase == Phase::Driving && run_.style.kind != RunStyle::Kind::Calm) ||
        (phase == Phase::StoppingMembers && state_.is_done))
      host_.probe_leader();
  }

  bool is_ready() {
    if (state_.is_periodic && setup_.service.may_be_silent) return true;
    if (run_.phase() == Phase::Recovering && must_prove_its_start() &&
        host_.now() < host_.started_at() + kHealthyRunTime.ns)
      return false;
    const bool is_ready = host_.check_readiness(run_.phase() == Phase::Starting);
    if (host_.is_unhealthy() && setup_.service.is_health_awaited && run_.phase() == Phase::Starting &&
        !has_fault_struck())
      run_.phases.fail_unhealthy(index_);
    return is_ready;
  }

  /// A service that has exited since the faults began may be in a loop of restarts. So may one that shows
  /// nothing but that it runs.
  bool must_prove_its_start() {
    if (setup_.service.name.empty() || state_.is_periodic) return false;
    return state_.has_exited_after_fault || (setup_.service.may_be_silent && state_.start_count > 1 &&
                                             !host_.machine().network().is_listening(0));
  }

  bool has_fault_struck() const { return !run_.record.events().faults.empty(); }

  bool prepare_stop() override { return hooks_.prepare_stop(); }

  void on_end(Slot slot, const ProcessOutput& output) override {
    if (slot == Slot::kMain) return on_exit(output);
    if (slot != Slot::kSide) return hooks_.on_end(slot, output) ? void() : tests_.on_end(slot, output);
    if (is_in_action()) {
      const Duration pause = run_.faults.next_action(index_)->is_live ? kLiveRetryDelay : kActionRetryDelay;
      if (output.exit_code != 0) retry_action_at_ = host_.now() + pause.ns;
      return end_action(judge_action(output, false));
    }
    host_.machine().remove(Slot::kSide);
    if (host_.is_probing_leader()) return host_.end_leader_probe(output);
    state_.is_done = host_.end_readiness_check(output);
  }

  void on_exit(const ProcessOutput& output) {
    finish_history(false);
    host_.note(output.end);
    if (run_.members.is_member(index_) && !ends_as_service(output)) host_.judge_exit(output);
    if (run_.members.of(index_) == Membership::Leaving)
      host_.restart_at(host_.now() + kRestartWhileLeaving.ns);
    host_.remove();
    state_.is_done = state_.is_periodic && setup_.service.may_be_silent;
  }

  /// Returns whether the exit is the end of a Compose service that may finish.
  bool ends_as_service(const ProcessOutput& output) {
    if (setup_.service.name.empty() || host_.was_terminated() || host_.may_leave()) return false;
    state_.has_exited = true;
    state_.has_exited_after_fault = has_fault_struck();
    if (output.exit_code != 0) return false;
    if (!setup_.service.may_finish) {
      state_.is_periodic = state_.is_periodic || !has_fault_struck();
      return false;
    }
    if (has_fault_struck() && !setup_.service.is_one_shot && !run_.endings.ends_without_faults(index_))
      run_.phases.fail_gone(index_);
    run_.members.set({&index_, 1}, Membership::Gone);
    run_.service.excuse(index_);
    return true;
  }

  /// An interrupted command starts over.
  void end_action(bool is_interrupted) override {
    state_.action_command = is_interrupted ? ActionCommand::Interrupted : ActionCommand::Idle;
    has_command_ended_ = !is_interrupted;
  }

  bool is_steady() override { return !setup_.has_test_commands && OperatedRole::is_steady(); }

  ServiceHooks hooks_{run_, index_, host_};
  TestCommands tests_{run_, index_, host_};
};

}  // namespace

std::unique_ptr<Role> make_server_role(const Role::Boot& boot) { return std::make_unique<ServerRole>(boot); }

}  // namespace pawl::sim::external
