// A server runs from the start of the run to its end, and starts again after each fault.

#include <algorithm>

#include "sim/programs/roles/operated_role.h"
#include "sim/programs/roles/test_commands.h"

namespace pawl::sim::external {
namespace {

/// The pauses before a failed action, or a spoilt start, is tried again.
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
    state_.has_come_up = state_.has_come_up || host_.has_come_up();
    if (is_in_action()) return;
    const Phase phase = run_.phase();
    if (!state_.is_done &&
        (phase == Phase::Starting || phase == Phase::Recovering || phase == Phase::StoppingMembers))
      state_.is_done = host_.check_readiness();
    state_.was_ready = state_.was_ready || state_.is_done;
    if ((phase == Phase::Driving && run_.style.kind != RunStyle::Kind::Calm) ||
        (phase == Phase::StoppingMembers && state_.is_done))
      host_.probe_leader();
  }

  void on_end(Slot slot, const ProcessOutput& output) override {
    if (slot == Slot::kMain) return on_exit(output);
    if (slot != Slot::kSide) return tests_.on_end(slot, output);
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
    state_.is_done = false;
  }

  /// Returns whether the rules of a Compose service excuse the exit.
  bool ends_as_service(const ProcessOutput& output) {
    if (!setup_.container || host_.was_terminated() || host_.may_leave()) return false;
    if (output.exit_code == 0 && setup_.service.may_finish) {
      run_.members.set({&index_, 1}, Membership::Gone);
      run_.service.excuse(index_);
      return true;
    }
    // A fault has spoilt `docker compose up`, so the operator runs it again.
    if (setup_.restart_delay || run_.phase() != Phase::Starting || run_.faults.sites_end() == SimTime{})
      return false;
    host_.restart_at(host_.now() + kLiveRetryDelay.ns);
    return true;
  }

  /// An interrupted command starts over.
  void end_action(bool is_interrupted) override {
    state_.action_command = is_interrupted ? ActionCommand::Interrupted : ActionCommand::Idle;
    has_command_ended_ = !is_interrupted;
  }

  bool is_steady() override { return !setup_.has_test_commands && OperatedRole::is_steady(); }

  TestCommands tests_{run_, index_, host_};
};

}  // namespace

std::unique_ptr<Role> make_server_role(const Role::Boot& boot) { return std::make_unique<ServerRole>(boot); }

}  // namespace pawl::sim::external
