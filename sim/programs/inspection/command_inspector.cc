#include "sim/programs/inspection/command_inspector.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

#include "sim/cli/complain.h"
#include "sim/cli/interrupt.h"
#include "sim/isolation/child_activity.h"
#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {
namespace {

/// A command that waits for its input and for something else gets this long for the latter.
constexpr Duration kTimeBeforeInput = seconds(1);

/// Repeats a read or a write on one of the user's streams until it has a result.
template <class Transfer>
ssize_t transfer_with_user(pollfd stream, const Transfer& transfer) {
  note_waiting_for_user(true);
  ssize_t count = 0;
  while ((count = transfer()) < 0 && (errno == EINTR || errno == EAGAIN)) poll(&stream, 1, -1);
  note_waiting_for_user(false);
  return count;
}

/// False if nobody reads that stream any more.
bool show_to_user(int stream, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count =
        transfer_with_user({stream, POLLOUT, 0}, [&] { return ::write(stream, bytes.data(), bytes.size()); });
    if (count < 0) return false;
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return true;
}

void pass_users_input(Process& process) {
  std::string bytes(64U << 10U, '\0');
  const ssize_t count = transfer_with_user({STDIN_FILENO, POLLIN, 0},
                                           [&] { return ::read(STDIN_FILENO, bytes.data(), bytes.size()); });
  count > 0 ? process.write_input({bytes.data(), static_cast<std::size_t>(count)}) : process.end_input();
}

class CommandInspector final : public Inspector {
 public:
  CommandInspector(const Request& request, std::vector<std::string> words)
      : Inspector(request), words_(std::move(words)) {
    if (!words_.empty()) return;
    words_ = {"sh"};
    // Its streams are pipes, so it would neither prompt nor survive an error, and it can control no jobs.
    if (isatty(STDIN_FILENO) == 1) words_.insert(words_.end(), {"-i", "+m"});
  }

 private:
  bool should_stop() override { return is_interrupted(); }
  void adapt_repeat(RunSettings& settings) override { stop_after_step(settings, target().step); }
  void begin_repeat(RunParts&) override {}

  void end_repeat(RunParts& run, const RunResult& result, const Linger& linger) override {
    if (result.is_unsupported) return;
    announce_moment();
    run.faults.stop_new_faults();
    run.phases.freeze();
    HostState& state = run.hosts[target().host];
    state.run_users_command = [this, &state](Host& host) { return run_command(host, state); };
    if (state.machine == nullptr)
      complain(fmt::format("{} has no power, so the command waits for its next start", host_name()));
    const auto goes_on = [this] { return status().stage != Stage::Over; };
    try {
      linger(HostId{target().host + 1U}, goes_on);
      if (goes_on()) fail(kUnknown, "the command waits for something that can no longer happen");
    } catch (const CannotSimulate& error) {
      fail(kDamaged, error.what());
    }
  }

  /// Returns whether the command has run.
  bool run_command(Host& host, const HostState& state) {
    HostMachine& machine = host.machine();
    if (status().stage == Stage::Over) return false;
    if (!std::exchange(has_started_, true))
      machine.start(HostMachine::kUser, {}, {.count = state.start_count, .users_words = &words_});
    RunningCommand* const command = machine.command(HostMachine::kUser);
    if (command == nullptr) {
      fail(kUnknown, fmt::format("{} has been restarted, which has ended the command", host_name()));
      return false;
    }
    for (bool has_run = false;; has_run = true) {
      if (needs_input(host)) pass_users_input(command->disturb());
      const std::optional<RunningCommand::Output> output = machine.run(HostMachine::kUser);
      if (!output) return has_run;
      if (!take_output(output->process)) return true;
      // Much output is no mistake here.
      if (output->process.is_endless) command->disturb();
    }
  }

  /// Returns false if the command is over.
  bool take_output(const ProcessOutput& output) {
    input_wait_ = output.input_wait;
    // A shell's prompt is on standard error, and follows the output of its last command.
    if (!show_to_user(STDOUT_FILENO, output.standard_output) ||
        !show_to_user(STDERR_FILENO, output.standard_error))
      end_with(128 + SIGPIPE);
    else if (!output.end.empty())
      end_with(output.exit_code);
    return status().stage != Stage::Over;
  }

  /// Input is read only when the command waits for it, so the speed of typing changes nothing.
  bool needs_input(Host& host) {
    if (input_wait_ == InputWait::None) return false;
    if (input_at_ == kNoDeadline) input_at_ = host.now() + kTimeBeforeInput.ns;
    if (input_wait_ == InputWait::AmongOthers && host.now() < input_at_) {
      host.wake_by(input_at_);
      return false;
    }
    input_at_ = kNoDeadline;
    return true;
  }

  std::vector<std::string> words_;
  bool has_started_ = false;
  InputWait input_wait_ = InputWait::None;
  /// It is on the clock of the host's programs.
  std::int64_t input_at_ = kNoDeadline;
};

}  // namespace

std::unique_ptr<Inspector> make_command_inspector(const Inspector::Request& request,
                                                  std::vector<std::string> words) {
  return std::make_unique<CommandInspector>(request, std::move(words));
}

}  // namespace pawl::sim::external
