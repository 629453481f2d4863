#include "sim/programs/roles/service_hooks.h"

#include <fmt/format.h>

#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

constexpr Duration kHookRetryDelay = seconds(2);

}  // namespace

bool ServiceHooks::complete_start() {
  if (!state_.has_run_start_hooks && host_.setup().container)
    state_.has_run_start_hooks = run_all(host_.setup().container->post_start);
  return state_.has_run_start_hooks || !host_.setup().container;
}

bool ServiceHooks::prepare_stop() {
  if (host_.setup().container && !run_all(host_.setup().container->pre_stop)) return false;
  state_.has_run_start_hooks = false;
  return true;
}

bool ServiceHooks::run_all(const std::vector<std::string>& commands) {
  if (running_ && host_.runs(*running_)) return false;
  if (commands_ != &commands || start_count_ != state_.start_count) ended_count_ = 0;
  commands_ = &commands;
  start_count_ = state_.start_count;
  if (ended_count_ == commands.size()) return true;
  if (host_.now() < retry_at_) return false;
  host_.note("runs the hook: " + excerpt(commands[ended_count_], 300));
  running_ = host_.start_exec(commands[ended_count_]);
  return false;
}

bool ServiceHooks::on_end(Host::Slot slot, const ProcessOutput& output) {
  if (!running_ || running_->slot != slot || !host_.runs(*running_)) return false;
  running_.reset();
  host_.machine().release(slot, output);
  host_.note("the hook " + output.end);
  const bool was_disturbed = std::ranges::any_of(run_.record.events().faults, [](const StruckFault& fault) {
    return fault.source == StruckFault::Source::Timer || fault.source == StruckFault::Source::Site;
  });
  if (output.exit_code != 0 && !was_disturbed)
    host_.fail_by_exit(
        command_obligation(host_.setup()),
        fmt::format("ran the hook `{}`, which {}", excerpt((*commands_)[ended_count_], 100), output.end));
  // The first start is not complete without its hooks, so the operator tries again after a fault.
  if (output.exit_code != 0 && was_disturbed && run_.phase() == Phase::Starting)
    retry_at_ = host_.now() + kHookRetryDelay.ns;
  else
    ++ended_count_;
  return true;
}

}  // namespace pawl::sim::external
