#include "sim/programs/host/running_command.h"

#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "core/base/time.h"
#include "sim/linux/base/text.h"
#include "sim/programs/host/antithesis.h"

namespace pawl::sim::external {
namespace {

/// A line that is too long is cut in pieces.
void split_lines(std::string& partial, const std::string& bytes, bool is_last,
                 std::vector<std::string>& lines) {
  partial += bytes;
  if (is_last || partial.size() > kLineSizeMax) partial += '\n';
  std::ranges::move(take_lines(partial), std::back_inserter(lines));
}

/// The real kernel fails a program's calls at the limits of the simulator's shell, although the program is
/// told that it has higher ones. The supervisor never sees those calls, so only the program's log shows them.
std::string_view shell_limit_in(std::string_view line) {
  const auto is_below = [](auto resource, rlim_t promised) {
    rlimit limit{};
    return getrlimit(resource, &limit) == 0 && limit.rlim_max < promised;
  };
  static const bool lacks_memory = is_below(RLIMIT_AS, RLIM_INFINITY) || is_below(RLIMIT_DATA, RLIM_INFINITY);
  static const bool lacks_descriptors = is_below(RLIMIT_NOFILE, kProgramDescriptors);
  constexpr std::array kMemoryErrors{"annot allocate",    "ut of memory",      "bad_alloc",
                                     "MemoryError",       "memory allocation", "failed to map",
                                     "failed to reserve", "not reserve enough"};
  if (lacks_memory &&
      std::ranges::any_of(kMemoryErrors, [&](const char* words) { return line.contains(words); }))
    return "a program has run out of memory under this shell's limit; raise `ulimit -v` and `ulimit -d`";
  if (lacks_descriptors && line.contains("oo many open files"))
    return "a program has run out of descriptors under this shell's limit; raise `ulimit -Hn`";
  return {};
}

}  // namespace

Process& RunningCommand::disturb() {
  wake_at_ = 0;
  return *process_;
}

void RunningCommand::terminate(std::int64_t now) {
  if (terminated_at_ != kNoDeadline) return;
  terminated_at_ = now;
  disturb().terminate();
}

RunningCommand::Output RunningCommand::step(std::int64_t now, std::int64_t wall) {
  Output output{process_->step(now, wall)};
  ProcessOutput& raw = output.process;
  wake_at_ = raw.wake_at;
  if (output_is_ == OutputIs::ForUser) return output;
  const bool is_last = !raw.end.empty();
  if (output_is_ != OutputIs::Bytes)
    split_lines(partial_output_, std::exchange(raw.standard_output, {}), is_last,
                output_is_ == OutputIs::Log ? output.log : output.lines);
  split_lines(partial_error_, std::exchange(raw.standard_error, {}), is_last, output.log);
  const std::size_t unfinished_before = partial_assertions_.size();
  std::erase_if(raw.reports, [&](const ProcessOutput::Report& report) {
    if (report.path_index == kHistoryReport) return false;
    std::string& partial = partial_assertions_[report.process] += report.bytes;
    std::ranges::move(take_messages(partial), std::back_inserter(output.assertions));
    if (partial.empty()) partial_assertions_.erase(report.process);
    return true;
  });
  output.unfinished_assertions =
      std::ssize(partial_assertions_) - static_cast<std::int64_t>(unfinished_before);
  for (const std::string& line : output.log)
    if (const std::string_view limit = shell_limit_in(line); !limit.empty()) own_limit_ = limit;
  for (const Gap& gap : raw.gaps)
    if (output_is_ == OutputIs::Bytes && gap.is_outside_write)
      own_limit_ = "a node cannot change real files; let it write below its working directory or /tmp";
  // A program that goes on to wait has got over the limit. One that only computes wakes again within 2 ms.
  if (!is_last && wake_at_ > now + milliseconds(2).ns) own_limit_ = {};
  output.own_limit = own_limit_;
  return output;
}

}  // namespace pawl::sim::external
