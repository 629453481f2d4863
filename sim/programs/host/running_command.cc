#include "sim/programs/host/running_command.h"

#include <algorithm>
#include <iterator>
#include <utility>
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
  return output;
}

}  // namespace pawl::sim::external
