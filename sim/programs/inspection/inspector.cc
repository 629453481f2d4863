#include "sim/programs/inspection/inspector.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <csignal>
#include <new>

#include "sim/base/strings.h"
#include "sim/cli/complain.h"
#include "sim/linux/base/file_descriptor.h"
#include "sim/programs/plan/cluster.h"

namespace pawl::sim::external {
namespace {

Inspector* g_active_inspector = nullptr;

}  // namespace

Inspector::Inspector(const Request& request)
    : request_(request), finder_(request.moment), status_(new(memory_.address()) Status) {}

Inspector* Inspector::active() { return g_active_inspector; }

ExitCode Inspector::inspect(const RunnerSource& runs, RunSettings settings) {
  // A worker's standard error is usually collected until its run has ended.
  const FileDescriptor errors(fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
  const RunnerSource source = [&]() -> Runner {
    dup2(errors.get(), STDERR_FILENO);
    std::signal(SIGPIPE, SIG_IGN);
    return [this, runner = runs()](const RunSettings& given) { return run_in_worker(runner, given); };
  };
  const Runner runner = isolate(source, 1, request_.isolation)();
  settings.should_stop = [this] { return should_stop(); };
  RunResult result = runner(settings);
  // Only a step timeout gives a violation without an end of the first run.
  if (status_->stage == Stage::FirstRun && result.violation && result.events > 1) {
    stop_after_step(settings, result.events - 1);
    result = runner(settings);
  }
  if (status_->stage != Stage::Over && !result.was_interrupted)
    complain(single_line(result.violation ? message_of(*result.violation) : result.unknown));
  return static_cast<ExitCode>(status_->exit_code.load());
}

RunResult Inspector::run_in_worker(const Runner& runner, RunSettings settings) {
  // After a step timeout the run may start again, but what the user has typed is gone.
  if (status_->stage >= Stage::AtMoment) {
    fail(kUnknown, "a step after the moment did not finish within --step-timeout");
    return {};
  }
  status_->stage = Stage::FirstRun;
  bar_.emplace(Extent{0, std::nullopt});
  settings.progress = [this, outer = settings.progress](const RunProgress& progress) {
    outer(progress);
    note(progress);
  };
  g_active_inspector = this;
  RunResult result = runner(settings);
  g_active_inspector = nullptr;
  bar_.reset();
  // That would end the main process at once, which may still have to wait for gdb.
  if (status_->stage >= Stage::AtMoment) result.is_unsupported = false;
  return result;
}

void Inspector::note(const RunProgress& progress) {
  constexpr std::uint64_t kStepsPerLook = 64;
  const bool is_first_run = status_->stage == Stage::FirstRun;
  if (is_first_run) finder_.note(progress);
  if (progress.stage == RunProgress::Stage::Start) steps_begun_ = 0;
  if (progress.stage != RunProgress::Stage::Event) return;
  if (!is_first_run && status_->stage != Stage::Over) before_step();
  ++steps_begun_;
  now_ = progress.at;
  if (bar_ && steps_begun_ % kStepsPerLook == 0)
    bar_->show(steps_begun_,
               fmt::format("{}: {}", is_first_run ? "finding the moment" : "replaying", current_moment()));
}

bool Inspector::plan_repeat(const Cluster& cluster, const RunResult& first, RunSettings& settings) {
  bar_.reset();
  if (first.is_unsupported) return false;
  std::vector<std::string_view> names;
  for (const HostSetup& host : cluster.hosts)
    if (host.role != HostSetup::Role::Services) names.emplace_back(host.name);
  if (std::ranges::count(names, request_.host) == 0) {
    fail(kUsage,
         fmt::format("there is no host {:?}; the hosts are: {}", request_.host, fmt::join(names, ", ")));
    return false;
  }
  const bool hangs = stops_at_moment(settings);
  const auto step = hangs && finder_.is_violation() ? first.events : finder_.step_in(first);
  if (!step) {
    fail(kUsage, step.error());
    return false;
  }
  const auto host = std::ranges::find(cluster.hosts, request_.host, &HostSetup::name);
  target_ = {static_cast<std::uint32_t>(host - cluster.hosts.begin()), *step, finder_.is_violation(), hangs,
             first.hash};
  status_->has_image = host->container != nullptr;
  status_->stage = Stage::Repeat;
  bar_.emplace(Extent{*step, std::nullopt});
  adapt_repeat(settings);
  return true;
}

void Inspector::announce_moment() {
  bar_.reset();
  complain(fmt::format("{} at {}", request_.host, current_moment()));
  status_->stage = Stage::AtMoment;
}

void Inspector::end_with(int exit_code) {
  status_->exit_code = exit_code;
  status_->stage = Stage::Over;
}

void Inspector::fail(ExitCode exit_code, const std::string& reason) {
  bar_.reset();
  complain(single_line(reason));
  end_with(exit_code);
}

}  // namespace pawl::sim::external
